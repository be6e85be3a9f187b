"""The fault sweep: every kind of thing goes wrong once, and the next `up` or `destroy` goes on from there.

A round is the life of a chain of stacks: each comes up, its settings are changed, and the last one is destroyed first.
Faults are planned for many kinds at once, each with its way to go wrong, or with somebody who is killed while the
answer about that kind is awaited. A command is repeated as long as it meets a new one, and has to succeed when it
meets none. Faults that others have kept from striking get another life.
"""

import fnmatch
import json
import multiprocessing
import random
import shlex
import shutil
import tempfile
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor, as_completed
from itertools import chain, cycle, islice, product
from pathlib import Path
from typing import NamedTuple

from . import helpers
from .compositions import BY_OURS, CHAINS, CLOUDS, SCALING_CONFIGURATION, changed, declared_kinds, lab_of, steps
from .injection import LOCKING, VICTIMS, Fault
from .interrupted import recover
from .outcome import Outcome, not_survived
from .runs import ENDS, Bench, Broken, held, leaks, made_twice

ACTIONS = ("fail", "slow", "lost")
WAYS = (*ACTIONS, *VICTIMS)
OPERATIONS = ("create", "update", "delete")
INVOKES = ("talos:machine/getConfiguration:getConfiguration", "talos:client/getConfiguration:getConfiguration")
"""The functions that every `up` of a stack with machines of its own calls."""
NOBODY = ("delete", "program")
"""Pulumi runs no program for a destroy, so that none can be killed."""


class Ended(NamedTuple):
    """How a round has ended."""

    survived: int
    broken: str = ""
    """What did not hold."""
    again: str = ""
    """The words that try it again."""


def _calls(stack: str) -> tuple[str, ...]:
    return () if stack in CLOUDS else INVOKES


def every(stack: str, way: str) -> tuple[Fault, ...]:
    """Return a fault of one way for each kind that a stack makes, changes and deletes, and each function it calls."""
    calls = [(op, kind) for op in OPERATIONS if (op, way) != NOBODY for kind in steps(stack, op)]
    return tuple(Fault(stack, op, kind, way) for op, kind in (*calls, *product(["invoke"], _calls(stack))))


def matching(patterns: Sequence[str]) -> list[tuple[Fault, ...]]:
    """Return the faults that have these names, in a round for each chain; `*` stands for any text.

    Raises:
        ValueError: a pattern fits no fault.
    """
    known = {str(fault): fault for faults in rounds(0, 0) for fault in faults}
    if wrong := [pattern for pattern in patterns if not fnmatch.filter(known, pattern)]:
        raise ValueError(
            f"no such fault: {', '.join(wrong)}. Expected STACK/OPERATION/KIND/WAY, such as "
            "hybrid/create/azure-native:network:Subnet/fail or 'cluster/delete/*/engine'; "
            "`--sample 0 --list` shows all"
        )
    return _by_chain([known[name] for pattern in patterns for name in fnmatch.filter(known, pattern)])


def _by_chain(faults: Sequence[Fault]) -> list[tuple[Fault, ...]]:
    found = (tuple(fault for fault in dict.fromkeys(faults) if fault.stack in stacks) for stacks in CHAINS)
    return list(filter(None, found))


def _turns(source: random.Random) -> Iterator[tuple[str, str, str]]:
    """Yield stacks, operations and ways in turn.

    There are 4, 3 and 7 of them, so that each comes soon, and each with each other in time.
    """
    stacks, ops, ways = (source.sample(found, len(found)) for found in (tuple(chain(*CHAINS)), OPERATIONS, WAYS))
    # The one that may have to wait for its turn stands first, so that it is not the last one either.
    ways.sort(key=lambda way: way != NOBODY[1])
    for stack, op in zip(cycle(stacks), cycle(ops), strict=False):
        way = next(way for way in ways if (op, way) != NOBODY)
        ways.remove(way)
        ways.append(way)
        yield stack, op, way


def rounds(seed: int, sample: int) -> list[tuple[Fault, ...]]:
    """Return the faults of each round: one for each stack and way, in which every kind goes wrong.

    With ``sample``, one round for each chain, and that many faults of each way together, and that many of functions.
    """
    stacks = tuple(chain(*CHAINS))
    if not sample:
        # The worst ways first, which take longest too.
        ways = sorted(WAYS, key=lambda way: way not in ("lost", *LOCKING))
        return [every(stack, way) for way in ways for stack in stacks]
    source = random.Random(seed)
    dealt = [
        Fault(stack, op, source.choice(steps(stack, op)), way)
        for stack, op, way in islice(_turns(source), sample * len(WAYS))
    ]
    calls = [Fault(stack, "invoke", call, way) for stack in stacks for call in _calls(stack) for way in WAYS]
    return _by_chain(dealt + source.sample(calls, len(calls))[:sample])


