"""What the doctor asks of a Kubernetes API, asked of the real one: lists, leases, and the rights of the autoscalers."""

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

import pytest
import rights
from kubelets import Kubelets
from kubernetes_cluster import Api, Cluster, wait_for

from stacks.diagnosis.examine import examine
from stacks.diagnosis.facts import Pool, autoscalers
from stacks.diagnosis.finding import Finding, Level
from stacks.diagnosis.kubernetes_facts import gather
from stacks.diagnosis.rights import needed

pytestmark = pytest.mark.usefixtures("deployed")

ROLE = "/apis/rbac.authorization.k8s.io/v1/clusterroles/demo-azure"


def looked(cluster: Cluster) -> Any:
    found, findings = gather(cluster.admin_kubeconfig(), None)
    assert findings == []
    assert found is not None
    return found


def test_every_right_that_the_doctor_asks_for_is_one_of_the_autoscaler_and_none_is_left_out(cluster: Cluster) -> None:
    for one in autoscalers(looked(cluster).deployments):
        asked = {(right.verb, right.group, right.resource, right.name) for right in needed(one)}
        assert asked == rights.needed(rights.AUTOSCALER, "kube-system", one.name)


def test_the_api_server_says_that_nothing_is_missing(cluster: Cluster, api: Api) -> None:
    found = looked(cluster)
    assert found.version == api.get("/version")["gitVersion"]
    assert {str(node["metadata"]["name"]) for node in found.nodes} == set(api.names("/api/v1/nodes"))
    assert found.denied == {"kube-system/demo-aliyun": [], "kube-system/demo-azure": []}


def test_a_right_that_was_taken_is_found(cluster: Cluster, api: Api) -> None:
    role = api.get(ROLE)
    rules = [rule for rule in role["rules"] if "storage.k8s.io" not in rule["apiGroups"]]
    try:
        api.call("PUT", ROLE, {**role, "rules": rules})
        # The authorizer learns of it a moment later.
        autoscaler = cluster.account("kube-system", "demo-azure")
        wait_for("the loss", lambda: not rights.may(autoscaler, "list", "storage.k8s.io/volumeattachments"))
        found = looked(cluster)
    finally:
        api.merge(ROLE, {"rules": role["rules"]})
    assert found.denied["kube-system/demo-aliyun"] == []
    denied = found.denied["kube-system/demo-azure"]
    assert "list volumeattachments.storage.k8s.io" in denied
    assert {right.rpartition(".storage")[2] for right in denied} == {".k8s.io"}


def test_somebody_who_may_read_nothing_is_told_so(cluster: Cluster) -> None:
    found, findings = gather(cluster.kubeconfig_of("somebody", "nobody"), None)
    assert found is None
    assert "nodes cannot be listed: the API answers 403" in [one.what for one in findings]


POOL = Pool(
    name="azure/workers",
    cloud="azure",
    group="/subscriptions/s/resourceGroups/demo-workers/providers/Microsoft.Compute/virtualMachineScaleSets/demo",
    group_name="demo-workers-vmss",
    least=0,
    most=10,
    labels={"example.com/pool": "azure"},
    taints=(),
    label="azure-workers",
    stamp="",
    sizes=("Standard_D2s_v3",),
)
SYSTEM = "/api/v1/namespaces/kube-system"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
STATUS = """\
autoscalerStatus: Running
clusterWide:
  health:
    lastProbeTime: "{stamp}"
    lastTransitionTime: "{stamp}"
    nodeCounts:
      longUnregistered: 0
      registered: {{notStarted: 0, ready: 2, total: 2, unready: {{resourceUnready: 0, total: 0}}}}
      unregistered: 0
    status: Healthy
  scaleDown: {{lastProbeTime: "{stamp}", lastTransitionTime: "{stamp}", status: NoCandidates}}
  scaleUp: {{lastProbeTime: "{stamp}", lastTransitionTime: "{stamp}", status: NoActivity}}
nodeGroups:
- health: {{cloudProviderTarget: 0, lastProbeTime: "{stamp}", lastTransitionTime: null, maxSize: 10, minSize: 0,
    nodeCounts: {{longUnregistered: 0, registered: {{ready: 0, total: 0}}, unregistered: 0}}, status: Healthy}}
  name: demo-workers-vmss
  scaleDown: {{lastProbeTime: "{stamp}", lastTransitionTime: "{stamp}", status: NoCandidates}}
  scaleUp: {{backoffInfo: {{}}, lastProbeTime: "{stamp}", lastTransitionTime: "{stamp}", status: NoActivity}}
time: {time}
"""


