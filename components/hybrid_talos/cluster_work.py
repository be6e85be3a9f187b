"""What all work on a running cluster has in common: its machines, a look at etcd, and waiting with a limit."""

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field

from .kubernetes_nodes import Nodes
from .life_plan import Voter, find
from .talos_calls import EtcdMember, Machine, NotOfThisCluster, Say, Talos, TalosError
from .work_provider import WorkError

PAUSE = 5.0
"""Seconds between two looks."""

_BEFORE_START = ("Initialized", "Waiting", "Preparing", "Starting")
"""States of the etcd service before it has ever run since the machine's boot: it waits for its cluster."""

_ON_THE_WAY_DOWN = ("rebooting", "shutting down", "resetting", "upgrading")
"""Stages of a machine (siderolabs/talos `pkg/machinery/resources/runtime/machine_status.go`)."""

_EMPTY = "it lost its configuration, and `pulumi up --refresh` without any other change brings it back"


@dataclass(frozen=True)
class Limits:
    """How many seconds things may take."""

    gate: float = 600
    """Until a cluster is healthy before it is touched."""
    boot: float = 900
    """Until a machine answers again."""
    upgrade: float = 1800
    """Until talosctl has upgraded a machine."""
    kubernetes: float = 1800
    """Until talosctl shows the next step while it upgrades Kubernetes."""
    health: float = 900
    """Until everything works after a change."""
    lost: float = 300
    """Until a machine that answers on no way counts as dead."""


Wait = Callable[[str, float, Callable[[], str | None]], None]
"""Waits until there is no problem any more: for what, how many seconds, and what tells the problem."""


class TimeIsUp(WorkError):
    """A problem that did not end in its time."""


@dataclass(frozen=True)
class Cluster:
    """One cluster, as work on it sees it."""

    talos: Talos
    members: Sequence[Machine]
    """The control planes that are known."""
    nodes: Callable[[], AbstractContextManager[Nodes]]
    """Opens the Kubernetes API, with credentials that a control plane gives out."""
    snapshot: Callable[[Machine], None] | None
    """Takes a snapshot from a member, or None when none is wanted."""
    say: Say
    """Shows progress, which is forgotten afterwards."""
    warn: Say
    """Shows what a person must know, which stays."""
    limits: Limits = field(default_factory=Limits)
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], None] = time.sleep

    def wait(self, what: str, seconds: float, problem: Callable[[], str | None]) -> None:
        """Wait until there is no problem any more; TimeIsUp with the last one when time is over."""
        end, shown = self.clock() + seconds, ""
        while True:
            last = problem()
            if last is None:
                return
            if self.clock() >= end:
                raise TimeIsUp(f"{what}: not within {seconds / 60:.0f} minutes: {last}")
            if last != shown:
                shown = last
                self.say(f"{what}: {last}")
            self.sleep(PAUSE)

    def at_kubernetes(self, what: str, seconds: float, call: Callable[[Nodes], object]) -> None:
        """Do something at the Kubernetes API, again until it works; WorkError with the last problem after a time."""

        def problem() -> str | None:
            try:
                with self.nodes() as nodes:
                    call(nodes)
            except WorkError as error:
                return str(error)
            return None

        self.wait(what, seconds, problem)


@dataclass(frozen=True)
class Etcd:
    """etcd as its members show it."""

    voters: Sequence[Voter] = ()
    born: bool = True
    """False when no member that answers has started since its boot; `StartWatch` tells whether none ever has."""
    problem: str = ""
    """Why nothing is known of a cluster that was born: no quorum, or nobody answers."""
    waiting: frozenset[str] = frozenset()
    """With nobody born: addresses of those that answer and have not started etcd."""
    silent: Mapping[str, str] = field(default_factory=dict)
    """With no member met: what was heard of those that do not answer, by address, so that nothing is certain."""

    def unborn_but(self, address: str) -> str | None:
        """Return why it is not certain that the cluster was never started, whatever the one at ``address`` says."""
        unknown = sorted(self.silent.keys() - {address})
        return f"{', '.join(unknown)} does not answer, and may have started etcd" if unknown else None


