"""A Talos cluster in memory with a clock of its own, which can fail, be slow, lose answers, and kill its caller.

It is simulated, to run hundreds of lives in seconds: the real talosctl against nodes that speak the real API is in
tests/real. What it checks at every moment is what must never happen, whatever the caller does.
"""

import base64
import json
import random
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from hybrid_talos.cluster_work import Cluster, Limits
from hybrid_talos.kubernetes_nodes import KubernetesError
from hybrid_talos.manifests import CONTROL_PLANE
from hybrid_talos.node_template import TEMPLATE_LABEL
from hybrid_talos.talos_calls import (
    EtcdMember,
    Identity,
    KubernetesImages,
    Machine,
    MachineStatus,
    NodeStatus,
    NotOfThisCluster,
    Say,
    Service,
    TalosError,
    Unreachable,
)
from hybrid_talos.versions import check_pair, minor

SHORT_OUTAGES = (5, 20, 60)
"""Seconds, all below the time after which a silent machine counts as dead."""
LONG_OUTAGES = (280, 310, 450, 610, 700, 920, 1300)
"""Seconds, around that time and what the limits of waiting add up to."""


class Killed(BaseException):
    """The program was killed here."""


class Broken(AssertionError):
    """Something happened that never may."""


@dataclass
class Box:
    """One machine."""

    address: str
    version: str = "1.12.0"
    name: str = ""
    role: str = ""
    config: str = ""
    boot: str = ""
    kubernetes: str = ""
    staged: str = ""
    """Version that the next boot brings."""
    staged_boot: str = ""
    """What needs a reboot in the configuration that the next boot brings."""
    boots: int = 0
    stops_at: float | None = None
    """On its way down: it stops its pods until then, and its etcd works on."""
    up_at: float = 0.0
    """Down until then."""
    dead: bool = False
    """Without power, by no doing of ours."""
    etcd_broken: bool = False
    ours: bool = False
    """Down now because somebody asked for it."""
    member: int | None = None
    join_at: float | None = None
    left: bool = False
    """Left etcd, and joins no more before its next boot."""
    expelled: bool = False
    """Was taken out of etcd by others, with data that let it join no more."""
    pool: bool = False
    """Made by a cloud, which gives it no second configuration."""
    authority: int = 0
    """Generation of the Kubernetes authority that it has as its own."""
    accepted: frozenset[int] = frozenset()
    kubelet: int | None = None
    """Generation that signed the certificate of its kubelet."""

    @property
    def configured(self) -> bool:
        return bool(self.config)

    @property
    def known(self) -> frozenset[int]:
        """All generations that it trusts."""
        return self.accepted | {self.authority}


@dataclass
class Entry:
    """A member in etcd's list."""

    id: int
    name: str
    address: str
    learner: bool
    vote_at: float = 0.0
    vote_until: float = 0.0
    """Talos tries for ten minutes to let it vote, and only in the boot in which it joined."""


@dataclass
class NodeObject:
    cordoned: bool = False
    ours: bool = False


@dataclass
class Faults:
    """How likely things go wrong, of 1, at each call."""

    refuse: float = 0.0
    lose: float = 0.0
    kill: float = 0.0
    die: float = 0.0
    most_dead: int = 0
    outage: float = 0.0
    """Several machines are not reached for a while, and work on among themselves."""
    outage_seconds: Sequence[float] = SHORT_OUTAGES


