"""The four stacks, as a sweep brings them up: the example's settings, cut into what each of them takes."""

import functools
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import yaml

from bench.program import Recorder
from lab.factory import SCHEMATIC
from lab.sdk_schema import MODULES
from lab.talos.api_faults import PREFIX

from . import helpers
from .inputs import plan

CHAINS = (("cluster", "azure-burst", "aliyun-burst"), ("hybrid",))
"""What stands on each other: the bursts join the cluster of the stack before them."""
CLOUDS = {"azure-burst": "azure", "aliyun-burst": "aliyun"}
BY_OURS = {
    "azure": (
        "azure-native:compute:GalleryImage",
        "azure-native:compute:GalleryImageVersion",
        "azure-native:storage:PageBlob",
    ),
    "aliyun": ("alicloud:ecs/imageImport:ImageImport", "alicloud:oss/bucketObject:BucketObject"),
}
"""What the program's own custom resources make in the clouds."""
SCALING_CONFIGURATION = "alicloud:ess/scalingConfiguration:ScalingConfiguration"
_APPLY = "talos:machine/configurationApply:ConfigurationApply"


def configuration(stack: str) -> dict[str, Any]:
    """Return the content of a stack's configuration file."""
    document: dict[str, Any] = yaml.safe_load((helpers.ROOT / "Pulumi.dev.yaml").read_text())
    document["config"]["hybrid-talos:stack"] = stack
    settings = document["config"]["hybrid-talos:settings"]
    if stack in CLOUDS:
        cloud = CLOUDS[stack]
        settings["clusterStack"] = "organization/hybrid-talos/cluster"
        settings["autoscaler"] = {cloud: settings["autoscaler"][cloud]}
        for key in ("controlPlanes", "workers"):
            del settings["cluster"][key]
    else:
        # So that it can be destroyed: docs/teardown.md.
        settings["cluster"]["protect"] = False
    for cloud in CLOUDS.values():
        if stack not in ("hybrid", f"{cloud}-burst"):
            del settings[cloud]
    if stack == "cluster":
        del settings["autoscaler"]
    return document


def lab_of(stack: str, folder: Path) -> helpers.Lab:
    """Return the lab of a folder with a stack that is named like its composition."""
    path = folder / f"Pulumi.{stack}.yaml"
    path.write_text(yaml.safe_dump(configuration(stack), sort_keys=False))
    return helpers.Lab(folder / "lab", stack, path)


@functools.cache
def _declared(stack: str, *, after: bool = False) -> dict[tuple[str, str], str]:
    """Return the inputs of what a stack declares, by type and name; ``after`` its settings have `changed`."""
    settings = configuration(stack)["config"]["hybrid-talos:settings"]
    if after:
        changed(settings)
    # Where it is not named, the cluster comes from the configuration, as the mocks have it.
    settings.pop("clusterStack", None)
    recorder = Recorder()
    if refused := plan(helpers.Document(stack, settings), recorder, preview=False):
        raise ValueError(f"the program does not take the sweep's own settings: {refused}")
    return {(kind, name): json.dumps(inputs, sort_keys=True, default=str) for kind, name, inputs in recorder.declared}


def _of_providers(kinds: Iterable[str]) -> tuple[str, ...]:
    return tuple(sorted({kind for kind in kinds if kind.split(":")[0] in MODULES}))


@functools.cache
def kinds(stack: str) -> tuple[str, ...]:
    """Return the types of what a stack makes in clouds and clusters."""
    settings = configuration(stack)["config"]["hybrid-talos:settings"]
    ours = [kind for cloud, found in BY_OURS.items() if cloud in settings for kind in found]
    return tuple(sorted({*_of_providers(kind for kind, _ in _declared(stack)), *ours}))


@functools.cache
def kinds_met(stack: str, op: str) -> tuple[str, ...]:
    """Return those of the `kinds` that an operation is sure to meet: not all are updated by what has `changed`."""
    if op == "update":
        before, after = _declared(stack), _declared(stack, after=True)
        return _of_providers(kind for (kind, name), inputs in before.items() if after[kind, name] != inputs)
    # An object is deleted as soon as the image is made of it; the others go with their account and their group.
    gone = ("alicloud:oss/bucketObject:BucketObject", "azure-native:storage:PageBlob", SCALING_CONFIGURATION)
    return tuple(kind for kind in kinds(stack) if op != "delete" or kind not in gone)


def steps(stack: str, op: str) -> tuple[str, ...]:
    """Return what goes wrong in an operation: the `kinds_met`, a schematic, and in the `cluster` stack each machine.

    Things of a cloud are alike. Machines are not: each meets the cluster in another state.
    """
    met = (*kinds_met(stack, op), *([SCHEMATIC] if op == "create" else []))
    if stack != "cluster":
        return met
    cluster = configuration(stack)["config"]["hybrid-talos:settings"]["cluster"]
    first, *others = (machine["address"] for machine in cluster["controlPlanes"])
    if op == "delete":
        machines = (first, *others, *(machine["address"] for machine in cluster["workers"]))
        leaves = (f"{PREFIX}EtcdLeaveCluster::{address}" for address in others)
        return (*met, *leaves, *(f"{PREFIX}Reset::{address}" for address in machines))
    applies = sorted(f"{kind}::{name}" for kind, name in _declared(stack) if kind == _APPLY)
    birth = [f"{PREFIX}Bootstrap::{first}"] if op == "create" else []
    return (*(kind for kind in met if kind != _APPLY), *applies, *birth)


def declared_kinds(stack: str) -> set[str]:
    """Return those of the `kinds` that the state knows by their own names, each as often as there are."""
    return set(kinds(stack)).difference(*BY_OURS.values())


def changed(settings: dict[str, Any]) -> None:
    """Change something of every part that settings have."""
    settings["cluster"].setdefault("registryMirrors", {})["ghcr.io"] = ["https://ghcr.example.com"]
    for cloud in CLOUDS.values():
        if cloud in settings:
            settings[cloud]["tags"] = {"team": "a"}
            settings[cloud]["pools"][0]["labels"]["example.com/tier"] = "batch"
            settings[cloud]["pools"][0]["maxSize"] += 1


def smaller(cluster: dict[str, Any]) -> None:
    """Leave one machine of each kind, where it does not matter how many there are."""
    cluster |= {"controlPlanes": cluster["controlPlanes"][:1], "workers": cluster["workers"][:1]}
    cluster["allowSingleMember"] = True
