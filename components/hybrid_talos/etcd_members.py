"""The work of Member: a machine's place in the cluster, and how it is taken out of it.

Inputs that change are recorded, since a removal has nothing but what was recorded; and they tell in a preview whether a
machine reboots.
"""

import secrets
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial

from pulumi.dynamic import DiffResult

from . import life_plan, life_props
from .certificate_ends import ended_on
from .cluster_life import ARRIVAL
from .cluster_work import (
    Cluster,
    Etcd,
    TimeIsUp,
    about_to_start,
    another_going_down,
    answers,
    healthy_member,
    held_up,
    look_at_etcd,
    removal_by_hand,
    strangers,
    take_snapshot,
    wait_for_etcd,
)
from .etcd_joins import Joins
from .life_props import Properties
from .talos_calls import Identity, Machine, TalosError
from .work_provider import WorkError, changed, is_unknown

_EMPTY = "lost_its_configuration"
"""Property that a refresh sets on a machine that waits in maintenance mode again."""
_SILENT = 3
"""Looks without an answer after which a machine that was told to reset has gone down."""
_PATIENCE = 15.0
"""Seconds in which the Kubernetes API of a cluster that is taken down may answer."""
_SCRAPPED = (
    "; when it is gone for good, take it out of the state with `pulumi state delete` and the URN of this resource"
)
"""What to do in a teardown about a machine that nobody can reach any more."""


def check(news: Properties) -> dict[str, str]:
    """Return what is wrong with the inputs."""
    return life_props.check_machine(news)


def planned(olds: Properties, news: Properties) -> tuple[Properties, dict[str, str]]:
    """Return the inputs with what the next configuration means for the machine, which shows in a preview."""
    news["plan"] = olds.get("plan", "")
    if not olds or is_unknown(news.get("configuration")) or not changed("configuration", olds, news):
        return news, {}
    if olds.get("address") != news.get("address"):
        news["plan"] = f"another machine at {news['address']}; the one at {olds['address']} is removed first"
    elif changed("boot_configuration", olds, news):
        news["plan"] = "another configuration, with a reboot of the machine"
    else:
        news["plan"] = "another configuration, without a reboot"
    return news, {}


def diff(olds: Properties, news: Properties) -> DiffResult:
    """Any change is recorded; another address or an empty machine is another machine, and the old one goes first."""
    return life_props.recorded(olds, news, ignored=("plan",), replaces=("address", _EMPTY))


def create(props: Properties) -> tuple[str, Properties]:
    """Refuse a machine that is something else in this cluster; one that has no configuration yet takes nothing away."""
    machine, wanted = Machine.of(props), Identity(str(props["name"]), str(props["role"]))
    with life_props.cluster_of(props, alone=False) as cluster, suppress(TalosError):
        found = cluster.talos.identity(machine)
        if found != wanted:
            raise WorkError(
                f"{machine.address} cannot become {wanted}: it is {found} in this cluster. Next: take {wanted.name} "
                f"out of the settings and run `pulumi up`; then remove {found.name}, which resets the machine, and add "
                "it as what it shall be"
            )
    return f"member-{props['name']}-{props['address']}{ARRIVAL}{secrets.token_hex(4)}", props


def read(props: Properties) -> Properties:
    """Return the resource as it is, and whether its machine lost what it had while the cluster works without it.

    A disk or a server was replaced then; the next run takes the old member away and configures the machine anew.
    """
    known = {key: value for key, value in props.items() if key != _EMPTY}
    if not life_props.may_wait(props):
        return known
    with suppress(WorkError):
        cluster = life_props.seen_cluster(props)
        if cluster.talos.in_maintenance(Machine.of(props)) and _works(cluster):
            return {**known, _EMPTY: True}
    return known


def _works(cluster: Cluster) -> bool:
    """Return whether a cluster has its data; one that was not started or lost it is not mended machine by machine."""
    if not cluster.members:
        return True
    etcd = look_at_etcd(cluster)
    return etcd.born and not etcd.problem


def update(_olds: Properties, news: Properties) -> Properties:
    """Record what a later removal needs to know; the gate of a change stands before the change itself (change_gate)."""
    return news