@dataclass
class World:
    """Talos's own times and what it does not do are those of its `services/etcd.go` (see hybrid_talos.etcd_joins)."""

    rng: random.Random
    faults: Faults = field(default_factory=Faults)
    now: float = 0.0
    boxes: dict[str, Box] = field(default_factory=dict)
    entries: list[Entry] = field(default_factory=list)
    nodes: dict[str, NodeObject] = field(default_factory=dict)
    bootstraps: int = 0
    kubernetes: str = ""
    next_id: int = 1
    log: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    forgotten: list[str] = field(default_factory=list)
    """Ids of bootstrap tokens that were deleted."""
    snapshots: int = 0
    cut_off: dict[str, float] = field(default_factory=dict)
    """Until when no call gets to a machine, by its address."""
    timeout: float = 0
    """Seconds until a call to a machine that is not reached is given up."""
    stopping: float = 90
    """Seconds that the pods of a machine take to end."""

    # What happens by itself.

    def advance(self, seconds: float, *, quiet: bool = False) -> None:
        """Let time pass. In a ``quiet`` time no machine fails.

        One that fails in the very seconds between the last look at it and the change of another is a coincidence that
        nobody can rule out.
        """
        end = self.now + seconds
        while self.now < end:
            self.now = min(end, self.now + 5)
            self._tick(quiet)

    def _tick(self, quiet: bool) -> None:
        for box in self.boxes.values():
            if box.stops_at is not None and self.now >= box.stops_at:
                self._go_down(box)
            if box.ours and not box.dead and self.now >= box.up_at:
                box.ours = False
                if box.staged:
                    box.version, box.staged = box.staged, ""
            if not self.running(box) or box.role != "controlplane" or not self.bootstraps:
                continue
            if box.member is None and not (box.left or box.expelled or self.gave_up(box)):
                self._join(box)
            for entry in self.entries:
                due = entry.vote_at <= self.now < entry.vote_until
                if entry.id == box.member and entry.learner and due and self.healthy_peers(entry):
                    entry.learner = False
        for box in self.boxes.values():
            if self.running(box) and box.configured and self.bootstraps and self.quorate():
                self.nodes.setdefault(box.name, NodeObject())
                if box.kubelet not in box.known:
                    # With its bootstrap token, from whichever control plane signs now.
                    box.kubelet = next((plane.authority for plane in self._planes()), box.authority)
        if not quiet and self.rng.random() < self.faults.die:
            self._die()
        self.check()

    def _join(self, box: Box) -> None:
        if box.join_at is None:
            box.join_at = self.now + self.rng.choice([5, 30, 60])
        if self.now < box.join_at or not self.quorate():
            return
        # etcd takes a new member only while all voters are connected, and one learner at a time
        # (etcd.io, `--strict-reconfig-check`; etcdserver/server.go, `MemberAdd`).
        if any(entry.learner for entry in self.entries) or not all(map(self.works, self.entries)):
            return
        vote_at = self.now + self.rng.choice([5, 40])
        entry = Entry(self.next_id, box.name, box.address, True, vote_at, self.now + 600)
        self.next_id += 1
        self.entries.append(entry)
        if self.faults.lose and entry.id % 5 == 0:
            # The answer to it is lost, and Talos 1.13 finds its own address taken for ever.
            entry.name = ""
            return
        box.member = entry.id

    def gave_up(self, box: Box) -> bool:
        """Return whether a control plane has waited too long for a cluster that it could join."""
        return box.member is None and self.now >= box.up_at + 1800

    def healthy_peers(self, entry: Entry) -> bool:
        return all(self.works(other) for other in self.entries if other is not entry)

    def _die(self) -> None:
        voters = [box for box in self.boxes.values() if box.member is not None]
        broken = [box for box in voters if box.dead or box.etcd_broken]
        # Only what a cluster survives: the point is what we add to it.
        if not voters or len(broken) >= self.faults.most_dead or any(box.ours or box.stops_at for box in voters):
            return
        box = self.rng.choice(sorted(voters, key=lambda b: b.address))
        if self.rng.random() < 0.5:
            box.dead = True
        else:
            box.etcd_broken = True
        self.log.append(f"{self.now:.0f} {box.name} fails by itself")

    # What is true.

    def running(self, box: Box) -> bool:
        return not box.dead and self.now >= box.up_at

    def reached(self, box: Box) -> bool:
        return self.running(box) and self.now >= self.cut_off.get(box.address, 0)

    def may_be_cut_off(self) -> bool:
        """Return whether another outage may begin: a long one is not cut short by it."""
        return max(self.cut_off.values(), default=0) <= self.now + max(SHORT_OUTAGES)

    def box_of(self, entry: Entry) -> Box | None:
        return next((box for box in self.boxes.values() if box.member == entry.id), None)

    def works(self, entry: Entry) -> bool:
        box = self.box_of(entry)
        return box is not None and self.running(box) and not box.etcd_broken

    def voters(self) -> list[Entry]:
        return [entry for entry in self.entries if not entry.learner]

    def quorate(self) -> bool:
        voters = self.voters()
        return bool(voters) and 2 * sum(map(self.works, voters)) > len(voters)

    def check(self) -> None:
        """Raise when something is so that never may be."""
        voters = self.voters()
        down = [entry for entry in voters if (box := self.box_of(entry)) is not None and box.ours]
        if len(down) > 1:
            raise Broken(f"{len(down)} members are down by our doing: {[entry.name for entry in down]}\n{self.story()}")
        if voters and not self.quorate():
            # Had we touched nothing, would there be a majority?
            without_us = 0
            for entry in voters:
                box = self.box_of(entry)
                without_us += box is not None and not box.dead and not box.etcd_broken
            if 2 * without_us > len(voters):
                raise Broken(f"quorum is lost by our doing\n{self.story()}")
        if self.bootstraps > 1:
            raise Broken("bootstrapped twice")
        self._check_kubelets()
        wiped = [entry.name for entry in voters if self.box_of(entry) is None]
        if wiped and len(self.entries) > 1:
            raise Broken(f"wiped while still a member: {wiped}\n{self.story()}")

    def _planes(self) -> list[Box]:
        """Return the control planes whose Kubernetes API runs."""
        return [box for box in self.boxes.values() if box.member is not None and self.running(box)]

    def _check_kubelets(self) -> None:
        for box in self.boxes.values():
            if not box.configured or box.member is not None or box.role == "controlplane":
                continue
            for plane in self._planes():
                # One whose certificate it does not trust itself gets another.
                refused = box.kubelet in box.known and box.kubelet not in plane.known
                if plane.authority not in box.known or refused:
                    raise Broken(f"{box.name} is cut off from the Kubernetes API of {plane.name}\n{self.story()}")

    def story(self) -> str:
        boxes = "\n".join(f"  {box}" for box in self.boxes.values())
        return f"{boxes}\n  {self.entries}\n  " + "\n  ".join(self.log[-25:])

    # What callers do to machines.

    def reboot(self, box: Box) -> None:
        """Begin a reboot, which ends a Node's pods first (siderolabs/talos `v1alpha1_sequencer.go`, Reboot)."""
        if box.name in self.nodes and (box.member is not None or box.role == "worker"):
            box.stops_at = self.now + self.stopping
        else:
            self._go_down(box)

    def _go_down(self, box: Box) -> None:
        box.stops_at = None
        box.up_at = self.now + self.rng.choice([30, 90, 200])
        box.ours = True
        self.lose_vote(box)
        box.boots += 1
        box.boot, box.staged_boot = box.staged_boot or box.boot, ""
        self.check()

    def lose_vote(self, box: Box) -> None:
        """Let a machine that goes down while it joins get no vote."""
        for entry in self.entries:
            if entry.id == box.member and entry.learner:
                entry.vote_until = 0

    def apply(
        self,
        address: str,
        name: str,
        role: str,
        config: str,
        boot: str,
        version: str,
        kubernetes: str,
        authorities: tuple[int, tuple[int, ...]],
    ) -> None:
        """Give a machine its configuration, as the Talos provider does; it waits for a machine up to ten minutes.

        ``authorities`` are the one that it has as its own, and those that it accepts.
        """
        box = self.boxes[address]
        for _ in range(120):
            if self.running(box):
                break
            self.advance(5)
        else:
            raise Unreachable(f"{name} is not reached")
        self.log.append(f"{self.now:.0f} apply {name} {config} {boot} {kubernetes} {authorities}")
        box.authority, box.accepted = authorities[0], frozenset(authorities[1])
        if not box.configured:
            box.version = version
            box.name, box.role, box.config, box.boot, box.kubernetes = name, role, config, boot, kubernetes
            box.left, box.member, box.join_at = False, None, None
            self.reboot(box)
            return
        # One that was no Node yet at the upgrade gets the version of the others so.
        if kubernetes not in (box.kubernetes, self.kubernetes) and self.entries and box.role == "controlplane":
            raise Broken(f"the configuration of {name} brings Kubernetes {kubernetes} before its upgrade")
        box.config, box.kubernetes = config, kubernetes
        if box.boot != boot and minor(box.version) < (1, 14):
            box.staged_boot = boot
            self.reboot(box)

    def bootstrap(self, address: str) -> None:
        """Start etcd on a machine that has none, whatever the others have, as Talos does."""
        box = self.boxes[address]
        if box.member is not None or box.expelled:
            raise TalosError("code = AlreadyExists desc = etcd data directory is not empty")
        self.bootstraps += 1
        self.kubernetes = box.kubernetes
        self.entries = [Entry(self.next_id, box.name, address, learner=False)]
        box.member = self.next_id
        self.next_id += 1
        self.log.append(f"{self.now:.0f} bootstrap {box.name}")


