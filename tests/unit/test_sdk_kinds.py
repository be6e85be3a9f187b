"""The SDKs' packages give the same classes kind by kind as whole, and import no others."""

import json
import re
import subprocess
import sys
from importlib import import_module
from pathlib import Path

from preloaded.server import LIBRARIES

ROOT = Path(__file__).resolve().parents[2]

SHOWS = """
import sys
from stacks.sdk_kinds import import_by_kind
import_by_kind()
import pulumi_kubernetes as kubernetes
from pulumi_azure_native import compute, network

def loaded(package):
    return {name.rsplit(".", 1)[1] for name in sys.modules if name.startswith(f"{package}.")}

kinds = [
    network.PublicIPPrefix, network.SecurityRuleArgs, compute.UpgradeMode,
    kubernetes.core.v1.ConfigMap, kubernetes.apps.v1.Deployment,
]
assert all(isinstance(kind, type) for kind in kinds), kinds
assert loaded("pulumi_azure_native.network") == {"public_ip_prefix", "outputs", "_inputs", "_enums"}
assert "Node" not in loaded("pulumi_kubernetes.core.v1")

# A function, and the class of what it returns, are in a module of the function's name.
assert network.GetSubnetResult.__module__ == "pulumi_azure_native.network.get_subnet"
assert callable(network.get_subnet) and callable(network.get_subnet_output)
assert "virtual_network" not in loaded("pulumi_azure_native.network")

# Two kinds of one module: only the package itself says where the second is.
assert network.SubnetInitArgs.__module__ == "pulumi_azure_native.network.subnet"
assert "virtual_network" in loaded("pulumi_azure_native.network")
assert network.PublicIPPrefix is kinds[0]
try:
    network.PublicIPPrefixes
except AttributeError as error:
    print(error)
"""


def test_a_package_imports_what_is_asked_for_and_the_rest_when_it_must() -> None:
    done = subprocess.run([sys.executable, "-c", SHOWS], cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert "has no attribute 'PublicIPPrefixes'" in done.stdout


NAMES = """
import importlib, json, sys
from stacks.sdk_kinds import import_by_kind
import_by_kind()
for package, name in json.load(sys.stdin):
    found = getattr(importlib.import_module(package), name)
    print(getattr(found, "__module__", ""), found.__name__)
"""


def test_every_name_that_our_code_has_is_the_same_either_way() -> None:
    """Most tests on the engine have these packages whole, and would not notice."""
    code = "".join(path.read_text() for part in ("components", "stacks") for path in (ROOT / part).rglob("*.py"))
    words = sorted(set(re.findall(r"\.([A-Za-z]\w*)", code)))
    packages = [import_module(name) for name in LIBRARIES if name.startswith("pulumi_")]
    whole = {
        (package.__name__, word): f"{getattr(found, '__module__', '')} {found.__name__}"
        for package in packages
        for word in words
        if callable(found := getattr(package, word, None))
    }
    assert {("pulumi_alicloud.ess", "ScalingGroup"), ("pulumi_azure_native.network", "Subnet")} <= whole.keys()
    asked = json.dumps(list(whole))
    done = subprocess.run(
        [sys.executable, "-c", NAMES], input=asked, cwd=ROOT, capture_output=True, text=True, check=False
    )
    assert done.stdout.splitlines() == list(whole.values()), done.stderr
