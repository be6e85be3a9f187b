"""Commands on a lab, some of them killed in the middle, and what they may leave behind."""

import subprocess
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from lab.azure import blob_store
from lab.world import World

from . import helpers
from .injection import LOCKING, Fault, run_with_faults

Lab, Run = helpers.Lab, helpers.Run


class Broken(Exception):
    """Something that must hold does not; the message says what, and how the last command ended."""


ENDS = (Broken, AssertionError, subprocess.TimeoutExpired)
"""How the life of a stack breaks off: also by a command of the lab that fails where it must not, or never ends."""


@dataclass
class Bench:
    """A lab under test: what ran on it, and all that was printed."""

    lab: Lab
    printed: list[str] = field(default_factory=list)
    met: list[Fault] = field(default_factory=list)
    """Faults that have struck."""

    def run(self, *words: str, faults: Sequence[Fault] = ()) -> Run:
        """Run a command of the lab to its end, whatever that is, with ``faults`` in its way."""
        run, met = run_with_faults(self.lab, words, faults) if faults else (self.lab.run(*words, code=None), [])
        self.met += met
        for fault in met:
            print(f"struck: {fault}", flush=True)
        if any(fault.action in LOCKING for fault in met):
            # As the CLI says: the lock of a killed run is taken away by hand. There may be none.
            self.must("cancel", "--yes")
        self.printed.append(run.text)
        if "Traceback (most recent call last)" in run.text:
            raise Broken(f"`{' '.join(words)}` shows a traceback:\n{tail(run)}")
        return run

    def must(self, *words: str) -> Run:
        """Run a command that has to succeed."""
        run = self.run(*words)
        if run.code != 0:
            raise Broken(f"`{' '.join(words)}` ended with {run.code}:\n{tail(run)}")
        return run

    def until_done(self, *words: str, faults: Sequence[Fault], between: Callable[[str], object]) -> None:
        """Repeat a command until it succeeds; every failure needs one of the ``faults``, and each strikes once.

        ``between`` is what a person does after a failure, by what was printed.
        """
        while True:
            before = len(self.met)
            run = self.run(*words, faults=[fault for fault in faults if fault not in self.met])
            if run.code == 0:
                return
            # That a cloud is slow is no reason to fail.
            if all(fault.action == "slow" for fault in self.met[before:]):
                raise Broken(f"`{' '.join(words)}` ended with {run.code} without another fault:\n{tail(run)}")
            between(run.text)


def tail(run: Run) -> str:
    """Return what a command said at its end, the tree of resources left out."""
    _, found, after = run.text.partition("Diagnostics:")
    return (after.partition("\nOutputs:")[0] if found else run.text)[-3000:].rstrip()


def made_twice(labs: Sequence[Lab], kinds: Sequence[str], ours: Sequence[str]) -> list[str]:
    """Return what the clouds hold more of than the stacks on them know: things that were made twice, or forgotten.

    ``ours`` are kinds that custom resources make, whose ids in a state name them.
    """
    state = [found for lab in labs for found in lab.state()]
    known = Counter(short(str(found["type"])) for found in state)
    ids = "\n".join(str(found.get("id")) for found in state)
    swept, named = set(map(short, kinds)), set(map(short, ours))
    world = World(labs[0].folder)
    try:
        records = [
            (
                record.package,
                "PageBlob" if record.kind == blob_store.KIND else record.kind.rsplit("/", 1)[-1],
                record.id,
            )
            for record in world.find()
            if not record.doc.get("builtin")
        ]
    finally:
        world.close()
    there = Counter((package, kind) for package, kind, _ in records if (package, kind) in swept)
    return [f"{count} {package} {kind}" for (package, kind), count in sorted((there - known).items())] + [
        f"{package} {kind} {id}" for package, kind, id in records if (package, kind) in named and id not in ids
    ]


def short(token: str) -> tuple[str, str]:
    """Return the provider and the last part of a type token."""
    return token.split(":", maxsplit=1)[0], token.rsplit(":", 1)[-1]


def held(lab: Lab) -> set[str]:
    """Return what the clouds hold; a cluster's name in the DNS is the operator's own."""
    world = World(lab.folder)
    try:
        return {
            f"{record.package} {record.kind} {record.id}"
            for record in world.find()
            if not record.doc.get("builtin") and record.package != "dns"
        }
    finally:
        world.close()


def leaks(texts: Sequence[str | bytes], secrets: Sequence[str]) -> bool:
    """Say whether a secret stands in one of the texts, as it is, in base64 or packed."""
    planted = {secret: helpers.forms(secret) for secret in secrets}
    return any(helpers.leaks(text.encode() if isinstance(text, str) else text, planted) for text in texts)
