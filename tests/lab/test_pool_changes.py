"""Changes of pools that run, on the real engine: what is made anew, what stays, and what is refused in time."""

import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml
from lab_folder import Lab

from lab.alicloud.instances import instances
from lab.alicloud.routes import gateway_of
from tests.lab.example_ground import MACHINE_CONFIG
from tests.lab.test_adopt import PROGRAM, images

pytestmark = pytest.mark.lab

PRIVATE = {"public_ips": False, "min_size": 1}
SECOND = {**PRIVATE, "zones": {"cn-hangzhou-i": "10.3.2.0/24"}}
THREE = {"cn-hangzhou-g": "10.3.3.0/24", "cn-hangzhou-h": "10.3.0.0/24", "cn-hangzhou-i": "10.3.1.0/24"}
WIDER = {**PRIVATE, "zones": THREE}


class Pools:
    """A stack with pools whose inputs change."""

    def __init__(self, folder: Path, files: Path) -> None:
        self.files = files
        self.config: dict[str, Any] = {"machineConfig": MACHINE_CONFIG, **images(folder)}
        self.lab = Lab(folder, "pools", program=PROGRAM)

    def with_(self, **changes: Any) -> Lab:
        """Return the lab with other inputs of the pools, which stay."""
        self.config |= changes
        config = {f"pools:{key}": value for key, value in self.config.items()}
        path = self.files / "Pulumi.pools.yaml"
        path.write_text(yaml.safe_dump({"config": {"hybrid-talos:settings": {"azure": {}}, **config}}))
        return replace(self.lab, config_file=path)


@pytest.fixture(scope="module")
def pools(folder: Path, tmp_path_factory: pytest.TempPathFactory) -> Pools:
    return Pools(folder, tmp_path_factory.mktemp("config"))


SECURE: dict[str, Any] = {"zones": ["1", "2"], "secure_boot": True}


@pytest.fixture(scope="module")
def azure(pools: Pools) -> Pools:
    """A pool on Azure alone, with a machine more than the program knows of."""
    lab = pools.with_(aliyun={}, azure=SECURE)
    lab.up()
    (scale_set,) = scale_sets(lab)
    lab.run("cloud", "set", "azure:scale", scale_set, "2")
    return pools


def scale_sets(lab: Lab) -> dict[str, int]:
    """Return the number of machines of each scale set."""
    found = lab.world().find("azure-native", "VirtualMachineScaleSet")
    return {record.id: int(record.doc["sku"]["capacity"]) for record in found}


def planned(lab: Lab) -> dict[str, str]:
    """Return what a preview would do with resources that exist, by their names."""
    return {urn.rpartition("::")[2]: op for urn, op in lab.changes().items() if op != "create"}


@pytest.mark.parametrize(
    ("changes", "said"),
    [
        ({**SECURE, "public_ips": True}, "public_ips cannot become true while the pool has machines (2)"),
        ({**SECURE, "zones": ["2"]}, "Azure takes no zone away"),
        ({**SECURE, "secure_boot": False}, "secure_boot cannot become false"),
        ({**SECURE, "location": "northeurope"}, "cannot move to northeurope: machines"),
    ],
)
def test_what_running_machines_would_not_survive_is_refused(azure: Pools, changes: Any, said: str) -> None:
    refused = azure.with_(azure=changes).run("preview", code=None)
    assert refused.code != 0
    assert said in refused.text


def test_a_pool_stays_in_its_virtual_network(azure: Pools) -> None:
    refused = azure.with_(azure=SECURE, elsewhere="azure").run("preview", code=None)
    azure.with_(elsewhere="")
    assert refused.code != 0
    assert "AzureWorkerPool 'azure-workers' cannot move to another virtual network: machines" in refused.text


def test_a_zone_more_is_an_update(azure: Pools) -> None:
    assert planned(azure.with_(azure={**SECURE, "zones": ["1", "2", "3"]})) == {"azure-workers-scale-set": "update"}


def test_what_azure_fixes_makes_a_new_scale_set_with_the_fewest_machines(azure: Pools) -> None:
    before = scale_sets(azure.lab)
    lab = azure.with_(azure={**SECURE, "os_disk_type": "Standard_LRS"})
    lab.up("--refresh")
    after = scale_sets(lab)
    assert not before.keys() & after.keys()
    assert (list(before.values()), list(after.values())) == ([2], [1])