def delete(props: Properties) -> None:
    """Take the machine out of the cluster and wipe it."""
    machine = Machine.of(props)
    if day := ended_on(str(props["client_configuration"]["clientCertificate"]), datetime.now(UTC)):
        # It would be taken for dead, and nobody else for alive.
        raise WorkError(
            f"{machine.name} was not removed: it goes with the credentials of the last `pulumi up` that had it, and "
            f"they have ended on {day}. Next: run `pulumi up` with it in the settings, which renews them, then this "
            f"again{_SCRAPPED if props.get('teardown') else ''}"
        )
    with life_props.cluster_of(props, alone=_controls(props)) as cluster:
        if props.get(_EMPTY) and answers(cluster, machine):
            raise WorkError(
                f"{machine.name} waited for its configuration at the last refresh and has one now. Next: run `pulumi "
                "refresh`, then the command again"
            )
        if props.get("teardown"):
            take_down(cluster, machine, control_plane=_controls(props))
        elif _controls(props):
            remove_control_plane(cluster, machine, life_props.drain_seconds(props))
        else:
            remove_worker(cluster, machine, life_props.drain_seconds(props))


def _controls(props: Properties) -> bool:
    return bool(props.get("role") == "controlplane")


def remove_control_plane(cluster: Cluster, machine: Machine, drain_seconds: float) -> None:
    """Let a control plane leave etcd, wipe it and forget its Node; WorkError when the rest would not have quorum."""
    answer = _settled_answer(cluster, machine)
    if answer and _is_another(cluster, Identity(machine.name, "controlplane"), machine):
        return
    _leave_and_wipe(cluster, machine, answer, drain_seconds)
    if answer is None:
        _warn_of_ghost(cluster, machine)
    _forget(cluster, machine)


def remove_worker(cluster: Cluster, machine: Machine, drain_seconds: float) -> None:
    """Drain a worker, wipe it and forget its Node."""
    answer = _settled_answer(cluster, machine)
    if answer and _is_another(cluster, Identity(machine.name, "worker"), machine):
        return
    if answer:
        if drain_seconds:
            with cluster.nodes() as nodes:
                nodes.cordon(machine.name)
                # What runs here is lost with the machine, so all of it is asked to end.
                nodes.drain(machine.name, drain_seconds, bare=True, say=cluster.say)
        wipe(cluster, machine)
    elif answer is None:
        _warn_of_ghost(cluster, machine)
    _forget(cluster, machine)


def take_down(cluster: Cluster, machine: Machine, *, control_plane: bool) -> None:
    """Wipe a machine of a cluster that may go as a whole: nothing is drained, and the last control plane may go.

    Nobody tells here whether the others follow. So a control plane leaves etcd as long as there are others.
    """
    cluster = replace(cluster, snapshot=attempt_of(cluster))
    answer, expelled = _settled_answer(cluster, machine), False
    if answer is None:
        if control_plane and _others_vote(cluster, machine, alive=False):
            expelled = _leave(cluster, machine, alive=False, drain_seconds=0, teardown=True)
        # One that comes back is judged from the beginning: it may have joined etcd, or be another machine by now.
        wait = partial(_wait_to_reset, cluster, machine, cluster.limits.boot, teardown=True)
        answer = _answer(cluster, machine, wait)
    role = "controlplane" if control_plane else "worker"
    if answer and _is_another(cluster, Identity(machine.name, role), machine, teardown=True):
        return
    goes_on = not control_plane or _others_vote(cluster, machine, alive=answer)

    def leave_if_others_vote() -> bool:
        nonlocal goes_on
        goes_on = _others_vote(cluster, machine, alive=True)
        return not goes_on or _leave(cluster, machine, alive=True, drain_seconds=0, teardown=True)

    if not control_plane:
        wipe(cluster, machine, teardown=True)
    elif goes_on:
        _leave_and_wipe(cluster, machine, answer, 0, expelled=expelled, teardown=True)
    else:
        wipe(cluster, machine, leave=leave_if_others_vote, left=True, teardown=True)
    # Without others there is no Kubernetes any more that knows of it.
    if goes_on:
        _forget(cluster, machine, teardown=True)


