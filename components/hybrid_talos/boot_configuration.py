"""Which part of a machine's configuration takes a reboot; a pure function.

A preview cannot ask the machine. Up to 1.13, Talos compares old and new by a fixed list of fields that it takes at once
(siderolabs/talos `internal/app/machined/pkg/runtime/v1alpha1/v1alpha1_runtime.go`, `CanApplyImmediate`). From 1.14 on
it reboots for nothing, and in each version running services keep what they were started with (docs.siderolabs.com,
"Edit Machine Configuration"). So this program reboots the machine (change_gate.restart).

Modules of the kernel and keys of volumes are not among it: what comes new of them is mostly taken at once.
"""

import hashlib
import json
from collections.abc import Sequence
from typing import Any, NamedTuple

from ._contract import BadInputs
from .machine_config import value_at
from .talos_merge import documents_of, merge_in_turn
from .talos_yaml import Document, read

_AT_ONCE = ("debug", "cluster")
_AT_ONCE_OF_MACHINE = (
    "ca",
    "acceptedCAs",
    "time",
    "certSANs",
    "install",
    "network",
    "sysfs",
    "sysctls",
    "logging",
    "controlPlane",
    "kubelet",
    "kernel",
    "registries",
    "pods",
    "seccompProfiles",
    "nodeAnnotations",
    "nodeLabels",
    "nodeTaints",
)
_AT_ONCE_OF_FEATURES = (
    "kubernetesTalosAPIAccess",
    "kubePrism",
    "hostDNS",
    "imageCache",
    "nodeAddressSortAlgorithm",
)

_AT_START_OF_ETCD = ("image", "extraArgs", "$patch")
"""With the last one a patch deletes the whole section, the others too."""


class Digests(NamedTuple):
    """Short names of a configuration, which tell whether two are the same and nothing of what is in them."""

    all: str
    """Of all of it."""
    boot: str
    """Of what needs a reboot when it changes."""


def digests(base: str, patches: Sequence[str]) -> Digests:
    """Return the digests of a configuration with its patches."""
    whole = _digest([base, *patches])
    try:
        first, *rest = (_slow_documents(text) for text in (base, *patches))
    except BadInputs:
        # A patch that only Talos itself reads: any change may then need a reboot.
        return Digests(whole, whole)
    try:
        documents = merge_in_turn(first, [("config patch", documents_of(patch)) for patch in rest])
    except BadInputs:
        # Only Talos merges a patch that deletes. What comes of it is the same as long as what goes into it is.
        return Digests(whole, _digest([first, *filter(None, rest)]))
    parts = [_slow(document) for document in documents if "kind" not in document]
    parts += [_environment(document) for document in documents if "kind" in document]
    return Digests(whole, _digest([part for part in parts if part]))


def _slow_documents(text: str) -> list[Document]:
    """Return a configuration or a patch without what a running machine takes."""
    found = []
    for document in read(text) if text.strip() else ():
        if document.get("kind") == "EnvironmentConfig":
            found.append({**document, "variables": _environment(document)})
        elif "kind" not in document and (slow := _slow(document)) != _slow({}):
            found.append(slow)
    return found


def _environment(document: Document) -> dict[str, Any]:
    """Return the variables of running services, without the list that changes with each control plane."""
    return _without(document.get("variables"), ("no_proxy", "NO_PROXY"))


def _slow(document: Document) -> Document:
    """Return the part of the main document that a running machine does not take."""
    machine = _without(document.get("machine"), _AT_ONCE_OF_MACHINE)
    machine["features"] = _without(machine.get("features"), _AT_ONCE_OF_FEATURES)
    etcd = {key: value for key in _AT_START_OF_ETCD if (value := value_at(document, "cluster", "etcd", key))}
    return {**_without(document, _AT_ONCE), "machine": machine, **({"cluster": {"etcd": etcd}} if etcd else {})}


def _without(section: Any, keys: Sequence[str]) -> dict[str, Any]:
    """Return a section without some keys; one that is no mapping is for Talos to refuse."""
    return {key: value for key, value in section.items() if key not in keys} if isinstance(section, dict) else {}


def _digest(content: Any) -> str:
    return hashlib.sha256(json.dumps(content, sort_keys=True, default=str).encode()).hexdigest()[:16]
