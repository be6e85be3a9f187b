"""Faults that are planned in the world strike calls of the machines' Talos API too.

Their kind is ``talos-api:METHOD::ADDRESS``, such as ``talos-api:Reset::192.0.2.13``. The machines are another process,
which is told of the faults when it starts, and is asked what became of them.
"""

import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from lab.world import Fault, World

from .nodes import FaultKind, TalosNodes

PREFIX = "talos-api:"
_KINDS: Mapping[str, FaultKind] = {"fail": "refuse", "slow": "slow", "lost": "lose", "late": "late"}


@contextmanager
def planned_faults(world: World, nodes: TalosNodes) -> Iterator[None]:
    """Let the world's faults of the Talos API wait for calls of these nodes."""
    armed = {
        _arm(nodes, fault): fault
        for fault in world.faults()
        if fault.kind.startswith(PREFIX) and fault.action in _KINDS and not fault.done
    }
    ends: dict[int, float] = {}
    over = threading.Event()

    def follow() -> None:
        last = False
        while armed and not last:
            last = over.wait(0.1)
            for number in (nodes.struck() & armed.keys()) - ends.keys():
                world.mark_struck(armed[number].n)
                ends[number] = time.monotonic() + armed[number].seconds
            planned = {fault.n for fault in world.faults()}
            for number, fault in list(armed.items()):
                if fault.n not in planned or (number in ends and time.monotonic() >= ends[number]):
                    nodes.heal(number)
                    del armed[number]

    thread = threading.Thread(target=follow, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


def _arm(nodes: TalosNodes, fault: Fault) -> int:
    method, _, address = fault.kind.removeprefix(PREFIX).partition("::")
    return nodes.fault(
        _KINDS[fault.action],
        method,
        address or "*",
        # A call that Talos refuses by itself, as a bootstrap that comes too early, has no answer worth holding back.
        times=0 if fault.action == "late" else 1,
        skip=fault.nth - 1,
        delay=round(fault.seconds * 1000),
        code="Internal",
        text=fault.message or f"planned fault: {method} fails",
    )
