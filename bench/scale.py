"""How previews of the real engine grow with the cluster, in the lab.

Each program runs as `pulumi preview` on an empty stack. The processor time and memory of every process under it are
read while it runs, so that the program's own share, the engine's and that of the lab's simulated clouds stand apart.
Processor time still varies with what else the machine does, and a slope, which is a difference, varies far more. So
the sizes of a slope run at the same time, the small ones again and again: a slow minute meets all of them alike.
"""

import json
import subprocess
import sys
import tempfile
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path
from statistics import fmean, median, median_high
from typing import Any, NamedTuple

import psutil
import yaml
from rich.console import Console
from rich.table import Table

from .components import growth
from .environment import keeping
from .program import ROOT, settings_with_pools
from .report import Figure, judged

POOLS = (1, 10, 100, 500)
"""Pools over both clouds together."""
MACHINES = ((3, 200), (9, 2), (9, 100), (9, 200))
"""Control planes and static workers."""
AIM_GROWTH = 1.20
"""The program may take this much more time for a pool or a worker among many than for one among few."""
_LOOK_EVERY = 0.05
_WORKERS_TIMES = 3
"""Previews of the most workers in a round: one is too short for the smaller stacks to run often beside it."""


class Size(NamedTuple):
    """How large a stack is."""

    pools: int
    control_planes: int
    workers: int

    def __str__(self) -> str:
        pools = f"{self.pools} pool{'s' * (self.pools != 1)}"
        return f"{pools}, {self.control_planes} control planes, {self.workers} workers"


@dataclass
class Used:
    """What the processes of one kind took."""

    seconds: float = 0.0
    """Processor time."""
    peak: float = 0.0
    """The largest process of the kind, in MiB."""


@dataclass
class Preview:
    """One preview."""

    wall: float
    plan: int
    """Bytes of the plan as JSON."""
    steps: int
    used: Mapping[str, Used] = field(default_factory=dict)


_GROWING: Sequence[tuple[str, str, Callable[[Preview], float]]] = (
    ("program", "s", lambda one: one.used["program"].seconds),
    ("engine", "s", lambda one: one.used["engine"].seconds),
    ("program's memory", "MiB", lambda one: one.used["program"].peak),
    ("plan", "KiB", lambda one: one.plan / 2**10),
)
"""What grows with the pools: its name, its unit, and how much of it a preview took."""


def kind_of(words: list[str]) -> str:
    """Return whose work a process does: the program's, its custom resources', the engine's or the lab's."""
    text = " ".join(words[:4])
    if "pulumi-language-python-exec" in text:
        return "program"
    if "pulumi.dynamic" in text:
        return "custom resources"
    if words and Path(words[0]).name.startswith("pulumi"):
        return "engine"
    return "lab"


def what_went_wrong(plan: str) -> str:
    """Return the errors among the diagnostics of a plan in JSON, or the text as it is."""
    try:
        said = json.loads(plan)["diagnostics"]
    except (ValueError, KeyError, TypeError):
        return plan
    return "\n".join(each["message"] for each in said if each.get("severity") == "error")


def watched(command: list[str], env: Mapping[str, str], output: Path) -> tuple[float, dict[str, Used]]:
    """Run a command to its end and return its seconds, and what the processes under it took."""
    # The last look at each process stands for its whole: what it does after that is less than one interval.
    seen: dict[tuple[int, float], tuple[str, float, float]] = {}
    start = time.perf_counter()
    with output.open("wb") as out, tempfile.TemporaryFile() as errors:
        child = subprocess.Popen(command, cwd=ROOT, env=dict(env), stdout=out, stderr=errors)
        top = psutil.Process(child.pid)
        while child.poll() is None:
            try:
                family = [top, *top.children(recursive=True)]
            except psutil.Error:
                break
            for process in family:
                try:
                    with process.oneshot():
                        times, size = process.cpu_times(), process.memory_info().rss / 2**20
                        key = (process.pid, process.create_time())
                        before = seen.get(key)
                        kind = before[0] if before and before[0] != "lab" else kind_of(process.cmdline())
                        seen[key] = (kind, times.user + times.system, max(size, before[2] if before else 0))
                except psutil.Error:
                    continue
            time.sleep(_LOOK_EVERY)
        if child.wait() != 0:
            errors.seek(0)
            said = errors.read().decode(errors="replace") + what_went_wrong(output.read_text(errors="replace"))
            raise SystemExit(f"bench: {' '.join(command)} failed:\n{said[-3000:]}")
    wall = time.perf_counter() - start
    used: dict[str, Used] = defaultdict(Used)
    for kind, seconds, size in seen.values():
        used[kind].seconds += seconds
        used[kind].peak = max(used[kind].peak, size)
    return wall, dict(used)


