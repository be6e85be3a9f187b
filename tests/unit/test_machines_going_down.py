"""A machine on its way down answers, and its etcd works, until its pods have ended: nobody may count on it."""

from dataclasses import replace

import pytest
from hybrid_talos import etcd_members
from hybrid_talos.talos_calls import NotAsked
from life_cluster import SETTINGS, WORKERS, cluster
from life_engine import Settings
from life_world import Box, FakeTalos, World


@pytest.fixture(autouse=True)
def one_at_a_time(monkeypatch: pytest.MonkeyPatch) -> None:
    reboot = World.reboot

    def alone(world: World, box: Box) -> None:
        if box.name in world.nodes:
            assert not [other.name for other in world.boxes.values() if other.stops_at], world.story()
        reboot(world, box)

    monkeypatch.setattr(World, "reboot", alone)


def test_machines_that_are_taken_over_reboot_one_after_the_other() -> None:
    with cluster() as stack:
        stack.state.clear()
        assert stack.up(replace(SETTINGS, boot="b")) == "done"
        assert {box.boot for box in stack.world.boxes.values() if box.configured} == {"b"}


@pytest.mark.parametrize("wanted", [replace(SETTINGS, boot="b"), replace(SETTINGS, talos="1.13.0")])
def test_no_control_plane_goes_down_beside_it(wanted: Settings) -> None:
    with cluster() as stack:
        stack.world.stopping = 240
        stack.world.reboot(stack.world.boxes["192.0.2.3"])
        assert stack.up(wanted) == "done"


def test_no_control_plane_leaves_etcd_beside_it() -> None:
    with cluster() as stack:
        stack.world.stopping = 240
        stack.world.reboot(stack.world.boxes["192.0.2.3"])
        etcd_members.delete(stack.state["cp-1-member"].outputs)
        stack.world.advance(600)
        assert [entry.name for entry in stack.world.voters()] == ["cp-2", "cp-3"]


def test_one_on_its_way_into_a_new_talos_is_not_installed_again() -> None:
    with cluster() as stack:
        box = stack.world.boxes["192.0.2.1"]
        box.staged, stack.world.stopping = "1.13.0", 240
        stack.world.reboot(box)
        assert stack.up(replace(SETTINGS, talos="1.13.0")) == "done"
        upgraded = {line.split()[2] for line in stack.world.log if line.split()[1] == "upgrade"}
        assert upgraded == {"cp-2", "cp-3", *WORKERS}


def test_one_that_was_never_asked_to_upgrade_is_not_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    def unsent(*_: object) -> None:
        raise NotAsked("code = Unavailable")

    monkeypatch.setattr(FakeTalos, "upgrade", unsent)
    with cluster() as stack:
        assert "the upgrade of cp-1 was not begun" in stack.up(replace(SETTINGS, talos="1.13.0"))
        assert not any(node.cordoned for node in stack.world.nodes.values())
