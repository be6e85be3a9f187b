"""Removing a control plane goes by what etcd says last: one that joins meanwhile is not wiped while it votes."""

import base64
import random
import re
from collections.abc import Callable, Sequence
from contextlib import nullcontext, suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from itertools import count

import pytest
import trustme
from hybrid_talos import cluster_health, etcd_members, life_props
from hybrid_talos.cluster_work import Cluster
from hybrid_talos.etcd_members import remove_control_plane
from hybrid_talos.talos_calls import EtcdMember, Identity, Machine, Service, TalosError, Unreachable
from hybrid_talos.work_provider import WorkError
from life_world import LONG_OUTAGES, Box, Entry, FakeNodes, FakeTalos, NodeObject, World, cluster_in

LOOK = ("etcd_members", "services")
"""The calls by which a machine is asked about etcd."""


class Watched(FakeTalos):
    """Lets a machine join etcd at the moment of its reset, and may break its etcd right then."""

    def __init__(self, world: World, *, joins: bool, broken: bool = False) -> None:
        super().__init__(world)
        self.joins = joins
        self.broken = broken
        self.graceful: list[bool] = []

    def reset(self, machine: Machine, *, graceful: bool) -> None:
        self.graceful.append(graceful)
        box = self.world.boxes[machine.address]
        if self.joins:
            self.joins = False
            box.member = self.world.next_id
            self.world.entries.append(Entry(box.member, box.name, box.address, learner=False))
            self.world.next_id += 1
            box.etcd_broken = self.broken
        super().reset(machine, graceful=graceful)


def machine(number: int) -> Machine:
    return Machine(f"cp-{number}", f"192.0.2.{number}", f"192.0.2.{number}")


def cluster_of_three(talos_of: type[Watched], *, joins: bool, broken: bool = False) -> tuple[World, Watched, Cluster]:
    """Return a cluster of three with a fourth machine that is configured and has not joined."""
    world = World(random.Random(1), bootstraps=1, next_id=4)
    for number in range(1, 5):
        address = f"192.0.2.{number}"
        box = Box(address, name=f"cp-{number}", role="controlplane", config="a", join_at=float("inf"))
        if number < 4:
            box.member = number
            world.entries.append(Entry(number, box.name, address, learner=False))
        world.boxes[address] = box
    talos = talos_of(world, joins=joins, broken=broken)
    plain = cluster_in(world, [machine(number) for number in range(1, 5)])
    return world, talos, Cluster(**{**vars(plain), "talos": talos})


def test_one_that_joins_right_before_its_reset_leaves_on_its_way_down() -> None:
    world, talos, cluster = cluster_of_three(Watched, joins=True)
    remove_control_plane(cluster, machine(4), 0)
    assert talos.graceful == [True]
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2", "cp-3"]
    assert not world.boxes["192.0.2.4"].configured


def test_one_that_cannot_leave_on_its_way_down_is_taken_out_and_reset_again() -> None:
    world, talos, cluster = cluster_of_three(Watched, joins=True, broken=True)
    remove_control_plane(cluster, machine(4), 0)
    # The world itself raises when a voter is wiped.
    assert talos.graceful == [True, False]
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2", "cp-3"]
    assert any("remove 0000000000000004 via cp-" in line for line in world.log)
    assert not world.boxes["192.0.2.4"].configured


def silent_after_its_reset(seconds: float) -> type[Watched]:
    class Silent(Watched):
        def reset(self, machine: Machine, *, graceful: bool) -> None:
            super().reset(machine, graceful=graceful)
            if graceful:
                self.world.cut_off = {machine.address: self.world.now + seconds}

    return Silent


@pytest.mark.parametrize("seconds", [40, 280])
@pytest.mark.parametrize(
    "remove", [partial(remove_control_plane, drain_seconds=0), partial(etcd_members.take_down, control_plane=True)]
)
def test_a_silence_after_a_reset_that_may_fail_is_no_sign_that_it_worked(
    remove: Callable[[Cluster, Machine], None], seconds: float
) -> None:
    world, talos, cluster = cluster_of_three(silent_after_its_reset(seconds), joins=True, broken=True)
    remove(cluster, machine(4))
    assert talos.graceful == [True, False]
    assert not world.boxes["192.0.2.4"].configured
    assert not world.warnings


