"""The gate before each change of a machine's configuration, and the reboot that some changes take.

The Talos provider's ConfigurationApply looks at no other machine, and returns before a reboot is over. So the gate is a
hook that the engine runs right before that update, each time, and never in a preview; a resource in front of it would
be passed once, and the change might come in a later run.
"""

from collections.abc import Sequence

from . import boot_configuration, life_plan
from ._contract import BadInputs
from .cluster_work import Cluster, Etcd, StartWatch, TimeIsUp, another_going_down, answers, held_up, look_at_etcd
from .etcd_joins import Joins
from .machine_config import value_at
from .talos_calls import Machine, NotOfThisCluster, TalosError, Unreachable
from .talos_merge import merged
from .versions import Minor, minor, text
from .work_provider import WorkError


def first_gate(cluster: Cluster, machine: Machine, boot: str) -> None:
    """Wait before a machine's first configuration, if it is not the first: what was applied may not be recorded.

    That is so when a run was killed in between. A machine that is no member of etcd takes nothing away. ``boot`` is the
    digest of what needs a reboot in the configuration that comes.
    """
    watch = StartWatch(cluster)

    def problem() -> str | None:
        if answers(cluster, machine) is False:
            return None
        etcd = look_at_etcd(cluster)
        if reason := watch.doubt(etcd) or etcd.problem:
            return reason
        if etcd.born and life_plan.find(etcd.voters, machine.name, machine.address) is None:
            return None
        return _etcd_problem(cluster, machine, etcd, _reboots(cluster, machine, boot))

    Joins(cluster, cluster.members).wait(f"{machine.name} must not be configured now", cluster.limits.gate, problem)


def first_worker_gate(cluster: Cluster, machine: Machine, boot: str, before: list[Machine]) -> None:
    """Wait as `gate` does if a worker runs already, as one that is taken over, and reboots for its configuration."""
    if before and answers(cluster, machine) and _reboots(cluster, machine, boot):
        gate(cluster, machine, control_plane=False, before=before, reboots=True)


def keep_kubernetes(cluster: Cluster, machine: Machine, coming: Sequence[str]) -> None:
    """Raise WorkError when a configuration would take a control plane's Kubernetes back by a minor.

    So does that of settings in which an upgrade was taken back that had come half of the way: nothing recorded it.
    ``coming`` are the configuration and its patches.
    """
    try:
        runs, brings = _kubernetes([cluster.talos.configuration(machine)]), _kubernetes(coming)
    except TalosError:
        # Whoever does not answer is waited for, and refuses by itself what it cannot take.
        return
    if runs is not None and brings is not None and brings < runs:
        raise WorkError(
            f"{machine.name} runs Kubernetes {text(runs)} already, and its configuration would bring {text(brings)}: "
            f"an upgrade was begun and taken back, and Kubernetes does not go back by a minor. Next: set its version "
            f"to the {text(runs)} of that upgrade and run `pulumi up`, which brings it to its end"
        )


def _kubernetes(configuration: Sequence[str]) -> Minor | None:
    """Return the minor of Kubernetes in a control plane's configuration, or None when it does not tell."""
    try:
        main = next(document for document in merged(*configuration) if "kind" not in document)
        return minor(str(value_at(main, "cluster", "apiServer", "image")).partition("@")[0].rpartition(":")[2])
    except (BadInputs, StopIteration, ValueError):
        return None


def gate(cluster: Cluster, machine: Machine, *, control_plane: bool, before: list[Machine], reboots: bool) -> None:
    """Wait until a machine may be changed: etcd is whole, and the machines changed ``before`` it work again."""
    watch = StartWatch(cluster)

    def problem() -> str | None:
        if control_plane:
            etcd = look_at_etcd(cluster)
            reason = watch.doubt(etcd) or etcd.problem or _etcd_problem(cluster, machine, etcd, reboots)
            if reason or not etcd.born:
                return reason
        return next((reason for other in before if (reason := _not_back(cluster, other))), None)

    joins = Joins(cluster, cluster.members if control_plane else ())
    try:
        joins.wait(f"{machine.name} must not be changed now", cluster.limits.gate, problem)
    except TimeIsUp as error:
        raise TimeIsUp(
            f"{error}. Next: repair the machine that is named, then run `pulumi up` again. If this very change repairs "
            "it, let it go first: `pulumi up --target '**-NAME-config'`, with its name"
        ) from None