class Autoscaler:
    """What the autoscaler of Azure writes into the cluster, with its own account and in its own form.

    kubernetes/autoscaler `cluster-autoscaler/clusterstate/`, tag 1.36.1: `utils/status.go`, `api/types.go`; client-go
    `tools/leaderelection` and `tools/record/event.go`.
    """

    name = "demo-azure"

    def __init__(self, api: Api) -> None:
        self.api = api

    def lead(self) -> None:
        now = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%fZ}"
        spec = {"holderIdentity": f"{self.name}-1", "leaseDurationSeconds": 15, "leaseTransitions": 0}
        lease = self.api.create(
            LEASES, {"metadata": {"name": self.name}, "spec": {**spec, "acquireTime": now, "renewTime": now}}
        )
        self.api.call("PUT", f"{LEASES}/{self.name}", lease)

    def tell(self) -> Any:
        """Write the status, twice as it does: at its start, and after a round."""
        now = datetime.now(UTC)
        written = f"{now:%Y-%m-%d %H:%M:%S.%f} +0000 UTC"
        annotations = {"cluster-autoscaler.kubernetes.io/last-updated": written}
        metadata = {"name": f"{self.name}-status", "namespace": "kube-system", "annotations": annotations}
        first = {"metadata": metadata, "data": {"status": f"autoscalerStatus: Initializing\ntime: {written}\n"}}
        held = self.api.create(f"{SYSTEM}/configmaps", first)
        text = STATUS.format(stamp=f"{now:%Y-%m-%dT%H:%M:%SZ}", time=written)
        return self.api.call("PUT", f"{SYSTEM}/configmaps/{self.name}-status", {**held, "data": {"status": text}})

    def say(self, about: Any, kind: str, reason: str, message: str) -> None:
        """Record an event about an object, and once more, which changes the first one."""
        of = {key: about["metadata"][key] for key in ("name", "namespace", "uid", "resourceVersion")}
        now = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
        events = f"/api/v1/namespaces/{of['namespace']}/events"
        name = f"{of['name']}.{reason.lower()}"
        event = {
            "metadata": {"name": name, "namespace": of["namespace"]},
            "involvedObject": {"apiVersion": "v1", "kind": kind, **of},
            "reason": reason,
            "message": message,
            "source": {"component": "cluster-autoscaler"},
            "reportingComponent": "cluster-autoscaler",
            "firstTimestamp": now,
            "lastTimestamp": now,
            "count": 1,
            "type": "Normal",
        }
        self.api.create(events, event)
        again = {"count": 2, "lastTimestamp": now}
        self.api.call("PATCH", f"{events}/{name}", again, "application/strategic-merge-patch+json")


@pytest.fixture
def waiting(api: Api, kubelets: Kubelets) -> Iterator[Any]:
    """A pod that the real scheduler finds no node for."""
    pods = "/api/v1/namespaces/default/pods"
    spec = {
        "nodeSelector": {"example.com/pool": "azure"},
        "containers": [{"name": "one", "image": "example.com/one:1"}],
    }
    api.create(pods, {"metadata": {"name": "waits-for-azure"}, "spec": spec})
    path = f"{pods}/waits-for-azure"
    try:
        yield wait_for("decision", lambda: pod if (pod := api.get(path))["status"].get("conditions") else None)
    finally:
        api.delete(path, {"gracePeriodSeconds": 0})


def test_what_the_autoscaler_writes_with_its_own_account_is_read(cluster: Cluster, api: Api, waiting: Any) -> None:
    autoscaler = Autoscaler(cluster.account("kube-system", "demo-azure"))

    def said() -> dict[str, Finding]:
        found = examine([POOL], {}, looked(cluster))
        # Pods of other tests may wait too.
        return {one.topic: one for one in found if one.topic != "pending" or "waits-for-azure" in one.what}

    before = said()
    assert [before[topic].level for topic in ("lease", "status")] == [Level.STOPS, Level.STOPS]
    autoscaler.lead()
    status = autoscaler.tell()
    try:
        after = said()
        assert after["lease"].what == "demo-azure-1 holds the lease demo-azure"
        assert (after["status"].level, after["status"].what) == (Level.FINE, "healthy; scale-up: NoActivity")
        assert "events" not in after
        why = "Failed adding 1 nodes to group demo-workers-vmss due to OutOfResource.provisioning-state-failed"
        autoscaler.say(status, "ConfigMap", "ScaleUpFailed", why)
        autoscaler.say(waiting, "Pod", "NotTriggerScaleUp", "pod didn't trigger scale-up: 1 in backoff after failed")
        after = said()
        assert after["events"].what == f"0 minutes ago the autoscaler said: {why}"
        assert after["pending"].what.endswith(
            "the autoscaler says: pod didn't trigger scale-up: 1 in backoff after failed"
        )
    finally:
        api.delete(f"{LEASES}/demo-azure")
        api.delete(f"{SYSTEM}/configmaps/demo-azure-status")
        for namespace in ("default", "kube-system"):
            api.call("DELETE", f"/api/v1/namespaces/{namespace}/events", fieldSelector="source=cluster-autoscaler")