@pytest.mark.parametrize("broken", [False, True])
def test_one_that_is_not_heard_of_after_a_reset_that_may_fail_is_warned_of(broken: bool) -> None:
    world, _, cluster = cluster_of_three(silent_after_its_reset(float("inf")), joins=True, broken=broken)
    remove_control_plane(cluster, machine(4), 0)
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2", "cp-3"]
    (warning,) = world.warnings
    assert "cp-4 was told to leave etcd and reset itself" in warning


@pytest.mark.parametrize("number", [1, 4])
def test_one_that_has_left_is_just_reset(number: int) -> None:
    world, talos, cluster = cluster_of_three(Watched, joins=False)
    if number == 1:
        # Three are wanted, and three are left only when the fourth has joined.
        world.boxes["192.0.2.4"].member = 4
        world.entries.append(Entry(4, "cp-4", "192.0.2.4", learner=False))
        world.next_id = 5
    remove_control_plane(cluster, machine(number), 0)
    assert talos.graceful == [number == 4]
    assert len(world.voters()) == 3


def test_a_snapshot_that_cannot_be_kept_stops_the_removal_and_says_how_to_name_another_place() -> None:
    world, _, cluster = cluster_of_three(Watched, joins=False)

    def full(_: Machine) -> None:
        raise WorkError("/backups cannot be written to: No space left on device. Next: name another one")

    three = Cluster(**{**vars(cluster), "members": cluster.members[:3], "snapshot": full})
    with pytest.raises(WorkError, match="No space left.*run that again with it in the settings, then remove it"):
        remove_control_plane(three, machine(1), 0)
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2", "cp-3"]


def test_credentials_that_have_ended_take_no_machine_for_dead() -> None:
    ended = trustme.CA().issue_cert("cp", not_after=datetime(2020, 1, 2, tzinfo=UTC)).cert_chain_pems[0].bytes()
    client = {"caCertificate": "", "clientCertificate": base64.b64encode(ended).decode(), "clientKey": ""}
    for role in ("controlplane", "worker"):
        props = {"name": "m-1", "address": "192.0.2.1", "role": role, "client_configuration": client}
        with pytest.raises(WorkError, match="have ended on 2020-01-02. Next: run `pulumi up` with it in the settings"):
            etcd_members.delete(props)
    with pytest.raises(WorkError, match="renews them, then this again; when it is gone for good, take it out of the"):
        etcd_members.delete({**props, "teardown": True})


def refuse_once(monkeypatch: pytest.MonkeyPatch, call: str, meanwhile: Callable[[], None] = lambda: None) -> None:
    works = getattr(FakeTalos, call)

    def refused(*_: object, **__: object) -> None:
        monkeypatch.setattr(FakeTalos, call, works)
        meanwhile()
        raise TalosError("etcdserver: leader changed")

    monkeypatch.setattr(FakeTalos, call, refused)


def three_alone() -> tuple[World, Cluster]:
    world, _, cluster = cluster_of_three(Watched, joins=False)
    return world, replace(cluster, members=cluster.members[:3])


@pytest.mark.parametrize("teardown", [False, True], ids=["removal", "teardown"])
@pytest.mark.parametrize("call", ["leave_etcd", "remove_etcd_member", "reset"])
def test_what_was_refused_is_asked_again(monkeypatch: pytest.MonkeyPatch, call: str, teardown: bool) -> None:
    world, cluster = three_alone()
    world.boxes["192.0.2.3"].etcd_broken = call == "remove_etcd_member"
    refuse_once(monkeypatch, call)
    if teardown:
        etcd_members.take_down(cluster, machine(3), control_plane=True)
    else:
        remove_control_plane(cluster, machine(3), 0)
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2"]
    assert not world.boxes["192.0.2.3"].configured
    assert world.snapshots == 1


@pytest.mark.parametrize("teardown", [False, True], ids=["removal", "teardown"])
@pytest.mark.parametrize("seconds", [10, 3600], ids=["for a moment", "for long"])
def test_a_node_whose_deletion_is_refused_is_not_left_unseen(
    monkeypatch: pytest.MonkeyPatch, seconds: int, teardown: bool
) -> None:
    world, cluster = three_alone()
    world.nodes["cp-3"] = NodeObject()
    delete = FakeNodes.delete
    asked: list[float] = []

    def refuse(nodes: FakeNodes, name: str) -> None:
        asked.append(world.now)
        if world.now < asked[0] + seconds:
            raise WorkError("the Kubernetes API is not reached")
        delete(nodes, name)

    monkeypatch.setattr(FakeNodes, "delete", refuse)
    if teardown:
        etcd_members.take_down(cluster, machine(3), control_plane=True)
        assert ("kubectl delete node cp-3" in str(world.warnings)) == ("cp-3" in world.nodes) == (seconds == 3600)
        return
    if seconds == 3600:
        with pytest.raises(WorkError, match="cp-3 is removed, but its Node is left"):
            remove_control_plane(cluster, machine(3), 0)
        world.advance(seconds)
    remove_control_plane(cluster, machine(3), 0)
    assert "cp-3" not in world.nodes


