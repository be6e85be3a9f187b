"""One command of the lab with faults in its way: calls that go wrong, and processes that are killed."""

import contextlib
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import psutil

from lab import warm
from lab.process_tree import kill_tree, tree
from lab.world import World

from .helpers import Lab, Run

VICTIMS = {
    "program": "pulumi-language-python-exec",
    "custom-resources": "pulumi.dynamic",
    "engine": "",
    "providers": "",
}
"""Who can be killed, with what stands in the command line. With the engine goes all that works for it, as when a
machine is switched off. The providers are in the lab's own process, with the clouds: the engine goes on alone."""
LOCKING = ("engine", "providers")
"""Whose end may leave the stack locked."""

_PATIENCE = 600.0
_ALONE = 60.0
"""Seconds for an engine to give up by itself once the providers are gone."""
_DELAY = 1.5
"""Seconds before a call goes wrong. The engine begins nothing after an error: so its neighbours have begun."""
_QUIET = 3.0
"""Seconds without another answer held back, after which a kill waits for no more of them."""
_SEARCH = 20.0
"""Seconds for a victim to appear."""


@dataclass(frozen=True)
class Fault:
    """One thing that goes wrong: an operation on a kind, and how; or who is killed while its answer is awaited."""

    stack: str
    op: str
    kind: str
    action: str

    def __str__(self) -> str:
        return f"{self.stack}/{self.op}/{self.kind}/{self.action}"


def run_with_faults(lab: Lab, words: Sequence[str], faults: Sequence[Fault]) -> tuple[Run, list[Fault]]:
    """Run a command; return how it ended, and the faults that struck. None is left in the way of the next command."""
    with contextlib.closing(lab.world()) as world:
        planned = {_plan(world, fault): fault for fault in faults}
        try:
            started = warm.Started(lab.command(*words), lab.environment)
            killed = _watch(started, world, {n: fault for n, fault in planned.items() if fault.action in VICTIMS})
            done = started.result(_PATIENCE)
            met = [planned[n] for n in sorted(planned.keys() & _struck(world)) if planned[n].action not in VICTIMS]
        finally:
            world.withdraw_faults(fault.n for fault in world.faults())
    return Run(done.returncode, done.stdout, done.stderr), met + killed


def _plan(world: World, fault: Fault) -> int:
    if fault.action in VICTIMS:
        # The worst moment: the work is done, and nobody knows yet.
        return world.plan_fault(fault.op, fault.kind, "late", seconds=_PATIENCE)
    return world.plan_fault(fault.op, fault.kind, fault.action, seconds=_DELAY)


def _struck(world: World) -> set[int]:
    return {fault.n for fault in world.faults() if fault.done}


def _watch(started: warm.Started, world: World, kills: Mapping[int, Fault]) -> list[Fault]:
    """SIGKILL one victim while answers are held back for it; return the faults that held them.

    The engine makes many calls at once, so that one kill can meet several.
    """
    waiting = dict(kills)
    held: list[int] = []
    since = time.monotonic()
    while started.running and waiting and time.monotonic() - since < _PATIENCE:
        time.sleep(0.1)
        if (now := sorted(waiting.keys() & _struck(world))) != held:
            held, since = now, time.monotonic()
        if not held:
            continue
        victim, quiet = waiting[held[0]].action, time.monotonic() - since
        wanted = {n for n, fault in waiting.items() if fault.action == victim}
        if quiet < _QUIET and not wanted <= set(held):
            continue
        met = [n for n in held if n in wanted]
        if _kill(started.pid, victim):
            # An engine that goes on would do the work that the other kills are waiting for.
            for n in sorted(waiting.keys() - held):
                world.plan_fault(waiting[n].op, waiting[n].kind, "fail")
            world.withdraw_faults(waiting)
            return [waiting[n] for n in met]
        if quiet > _SEARCH:
            world.withdraw_faults(met)
            waiting = {n: fault for n, fault in waiting.items() if n not in met}
    return []


def _kill(process: int, victim: str) -> bool:
    """SIGKILL a victim among a command of the lab and those that work for it; say whether there was one."""
    if victim == "engine":
        return kill_tree(process)
    found = tree(process)
    if victim == "providers":
        return _kill_first(found)
    killed = False
    for one in found:
        with contextlib.suppress(psutil.Error):
            if VICTIMS[victim] in " ".join(one.cmdline()):
                one.kill()
                killed = True
    return killed


def _kill_first(processes: list[psutil.Process]) -> bool:
    """SIGKILL the first of some processes, and the others if they do not end by themselves; see `_kill`."""
    for first in processes[:1]:
        with contextlib.suppress(psutil.NoSuchProcess):
            first.kill()
    end = time.monotonic() + _ALONE
    left = processes
    while left := [one for one in left if _runs(one)]:
        if time.monotonic() > end:
            for one in left:
                kill_tree(one.pid)
        time.sleep(0.05)
    return bool(processes)


def _runs(process: psutil.Process) -> bool:
    try:
        return bool(process.status() != psutil.STATUS_ZOMBIE)
    except psutil.NoSuchProcess:
        return False
