"""What a roll does to Nodes and to its Lease, on an API that keeps them in memory."""

import copy
import threading
import time
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from hybrid_talos import pool_nodes
from hybrid_talos.kubernetes_nodes import KubernetesError, KubernetesNodes
from hybrid_talos.pool_nodes import SCALE_DOWN_DISABLED, KubernetesPoolNodes, LeaseJournal
from hybrid_talos.pool_roll import Pending, Progress
from kubernetes import client
from kubernetes.client.exceptions import ApiException

POOL = "azure-workers"


class Core:
    """Nodes, and the pods that are on them."""

    def __init__(self, *names):
        self.nodes = {name: self._node(name) for name in names}
        self.pods = []

    @staticmethod
    def _node(name):
        return client.V1Node(
            metadata=client.V1ObjectMeta(name=name, annotations={}),
            spec=client.V1NodeSpec(),
            status=client.V1NodeStatus(conditions=[]),
        )

    def list_node(self, **_):
        return SimpleNamespace(items=list(self.nodes.values()), metadata=SimpleNamespace(_continue=None))

    def read_node(self, name, **_):
        if name not in self.nodes:
            raise ApiException(status=404)
        return self.nodes[name]

    def patch_node(self, name, patch, **_):
        node = self.read_node(name)
        for key, value in patch["metadata"]["annotations"].items():
            node.metadata.annotations.pop(key, None)
            if value is not None:
                node.metadata.annotations[key] = value
        if "spec" in patch:
            node.spec.unschedulable = patch["spec"]["unschedulable"]

    def list_pod_for_all_namespaces(self, **_):
        return SimpleNamespace(items=self.pods)

    def create_namespaced_pod_eviction(self, *_, **__):
        pass


def nodes_in(monkeypatch, *names):
    core = Core(*names)
    monkeypatch.setattr(client, "CoreV1Api", lambda api: core)
    return core, KubernetesNodes(client.ApiClient(client.Configuration()), sleep=lambda seconds: None)


def test_a_cordon_is_undone_where_somebody_else_holds_the_autoscaler(monkeypatch):
    core, nodes = nodes_in(monkeypatch, "a", "b")
    core.nodes["a"].metadata.annotations[SCALE_DOWN_DISABLED] = "true"
    mine = KubernetesPoolNodes(nodes, POOL)
    mine.nodes()
    for name in ("a", "b"):
        mine.hold(name)
        mine.cordon(name)
    # As the next run does after this one was killed.
    later = KubernetesPoolNodes(nodes, POOL)
    assert later.held() == ["a", "b"]
    assert KubernetesPoolNodes(nodes, "azure-other").let_go() == []
    later.let_go()
    assert [core.nodes[name].metadata.annotations for name in "ab"] == [{SCALE_DOWN_DISABLED: "true"}, {}]
    assert not any(node.spec.unschedulable for node in core.nodes.values())


def test_the_drain_of_a_node_that_is_gone_ends(monkeypatch):
    core, nodes = nodes_in(monkeypatch, "a")
    core.pods = [
        client.V1Pod(
            metadata=client.V1ObjectMeta(name="p", namespace="n", uid="1", deletion_timestamp=datetime.now(UTC)),
            spec=client.V1PodSpec(containers=[]),
            status=client.V1PodStatus(phase="Running"),
        )
    ]
    said = []

    def say(line):
        said.append(line)
        core.nodes.clear()

    nodes.drain("a", 1e9, bare=True, say=say)
    assert said == ["draining a: 1 pods left"]


class Leases:
    """One Lease, which is written only by whoever has read its last version."""

    def __init__(self):
        self.lease, self.version = None, 0
        self._alone = threading.Lock()

    def read_namespaced_lease(self, *_, **__):
        if self.lease is None:
            raise ApiException(status=404)
        with self._alone:
            return copy.deepcopy(self.lease)

    def create_namespaced_lease(self, _namespace, body, **_):
        return self._write(body)

    def replace_namespaced_lease(self, _name, _namespace, body, **_):
        with self._alone:
            if body.metadata.resource_version != str(self.version):
                raise ApiException(status=409)
            return self._write(body)

    def _write(self, body):
        self.version += 1
        self.lease = copy.deepcopy(body)
        self.lease.metadata.resource_version = str(self.version)
        return copy.deepcopy(self.lease)


@pytest.fixture
def leases(monkeypatch):
    found = Leases()
    monkeypatch.setattr(pool_nodes.client, "CoordinationV1Api", lambda api: found)
    return found


def journal(**more):
    api = client.ApiClient(client.Configuration())
    return LeaseJournal(api, POOL, lambda line: None, sleep=lambda seconds: None, **more)


def test_the_lock_lives_on_while_a_cloud_takes_its_time(leases):
    with journal(beat=0.01).held():
        first = leases.lease.spec.renew_time
        end = time.monotonic() + 10
        while leases.lease.spec.renew_time == first:
            assert time.monotonic() < end, "nobody has renewed it"
            time.sleep(0.01)
    assert leases.lease.spec.holder_identity is None


def test_what_was_written_down_is_read_again(leases):
    noted = Progress(1, Pending(remove="m", node="n"), 4)
    with journal().held() as found:
        assert found == Progress()
    mine = journal()
    with mine.held():
        mine.write(noted)
    with journal().held() as found:
        assert found == noted


def test_who_has_lost_the_lock_is_told_at_the_next_step(leases):
    mine = journal(beat=0.01)
    with mine.held():
        later = journal(now=lambda: datetime.now(UTC) + timedelta(seconds=90))
        with later.held():
            # Its own attempts to keep the lock fail meanwhile, and hide nothing.
            time.sleep(0.05)
            with pytest.raises(KubernetesError, match="has taken over"):
                mine.alive()
            with pytest.raises(KubernetesError, match="has taken over"):
                mine.write(Progress())
