"""What stands before a change of a control plane's configuration, beyond what the random lives see."""

import random
from collections.abc import Sequence

import pytest
from hybrid_talos.change_gate import gate, keep_kubernetes, restart
from hybrid_talos.cluster_work import Cluster
from hybrid_talos.talos_calls import Machine, TalosError, Unreachable
from hybrid_talos.work_provider import WorkError
from life_world import Box, FakeTalos, World, cluster_in

MACHINE = Machine("cp-1", "192.0.2.1", "192.0.2.1")


def configuration(image: str) -> str:
    return f"version: v1alpha1\nmachine: {{type: controlplane}}\ncluster: {{apiServer: {{image: {image}}}}}\n"


def cluster_with(running: str | None) -> Cluster:
    """Return a cluster whose control plane runs with an image, or does not answer."""

    class Running(FakeTalos):
        def configuration(self, machine: Machine) -> str:
            if running is None:
                raise Unreachable("code = Unavailable")
            return configuration(running)

    world = World(random.Random(1))
    return Cluster(**{**vars(cluster_in(world, [MACHINE])), "talos": Running(world)})


def test_an_upgrade_that_was_taken_back_half_way_takes_no_control_plane_back() -> None:
    with pytest.raises(WorkError, match=r"runs Kubernetes 1\.36 already, .* bring 1\.35") as refused:
        keep_kubernetes(
            cluster_with("registry.k8s.io/kube-apiserver:v1.36.3"),
            MACHINE,
            [configuration("registry.k8s.io/kube-apiserver:v1.35.4"), "cluster: {apiServer: {certSANs: [a]}}"],
        )
    assert "set its version to the 1.36 of that upgrade" in str(refused.value)


def test_a_configuration_is_corrected_long_after_a_birth_that_broke_off() -> None:
    world = World(random.Random(1), now=50_000)
    world.boxes = {"192.0.2.1": Box("192.0.2.1", name="cp-1", role="controlplane", config="a", up_at=47_000)}
    cluster = cluster_in(world, [MACHINE])
    assert [service.state for service in cluster.talos.services(MACHINE) if service.id == "etcd"] == ["Failed"]
    gate(cluster, MACHINE, control_plane=True, before=[], reboots=True)


def test_a_machine_that_is_silent_before_the_birth_is_named_with_what_was_heard() -> None:
    other = Machine("cp-2", "192.0.2.2", "192.0.2.2")
    boxes = {MACHINE.address: Box(MACHINE.address, dead=True), other.address: Box(other.address)}
    cluster = cluster_in(World(random.Random(1), boxes=boxes), [MACHINE, other])
    with pytest.raises(WorkError, match=r"whether it is a member of etcd \(cp-1: .*code = Unavailable\)"):
        gate(cluster, MACHINE, control_plane=True, before=[], reboots=True)


def test_a_configuration_that_talos_refuses_reboots_nothing() -> None:
    class Refusing(FakeTalos):
        def stage(self, machine: Machine, configuration: Sequence[str]) -> None:
            raise TalosError("code = InvalidArgument")

    world = World(random.Random(1), boxes={MACHINE.address: Box(MACHINE.address, config="a", boot="a")})
    cluster = Cluster(**{**vars(cluster_in(world, [MACHINE])), "talos": Refusing(world)})
    with pytest.raises(TalosError, match="InvalidArgument"):
        restart(cluster, MACHINE, ["machine: {env: {BOOT: b}}"])
    assert world.boxes[MACHINE.address].boots == 0


@pytest.mark.parametrize(
    ("running", "coming"),
    [
        ("kube-apiserver:v1.36.3", ["kube-apiserver:v1.36.1"]),
        ("kube-apiserver:v1.35.4", ["kube-apiserver:v1.36.1"]),
        ("kube-apiserver:v1.36.3", ["kube-apiserver:v1.35.4", "kube-apiserver:v1.36.3"]),
        ("registry.example.com/api@sha256:ab", ["kube-apiserver:v1.35.4"]),
        (None, ["kube-apiserver:v1.35.4"]),
    ],
    ids=["patch", "newer", "own image", "without a version", "silent"],
)
def test_any_other_change_goes_on(running: str | None, coming: Sequence[str]) -> None:
    keep_kubernetes(cluster_with(running), MACHINE, [configuration(image) for image in coming])