def look_at_etcd(cluster: Cluster) -> Etcd:
    """Return etcd's members and how each of them is."""
    silent: dict[str, str] = {}
    waiting: list[str] = []
    started: list[str] = []
    for machine in cluster.members:
        try:
            return Etcd([_voter(cluster, member) for member in cluster.talos.etcd_members(machine)])
        except NotOfThisCluster as error:
            if cluster.talos.in_maintenance(machine):
                waiting.append(machine.address)
            else:
                silent[machine.address] = f"{machine.name}: {error}"
        except TalosError as error:
            # etcd did not answer; the machine may.
            try:
                state = next((s.state for s in cluster.talos.services(machine) if s.id == "etcd"), "Initialized")
            except TalosError as later:
                silent[machine.address] = f"{machine.name}: {later}"
                continue
            if state in _BEFORE_START or (state == "Failed" and has_no_etcd(cluster, machine)):
                waiting.append(machine.address)
            else:
                started.append(f"{machine.name}: {error}")
    if started:
        return Etcd(problem="etcd has no quorum: " + "; ".join([*started, *silent.values()]), silent=silent)
    if waiting:
        return Etcd(born=False, waiting=frozenset(waiting), silent=silent)
    return Etcd(problem="no control plane answers: " + "; ".join(silent.values()), silent=silent)


def has_no_etcd(cluster: Cluster, machine: Machine) -> bool:
    """Return whether a machine whose etcd failed has never had any; what cannot be looked at counts as data.

    Talos waits half an hour for a cluster to join, fails then, and begins again with a reboot after 70 minutes
    (siderolabs/talos `pkg/machinery/constants/constants.go`, EtcdJoinTimeout and BootTimeout).
    """
    try:
        return cluster.talos.etcd_is_empty(machine)
    except TalosError:
        return False


def about_to_start(cluster: Cluster, machine: Machine) -> str | None:
    """Return why a machine that has not started etcd may be a member, or None."""
    if has_no_etcd(cluster, machine) or cluster.talos.in_maintenance(machine):
        return None
    return f"{machine.name} may have data of etcd, which has not started yet"


