"""What exists in both clouds, and in no state, comes under the program's components; nothing of it is replaced."""

import json
from pathlib import Path
from typing import Any

import pytest
import yaml
from adoption import IMPORT, write_import_file
from lab_folder import Lab

from tests.lab import alicloud_cloud, azure_cloud
from tests.lab.example_ground import MACHINE_CONFIG

pytestmark = pytest.mark.lab

PROGRAM = Path(__file__).parent / "programs" / "pools"
CLOUDS = ("azure-native", "alicloud")
# New at every write, also of the same.
VOLATILE = ("etag", "securityGroupRuleId")


def images(folder: Path) -> dict[str, str]:
    """Put an image into each cloud of a lab, as a person would; return their ids."""
    (folder / "world").symlink_to(folder, target_is_directory=True)
    azure, aliyun = azure_cloud.Cloud(folder), alicloud_cloud.Cloud(folder)
    try:
        azure.group(name="rg")
        azure.definition(features=[{"name": "SecurityType", "value": "TrustedLaunchSupported"}])
        azure.version()
        aliyun.image()
        return {"azureImage": azure.ids["1.14.0"], "aliyunImage": aliyun.ids["image"]}
    finally:
        azure.close()
        aliyun.close()


@pytest.fixture(scope="module")
def lab(folder: Path, tmp_path_factory: pytest.TempPathFactory) -> Lab:
    """A pool in each cloud, up."""
    values = {"machineConfig": MACHINE_CONFIG, **images(folder)}
    config = {"hybrid-talos:settings": {"azure": {}}, **{f"pools:{key}": value for key, value in values.items()}}
    path = tmp_path_factory.mktemp("config") / "Pulumi.adopt.yaml"
    path.write_text(yaml.safe_dump({"config": config}))
    lab = Lab(folder, "adopt", path, program=PROGRAM)
    lab.up()
    return lab


def clouds(lab: Lab) -> dict[tuple[str, str], Any]:
    records = [record for package in CLOUDS for record in lab.world().find(package)]
    return {(r.kind, r.id): {key: v for key, v in r.doc.items() if key not in VOLATILE} for r in records}


def test_what_exists_is_imported_and_the_first_up_replaces_nothing(lab: Lab, tmp_path: Path) -> None:
    before = clouds(lab)
    # As if somebody else had made it all.
    state = json.loads(lab.run("stack", "export").out)
    state["deployment"]["resources"] = []
    (tmp_path / "state.json").write_text(json.dumps(state))
    lab.run("stack", "import", "--file", str(tmp_path / "state.json"))
    said = []
    for _ in range(2):
        said.append(write_import_file(lab, tmp_path))
        lab.run("import", "--file", str(tmp_path / "import.json"), *IMPORT)
    for name in ("azure-workers-scale-set", "azure-workers-subnet", "aliyun-workers-vswitch-cn-hangzhou-h"):
        assert f"import  {name}: " in said[0]
    # Its name has the id of the network in it.
    assert "import  aliyun-workers-group: " in said[1]
    planned = {urn.rpartition("::")[2]: op for urn, op in lab.changes().items()}
    assert not [name for name, op in planned.items() if "replace" in op or "delete" in op]
    # Azure tells nobody its user data, so that the same is written once more.
    assert planned["azure-workers-scale-set"] == "update"
    lab.up()
    after = clouds(lab)
    # Its user data would be in the clear in the state, so that a new one takes its place.
    (old,) = (key for key in before if key[0] == "ScalingConfiguration")
    assert {kind for kind, _ in after.keys() - before.keys()} == {"ScalingConfiguration"}
    assert {key: after.get(key) for key in before} == before | {old: before[old] | {"active": False}}
    assert lab.changes() == {}
    # The active configuration cannot be deleted beside the old one: both go with their group.
    lab.destroy()
    assert not {"ScalingGroup", "ScalingConfiguration"} & {kind for kind, _ in clouds(lab)}
