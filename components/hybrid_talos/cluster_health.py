"""The work of ClusterHealth: waiting until every machine is what it should be, and saying which one lacks what."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import TypeVar

from pulumi.dynamic import DiffResult

from . import life_plan, life_props, talos_upgrade
from .cluster_work import Cluster, Etcd, look_at_etcd, removal_by_hand
from .etcd_joins import Joins
from .etcd_members import attempt_of
from .etcd_membership import make_way, refusal
from .life_props import Properties
from .maintenance_watch import FellBack, MaintenanceWatch
from .parallel import run_all
from .talos_calls import Machine, NotOfThisCluster, TalosError
from .talos_upgrade import Target, Task
from .work_provider import WorkError, is_unknown

T = TypeVar("T")

_AT_ONCE = 8
"""Machines that are asked at the same time, of a large cluster; each takes a talosctl of 70 MB."""
_WAITS = "waits for its configuration (maintenance mode)"
_MUST_RUN = ("apid", "kubelet")
_MUST_RUN_ON_CONTROL_PLANES = ("trustd", "etcd")


@dataclass(frozen=True)
class Wanted:
    """What machines should be."""

    machines: Sequence[Machine]
    target: Target
    control_planes: bool
    nodes_ready: bool
    """Whether their Nodes must be ready: not so where the pod network comes later."""
    drain_seconds: float = 0


def check(news: Properties) -> dict[str, str]:
    """Return what is wrong with the inputs."""
    return life_props.check_machine(news)


def planned(olds: Properties, news: Properties) -> tuple[Properties, dict[str, str]]:
    """Return the inputs, and why machines that were well cannot become what they shall be now."""
    problem = life_plan.lasting_problem(olds.get("lasting") or {}, news.get("lasting") or {})
    if problem:
        return news, {"lasting": problem}
    if not olds or any(is_unknown(news.get(key)) for key in ("machines", "members")):
        return news, {}
    if news.get("role") != "worker":
        return news, refusal(olds, news)
    problem = life_plan.renaming_problem(_roles(olds), _roles(news))
    return news, {"machines": problem} if problem else {}


def _roles(props: Properties) -> dict[str, str]:
    """Return what each machine of the cluster is, by its address; control planes without their names."""
    control_planes = {str(member["address"]): "a control plane" for member in props.get("members") or ()}
    return control_planes | {str(worker["address"]): str(worker["name"]) for worker in props["machines"]}


def diff(olds: Properties, news: Properties) -> DiffResult:
    """Any change of machines, versions or configurations is waited for anew."""
    # What lasts is for the check of the inputs alone, whose record is renewed by every update.
    return life_props.recorded(olds, news, ignored=("lasting",))


def create(props: Properties) -> tuple[str, Properties]:
    """Wait until all is well."""
    _wait(props)
    return "cluster-health", props


def read(props: Properties) -> Properties:
    """Return the resource as it is: what is ill now was well once, and a refresh touches no machine."""
    return props


# What an update that changes only these means is nothing to wait for.
_RECORDED_ONLY = (
    "client_configuration",
    "snapshots",
    "drain_minutes",
    "health_minutes",
    "kubernetes_server",
    "unreachable_minutes",
    "teardown",
    "lasting",
)


def update(olds: Properties, news: Properties) -> Properties:
    """Wait until all is well again."""
    if life_props.recorded(olds, news, ignored=_RECORDED_ONLY).changes:
        _wait(news)
    return news


def delete(props: Properties) -> None:
    """Take dead members out of etcd when all control planes go, which this is the first sign of.

    A control plane that is alive leaves only while no other is dead, since nobody tells it whether the others follow.
    """
    if not props.get("teardown"):
        return
    with life_props.cluster_of(props) as cluster:
        try:
            make_way(replace(cluster, snapshot=attempt_of(cluster)), {})
        except TalosError as error:
            # The answer may be lost while the work is done; etcd itself tells.
            etcd = look_at_etcd(cluster)
            if not etcd.voters or life_plan.dead_strangers(etcd.voters, {}):
                by_hand = f"; if it ends here again, {step} before" if (step := removal_by_hand(etcd)) else ""
                # Once this resource is gone, nobody tries again, and no machine that is alive may leave.
                raise WorkError(
                    f"a dead control plane was not taken out of etcd, and no other was removed: {error}. Next: run the "
                    f"command again{by_hand}"
                ) from None
        except WorkError as error:
            # Nobody who is known can do it, now or later: the removal of the machines goes as far as it can.
            cluster.say(str(error))


def _wait(props: Properties) -> None:
    control_planes = props["role"] == "controlplane"
    wanted = Wanted(
        [Machine.of(machine) for machine in props["machines"]],
        Target(str(props["version"]), str(props["installer_image"])),
        control_planes,
        bool(props["nodes_ready"]),
        life_props.drain_seconds(props),
    )
    with life_props.cluster_of(props, alone=True) as cluster:
        if control_planes:
            let_join(cluster, wanted.machines)
        wait_until_healthy(cluster, wanted)


def let_join(cluster: Cluster, machines: Sequence[Machine]) -> None:
    """Take dead members that are not wanted out of etcd when some of the ``machines`` are not in it yet.

    One that is about to be removed may have died since the list changed. Nobody joins while it is listed, and its
    removal comes only after this.
    """
    voters = look_at_etcd(cluster).voters
    if voters and any(life_plan.find(voters, machine.name, machine.address) is None for machine in machines):
        make_way(cluster, {machine.name: machine.address for machine in machines})


def wait_until_healthy(cluster: Cluster, wanted: Wanted) -> None:
    """Wait until all machines are what they should be, and bring those to their version that run another."""
    what = "control planes" if wanted.control_planes else "workers"

    watch, joins = MaintenanceWatch(cluster), Joins(cluster, wanted.machines if wanted.control_planes else ())

    def ill() -> str | None:
        found = problems(cluster, wanted)
        watch.look(machine for machine in wanted.machines if f"{machine.name}: {_WAITS}" in found)
        return "; ".join(found) or None

    def wait() -> None:
        try:
            joins.wait(f"health of the {what}", cluster.limits.health, ill)
        except FellBack:
            raise
        except WorkError as error:
            raise WorkError(
                f"{error}. Next: look at what is named with `talosctl -n <address> service` and `talosctl -n <address> "
                "dmesg`, then run `pulumi up` again: what was made stays, and it only waits anew"
            ) from None

    wait()
    if not wanted.target.version:
        return
    fine = _each(wanted.machines, lambda machine: talos_upgrade.runs(cluster, machine, wanted.target))
    late = [machine for machine, runs in zip(wanted.machines, fine, strict=True) if not runs]
    for machine in late:
        # Installed before with another version, or changed between a birth that broke off and its end.
        talos_upgrade.upgrade(cluster, Task(machine, wanted.target, wanted.control_planes, wanted.drain_seconds))
    if late:
        wait()


def problems(cluster: Cluster, wanted: Wanted) -> list[str]:
    """Return what each machine lacks, all machines together."""
    etcd = look_at_etcd(cluster) if wanted.control_planes else Etcd()
    found: list[str] = []
    if not etcd.born:
        found.append("etcd was not started on any control plane")
    elif etcd.problem:
        found.append(etcd.problem)
    lacking = _each(wanted.machines, lambda machine: _lacks(cluster, machine, wanted, etcd))
    found += [
        f"{machine.name}: {', '.join(each)}" for machine, each in zip(wanted.machines, lacking, strict=True) if each
    ]
    return found


def _each(machines: Sequence[Machine], ask: Callable[[Machine], T]) -> list[T]:
    """Return what is asked of each machine; one look at hundreds of them would take longer than they may, in turn."""
    at_once = min(_AT_ONCE, len(machines) // _AT_ONCE)
    if at_once < 2:
        return [ask(machine) for machine in machines]
    return run_all((partial(ask, machine) for machine in machines), workers=at_once)


def _lacks(cluster: Cluster, machine: Machine, wanted: Wanted, etcd: Etcd) -> list[str]:
    found: list[str] = []
    try:
        cluster.talos.version(machine)
        if wanted.control_planes and etcd.born and not etcd.problem:
            own = life_plan.find(etcd.voters, machine.name, machine.address)
            if own is None:
                found.append("is no member of etcd")
            elif own.learner:
                found.append("is a member of etcd that does not vote yet")
            elif not own.healthy:
                found.append(own.lacks)
        found += _services(cluster, machine, wanted)
        found += _conditions(cluster, machine, wanted)
        node = cluster.talos.node(machine)
        if node is None:
            found.append("has no Node in Kubernetes yet")
        elif wanted.nodes_ready and not node.ready:
            found.append("its Node is not ready")
    except NotOfThisCluster as error:
        waits = cluster.talos.in_maintenance(machine)
        found.append(_WAITS if waits else f"does not know us: {error}")
    except TalosError as error:
        found.append(f"its Talos API does not answer at {machine.endpoint} ({error})")
    return found


def _services(cluster: Cluster, machine: Machine, wanted: Wanted) -> list[str]:
    running = {service.id: service for service in cluster.talos.services(machine)}
    found: list[str] = []
    for id in (*_MUST_RUN, *(_MUST_RUN_ON_CONTROL_PLANES if wanted.control_planes else ())):
        service = running.get(id)
        if service is None:
            found.append(f"{id} does not run")
        elif service.state != "Running":
            found.append(f"{id} is {service.state}")
        elif service.health.lower() not in ("ok", "?", ""):
            found.append(f"{id} is not healthy")
    return found


def _conditions(cluster: Cluster, machine: Machine, wanted: Wanted) -> list[str]:
    status = cluster.talos.status(machine)
    if status.stage != "running":
        return [f"is {status.stage}"]
    if status.ready:
        return []
    # Of a Node that is not ready, and of services, more is said elsewhere.
    said = {"nodeReady", "services"}
    return [f"{name}: {reason}" for name, reason in status.unmet if name not in said]
