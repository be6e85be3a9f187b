"""After a power cut no etcd has started yet, as in a cluster that was never born; all work tells the two apart."""

import random
from collections.abc import Callable, Sequence
from dataclasses import replace

import pytest
from hybrid_talos import change_gate, etcd_members, kubernetes_upgrade, talos_upgrade
from hybrid_talos.cluster_work import Cluster, Limits
from hybrid_talos.talos_calls import EtcdMember, KubernetesImages, Machine, Service, TalosError
from hybrid_talos.talos_upgrade import Target, Task
from life_world import Box, Entry, FakeTalos, NodeObject, World, cluster_in

MACHINES = [Machine(f"cp-{number}", f"192.0.2.{number}", f"192.0.2.{number}") for number in (1, 2, 3)]
LAST = MACHINES[-1]
STARTED = 200


def three(*, born: bool, starts: float = STARTED, cut: float = 0) -> tuple[World, Cluster]:
    """Return a cluster whose machines show no etcd from ``cut`` until it ``starts``."""

    class Booting(FakeTalos):
        def etcd_members(self, machine: Machine) -> Sequence[EtcdMember]:
            if cut <= self.world.now < starts:
                self._call(machine)
                raise TalosError("connection to etcd refused")
            return super().etcd_members(machine)

        def services(self, machine: Machine) -> Sequence[Service]:
            running = super().services(machine)
            return [Service("etcd", "Waiting", "?")] if cut <= self.world.now < starts else running

    world = World(random.Random(1), bootstraps=int(born), next_id=4)
    for number, machine in enumerate(MACHINES, 1):
        box = Box(machine.address, "1.13.0", machine.name, "controlplane", config="a", kubernetes="1.35.0")
        world.boxes[machine.address] = box
        if born:
            box.member = number
            world.entries.append(Entry(number, machine.name, machine.address, learner=False))
            world.nodes[machine.name] = NodeObject()
    return world, replace(cluster_in(world, MACHINES), talos=Booting(world))


def upgrade_talos(cluster: Cluster) -> object:
    return talos_upgrade.upgrade(cluster, Task(LAST, Target("1.13.1", "installer:v1.13.1"), True, 60))


def upgrade_kubernetes(cluster: Cluster) -> object:
    return kubernetes_upgrade.upgrade(cluster, "1.35.1", KubernetesImages({}), None)


def pass_the_gate(cluster: Cluster) -> None:
    change_gate.gate(cluster, LAST, control_plane=True, before=[], reboots=True)


def pass_the_first_gate(cluster: Cluster) -> None:
    """As for a machine that is taken over, or whose first configuration was applied and not recorded."""
    change_gate.first_gate(cluster, LAST, "another")


WORK = [upgrade_talos, upgrade_kubernetes, pass_the_gate, pass_the_first_gate]


def test_talos_is_upgraded_once_etcd_is_back() -> None:
    _, cluster = three(born=True)
    assert upgrade_talos(cluster) == "upgraded Talos 1.13.0 -> 1.13.1"


def test_nor_does_a_control_plane_go_down_when_the_power_was_cut_during_its_drain(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    world, cluster = three(born=True, cut=1000, starts=1000 + STARTED)
    monkeypatch.setattr(talos_upgrade, "_drain", lambda *_: world.advance(1000 - world.now))
    upgrade_talos(cluster)
    (began,) = [float(line.split()[0]) for line in world.log if " upgrade " in line]
    assert began >= 1000 + STARTED


def test_kubernetes_is_upgraded_once_etcd_is_back() -> None:
    world, cluster = three(born=True)
    upgrade_kubernetes(cluster)
    assert world.kubernetes == "1.35.1"


@pytest.mark.parametrize("gate", [pass_the_gate, pass_the_first_gate])
def test_no_control_plane_is_changed_before_etcd_is_back(gate: Callable[[Cluster], None]) -> None:
    world, cluster = three(born=True)
    gate(cluster)
    assert world.now >= STARTED


def test_one_that_has_not_survived_the_cut_is_taken_out_of_etcd() -> None:
    world, cluster = three(born=True, starts=300 + STARTED)
    world.boxes[LAST.address].dead = True
    etcd_members.remove_control_plane(cluster, LAST, 0)
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2"]


@pytest.mark.parametrize("work", WORK)
@pytest.mark.parametrize("in_maintenance", [False, True])
def test_a_cluster_without_data_is_not_waited_for(work: Callable[[Cluster], object], in_maintenance: bool) -> None:
    world, cluster = three(born=False, starts=float("inf"))
    if in_maintenance:
        world.boxes["192.0.2.1"] = Box("192.0.2.1")
    work(cluster)
    assert world.now < 60
    assert not world.log


@pytest.mark.parametrize("work", WORK)
@pytest.mark.parametrize("limits", [Limits(), Limits(gate=900, lost=1200), Limits(gate=180), Limits(boot=180)])
def test_machines_that_are_stuck_before_their_etcd_do_not_hold_up_what_may_repair_them(
    work: Callable[[Cluster], object], limits: Limits
) -> None:
    world, cluster = three(born=True, starts=float("inf"))
    work(replace(cluster, limits=limits))
    assert 90 <= world.now < limits.gate


def test_those_that_come_up_late_have_their_time_too() -> None:
    world, cluster = three(born=True, starts=500)
    world.cut_off = {"192.0.2.1": 400, "192.0.2.2": 400}
    etcd_members.remove_control_plane(cluster, LAST, 0)
    assert [line.partition(" ")[2] for line in world.log] == ["leave cp-3", "reset cp-3"]


def test_a_second_cut_begins_the_time_anew() -> None:
    world, cluster = three(born=True, starts=460)

    def sleep(seconds: float) -> None:
        world.advance(seconds)
        world.cut_off = dict.fromkeys(world.boxes, 360) if world.now > 120 else {}

    etcd_members.remove_control_plane(replace(cluster, sleep=sleep), LAST, 0)
    assert [line.partition(" ")[2] for line in world.log] == ["leave cp-3", "reset cp-3"]


@pytest.mark.parametrize("work", [upgrade_talos, upgrade_kubernetes])
def test_an_empty_machine_that_is_up_first_lets_no_upgrade_be_skipped(work: Callable[[Cluster], object]) -> None:
    world, cluster = three(born=True)
    world.cut_off = dict.fromkeys(world.boxes, 100)
    world.boxes["192.0.2.4"] = Box("192.0.2.4")
    cluster = replace(cluster, members=[*MACHINES, Machine("cp-4", "192.0.2.4", "192.0.2.4")])
    assert str(work(cluster)).startswith("upgraded")