@pytest.mark.parametrize("change", [{"dead": True}, {"stops_at": float("inf")}], ids=["dies", "goes down"])
def test_it_is_not_asked_again_when_the_others_need_it_by_then(
    monkeypatch: pytest.MonkeyPatch, change: dict[str, object]
) -> None:
    world, cluster = three_alone()
    refuse_once(monkeypatch, "leave_etcd", lambda: vars(world.boxes["192.0.2.1"]).update(change))
    with pytest.raises(WorkError, match="cp-3 should leave etcd.*cp-1"):
        remove_control_plane(cluster, machine(3), 0)
    assert len(world.voters()) == 3


def test_one_that_works_again_after_a_refusal_is_not_removed_without_its_drain(monkeypatch: pytest.MonkeyPatch) -> None:
    world, cluster = three_alone()
    box = world.boxes["192.0.2.3"]
    box.dead = True
    refuse_once(monkeypatch, "remove_etcd_member", lambda: setattr(box, "dead", False))
    with pytest.raises(WorkError, match="cp-3 was not removed: its etcd works again. Next: run the command again"):
        remove_control_plane(cluster, machine(3), 60)
    assert len(world.voters()) == 3
    remove_control_plane(cluster, machine(3), 60)
    assert not world.boxes["192.0.2.3"].configured


def test_a_refusal_that_stays_is_told(monkeypatch: pytest.MonkeyPatch) -> None:
    def refused(*_: object) -> None:
        raise TalosError("etcdserver: leader changed")

    monkeypatch.setattr(FakeTalos, "leave_etcd", refused)
    with pytest.raises(WorkError, match=r"talosctl said: etcdserver: leader changed\. Next: .*etcd members"):
        remove_control_plane(three_alone()[1], machine(3), 0)


def miss_once(monkeypatch: pytest.MonkeyPatch, calls: Sequence[str], *names: str) -> None:
    """Let the next of each call to each of some machines get no answer."""

    def missing(works: Callable[[FakeTalos, Machine], object], left: set[str]) -> object:
        def call(talos: FakeTalos, asked: Machine) -> object:
            if asked.name in left:
                left.remove(asked.name)
                raise Unreachable("code = Unavailable")
            return works(talos, asked)

        return call

    for name in calls:
        monkeypatch.setattr(FakeTalos, name, missing(getattr(FakeTalos, name), set(names)))


@pytest.mark.parametrize("refused", [False, True], ids=["at first", "after a refusal"])
def test_a_look_that_met_no_member_wipes_no_voter(monkeypatch: pytest.MonkeyPatch, refused: bool) -> None:
    world, cluster = three_alone()
    # From now on one machine answers that it has no etcd, as those of a cluster do that was never started.
    etcd_members.take_down(cluster, machine(3), control_plane=True)
    world.advance(200)
    blind = partial(miss_once, monkeypatch, LOOK, "cp-1", "cp-2")
    if refused:
        refuse_once(monkeypatch, "leave_etcd", blind)
    else:
        blind()
    etcd_members.take_down(cluster, machine(2), control_plane=True)
    assert [entry.name for entry in world.voters()] == ["cp-1"]


def test_a_look_that_met_no_member_does_not_show_that_a_dead_one_is_out(monkeypatch: pytest.MonkeyPatch) -> None:
    world, cluster = three_alone()
    world.boxes["192.0.2.3"].dead = True
    refuse_once(monkeypatch, "remove_etcd_member", partial(miss_once, monkeypatch, LOOK, "cp-1", "cp-2"))
    monkeypatch.setattr(life_props, "cluster_of", lambda _: nullcontext(cluster))
    with pytest.raises(WorkError, match="Next: run the command again$"):
        cluster_health.delete({"teardown": True})


