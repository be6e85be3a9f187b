"""Which changes of a configuration take a reboot, held against the list in Talos's own source."""

import pytest
import yaml
from hybrid_talos.boot_configuration import digests

BASE = yaml.safe_dump(
    {
        "version": "v1alpha1",
        "machine": {
            "type": "controlplane",
            "token": "t",
            "install": {"disk": "/dev/sda", "image": "a"},
            "kubelet": {"image": "k"},
            "features": {"rbac": True, "kubePrism": {"enabled": True, "port": 7445}},
        },
        "cluster": {"clusterName": "demo"},
    }
)


def changed(patch: str) -> tuple[bool, bool]:
    before, after = digests(BASE, []), digests(BASE, [patch])
    return before.all != after.all, before.boot != after.boot


@pytest.mark.parametrize(
    "patch",
    [
        "machine: {install: {image: b}}",
        "machine: {kubelet: {image: l}}",
        "machine: {nodeLabels: {a: b}}",
        "machine: {features: {kubePrism: {port: 7446}}}",
        "machine: {sysctls: {net.core.somaxconn: '1'}}",
        "cluster: {apiServer: {image: c}}",
        "cluster: {etcd: {advertisedSubnets: [192.0.2.0/24]}}",
        "apiVersion: v1alpha1\nkind: EnvironmentConfig\nvariables: {no_proxy: 192.0.2.11}",
        "apiVersion: v1alpha1\nkind: HostnameConfig\nhostname: cp-1",
    ],
)
def test_no_reboot(patch: str) -> None:
    assert changed(patch) == (True, False)


@pytest.mark.parametrize(
    "patch",
    [
        "machine: {files: [{path: /var/a, op: create, content: x, permissions: 0o600}]}",
        "machine: {features: {diskQuotaSupport: true}}",
        "machine: {udev: {rules: [a]}}",
        "machine: {token: u}",
        "cluster: {etcd: {image: e}}",
        "apiVersion: v1alpha1\nkind: EnvironmentConfig\nvariables: {http_proxy: http://proxy.example.com:3128}",
    ],
)
def test_a_reboot(patch: str) -> None:
    assert changed(patch) == (True, True)


@pytest.mark.parametrize("patch", ["machine: {udev: {$patch: delete}}", "cluster: {etcd: {$patch: delete}}"])
def test_a_patch_that_only_talos_merges_may_need_one(patch: str) -> None:
    assert changed(patch) == (True, True)


@pytest.mark.parametrize(
    "deletes",
    [
        "machine: {nodeLabels: {a: {$patch: delete}}}",
        "apiVersion: v1alpha1\nkind: HostnameConfig\n$patch: delete",
        "machine: {udev: {$patch: delete}}",
    ],
)
def test_a_patch_that_deletes_changes_nothing_for_the_others(deletes: str) -> None:
    before = digests(BASE, [deletes])
    assert digests(BASE, [deletes, "machine: {certSANs: [192.0.2.14]}"]).boot == before.boot
    slow = digests(BASE, [deletes, "cluster: {etcd: {extraArgs: {a: b}}}"])
    assert slow.boot not in (before.boot, slow.all)


@pytest.mark.parametrize("patch", ["machine: 3", "cluster: [a]", "cluster: {etcd: a}", "machine: {features: a}"])
def test_what_talos_will_refuse_is_left_to_it(patch: str) -> None:
    assert changed(patch) == (True, False)


def test_the_same_is_the_same_and_nothing_of_it_is_shown() -> None:
    assert digests(BASE, ["machine: {token: u}"]) == digests(BASE, ["machine: {token: u}"])
    assert all(len(digest) == 16 for digest in digests(BASE, []))
