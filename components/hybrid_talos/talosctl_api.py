"""The Talos API of a cluster through talosctl: which words it takes, and how its answers are read.

Answers are read as JSON where talosctl has it (`version --json`, `get -o json`). `etcd members`, `etcd status` and
`service` print tables alone (talosctl 1.13); their cells are found by where the words of the header stand, since cells
may be empty and may hold spaces.
"""

import json
import re
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import replace
from typing import Any, TypeVar
from urllib.parse import urlsplit

from .secret_file import secret_file
from .talos_calls import (
    EtcdMember,
    Identity,
    KubernetesImages,
    Machine,
    MachineStatus,
    NodeStatus,
    NotAsked,
    NotOfThisCluster,
    Say,
    Service,
    TalosError,
    Unreachable,
)
from .talos_yaml import dump
from .talosctl_run import Talosctl, check_kubernetes
from .versions import normalise_version

T = TypeVar("T")

_LOOK = 10.0
"""Seconds for a call that only looks."""
_WORK = 120.0
"""Seconds for a call that changes something and does not wait for its end."""

_ALWAYS_WIPED = ("STATE", "EPHEMERAL")
"""Partitions that a reset wipes: the configuration with its keys; etcd, images, logs and the data of pods."""
_WIPED_IF_THERE = frozenset({"CRI", "ETCD", "KUBELET", "LOG"})
"""What is in EPHEMERAL, unless it was given partitions of its own (siderolabs/talos `config/volume.go`,
PromotableSystemVolumeNames); talosctl takes the label of no volume that is none."""

_SERVICE = re.compile(r"^\S+ {3,}(\S+) {3,}(\S+) {3,}(OK|Fail|\?) {3,}", re.MULTILINE)
"""A row of `talosctl service`. Its last cell is an event, which may have several lines, and behind one with a tab in it
Go's text/tabwriter aligns the columns anew, so that they stand no more where the header has them."""