def certificate(generation: int) -> str:
    """Return what stands for a Kubernetes authority."""
    return base64.b64encode(f"authority {generation}".encode()).decode()


def _generation(entry: Mapping[str, str]) -> int:
    return int(base64.b64decode(entry["crt"]).decode().rpartition(" ")[2])


def configuration(boot: str, role: str, box: Box | None = None) -> str:
    """Return a machine's configuration, in which something that needs a reboot stands, and what it trusts."""
    main: dict[str, Any] = {"machine": {"type": role, "env": {"BOOT": boot}}}
    if box is not None:
        accepted = [{"crt": certificate(each)} for each in sorted(box.accepted)]
        main["cluster"] = {"ca": {"crt": certificate(box.authority)}, "acceptedCAs": accepted}
    return json.dumps(main)


class FakeTalos:
    """The Talos API of the world."""

    def __init__(self, world: World) -> None:
        self.world = world

    def _call(self, machine: Machine, change: bool = False) -> Box:
        """Reach a machine, or fail as calls do."""
        world = self.world
        world.advance(world.rng.choice([0, 0, 1, 5]), quiet=True)
        dice = world.rng.random()
        if dice < world.faults.kill:
            raise Killed
        if dice < world.faults.kill + world.faults.refuse * (0.3 if change else 1):
            raise Unreachable(f"{machine.name}: code = Unavailable")
        if world.faults.outage and world.may_be_cut_off() and world.rng.random() < world.faults.outage:
            until = world.now + world.rng.choice(world.faults.outage_seconds)
            world.cut_off = {address: until for address in world.boxes if world.rng.random() < 0.7}
        box = world.boxes[machine.address]
        if not world.reached(box):
            world.advance(world.timeout, quiet=True)
            raise Unreachable(f"{machine.name}: code = Unavailable")
        if not box.configured:
            raise NotOfThisCluster(f"{machine.name}: x509: certificate signed by unknown authority")
        return box

    def _answer(self, machine: Machine) -> None:
        """Lose the answer, or kill the caller, after the work was done."""
        world = self.world
        dice = world.rng.random()
        if dice < world.faults.kill:
            raise Killed
        if dice < world.faults.kill + world.faults.lose:
            raise Unreachable(f"{machine.name}: code = DeadlineExceeded")

    def version(self, machine: Machine) -> str:
        return self._call(machine).version

    def in_maintenance(self, machine: Machine) -> bool:
        box = self.world.boxes[machine.address]
        return self.world.reached(box) and not box.configured

    def identity(self, machine: Machine) -> Identity:
        box = self._call(machine)
        return Identity(box.name, box.role)

    def configuration(self, machine: Machine) -> str:
        box = self._call(machine)
        return configuration(box.boot, box.role, box)

    def patch(self, machine: Machine, patches: Sequence[Mapping[str, Any]]) -> None:
        box = self._call(machine, change=True)
        self.world.log.append(f"{self.world.now:.0f} patch {machine.name}")
        for patch in patches:
            told = patch["cluster"]
            if "ca" in told:
                box.authority = _generation(told["ca"])
            accepted = told.get("acceptedCAs", [])
            if accepted == {"$patch": "delete"}:
                box.accepted = frozenset()
            else:
                box.accepted |= {_generation(entry) for entry in accepted}
        self._answer(machine)

    def stage(self, machine: Machine, configuration: Sequence[str]) -> None:
        box = self._call(machine, change=True)
        box.staged_boot = json.loads(configuration[0])["machine"]["env"]["BOOT"]
        self._answer(machine)

    def boot_id(self, machine: Machine) -> str:
        return str(self._call(machine).boots)

    def schematic(self, machine: Machine) -> str:
        self._call(machine)
        return ""

    def status(self, machine: Machine) -> MachineStatus:
        box = self._call(machine)
        if box.stops_at is not None:
            return MachineStatus("rebooting", False)
        if box.etcd_broken:
            return MachineStatus("running", False, [("services", "etcd is not healthy")])
        return MachineStatus("running", True)

    def services(self, machine: Machine) -> Sequence[Service]:
        box = self._call(machine)
        names = [Service("apid", "Running", "OK"), Service("kubelet", "Running", "OK")]
        if box.role == "controlplane":
            state = "Finished" if box.left else "Running" if box.member is not None or box.expelled else "Preparing"
            state = "Failed" if state == "Preparing" and self.world.gave_up(box) else state
            health = "Fail" if box.etcd_broken or not self.world.quorate() else "OK"
            names += [Service("trustd", "Running", "OK"), Service("etcd", state, health)]
        return names

    def node(self, machine: Machine) -> NodeStatus | None:
        box = self._call(machine)
        return NodeStatus(box.name, True) if box.name in self.world.nodes else None

    def bootstrap(self, machine: Machine) -> None:
        self.world.bootstrap(self._call(machine, change=True).address)
        self.world.check()
        self._answer(machine)

    def _etcd(self, machine: Machine) -> Box:
        box = self._call(machine)
        if box.member is None or box.etcd_broken or all(entry.id != box.member for entry in self.world.entries):
            raise TalosError(f"{machine.name}: connection to etcd refused")
        return box

    def etcd_members(self, machine: Machine) -> Sequence[EtcdMember]:
        self._etcd(machine)
        if not self.world.quorate():
            raise TalosError("etcdserver: no leader")
        return [
            EtcdMember(f"{entry.id:016x}", entry.name, entry.address, entry.learner) for entry in self.world.entries
        ]

    def etcd_problem(self, machine: Machine) -> str:
        self._etcd(machine)
        return "" if self.world.quorate() else "etcd has no leader"

    def etcd_is_empty(self, machine: Machine) -> bool:
        box = self._call(machine)
        return box.member is None and not box.expelled

    def snapshot(self, machine: Machine, recipients: Sequence[str]) -> Generator[bytes, None, None]:
        raise NotImplementedError

    def upgrade(self, machine: Machine, image: str, seconds: float, say: Say) -> None:
        box = self._call(machine, change=True)
        world = self.world
        world.log.append(f"{world.now:.0f} upgrade {machine.name} {image}")
        if box.staged:
            raise Broken(f"{box.name} gets a second installation, in the place of the Talos that runs\n{world.story()}")
        world.advance(60, quiet=True)
        if world.rng.random() < world.faults.kill:
            raise Killed  # between the installation and the reboot: nothing goes down
        box.staged = image.rpartition(":")[2].removeprefix("v")
        world.reboot(box)
        self._answer(machine)
        world.advance(world.stopping)
        world.advance(max(0.0, box.up_at - world.now) + 10)
        self._answer(machine)

    def upgrade_kubernetes(
        self, machine: Machine, version: str, images: KubernetesImages, server: str | None, seconds: float, say: Say
    ) -> None:
        self._call(machine, change=True)
        world = self.world
        world.log.append(f"{world.now:.0f} upgrade-k8s {version}")
        for box in world.boxes.values():
            if box.configured and (problem := check_pair(box.version, version)):
                raise TalosError(problem)
        for box in sorted(world.boxes.values(), key=lambda b: b.address):
            # It goes by the Nodes, whatever became of their machines.
            if not box.configured or box.name not in world.nodes:
                continue
            if not world.running(box):
                raise Unreachable(f"{box.name} is not reached")
            box.kubernetes = version
            world.advance(30)
            self._answer(machine)
        world.kubernetes = version

    def leave_etcd(self, machine: Machine) -> None:
        box = self._etcd(machine)
        learns = any(entry.id == box.member and entry.learner for entry in self.world.entries)
        if learns and self.world.rng.random() < 0.5:
            # Talos asks any member, perhaps this one.
            raise TalosError("etcdserver: rpc not supported for learner")
        self.world.log.append(f"{self.world.now:.0f} leave {machine.name}")
        self._remove(box.member)
        box.left = True
        self._answer(machine)

    def remove_etcd_member(self, via: Machine, member_id: str) -> None:
        self._etcd(via)
        self.world.log.append(f"{self.world.now:.0f} remove {member_id} via {via.name}")
        for box in self._remove(int(member_id, 16)):
            box.left, box.expelled = False, True
        self._answer(via)

    def _remove(self, member: int | None) -> list[Box]:
        world = self.world
        if not world.quorate():
            raise TalosError("etcdserver: no leader")
        world.entries = [entry for entry in world.entries if entry.id != member]
        out = [box for box in world.boxes.values() if box.member == member]
        for box in out:
            box.member = None
            box.left = True
        world.check()
        return out

    def reboot(self, machine: Machine) -> None:
        box = self._call(machine, change=True)
        self.world.log.append(f"{self.world.now:.0f} reboot {machine.name}")
        box.left, box.join_at = False, None
        self.world.reboot(box)
        self._answer(machine)

    def reset(self, machine: Machine, *, graceful: bool) -> None:
        box = self._call(machine, change=True)
        world = self.world
        world.log.append(f"{world.now:.0f} reset {machine.name}{' gracefully' if graceful else ''}")
        if graceful and not self._left(box):
            world.log.append(f"{world.now:.0f} reset of {machine.name} failed")
            return
        fresh = Box(box.address, box.version, up_at=world.now + 120, ours=True)
        world.boxes[box.address] = fresh
        world.check()
        self._answer(machine)

    def wipe_etcd(self, machine: Machine) -> None:
        raise NotImplementedError

    def _left(self, box: Box) -> bool:
        """Leave etcd on the way down; False when that fails and the machine runs on.

        A learner that has not started is no member in its own eyes (siderolabs/talos `v1alpha1_sequencer_tasks.go`,
        `LeaveEtcd`).
        """
        own = next((entry for entry in self.world.entries if entry.id == box.member), None)
        if own is None or (own.learner and self.world.rng.random() < 0.5):
            return True
        if box.etcd_broken or not self.world.quorate():
            return False
        self._remove(box.member)
        return True

    def kubeconfig(self, machine: Machine) -> str:
        raise NotImplementedError