def _others_vote(cluster: Cluster, machine: Machine, *, alive: bool) -> bool:
    """Return whether etcd works and has voters beside a machine's own; without quorum there is nothing to keep.

    A machine that is ``alive`` has to show that all the time until others would count as dead: while it is not reached
    from here, it may vote with them. WorkError when it stays silent.
    """
    others, since = False, None

    def look() -> str | None:
        nonlocal others, since
        etcd = look_at_etcd(cluster)
        others = any(voter.address != machine.address and not voter.learner for voter in etcd.voters)
        doubt = etcd.problem or etcd.unborn_but(machine.address)
        if alive and not doubt and not etcd.born:
            doubt = about_to_start(cluster, machine)
        if not doubt:
            return None
        if alive and (machine.address in etcd.silent or not _shows_no_etcd(cluster, machine)):
            since = None
            return doubt
        since = cluster.clock() if since is None else since
        if cluster.clock() < since + cluster.limits.lost:
            return doubt
        cluster.warn(
            f"{machine.name} cannot leave etcd: {doubt}. Should the others work on, look for it with `talosctl etcd "
            "members` and take it out with `talosctl etcd remove-member`"
        )
        return None

    _wait_to_reset(cluster, machine, cluster.limits.lost + cluster.limits.boot, look, teardown=True)
    return others


def _shows_no_etcd(cluster: Cluster, machine: Machine) -> bool:
    """Return whether a machine answers now and its etcd does not: a look at all may take longer than an outage."""
    alone = look_at_etcd(replace(cluster, members=[machine]))
    return not alone.voters and not alone.silent


def attempt_of(cluster: Cluster) -> Callable[[Machine], None] | None:
    """Return the cluster's way to take a snapshot, as one whose failure is only told: its place may be gone too."""
    snapshot = cluster.snapshot
    if snapshot is None:
        return None

    def attempt(via: Machine) -> None:
        try:
            snapshot(via)
        except WorkError as error:
            cluster.warn(f"no snapshot of etcd was taken: {error}")

    return attempt


def _is_another(cluster: Cluster, recorded: Identity, machine: Machine, *, teardown: bool = False) -> bool:
    """Return whether a machine that answers is not what was recorded any more; then only its old Node goes."""
    found: list[Identity] = []

    def look() -> str | None:
        try:
            found.append(cluster.talos.identity(machine))
        except TalosError as error:
            return str(error)
        return None

    _wait_to_reset(cluster, machine, cluster.limits.lost, look, teardown=teardown)
    if found[-1] == recorded:
        return False
    cluster.warn(f"{machine.address} is {found[-1]} now and not {recorded}, so it is not reset")
    if found[-1].name != recorded.name:
        _forget(cluster, machine, teardown=teardown)
    return True


def _leave_and_wipe(
    cluster: Cluster,
    machine: Machine,
    answer: bool | None,
    drain_seconds: float,
    *,
    expelled: bool = False,
    teardown: bool = False,
) -> None:
    """Take a control plane out of etcd and wipe it, if it answers; one that others have ``expelled`` cannot leave."""
    leave = partial(_leave, cluster, machine, teardown=teardown)
    # Also of one in maintenance mode: who wiped it may have left its member behind.
    left = leave(alive=bool(answer), drain_seconds=drain_seconds) or expelled
    if not answer:
        return
    wipe(cluster, machine, leave=partial(leave, alive=True, drain_seconds=0), left=left, teardown=teardown)
    # It may have been added to etcd without having started there.
    leave(alive=False, drain_seconds=0)


def _settled_answer(cluster: Cluster, machine: Machine) -> bool | None:
    """Return whether a machine answers; one that does not is asked for a while, since it may be rebooting."""
    try:
        return _answer(cluster, machine, partial(cluster.wait, f"removal of {machine.name}", cluster.limits.lost))
    except TimeIsUp:
        return None


def _answer(cluster: Cluster, machine: Machine, wait: Callable[[Callable[[], str | None]], None]) -> bool:
    """Return whether a machine is one of the cluster or in maintenance mode, once ``wait`` has seen it answer."""
    found: list[bool | None] = []

    def look() -> str | None:
        found.append(answers(cluster, machine))
        return None if found[-1] is not None else f"it does not answer at {machine.endpoint}"

    wait(look)
    return bool(found[-1])