def settings(pools: int, control_planes: int, workers: int) -> dict[str, Any]:
    """Return the example's configuration with so many pools over both clouds, and machines in the rack."""
    config = settings_with_pools((pools + 1) // 2)
    document = config["hybrid-talos:settings"]
    del document["aliyun"]["pools"][pools // 2 :]
    if not document["aliyun"]["pools"]:
        config["hybrid-talos:stack"] = "hybrid"
        del document["aliyun"]
        document["autoscaler"].pop("aliyun", None)
    machine = {"installDisk": "/dev/sda"}
    cluster = document["cluster"]
    cluster["controlPlanes"] = [
        {"name": f"cp-{n}", "address": f"192.0.2.{10 + n}", **machine} for n in range(1, control_planes + 1)
    ]
    cluster["workers"] = [
        {"name": f"worker-{n}", "address": f"192.0.2.{20 + n}", **machine} for n in range(1, workers + 1)
    ]
    return config


def preview(config: dict[str, Any], folder: Path) -> Preview:
    """Preview a configuration on an empty stack of a lab of its own."""
    whole = yaml.safe_load((ROOT / "Pulumi.dev.yaml").read_text())
    file, plan = folder / "Pulumi.dev.yaml", folder / "plan.json"
    file.write_text(yaml.safe_dump({**whole, "config": config}))
    env = {**keeping(), "HYBRID_TALOS_LAB": str(folder / "lab")}
    words = [sys.executable, "-m", "lab", "preview", "--stack", "dev", "--config-file", str(file), "--json"]
    wall, used = watched(words, env, plan)
    return Preview(wall, plan.stat().st_size, len(json.loads(plan.read_text())["steps"]), used)


def once(size: Size) -> Preview:
    """Preview a stack of a size."""
    with tempfile.TemporaryDirectory(prefix="bench-scale-") as folder:
        return preview(settings(*size), Path(folder))


def side_by_side(sizes: Sequence[Size], times: int) -> dict[Size, Preview]:
    """Preview the last size so many ``times``, and the others over and over meanwhile; return the mean of each."""
    *others, largest = sizes
    over = threading.Event()

    def meanwhile(size: Size) -> list[Preview]:
        found = [once(size)]
        while not over.is_set():
            one = once(size)
            # One that ends later had the machine to itself.
            if not over.is_set():
                found.append(one)
        return found

    with ThreadPoolExecutor(len(sizes)) as pool:
        running = {size: pool.submit(meanwhile, size) for size in others}
        try:
            longest = [once(largest) for _ in range(times)]
        finally:
            over.set()
    found = {size: future.result() for size, future in running.items()} | {largest: longest}
    return {size: typical(previews, fmean) for size, previews in found.items()}


def measure(console: Console, series: Mapping[tuple[Size, ...], int], rounds: int) -> dict[Size, list[Preview]]:
    """Preview each of the ``series`` `side_by_side`, so many times, round after round."""
    with console.status("compiling what previews import"):
        once(Size(1, 3, 0))
    found: dict[Size, list[Preview]] = defaultdict(list)
    for count in range(1, rounds + 1):
        for sizes, times in series.items():
            doing = f"round {count} of {rounds}: {'; '.join(map(str, sizes))}"
            if not console.is_terminal:  # a log shows no status
                console.print(doing)
            with console.status(doing):
                for size, one in side_by_side(sizes, times).items():
                    found[size].append(one)
        console.print(f"round {count} of {rounds} is measured")
    return found


def typical(previews: Sequence[Preview], middle: Callable[[list[float]], float] = median) -> Preview:
    """Return the ``middle`` of each thing that several previews of one size took."""
    used = {}
    for kind in previews[0].used:
        each = [one.used.get(kind, Used()) for one in previews]
        used[kind] = Used(middle([one.seconds for one in each]), middle([one.peak for one in each]))
    return replace(previews[0], wall=middle([one.wall for one in previews]), used=used)


def table_of(previews: Mapping[Size, Preview]) -> Table:
    """Return a row for each size, which fits into 80 columns."""
    table = Table(title="Previews on the real engine: processor time, and the program's memory", box=None)
    for column in ("pools", "control\nplanes", "workers", "steps", "plan", "program", "engine", "ratio", "memory"):
        table.add_column(column, justify="right")
    for size, one in previews.items():
        program, engine = one.used["program"], one.used["engine"]
        table.add_row(
            *map(str, size),
            str(one.steps),
            f"{one.plan / 2**20:.1f} MiB",
            f"{program.seconds:.1f} s",
            f"{engine.seconds:.1f} s",
            f"{program.seconds / engine.seconds:.2f}",
            f"{program.peak:.0f} MiB",
        )
    return table


def run(
    console: Console, pools: Sequence[int] = POOLS, machines: Sequence[tuple[int, int]] = MACHINES, *, rounds: int
) -> list[Figure]:
    """Measure, print a table, and return what one more pool or worker adds among many against among few."""
    of_pools, of_machines = [Size(each, 3, 2) for each in pools], [Size(2, *each) for each in machines]
    most = max((size.control_planes for size in of_machines), default=0)
    of_workers = [size for size in of_machines if size.control_planes == most]
    # A slope takes the three largest.
    by_pools, by_workers = (tuple(sorted(sizes)[-3:]) if len(sizes) >= 3 else () for sizes in (of_pools, of_workers))
    series: dict[tuple[Size, ...], int] = {
        (size,): 1 for size in (*of_pools, *of_machines) if size not in (*by_pools, *by_workers)
    }
    series |= {sizes: times for sizes, times in ((by_pools, 1), (by_workers, _WORKERS_TIMES)) if sizes}
    found = measure(console, series, rounds)
    medians = {size: typical(found[size]) for size in (*of_pools, *of_machines)}
    console.print(table_of(medians))
    figures = [
        *slopes("pool", {size.pools: found[size] for size in by_pools}),
        *slopes("static worker", {size.workers: found[size] for size in by_workers}),
    ]
    for figure in figures:
        console.print(
            f"{figure.what}: {judged(figure.ratio, AIM_GROWTH)} times that of {figure.against} ({figure.took})"
        )
    return [*figures, *(share(size, one) for size, one in medians.items())]


def share(size: Size, one: Preview) -> Figure:
    """Return the processor time of the program against that of the engine, with all else that a preview took."""
    program, engine, custom = one.used["program"], one.used["engine"], one.used.get("custom resources", Used())
    return Figure(
        f"preview: {size}: the program",
        "the engine",
        program.seconds / engine.seconds,
        None,
        f"{program.seconds:.1f} s, {engine.seconds:.1f} s; {program.peak:.0f} MiB, {engine.peak:.0f} MiB; "
        f"custom resources {custom.seconds:.1f} s; plan of {one.steps} steps, {one.plan / 2**20:.1f} MiB",
    )


def slopes(thing: str, previews: Mapping[int, Sequence[Preview]]) -> list[Figure]:
    """Return what one more of a thing costs among many against among few, of rounds by how many they have.

    Only what ran in one round is compared; the round with the median of those ratios is the one that counts.
    """
    if not previews:
        return []
    few, some, many = counts = sorted(previews)
    figures = []
    for what, unit, size_of in _GROWING:
        rounds = [growth({each: size_of(previews[each][n]) for each in counts}) for n in range(len(previews[few]))]
        if ratios := [one.ratio for one in rounds if one.ratio is not None]:
            ratio = median_high(ratios)
            cost = next(one for one in rounds if one.ratio == ratio)
            took = f"{cost.many:.3g} {unit}, {cost.few:.3g} {unit}"
            if len(ratios) > 1:
                took += f"; single rounds {min(ratios):.2f} to {max(ratios):.2f}"
            name = f"{what}: one more {thing}, {some} to {many}"
            figures.append(Figure(name, f"{few} to {some}", ratio, AIM_GROWTH, took))
    return figures