def _labels(box: Box) -> dict[str, str]:
    return {TEMPLATE_LABEL: "a"} if box.pool else {CONTROL_PLANE: ""} if box.role == "controlplane" else {}


class FakeNodes:
    """The Kubernetes API of the world."""

    def __init__(self, world: World) -> None:
        self.world = world

    def _call(self) -> None:
        dice = self.world.rng.random()
        if dice < self.world.faults.kill:
            raise Killed
        if dice < self.world.faults.kill + self.world.faults.refuse or not self.world.quorate():
            raise KubernetesError("the Kubernetes API is not reached")

    def status(self, name: str) -> NodeStatus | None:
        self._call()
        node = self.world.nodes.get(name)
        box = next((box for box in self.world.boxes.values() if box.name == name), None)
        if node is None or box is None:
            return None
        return NodeStatus(name, self.world.running(box), not node.cordoned)

    def kubelets(self) -> dict[str, str]:
        self._call()
        return {box.name: box.kubernetes for box in self.world.boxes.values() if box.name in self.world.nodes}

    def cordon(self, name: str) -> None:
        self._call()
        node = self.world.nodes.get(name)
        if node is not None and not node.cordoned:
            node.cordoned = node.ours = True

    def drain(self, name: str, seconds: float, *, bare: bool, say: Say) -> None:
        self._call()
        self.world.advance(20)
        if self.world.rng.random() < self.world.faults.refuse:
            raise KubernetesError(f"{name} was not drained within 1 minutes")

    def uncordon(self, name: str) -> None:
        self._call()
        node = self.world.nodes.get(name)
        if node is not None and node.ours:
            node.cordoned = node.ours = False

    def delete(self, name: str) -> None:
        self._call()
        self.world.nodes.pop(name, None)

    def listed(self) -> list[dict[str, Any]]:
        self._call()
        return [
            {
                "metadata": {"name": box.name, "labels": _labels(box)},
                "status": {
                    "addresses": [{"type": "InternalIP", "address": box.address}],
                    "conditions": [{"type": "Ready", "status": str(self.world.running(box))}],
                },
            }
            for box in self.world.boxes.values()
            if box.name in self.world.nodes
        ]

    def config_maps(self, label: str) -> list[dict[str, Any]]:
        self._call()
        return []

    def forget_token(self, token_id: str) -> None:
        self._call()
        self.world.forgotten.append(token_id)


def cluster_in(world: World, members: Sequence[Machine]) -> Cluster:
    @contextmanager
    def nodes() -> Iterator[FakeNodes]:
        yield FakeNodes(world)

    def snapshot(machine: Machine) -> None:
        if not world.quorate():
            raise Broken("a snapshot without quorum")
        world.snapshots += 1

    nothing: Callable[[str], None] = lambda line: None  # noqa: E731
    return Cluster(
        FakeTalos(world),
        members,
        nodes,
        snapshot,
        nothing,
        world.warnings.append,
        Limits(),
        lambda: world.now,
        world.advance,
    )