class StartWatch:
    """Tells a cluster that was never started from one after a power cut, in which no etcd has started either.

    Their data tells them apart. It cannot always be looked at, and a machine may be stuck before its etcd until the
    very change that waits here, so the doubt ends a while after the last of them has come up. It has to get each look.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._seen: frozenset[str] = frozenset()
        self._since = cluster.clock()

    def doubt(self, etcd: Etcd) -> str | None:
        """Return why the machines that answer in a cluster that seems unborn may be members, or None."""
        cluster, limits = self._cluster, self._cluster.limits
        if etcd.born:
            self._seen = frozenset()
            return None
        if not etcd.waiting <= self._seen:
            self._seen, self._since = self._seen | etcd.waiting, cluster.clock()
        # Well within the waits that it is a part of, whose limits are set apart from each other.
        if cluster.clock() >= self._since + min(limits.lost, limits.gate / 2, limits.boot / 2):
            return None
        waiting = (machine for machine in cluster.members if machine.address in etcd.waiting)
        return next((reason for machine in waiting if (reason := about_to_start(cluster, machine))), None)

    def any_doubt(self, etcd: Etcd) -> str | None:
        """Return the same of silent machines too, until they count as dead: for work that an unborn cluster skips."""
        doubt = self.doubt(etcd)
        if doubt or etcd.born or self._cluster.clock() >= self._since + self._cluster.limits.lost:
            return doubt
        return etcd.unborn_but("")


def wait_for_etcd(
    cluster: Cluster,
    what: str,
    seconds: float,
    problem: Callable[[Etcd], str | None],
    wait: Wait | None = None,
    *,
    doubt: Callable[[StartWatch, Etcd], str | None] = StartWatch.doubt,
) -> Etcd:
    """Wait until there is no problem with etcd any more, and return the look that showed it.

    What follows must go by that look: the next one may have met nobody who answered. ``wait`` waits in another way than
    the cluster. ``doubt`` tells why a cluster that seems unborn may not be.
    """
    found: list[Etcd] = []
    watch = StartWatch(cluster)

    def look() -> str | None:
        found.append(look_at_etcd(cluster))
        return doubt(watch, found[-1]) or found[-1].problem or problem(found[-1])

    (wait or cluster.wait)(what, seconds, look)
    return found[-1]


def going_down(cluster: Cluster, machine: Machine) -> str | None:
    """Return why a machine that has just answered is not to be counted on, or None.

    On its way down it ends its pods first, and its API and etcd work as long as that takes (siderolabs/talos
    `v1alpha1_sequencer.go`, Reboot).
    """
    try:
        stage = cluster.talos.status(machine).stage
    except TalosError as error:
        return f"{machine.name} does not answer any more ({error})"
    return f"{machine.name} is {stage}" if stage in _ON_THE_WAY_DOWN else None


def another_going_down(cluster: Cluster, etcd: Etcd, but: str) -> str | None:
    """Return which healthy member, ``but`` the one at that address, is `going_down`, or None."""
    well = {voter.address for voter in etcd.voters if voter.healthy} - {but}
    others = (machine for machine in (*cluster.members, *strangers(cluster, etcd)) if machine.address in well)
    return next((reason for machine in others if (reason := going_down(cluster, machine))), None)


def _voter(cluster: Cluster, member: EtcdMember) -> Voter:
    machine = next((m for m in cluster.members if m.address == member.address), None)
    if machine is None:
        machine = _stranger(member.name, member.address)
    if not member.name:
        lacks = "it was added to etcd and never started"
    else:
        try:
            lacks = cluster.talos.etcd_problem(machine)
        except TalosError as error:
            empty = isinstance(error, NotOfThisCluster) and cluster.talos.in_maintenance(machine)
            lacks = _EMPTY if empty else f"its etcd does not answer ({error})"
    return Voter(member.id, member.name, member.address, member.learner, not lacks, lacks)


def _stranger(name: str, address: str) -> Machine:
    """Return a machine that only etcd knows; it is reached through the others when not directly."""
    return Machine(name or address, address, address)


def strangers(cluster: Cluster, etcd: Etcd) -> list[Machine]:
    """Return the machines of etcd that are not known otherwise."""
    known = {machine.address for machine in cluster.members}
    return [_stranger(voter.name, voter.address) for voter in etcd.voters if voter.address not in known]


def healthy_member(cluster: Cluster, etcd: Etcd, but: str = "") -> Machine:
    """Return a control plane whose etcd works, rather another one than that at the address ``but``."""
    well = {voter.address for voter in etcd.voters if voter.healthy and not voter.learner}
    known = [machine for machine in cluster.members if machine.address in well]
    if not known:
        raise WorkError("no control plane of the settings is a healthy member of etcd")
    return next((machine for machine in known if machine.address != but), known[0])


def removal_by_hand(etcd: Etcd, but: str = "") -> str:
    """Return how a person takes the dead members, ``but`` the one at that address, out of etcd; nothing if none can."""
    dead = [voter for voter in etcd.voters if not voter.healthy and voter.address != but]
    well = [voter.address for voter in etcd.voters if voter.healthy and not voter.learner]
    if not dead or not well:
        return ""
    via = next((address for address in well if address != but), well[0])
    commands = " and ".join(f"`talosctl -n {via} etcd remove-member {voter.id}`" for voter in dead)
    return f"take {', '.join(voter.known_as for voter in dead)} out of etcd with {commands}"


def held_up(cluster: Cluster, etcd: Etcd) -> Machine | None:
    """Return a control plane that can join only once its configuration comes, or None.

    In the order of changes that may be after the one that waits for it.
    """
    missing = [m for m in cluster.members if find(etcd.voters, m.name, m.address) is None]
    return next((machine for machine in missing if answers(cluster, machine) is False), None)


def take_snapshot(cluster: Cluster, etcd: Etcd) -> None:
    """Take a snapshot, when one is wanted."""
    if cluster.snapshot is not None:
        cluster.say("taking a snapshot of etcd")
        cluster.snapshot(healthy_member(cluster, etcd))


def answers(cluster: Cluster, machine: Machine) -> bool | None:
    """Return whether a machine answers as one of the cluster: False in maintenance mode, None if not at all."""
    try:
        cluster.talos.version(machine)
    except NotOfThisCluster:
        return False if cluster.talos.in_maintenance(machine) else None
    except TalosError:
        return None
    return True