def _leave(cluster: Cluster, machine: Machine, *, alive: bool, drain_seconds: float, teardown: bool = False) -> bool:
    """Take a machine's member out of etcd, if it has one and the others can do without; return whether it had one.

    In a ``teardown`` no number of members is kept, but whoever is left has quorum.
    """

    def problem(etcd: Etcd) -> str | None:
        if not etcd.born:
            return etcd.unborn_but("" if alive else machine.address)
        own = life_plan.find(etcd.voters, machine.name, machine.address)
        wanted = 1 if teardown else len(cluster.members)
        reason = life_plan.removal_problem(etcd.voters, own, wanted) if own is not None else None
        # In a teardown those that went before wait too, and nobody brings them a configuration.
        late = held_up(cluster, etcd) if reason and not teardown else None
        if late is not None:
            raise WorkError(
                f"{machine.name} must not be removed now: {reason}, and {late.name} waits for its configuration. Next: "
                "take this change of the control planes back, run `pulumi up` so that all of them join, then make it "
                "again"
            )
        if reason or own is None:
            return reason
        return another_going_down(cluster, etcd, machine.address)

    try:
        wait = None if teardown else Joins(cluster, _others_without_vote(cluster, machine)).wait
        etcd = wait_for_etcd(cluster, f"{machine.name} must not be removed now", cluster.limits.gate, problem, wait)
    except TimeIsUp as error:
        step = removal_by_hand(look_at_etcd(cluster), machine.address) if teardown else ""
        step = step or "see that the control planes work and are reached"
        raise WorkError(f"{error}. Next: {step}, then run the command again") from None
    # What is recorded with a machine that goes may be old: others have come since, and are reached through it.
    cluster = replace(cluster, members=[*cluster.members, *strangers(cluster, etcd)])
    own = life_plan.find(etcd.voters, machine.name, machine.address)
    if own is None:
        return False
    if own.healthy and not alive:
        raise WorkError(
            f"{machine.name} does not answer at {machine.endpoint}, but its etcd works: it is not dead, only not "
            "reached from here. Next: make its Talos API reachable, then run `pulumi up` again"
        )
    _keep_snapshot(cluster, machine, etcd)
    if own.healthy and drain_seconds:
        with cluster.nodes() as nodes:
            nodes.cordon(machine.name)
            nodes.drain(machine.name, drain_seconds, bare=True, say=cluster.say)
    _take_out(cluster, machine, problem, was_healthy=own.healthy)
    return True


def _take_out(cluster: Cluster, machine: Machine, gate: Callable[[Etcd], str | None], *, was_healthy: bool) -> None:
    """Take a member out of etcd, and ask again after a call that failed.

    ``gate`` stands right before each call: a snapshot, a drain or a call that fails may have taken minutes.
    """

    def still_there(etcd: Etcd) -> str | None:
        if not etcd.voters:
            return "no member of etcd answers"
        return "etcd still lists it" if life_plan.find(etcd.voters, machine.name, machine.address) else None

    def ask(etcd: Etcd) -> str | None:
        own = life_plan.find(etcd.voters, machine.name, machine.address)
        if own is None:
            return still_there(etcd)
        if own.healthy and not was_healthy:
            # It was not drained, and one that was taken for dead would not be reset.
            raise WorkError(f"{machine.name} was not removed: its etcd works again. Next: run the command again")
        # One answer that is missing does not make it a dead member, which may go more easily.
        judged = [replace(voter, healthy=was_healthy) if voter is own else voter for voter in etcd.voters]
        if reason := gate(Etcd(judged)):
            return reason
        try:
            if own.healthy:
                cluster.talos.leave_etcd(machine)
            else:
                # It cannot leave by itself.
                cluster.talos.remove_etcd_member(healthy_member(cluster, etcd, machine.address), own.id)
        except TalosError as error:
            # The answer may be lost while the work is done; the next look tells.
            return f"talosctl said: {error}"
        return None

    cluster.say(f"{machine.name}: leaving etcd")
    try:
        for step in (ask, still_there):
            wait_for_etcd(cluster, f"{machine.name} should leave etcd", cluster.limits.health, step)
    except TimeIsUp as error:
        raise WorkError(f"{error}. Next: look at `talosctl etcd members`, then run the command again") from None


def _others_without_vote(cluster: Cluster, machine: Machine) -> list[Machine]:
    """Return who must vote before a machine may leave; whoever is no member at all may be about to be removed too."""
    learners = {voter.address for voter in look_at_etcd(cluster).voters if voter.learner} - {machine.address}
    return [member for member in cluster.members if member.address in learners]


def _keep_snapshot(cluster: Cluster, machine: Machine, etcd: Etcd) -> None:
    try:
        take_snapshot(cluster, etcd)
    except WorkError as error:
        raise WorkError(
            f"{machine.name} was not removed, for want of a snapshot: {error}. That goes to the place which the last "
            f"`pulumi up` with {machine.name} knew: for another one, run that again with it in the settings, then "
            "remove it"
        ) from None