@pytest.mark.parametrize("taken_for_ill", [False, True])
@pytest.mark.parametrize("moment", ["drain", "refusal"])
def test_it_stays_while_another_reboots_that_began_after_the_first_look(
    monkeypatch: pytest.MonkeyPatch, moment: str, taken_for_ill: bool
) -> None:
    world, cluster = three_alone()
    world.advance(5)

    def reboot(*_: object, **__: object) -> None:
        world.reboot(world.boxes["192.0.2.1"])
        if taken_for_ill:
            miss_once(monkeypatch, ["etcd_problem"], "cp-3")

    if moment == "drain":
        monkeypatch.setattr(FakeNodes, "drain", reboot)
    else:
        refuse_once(monkeypatch, "leave_etcd", reboot)
    remove_control_plane(cluster, machine(3), 60)
    # The world itself raises when quorum is lost.
    world.advance(300)
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2"]


def test_one_that_only_seems_ill_stays_while_another_reboots(monkeypatch: pytest.MonkeyPatch) -> None:
    world, cluster = three_alone()
    world.advance(5)
    world.reboot(world.boxes["192.0.2.1"])
    monkeypatch.setattr(FakeTalos, "etcd_problem", lambda _, asked: "too slow" if asked.name == "cp-3" else "")
    remove_control_plane(cluster, machine(3), 0)
    world.advance(300)
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2"]


def cut_off(world: World, seconds: float) -> None:
    world.cut_off = dict.fromkeys(world.boxes, world.now + seconds)


@pytest.mark.parametrize("seconds", LONG_OUTAGES)
def test_a_long_outage_wipes_no_voter_at_whichever_call_of_a_teardown_it_begins(seconds: float) -> None:
    class CutOff(FakeTalos):
        calls_left = 0

        def _call(self, machine: Machine, change: bool = False) -> Box:
            if self.calls_left == 0:
                cut_off(self.world, seconds)
            self.calls_left -= 1
            return super()._call(machine, change)

    for calls in count():
        world, cluster = three_alone()
        talos = CutOff(world)
        talos.calls_left = calls
        # The world itself raises when a voter is wiped.
        with suppress(WorkError):
            etcd_members.take_down(replace(cluster, talos=talos), machine(3), control_plane=True)
        world.cut_off = {}
        etcd_members.take_down(cluster, machine(3), control_plane=True)
        assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2"]
        assert not world.boxes["192.0.2.3"].configured
        if talos.calls_left >= 0:
            break
    assert calls > 10


def test_a_teardown_wipes_a_control_plane_that_has_had_no_quorum_for_long() -> None:
    world, cluster = three_alone()
    world.boxes["192.0.2.1"].dead = world.boxes["192.0.2.2"].dead = True
    # Here a member is wiped on purpose: without quorum none can leave.
    world.check = lambda: None  # type: ignore[method-assign]
    etcd_members.take_down(cluster, machine(3), control_plane=True)
    assert not world.boxes["192.0.2.3"].configured
    assert cluster.limits.lost < world.now < 2 * cluster.limits.lost
    (warning,) = world.warnings
    assert re.match(r"cp-3 cannot leave etcd: .*cp-1.*cp-2.*`talosctl etcd remove-member`", warning)


def test_a_reset_that_is_accepted_late_has_its_time_to_go_down(monkeypatch: pytest.MonkeyPatch) -> None:
    world, cluster = three_alone()
    world.boxes["192.0.2.1"].dead = world.boxes["192.0.2.2"].dead = True
    world.check = lambda: None  # type: ignore[method-assign]
    refuse_once(monkeypatch, "reset", partial(cut_off, world, 700))
    etcd_members.take_down(cluster, machine(3), control_plane=True)
    assert not world.boxes["192.0.2.3"].configured


@pytest.mark.parametrize("seconds", range(20, 800, 20))
def test_an_outage_that_ends_in_the_middle_of_a_slow_look_does_not_show_a_lost_quorum(seconds: float) -> None:
    """The others are away for nearly the time after which they are dead, and come back while nobody is reached."""

    class CutOff(FakeTalos):
        def _call(self, machine: Machine, change: bool = False) -> Box:
            if self.world.now >= 280 and not self.world.cut_off:
                cut_off(self.world, seconds)
                self.world.timeout = 20
            return super()._call(machine, change)

    world, cluster = three_alone()
    world.boxes["192.0.2.1"].up_at = world.boxes["192.0.2.2"].up_at = 290
    check = world.check
    world.check = lambda: check() if world.quorate() else None  # type: ignore[method-assign]
    etcd_members.take_down(replace(cluster, talos=CutOff(world)), machine(3), control_plane=True)
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2"]