class TalosctlApi:
    """The Talos API of one cluster."""

    def __init__(self, credentials: Mapping[str, str], members: Sequence[Machine], *, lock: int | None = None) -> None:
        """``members`` are the control planes, through which a machine is reached that is not reached directly."""
        self._run = Talosctl(credentials, lock=lock)
        self._members = members

    def version(self, machine: Machine) -> str:
        """Return the version of Talos that runs, without `v`."""
        out = self._ask(machine, ["version", "--json"])
        try:
            return normalise_version(str(json.loads(out)["version"]["tag"]))
        except (ValueError, KeyError, TypeError):
            raise TalosError(f"{machine.name} does not tell its version of Talos") from None

    def in_maintenance(self, machine: Machine) -> bool:
        """Return whether the machine waits for its first configuration."""
        try:
            self._run.insecure(["version", "--json"], endpoint=machine.endpoint, seconds=_LOOK)
        except TalosError as error:
            # Answered, but knows less than with a configuration.
            return "maintenance" in str(error) or "code = Unimplemented" in str(error)
        return True

    def identity(self, machine: Machine) -> Identity:
        """Return what runs at the machine's address, whatever is known of it here."""
        names = [str(found["spec"]["hostname"]) for found in self._found(machine, "hostname")]
        roles = [str(found["spec"]) for found in self._found(machine, "machinetype")]
        if not names or not roles:
            raise TalosError(f"{machine.name} does not tell its host name and type")
        return Identity(names[0].lower(), roles[0])

    def configuration(self, machine: Machine) -> str:
        """Return the configuration that the machine runs with. Secret."""
        out = self._ask(machine, ["get", "machineconfig", "v1alpha1", "-o", "json"])
        try:
            return str(json.loads(out)["spec"])
        except (ValueError, KeyError, TypeError):
            # Without the cause, which would quote it.
            raise TalosError(f"{machine.name} does not tell its configuration") from None

    def patch(self, machine: Machine, patches: Sequence[Mapping[str, Any]]) -> None:
        """Merge patches into the machine's configuration, one after the other; an error when that needs a reboot."""
        with ExitStack() as open_:
            files = [open_.enter_context(secret_file(dump([dict(patch)]))) for patch in patches]
            words = ["patch", "machineconfig", "--mode", "no-reboot"]
            words += [word for file in files for word in ("--patch", f"@{file.path}")]
            self._change(machine, words, _WORK, tuple(number for file in files for number in file.descriptors))

    def stage(self, machine: Machine, configuration: Sequence[str]) -> None:
        """Give the machine a configuration, followed by its patches, for its next boot."""
        with ExitStack() as open_:
            base, *patches = (open_.enter_context(secret_file(text)) for text in configuration if text.strip())
            words = ["apply-config", "--mode", "staged", "--file", base.path]
            words += [word for patch in patches for word in ("--config-patch", f"@{patch.path}")]
            self._change(machine, words, _WORK, tuple(n for file in (base, *patches) for n in file.descriptors))

    def boot_id(self, machine: Machine) -> str:
        """Return what is another text after each boot of the machine."""
        return self._ask(machine, ["read", "/proc/sys/kernel/random/boot_id"]).strip()

    def reboot(self, machine: Machine) -> None:
        """Reboot the machine; return when that has begun."""
        self._change(machine, ["reboot", "--wait=false"], _WORK)

    def schematic(self, machine: Machine) -> str:
        """Return the Image Factory's schematic that the machine runs; empty when there is none.

        The factory adds an extension of that name to each image (siderolabs/image-factory
        `internal/schematic`); its version is the schematic's ID.
        """
        for spec in self._resources(machine, "extensions"):
            metadata = spec.get("metadata", {})
            if metadata.get("name") == "schematic":
                return str(metadata.get("version", ""))
        return ""

    def status(self, machine: Machine) -> MachineStatus:
        """Return the machine's own view of itself."""
        for spec in self._resources(machine, "machinestatus"):
            status = spec.get("status") or {}
            unmet = [(str(c.get("name")), str(c.get("reason"))) for c in status.get("unmetConditions") or ()]
            return MachineStatus(str(spec.get("stage")), bool(status.get("ready")), unmet)
        return MachineStatus("unknown", False)

    def services(self, machine: Machine) -> Sequence[Service]:
        """Return the services."""
        printed = self._ask(machine, ["service"])
        # For an error when the header is another one.
        table(printed.partition("\n")[0], ["SERVICE", "STATE", "HEALTH"])
        return [Service(*cells) for cells in _SERVICE.findall(printed)]

    def node(self, machine: Machine) -> NodeStatus | None:
        """Return the machine's Node, or None while it has none."""
        for spec in self._resources(machine, "nodestatus"):
            return NodeStatus(str(spec.get("nodename")), bool(spec.get("nodeReady")), not spec.get("unschedulable"))
        return None

    def bootstrap(self, machine: Machine) -> None:
        """Start the cluster's etcd on a control plane; an error when it has data already."""
        self._change(machine, ["bootstrap"], _WORK)

    def etcd_members(self, machine: Machine) -> Sequence[EtcdMember]:
        """Return etcd's list of members as this member sees it; an error without quorum."""
        rows = table(self._ask(machine, ["etcd", "members"]), ["ID", "HOSTNAME", "PEER URLS", "CLIENT URLS", "LEARNER"])
        return [
            EtcdMember(row["ID"], row["HOSTNAME"], _host(row["PEER URLS"]), row["LEARNER"] == "true") for row in rows
        ]

    def etcd_problem(self, machine: Machine) -> str:
        """Return what this machine's own member complains of, or an empty text when it works with a leader."""
        (row, *_) = table(self._ask(machine, ["etcd", "status"]), ["MEMBER", "LEADER", "LEARNER", "ERRORS"]) or [{}]
        if not row:
            return "etcd does not tell its state"
        if not row["LEADER"].strip("0"):
            return "etcd has no leader"
        return row["ERRORS"]

    def etcd_is_empty(self, machine: Machine) -> bool:
        """Return whether the machine certainly has no data of etcd; Talos itself looks at the same directory.

        A partition of its own is mounted only while the service runs, so that its data may not be seen.
        """
        if "ETCD" in self._partitions(machine):
            return False
        # talosctl 1.13 prints a header and the node, 1.14 the names alone; the directory itself is a dot.
        rows = [line.split() for line in self._ask(machine, ["list", "/var/lib/etcd"]).splitlines()]
        return [row[-1] for row in rows if row and row != ["NODE", "NAME"]] == ["."]

    def snapshot(self, machine: Machine, recipients: Sequence[str]) -> Generator[bytes, None, None]:
        """Take etcd's snapshot and yield it, encrypted for public keys of age; raises at its end if it is not whole."""
        from .snapshot_stream import encrypted_snapshot  # noqa: PLC0415 - loads a library that few calls need

        ends = self._way_to(machine)
        return encrypted_snapshot(self._run, replace(machine, endpoint=",".join(ends)), recipients)

    def upgrade(self, machine: Machine, image: str, seconds: float, say: Say) -> None:
        """Install another Talos and reboot into it; return when the machine runs again."""
        words = ["upgrade", "--image", image, "--drain=false", "--wait", "--timeout", f"{seconds:.0f}s"]
        # Pods are evicted before, with the cluster's budgets and limits that this program knows.
        self._follow(machine, words, seconds + 60, say)

    def upgrade_kubernetes(
        self, machine: Machine, version: str, images: KubernetesImages, server: str | None, seconds: float, say: Say
    ) -> None:
        """Bring all of Kubernetes to a version; ``seconds`` may pass without progress.

        It takes one machine after the other, some half a minute each, so that no time would do for every cluster.
        """
        check_kubernetes(self._run.version, version)
        words = ["upgrade-k8s", "--to", version, "--with-docs=false", "--with-examples=false"]
        if server is not None:
            words += ["--endpoint", server]
        for flag, image in sorted(images.flags.items()):
            words += [f"--{flag}", image]

        def shown(line: str) -> None:
            # The rest of what it prints are differences of manifests, and some of those hold tokens.
            if re.match(r"(> |< |updating |discovered |automatically )", line):
                say(line)

        self._follow(machine, words, seconds, shown, silence=True)

    def leave_etcd(self, machine: Machine) -> None:
        """Let a machine leave etcd."""
        self._change(machine, ["etcd", "leave"], 360)

    def remove_etcd_member(self, via: Machine, member_id: str) -> None:
        """Take a dead member out of etcd."""
        self._change(via, ["etcd", "remove-member", member_id], _WORK)

    def reset(self, machine: Machine, *, graceful: bool) -> None:
        """Wipe the machine and reboot it into maintenance mode; return when the reset has begun.

        Without labels the whole system disk would be wiped, boot loader included, and a machine without another medium
        would never boot again (siderolabs/talos `v1alpha1_sequencer.go`, Reset).
        """
        self._reset(machine, _ALWAYS_WIPED, graceful=graceful)

    def wipe_etcd(self, machine: Machine) -> None:
        """Wipe what the machine has of etcd, keep its configuration, and reboot it; return when that has begun.

        See docs.siderolabs.com "Disaster recovery".
        """
        self._reset(machine, ["EPHEMERAL"], graceful=False)

    def _reset(self, machine: Machine, always: Sequence[str], *, graceful: bool) -> None:
        there = _WIPED_IF_THERE & self._partitions(machine)
        labels = [f"--system-labels-to-wipe={label}" for label in (*always, *sorted(there))]
        words = ["reset", f"--graceful={str(graceful).lower()}", "--reboot", "--wait=false", *labels]
        self._change(machine, words, _WORK)

    def _partitions(self, machine: Machine) -> set[str]:
        """Return the volumes of Talos that are partitions."""
        return {str(found["metadata"]["id"]) for found in self._found(machine, "volumestatus") if _partition(found)}

    def kubeconfig(self, machine: Machine) -> str:
        """Return credentials of a Kubernetes administrator."""
        return self._ask(machine, ["kubeconfig", "-", "--merge=false"])

    def _resources(self, machine: Machine, kind: str) -> list[dict[str, Any]]:
        """Return the specs of a machine's resources of a kind."""
        return [found["spec"] for found in self._found(machine, kind)]

    def _found(self, machine: Machine, kind: str) -> list[dict[str, Any]]:
        """Return a machine's resources of a kind, each with `metadata` and `spec`."""
        out = self._ask(machine, ["get", kind, "-o", "json"])
        decoder, resources, at = json.JSONDecoder(), [], 0
        try:
            # One object after the other, not a list.
            while at < len(out.rstrip()):
                found, at = decoder.raw_decode(out, at + len(out[at:]) - len(out[at:].lstrip()))
                resources.append({"metadata": dict(found["metadata"]), "spec": found["spec"]})
        except (ValueError, KeyError, TypeError):
            raise TalosError(f"{machine.name} answers `get {kind}` with something that is not understood") from None
        return resources

    def _ask(self, machine: Machine, words: Sequence[str]) -> str:
        return self._reach(
            machine, lambda ends: self._run.run(words, endpoints=ends, node=machine.address, seconds=_LOOK)
        )

    def _change(self, machine: Machine, words: Sequence[str], seconds: float, descriptors: tuple[int, ...] = ()) -> str:
        # Looked for first, so that a change is asked for once: an answer that is lost may belong to work that is done.
        ends = self._way_to(machine)
        return self._run.follow(
            words, endpoints=ends, node=machine.address, seconds=seconds, say=lambda _: None, descriptors=descriptors
        )

    def _follow(
        self, machine: Machine, words: Sequence[str], seconds: float, say: Say, *, silence: bool = False
    ) -> str:
        ends = self._way_to(machine)
        return self._run.follow(words, endpoints=ends, node=machine.address, seconds=seconds, say=say, silence=silence)

    def _way_to(self, machine: Machine) -> Sequence[str]:
        """Return the endpoints through which a machine answers."""

        def that_answer(ends: Sequence[str]) -> Sequence[str]:
            self._run.run(["version", "--json"], endpoints=ends, node=machine.address, seconds=_LOOK)
            return ends

        try:
            return self._reach(machine, that_answer)
        except Unreachable as error:
            raise NotAsked(str(error)) from None

    def _reach(self, machine: Machine, call: Callable[[Sequence[str]], T]) -> T:
        """Call a machine directly, and through the control planes when that does not get there."""
        others = [member.endpoint for member in self._members if member.endpoint != machine.endpoint]
        try:
            return call([machine.endpoint])
        except NotOfThisCluster:
            # It answered for itself: nobody else knows better.
            raise
        except Unreachable as direct:
            if not others:
                raise
            try:
                return call(others)
            except NotOfThisCluster as refused:
                # Control planes without a configuration refuse for themselves, which says nothing of this machine.
                raise Unreachable(f"{direct}; through the other control planes: {refused}") from None


def table(printed: str, columns: Iterable[str]) -> list[dict[str, str]]:
    """Return the rows of a table of talosctl, the named columns of each; TalosError when the header has not all."""
    lines = [line for line in printed.splitlines() if line.strip()]
    if not lines:
        return []
    # Cells are at least three spaces apart (Go's text/tabwriter, padding 3).
    heads = [(found.start(), found[0]) for found in re.finditer(r"\S+(?: \S+)*", lines[0])]
    missing = set(columns) - {name for _, name in heads}
    if missing:
        raise TalosError(f"talosctl prints a table without {', '.join(sorted(missing))}: its version is not known here")
    ends = [start for start, _ in heads[1:]] + [None]
    return [
        {name: line[start:end].strip() for (start, name), end in zip(heads, ends, strict=True)} for line in lines[1:]
    ]


def _partition(volume: Mapping[str, Any]) -> bool:
    return bool(volume["spec"].get("type") == "partition" and volume["spec"].get("location"))


def _host(urls: str) -> str:
    """Return the host of the first of a member's addresses."""
    return urlsplit(urls.split(",", maxsplit=1)[0]).hostname or ""