def test_a_pool_under_another_name_needs_ranges_of_its_own(azure: Pools) -> None:
    """The new one is made before the old one goes."""
    refused = azure.with_(azure={**SECURE, "name": "azure-crew"}).run("preview", code=None)
    azure.with_(azure=SECURE)
    assert refused.code != 0
    assert "AzureWorkerPool 'azure-crew': subnet_cidr: 10.2.0.0/24 is taken: azure-workers-subnet" in refused.text


def test_two_private_pools_of_one_vpc_have_a_way_out_each(pools: Pools) -> None:
    lab = pools.with_(azure={}, aliyun={"aliyun-first": PRIVATE, "aliyun-second": SECOND})
    lab.up()
    world = lab.world()
    assert [len(instances(world, group.id)) for group in world.find("alicloud", "ScalingGroup")] == [1, 1]
    assert lab.changes() == {}


def test_a_pool_stays_in_its_vpc(pools: Pools) -> None:
    refused = pools.with_(elsewhere="aliyun").run("preview", code=None)
    pools.with_(elsewhere="")
    assert refused.code != 0
    # Both pools would move, and the engine ends at the first that is refused.
    assert re.search("AliyunWorkerPool 'aliyun-(first|second)' cannot move to another VPC: machines", refused.text)


def test_a_pool_under_another_name_needs_vswitches_of_its_own(pools: Pools) -> None:
    # One zone: of two that are taken, the engine ends at whichever is refused first.
    crew = {**PRIVATE, "zones": {"cn-hangzhou-h": "10.3.0.0/24"}}
    refused = pools.with_(aliyun={"aliyun-crew": crew, "aliyun-second": SECOND}).run("preview", code=None)
    assert refused.code != 0
    assert (
        "AliyunWorkerPool 'aliyun-crew': zones.cn-hangzhou-h: 10.3.0.0/24 is taken: pool-aliyun-first-" in refused.text
    )


def test_a_zone_that_comes_first_leaves_the_gateway_where_it_is(pools: Pools) -> None:
    before = pools.lab.world().find("alicloud", "NatGateway")
    lab = pools.with_(aliyun={"aliyun-first": WIDER, "aliyun-second": SECOND})
    lab.up()
    assert lab.world().find("alicloud", "NatGateway") == before
    assert lab.changes() == {}
    zones = {"cn-hangzhou-g": "10.3.3.0/24", "cn-hangzhou-i": "10.3.1.0/24"}
    refused = pools.with_(aliyun={"aliyun-first": {**PRIVATE, "zones": zones}, "aliyun-second": SECOND}).run(
        "preview", code=None
    )
    assert refused.code != 0
    assert "Name that zone again" in refused.text


def test_a_pool_that_runs_goes_over_to_the_gateway_of_another(pools: Pools) -> None:
    """The new way stands before the old one goes, and machines stay."""
    world = pools.lab.world()
    machines = [record.id for record in world.find("alicloud", "instance")]
    begin = world.events()[-1].n
    lab = pools.with_(aliyun={"aliyun-first": WIDER, "aliyun-second": {**SECOND, "behind": "aliyun-first"}})
    lab.up()
    (gateway,) = world.find("alicloud", "NatGateway")
    for vswitch in world.find("alicloud", "Switch"):
        assert gateway_of(world, vswitch) == gateway
        assert world.find("alicloud", "SnatEntry", sourceVswitchId=vswitch.id, snatTableId=gateway.doc["snatTableIds"])
    assert [record.id for record in world.find("alicloud", "instance")] == machines
    done = [(event.op, event.kind.rpartition(":")[2]) for event in world.events(after=begin)]
    assert done.index(("create", "SnatEntry")) < done.index(("delete", "RouteTableAttachment"))
    assert done.index(("create", "RouteTableAttachment")) < done.index(("delete", "SnatEntry"))
    assert lab.changes() == {}


def test_a_destroyed_pool_leaves_nothing(pools: Pools) -> None:
    lab = pools.with_(aliyun={"aliyun-second": SECOND})
    lab.up()
    assert len(lab.world().find("alicloud", "NatGateway")) == 1
    lab.destroy()
    left = [record.kind for record in lab.world().find("alicloud")]
    assert set(left) <= {"ImageImport", "Bucket", "object"}