def restart(cluster: Cluster, machine: Machine, coming: Sequence[str]) -> None:
    """Reboot a machine into the configuration that is ``coming``, followed by its patches; wait until it has booted.

    The Talos provider applies the same one afterwards, and finds nothing to change. Killed in between, the next run
    begins with this again. Whether the machine works is for the next one's gate and the health: an error here would
    leave the configuration unrecorded, and one that was taken back would stay on the machine.
    """
    new = boot_configuration.digests(coming[0], coming[1:])
    # Of one that only Talos reads, nobody here knows whether it takes a reboot.
    if new.boot == new.all or not _reboots(cluster, machine, new.boot):
        return
    before: str | None = None
    again = 0.0

    def problem() -> str | None:
        nonlocal before, again
        try:
            now = cluster.talos.boot_id(machine)
            if before is None:
                cluster.talos.stage(machine, coming)
                before = now
            if now == before:
                # Each call breaks off the reboot that is under way, and begins anew.
                if cluster.clock() >= again:
                    cluster.talos.reboot(machine)
                    again = cluster.clock() + cluster.limits.lost
                return "it has not gone down yet"
        except NotOfThisCluster as error:
            # One in maintenance mode gets its configuration as a new machine does.
            return None if cluster.talos.in_maintenance(machine) else str(error)
        except TalosError as error:
            if before is None and not isinstance(error, Unreachable):
                # A configuration that Talos refuses.
                raise
            return str(error)
        return None

    cluster.wait(f"{machine.name} should reboot for its configuration", cluster.limits.boot, problem)


def _etcd_problem(cluster: Cluster, machine: Machine, etcd: Etcd, reboots: bool) -> str | None:
    """Return why a control plane must not be changed; WorkError when no waiting will help."""
    if not etcd.born:
        # One that answers and has not started etcd takes nothing away.
        if machine.address in etcd.waiting:
            return None
        why = f" ({etcd.silent[machine.address]})" if machine.address in etcd.silent else ""
        return f"{machine.name} does not answer, so it is not known whether it is a member of etcd{why}"
    reason = life_plan.whole_problem(etcd.voters, machine.address)
    if reason or not reboots:
        return reason
    reason = life_plan.joining_problem(etcd.voters, machine.address)
    if reason:
        return reason
    reason = life_plan.count_problem(etcd.voters, machine.address, len(cluster.members))
    late = held_up(cluster, etcd) if reason else None
    if late is not None:
        raise WorkError(
            f"{machine.name} must not reboot now: {reason}, and {late.name} waits for its configuration. "
            "Next: take this change of the configuration back, run `pulumi up` so that all control planes "
            "join, then make it again"
        )
    return reason or another_going_down(cluster, etcd, machine.address)


def _reboots(cluster: Cluster, machine: Machine, boot: str) -> bool:
    """Return whether a machine that has a configuration must reboot for the one whose digest is ``boot``."""
    try:
        return boot_configuration.digests(cluster.talos.configuration(machine), []).boot != boot
    except TalosError:
        return True


def _not_back(cluster: Cluster, machine: Machine) -> str | None:
    try:
        status = cluster.talos.status(machine)
    except NotOfThisCluster:
        # Without a configuration it takes part in nothing.
        return None
    except TalosError as error:
        return f"{machine.name}, which was changed before, does not answer ({error})"
    unmet = [f"{name}: {reason}" for name, reason in status.unmet if name != "nodeReady"]
    if status.stage == "running" and (status.ready or not unmet):
        return None
    return f"{machine.name}, which was changed before, is not ready: stage {status.stage} {'; '.join(unmet)}"
