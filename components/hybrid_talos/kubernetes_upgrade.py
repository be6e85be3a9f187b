"""The work of KubernetesUpgrade: all of Kubernetes is brought to a version by talosctl, one minor at a time."""

from pulumi.dynamic import DiffResult

from . import life_plan, life_props
from .cluster_work import Cluster, Etcd, StartWatch, answers, healthy_member, take_snapshot, wait_for_etcd
from .etcd_joins import Joins
from .kubernetes_nodes import Nodes
from .life_props import Properties
from .manifests import CONTROL_PLANE
from .talos_calls import KubernetesImages, Machine, TalosError
from .work_provider import WorkError, is_unknown


def check(news: Properties) -> dict[str, str]:
    """Return what is wrong with the inputs."""
    return life_props.check_machine(news)


def planned(olds: Properties, news: Properties) -> tuple[Properties, dict[str, str]]:
    """Return the inputs with the plan in words, and why a step is refused; both show in a preview."""
    news["plan"] = olds.get("plan", "")
    if not olds or is_unknown(news.get("version")) or olds["version"] == news["version"]:
        return news, {}
    old, new = str(olds["version"]), str(news["version"])
    news["plan"] = f"Kubernetes {old} -> {new}: control planes one after the other, then every kubelet"
    problem = (
        life_plan.kubernetes_step_problem(old, new)
        or life_plan.old_talos_problem(olds.get("talos"), new)
        or life_props.tool_problem(new, news.get("talos"))
    )
    if problem:
        return news, {"version": problem}
    return news, life_props.snapshot_problem({**news, "role": "controlplane"})


def diff(olds: Properties, news: Properties) -> DiffResult:
    """Any change is recorded, but for what only the check of the inputs needs; only another version is work."""
    return life_props.recorded(olds, news, ignored=("plan", "talos"))


def create(props: Properties) -> tuple[str, Properties]:
    """Do nothing: a cluster is born with its version."""
    return "kubernetes-upgrade", props


def read(props: Properties) -> Properties:
    """Return the resource as it is: a refresh touches no machine."""
    return props


def update(olds: Properties, news: Properties) -> Properties:
    """Bring Kubernetes to its version."""
    if olds["version"] != news["version"]:
        with life_props.cluster_of(news) as cluster:
            images = KubernetesImages({str(k): str(v) for k, v in (news.get("images") or {}).items()})
            upgrade(cluster, str(news["version"]), images, news.get("kubernetes_server"))
    return news


def delete(_props: Properties) -> None:
    """Do nothing: what runs goes on running."""


def _settled(cluster: Cluster) -> Etcd:
    """Wait until etcd is whole, or it is plain that the cluster was never started; return etcd as it is then."""
    return wait_for_etcd(
        cluster,
        "Kubernetes must not be upgraded now",
        cluster.limits.gate,
        lambda etcd: life_plan.whole_problem(etcd.voters) if etcd.born else None,
        Joins(cluster, cluster.members).wait,
        doubt=StartWatch.any_doubt,
    )


def _forget_removed(cluster: Cluster, etcd: Etcd) -> None:
    """Delete the Nodes of control planes that are gone and not wanted any more.

    talosctl asks the machine of every Node, and gives up when one does not answer (siderolabs/talos
    `pkg/cluster/kubernetes/talos_managed.go`, `Upgrade`). What is removed in the same run is deleted only after this.
    """
    # By name too: a kubelet may have been told to take another address than the machine's own.
    wanted = {machine.name for machine in cluster.members}
    known = {machine.address for machine in cluster.members} | {voter.address for voter in etcd.voters}

    def forget(nodes: Nodes) -> None:
        for node in nodes.listed():
            name = str(node["metadata"]["name"])
            addresses = {
                str(entry.get("address"))
                for entry in (node.get("status") or {}).get("addresses") or ()
                if entry.get("type") == "InternalIP"
            }
            if name in wanted or CONTROL_PLANE not in (node["metadata"].get("labels") or {}):
                continue
            if not addresses or addresses & known:
                continue
            if not any(answers(cluster, Machine(name, address, address)) for address in addresses):
                cluster.say(f"{name} is gone and not wanted any more: deleting its Node")
                nodes.delete(name)

    cluster.at_kubernetes("Kubernetes must not be upgraded now", cluster.limits.gate, forget)


def upgrade(cluster: Cluster, version: str, images: KubernetesImages, server: str | None) -> str:
    """Bring Kubernetes to a version; return what was done. Killed at any point, the next call goes on."""
    etcd = _settled(cluster)
    if not etcd.born:
        return "the cluster was not started yet"
    _forget_removed(cluster, etcd)
    take_snapshot(cluster, etcd)
    cluster.say(f"upgrading Kubernetes to {version}")
    failure: TalosError | None = None
    try:
        cluster.talos.upgrade_kubernetes(
            healthy_member(cluster, etcd), version, images, server, cluster.limits.kubernetes, cluster.say
        )
    except TalosError as error:
        failure = error
    if failure is not None:
        raise WorkError(
            f"Kubernetes was not upgraded to {version}: {failure}. Next: run `pulumi up` again once the cause is gone: "
            "what is upgraded already is not touched again. A worker that is gone for good is asked no more after "
            "`kubectl delete node`. Where a machine's Talos is too old for it, first set the version of Kubernetes "
            "back to the newest one that runs: `pulumi up` then goes on with Talos; replace the machines of pools "
            "(docs/rolling-replacement.md)"
        )
    # talosctl itself has waited for each part, kubelets among them.
    return f"upgraded Kubernetes to {version}"