def wipe(
    cluster: Cluster,
    machine: Machine,
    *,
    leave: Callable[[], bool] | None = None,
    left: bool | None = None,
    teardown: bool = False,
) -> None:
    """Reset a machine into maintenance mode and wait until it has gone down for that; lost answers are asked anew.

    ``leave`` is called before each reset of a control plane, takes its member out of etcd and returns whether there was
    one. With none, the machine may join between that look and its reset, so it is asked to leave by itself on its way
    down; when it cannot, that ends with the machine running on, and it is looked at and reset once more.
    So after such a reset only a silence as long as that of a dead machine does, and is warned of.

    ``left`` is what such a call has returned just now. It serves for the first reset, unless the machine is silent
    before that: it may have booted and joined again then, or the others may have come back.
    """
    cluster.say(f"{machine.name}: resetting")
    recorded = Identity(machine.name, "worker" if leave is None else "controlplane")
    accepted: float | None = None
    silent, graceful = 0, leave is not None
    may_fail, heard = False, cluster.clock()

    def gone_down() -> bool:
        # It may come back at an address that is not known here, so its silence must do.
        if accepted is None or silent < _SILENT:
            return False
        if may_fail:
            if cluster.clock() < heard + cluster.limits.lost:
                return False
            cluster.warn(
                f"{machine.name} was told to leave etcd and reset itself, and has not answered at {machine.address} "
                "since. That may have failed: see that it is in maintenance mode, or wipe its disks"
            )
        return True

    def problem() -> str | None:
        nonlocal accepted, silent, graceful, left, may_fail, heard
        answer = answers(cluster, machine)
        if answer is False:
            return None
        if answer is None:
            silent, left = silent + 1, None
            return None if gone_down() else f"it does not answer at {machine.endpoint}"
        silent, heard = 0, cluster.clock()
        if accepted is not None:
            if not graceful or cluster.clock() < accepted + cluster.limits.gate:
                return "it still runs"
            graceful = False
        out = leave() if leave is not None and left is None else left
        left = None
        try:
            if (found := cluster.talos.identity(machine)) != recorded:
                raise WorkError(
                    f"{machine.address} has become {found} while {recorded} was being removed, so it is not reset. "
                    "Next: run the command again"
                )
            cluster.talos.reset(machine, graceful=graceful and not out)
        except TalosError as error:
            return str(error)
        accepted = heard = cluster.clock()
        may_fail = graceful and not out
        return "it still runs"

    def refused() -> str | None:
        reason = problem()
        return reason if accepted is None else None

    _wait_to_reset(cluster, machine, cluster.limits.boot, refused, teardown=teardown)
    # Its way down has a time of its own, however long it took until the reset was accepted.
    seconds = cluster.limits.boot + (cluster.limits.lost if may_fail else 0)
    _wait_to_reset(cluster, machine, seconds, problem, teardown=teardown)


def _wait_to_reset(
    cluster: Cluster, machine: Machine, seconds: float, problem: Callable[[], str | None], *, teardown: bool
) -> None:
    try:
        cluster.wait(f"{machine.name} should be reset", seconds, problem)
    except TimeIsUp as error:
        step = "see that it runs and is reached, then run the command again"
        if teardown:
            step += _SCRAPPED
        raise WorkError(f"{error}. Next: {step}") from None


def _warn_of_ghost(cluster: Cluster, machine: Machine) -> None:
    cluster.warn(
        f"{machine.name} at {machine.address} does not answer, so it was taken out of the cluster but not reset: wipe "
        "its disks before it is switched on in this network again"
    )


def _forget(cluster: Cluster, machine: Machine, *, teardown: bool = False) -> None:
    """Delete a machine's Node, which a kubelet that is gone leaves behind, and which another of its name would take."""
    if not cluster.members:
        return
    what = f"{machine.name} is removed, but its Node is left"
    try:
        cluster.at_kubernetes(
            what, _PATIENCE if teardown else cluster.limits.health, lambda nodes: nodes.delete(machine.name)
        )
    except WorkError as error:
        if not teardown:
            raise
        cluster.warn(f"{error}. When the cluster stays, delete it with `kubectl delete node {machine.name}`")
