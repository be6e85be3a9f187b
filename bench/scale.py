"""How previews of the real engine grow with the cluster, in the lab.

Each program runs as `pulumi preview` on an empty stack. The processor time and memory of every process under it are
read while it runs, so that the program's own share, the engine's and that of the lab's simulated clouds stand apart,
and other programs on the machine hardly matter.
"""

import json
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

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


def run(console: Console, pools: Sequence[int] = POOLS, machines: Sequence[tuple[int, int]] = MACHINES) -> list[Figure]:
    """Measure, print a table, and return what one more pool or worker adds among many against among few."""
    table = Table(title="Previews on the real engine, in the lab: processor time of the program and of the engine")
    for column in (
        "pools",
        "control planes",
        "workers",
        "steps",
        "plan",
        "program / engine",
        "program",
        "engine",
        "memory",
    ):
        table.add_column(column, justify="right")
    found: dict[tuple[int, int, int], Preview] = {}
    with tempfile.TemporaryDirectory(prefix="bench-scale-") as folder, console.status("compiling what previews import"):
        preview(settings(1, 3, 0), Path(folder))
    for size in [*((each, 3, 2) for each in pools), *((2, *each) for each in machines)]:
        with tempfile.TemporaryDirectory(prefix="bench-scale-") as folder, console.status(f"{size[0]} pools"):
            found[size] = one = preview(settings(*size), Path(folder))
        program, engine = one.used["program"], one.used["engine"]
        table.add_row(
            *map(str, size),
            str(one.steps),
            f"{one.plan / 2**20:.1f} MiB",
            f"{program.seconds / engine.seconds:.2f}",
            f"{program.seconds:.1f} s",
            f"{engine.seconds:.1f} s",
            f"{program.peak:.0f} MiB",
        )
    console.print(table)
    most = max((planes for planes, _ in machines), default=0)
    by_workers = {workers: found[2, planes, workers] for planes, workers in machines if planes == most}
    figures = [*slopes("pool", {each: found[each, 3, 2] for each in pools}), *slopes("static worker", by_workers)]
    for figure in figures:
        console.print(
            f"{figure.what}: {judged(figure.ratio, AIM_GROWTH)} times that of {figure.against} ({figure.took})"
        )
    return [*figures, *(share(*size, one) for size, one in found.items())]


def share(pools: int, control_planes: int, workers: int, one: Preview) -> Figure:
    """Return the processor time of the program against that of the engine, with all else that a preview took."""
    program, engine, custom = one.used["program"], one.used["engine"], one.used.get("custom resources", Used())
    return Figure(
        f"preview: {pools} pool{'s' * (pools != 1)}, {control_planes} control planes, {workers} workers: the program",
        "the engine",
        program.seconds / engine.seconds,
        None,
        f"{program.seconds:.1f} s, {engine.seconds:.1f} s; {program.peak:.0f} MiB, {engine.peak:.0f} MiB; "
        f"custom resources {custom.seconds:.1f} s; plan of {one.steps} steps, {one.plan / 2**20:.1f} MiB",
    )


def slopes(thing: str, previews: Mapping[int, Preview]) -> list[Figure]:
    """Return what one more of a thing costs among many against among few, of previews by how many they have."""
    if len(previews) < 3:
        return []
    few, some, many = sorted(previews)[-3:]
    figures = []
    for what, unit, size_of in _GROWING:
        cost = growth({each: size_of(previews[each]) for each in (few, some, many)})
        if cost.ratio is not None:
            took = f"{cost.many:.3g} {unit}, {cost.few:.3g} {unit}"
            name = f"{what}: one more {thing}, {some} to {many}"
            figures.append(Figure(name, f"{few} to {some}", cost.ratio, AIM_GROWTH, took))
    return figures