@pytest.mark.parametrize("teardown", [False, True], ids=["removal", "teardown"])
def test_machines_that_have_just_booted_are_not_taken_for_a_cluster_that_was_never_started(teardown: bool) -> None:
    class AfterPowerCut(FakeTalos):
        def etcd_members(self, machine: Machine) -> Sequence[EtcdMember]:
            if self.world.now < 100:
                raise TalosError("connection to etcd refused")
            return super().etcd_members(machine)

        def services(self, machine: Machine) -> Sequence[Service]:
            return [Service("etcd", "Waiting", "?")] if self.world.now < 100 else super().services(machine)

    world, cluster = three_alone()
    cluster = replace(cluster, talos=AfterPowerCut(world))
    if teardown:
        etcd_members.take_down(cluster, machine(3), control_plane=True)
    else:
        remove_control_plane(cluster, machine(3), 0)
    assert [line.partition(" ")[2] for line in world.log] == ["leave cp-3", "reset cp-3"]


def test_a_cluster_that_was_never_started_is_taken_down_at_once() -> None:
    world, cluster = three_alone()
    world.entries, world.bootstraps = [], 0
    for box in world.boxes.values():
        box.member = None
    etcd_members.take_down(cluster, machine(3), control_plane=True)
    assert not world.boxes["192.0.2.3"].configured
    assert world.now < cluster.limits.lost
    assert not world.warnings


def test_one_that_was_taken_out_and_comes_back_is_not_asked_to_leave() -> None:
    world, cluster = three_alone()
    world.boxes["192.0.2.3"].up_at = 700
    etcd_members.take_down(cluster, machine(3), control_plane=True)
    assert world.log[-1].endswith("reset cp-3")


def test_quorum_that_came_back_before_a_reset_got_through_is_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    world, cluster = three_alone()
    others = [world.boxes["192.0.2.1"], world.boxes["192.0.2.2"]]
    for box in others:
        box.dead = True

    def come_back() -> None:
        cut_off(world, 120)
        for box in others:
            box.dead = False

    refuse_once(monkeypatch, "reset", come_back)
    etcd_members.take_down(cluster, machine(3), control_plane=True)
    assert "cp-3" not in world.nodes
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2"]
    assert not world.boxes["192.0.2.3"].configured


def test_one_that_left_and_joined_again_while_it_was_not_reached_leaves_again(monkeypatch: pytest.MonkeyPatch) -> None:
    world, cluster = three_alone()
    leave = FakeTalos.leave_etcd

    def leave_and_boot(talos: FakeTalos, asked: Machine) -> None:
        monkeypatch.setattr(FakeTalos, "leave_etcd", leave)
        leave(talos, asked)
        talos.reboot(asked)
        world.cut_off = {asked.address: world.now + 600}

    monkeypatch.setattr(FakeTalos, "leave_etcd", leave_and_boot)
    remove_control_plane(cluster, machine(3), 0)
    assert sum("leave cp-3" in line for line in world.log) == 2
    assert [entry.name for entry in world.voters()] == ["cp-1", "cp-2"]


def test_one_that_joined_while_a_teardown_waited_for_it_leaves_first() -> None:
    world, _, cluster = cluster_of_three(Watched, joins=False)
    world.boxes["192.0.2.4"].join_at = 400
    world.cut_off = {"192.0.2.4": 700}
    etcd_members.take_down(cluster, machine(4), control_plane=True)
    assert any("leave cp-4" in line for line in world.log)
    assert not world.boxes["192.0.2.4"].configured


@pytest.mark.parametrize("control_plane", [False, True], ids=["worker", "control plane"])
def test_a_teardown_resets_no_other_machine_that_comes_back_at_the_address(control_plane: bool) -> None:
    world, cluster = three_alone()
    world.boxes["192.0.2.4"] = Box("192.0.2.4", name="another", role="worker", config="a", up_at=700)
    etcd_members.take_down(cluster, machine(4), control_plane=control_plane)
    assert world.boxes["192.0.2.4"].configured
    assert "so it is not reset" in world.warnings[0]


def test_a_machine_that_becomes_another_after_it_was_recognised_is_not_reset() -> None:
    class Swapped(FakeTalos):
        def identity(self, machine: Machine) -> Identity:
            found = super().identity(machine)
            vars(self.world.boxes[machine.address]).update(name="another", up_at=self.world.now + 600)
            return found

    world, cluster = three_alone()
    world.boxes["192.0.2.4"].role = "worker"
    with pytest.raises(WorkError, match=r"192.0.2.4 has become another \(worker\).* Next: run the command again$"):
        etcd_members.remove_worker(replace(cluster, talos=Swapped(world)), machine(4), 0)
    assert world.boxes["192.0.2.4"].configured