class Life:
    """One life of a chain of stacks, with faults."""

    def __init__(self, faults: tuple[Fault, ...], folder: Path) -> None:
        self.faults = faults
        self.folder = folder
        stacks = next(stacks for stacks in CHAINS if faults[0].stack in stacks)
        wanted = {fault.stack for fault in faults}
        # A burst needs the cluster, and nobody needs a burst.
        self.benches = {
            stack: Bench(lab_of(stack, folder)) for stack in stacks if stack in wanted or stack not in CLOUDS
        }

    @property
    def met(self) -> list[Fault]:
        """The faults that have struck."""
        return [fault for bench in self.benches.values() for fault in bench.met]

    def play(self) -> None:
        """Go through the life; Broken says what did not hold."""
        print(f"bringing up {', '.join(self.benches)}: a few minutes", flush=True)
        before = {}
        secrets = [helpers.AZURE_MARKER, helpers.ALIYUN_MARKER]
        for stack, bench in self.benches.items():
            before[stack] = held(bench.lab)
            self._phase(stack, "create", "up")
            self._look(bench)
            if stack not in CLOUDS:
                secrets += helpers.credentials(bench.lab.outputs(show_secrets=True)).values()
        for stack, bench in self.benches.items():
            if any((fault.stack, fault.op) == (stack, "update") for fault in self.faults):
                bench.lab = bench.lab.with_settings(self.folder / f"changed.{stack}.yaml", changed)
                self._phase(stack, "update", "up")
                self._look(bench)
        for stack, bench in reversed(self.benches.items()):
            self._phase(stack, "delete", "destroy")
            if found := held(bench.lab) - before[stack]:
                raise Broken(f"after the destroy of {stack} there is still {', '.join(sorted(found))}")
            if bench.lab.state():
                raise Broken(f"after the destroy of {stack} the state still holds resources")
        state = [path.read_bytes() for path in (self.folder / "lab" / "state").rglob("*") if path.is_file()]
        printed = [text for bench in self.benches.values() for text in bench.printed]
        if leaks([*printed, *state], secrets):
            raise Broken("a secret stands in clear in what was printed, or in the state")

    def _phase(self, stack: str, op: str, verb: str) -> None:
        ops = (op, "invoke") if op == "create" else (op,)
        bench = self.benches[stack]
        mine = [fault for fault in self.faults if fault.stack == stack and fault.op in ops]
        others = [each.lab for each in self.benches.values() if each.printed and each is not bench]

        def between(said: str) -> None:
            # A destroy makes nothing, so that nothing can be lost.
            if op != "delete" and (taken := recover(bench, said, others)):
                print(f"{stack}: taken up as docs/interrupted.md says: {', '.join(taken)}", flush=True)

        bench.until_done(verb, "--yes", "--skip-preview", faults=mine, between=between)
        print(f"{stack}: {op}d", flush=True)

    def _look(self, bench: Bench) -> None:
        bench.must("preview", "--expect-no-changes")
        up = [each.lab for each in self.benches.values() if each.printed]
        declared = set().union(*map(declared_kinds, self.benches))
        if any(fault.op in ("create", "invoke") and fault.action in ("lost", *LOCKING) for fault in self.met):
            # One whose answer was lost stays until its group goes: docs/interrupted.md.
            declared.discard(SCALING_CONFIGURATION)
        if found := made_twice(up, sorted(declared), tuple(chain(*BY_OURS.values()))):
            raise Broken(f"the clouds hold more than the stacks know: {', '.join(found)}")


def run(planned: Sequence[tuple[Fault, ...]], journal: Path | None, jobs: int = 1) -> Outcome:
    """Play rounds, ``jobs`` at a time, and print what did not hold. Those that held by a ``journal`` are left out."""
    done: list[str] = json.loads(journal.read_text()) if journal is not None and journal.exists() else []
    left = [faults for faults in planned if not set(map(str, faults)) <= set(done)]
    tried = sum(map(len, planned))
    survived = tried - sum(map(len, left))
    if survived:
        print(f"{survived} were survived before, as {journal} says, and are not tried again", flush=True)
    for count, (faults, ended) in enumerate(_played(left, jobs), len(planned) - len(left) + 1):
        survived += ended.survived
        if ended.broken:
            not_survived(ended.broken, ended.again)
        elif journal is not None:
            done = sorted({*done, *map(str, faults)})
            # Whole or not at all: hours of rounds are not to be lost with a sweep that is stopped.
            draft = journal.with_name(f".{journal.name}")
            draft.write_text(json.dumps(done, indent=1))
            draft.replace(journal)
        print(f"round {count} of {len(planned)}: {ended.survived} of {len(faults)} survived", flush=True)
    return Outcome("faults", tried, survived)


def _played(planned: Sequence[tuple[Fault, ...]], jobs: int) -> Iterator[tuple[tuple[Fault, ...], Ended]]:
    if jobs == 1:
        yield from zip(planned, map(_round, planned), strict=True)
        return
    # No threads: those of one process would take the exit status of each other's commands from the fork server.
    pool = ProcessPoolExecutor(jobs, multiprocessing.get_context("spawn"), max_tasks_per_child=1)
    try:
        started = {pool.submit(_round, faults): faults for faults in planned}
        yield from ((started[future], future.result()) for future in as_completed(started))
    finally:
        pool.shutdown(cancel_futures=True)


def _round(faults: tuple[Fault, ...]) -> Ended:
    """Play as many lives as it takes for each fault to strike."""
    left = faults
    while left:
        # Two faults of one call would both count, and only one would be felt.
        apart = tuple({(fault.stack, fault.op, fault.kind): fault for fault in left}.values())
        folder = Path(tempfile.mkdtemp(prefix="hybrid-talos-sweep-"))
        life = Life(apart, folder)
        try:
            life.play()
            if not life.met:
                raise Broken(f"there was no such call, or nobody to kill: {', '.join(map(str, apart))}")
        except ENDS as broken:
            what = f"{broken}\nthe lab as it was left: HYBRID_TALOS_LAB={folder / 'lab'}"
            return Ended(len(faults) - len(left), what, _again(apart))
        shutil.rmtree(folder)
        left = tuple(fault for fault in left if fault not in life.met)
    return Ended(len(faults))


def _again(faults: tuple[Fault, ...]) -> str:
    stack, way = faults[0].stack, faults[0].action
    names = [f"{stack}/*/{way}"] if faults == every(stack, way) else map(str, faults)
    return shlex.join(["faults", *(word for name in names for word in ("--only", name))])
