"""How the benchmarks are run: nothing is timed here, and nothing measured."""

import json
import re
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from rich.console import Console
from typer.testing import CliRunner

from bench import __main__ as program
from bench import environment, images, report, scale
from bench.report import Figure

VARIABLE = "PYTHONDONTWRITEBYTECODE"
DAY = re.compile(r"\d{4}-\d\d-\d\d")


def test_figures_are_written_after_each_benchmark_and_stay_beside_others(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def stop() -> list[Figure]:
        raise SystemExit("a tool broke")

    def measured(part: program.Part, ratio: float = 1.0) -> None:
        monkeypatch.setitem(program.MEASURES, part, lambda: [Figure(part.value, "others", ratio, 1.0)])

    monkeypatch.setattr(report.write, "__defaults__", (tmp_path,))
    measured(program.Part.STARTUP)
    measured(program.Part.COMPONENTS)
    monkeypatch.setitem(program.MEASURES, program.Part.SCALE, stop)
    with pytest.raises(SystemExit):
        program.everything(SimpleNamespace(invoked_subcommand=None))
    kept = tmp_path / "figures.json"
    kept.write_text(DAY.sub("2001-02-03", kept.read_text()))
    measured(program.Part.STARTUP, 0.5)
    program.again([program.Part.STARTUP])
    rows = [line for line in (tmp_path / "figures.md").read_text().splitlines() if "others" in line]
    assert [row if "2001" in row else DAY.sub("today", row) for row in rows] == [
        "| 0.50 | 1.00 | yes | startup | others |  | today |",
        "| 1.00 | 1.00 | yes | components | others |  | 2001-02-03 |",
    ]
    assert (tmp_path / "figures.svg").exists()


def test_the_upload_is_compiled_before_it_is_timed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Otherwise each timed run would compile the SDKs, for it may write nothing."""
    monkeypatch.setenv(VARIABLE, "1")
    printed = {"size": 512, "sent": 0, "calls": 0, "peak": 0, "written": 0}
    runs: list[str | None] = []

    def run(*_: Any, env: dict[str, str], **__: Any) -> Any:
        runs.append(env.get(VARIABLE))
        files = [] if VARIABLE in env else ["module.pyc"]
        return subprocess.CompletedProcess((), 0, json.dumps({**printed, "files": files}), "")

    @contextmanager
    def container(_: Any) -> Iterator[Any]:
        yield SimpleNamespace(url="http://127.0.0.1:1"), SimpleNamespace(get_blob_client=lambda _: None)

    monkeypatch.setattr(images.subprocess, "run", run)
    monkeypatch.setattr(images, "_container", container)
    monkeypatch.setattr(images, "_compare", lambda *_: None)
    image: Any = images.Image(SimpleNamespace(size=0), tmp_path, digests=dict.fromkeys(images.KINDS, ""))
    tools: Any = SimpleNamespace(missing=["xz (xz-utils)"])
    found = images._times(Console(quiet=True), None, tools, image, rounds=2)  # type: ignore[arg-type]
    assert runs == [None, None, "1", "1", "1", "1"]
    assert {kind: len(found[kind]) for kind in images.KINDS} == dict.fromkeys(images.KINDS, 2)


def test_previews_are_compiled_before_the_first_is_measured(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(VARIABLE, "1")
    used = {"program": scale.Used(1, 1), "engine": scale.Used(1, 1)}
    runs: list[int] = []

    def preview(config: dict[str, Any], _: Path) -> scale.Preview:
        runs.append(len(config["hybrid-talos:settings"]["azure"]["pools"]))
        return scale.Preview(1.0, 1, 1, used)

    monkeypatch.setattr(scale, "preview", preview)
    scale.run(Console(quiet=True), (2, 4), (), rounds=2)
    assert runs == [1, 1, 2, 1, 2]
    assert VARIABLE not in environment.keeping()


def test_what_a_preview_took_is_shown_and_not_judged(tmp_path: Path) -> None:
    host = scale.kind_of(["python3", "-u", "-m", "pulumi.dynamic", "127.0.0.1:1"])
    used = {"program": scale.Used(3, 200), "engine": scale.Used(2, 100), host: scale.Used(1, 50)}
    report.write("scale", [scale.share(scale.Size(10, 3, 2), scale.Preview(9.0, 2**20, 70, used))], tmp_path)
    assert DAY.sub("today", (tmp_path / "figures.md").read_text().splitlines()[-1]) == (
        "| 1.50 | none |  | preview: 10 pools, 3 control planes, 2 workers: the program | the engine "
        "| 3.0 s, 2.0 s; 200 MiB, 100 MiB; custom resources 1.0 s; plan of 70 steps, 1.0 MiB | today |"
    )
    assert "preview" not in (tmp_path / "figures.svg").read_text()


def test_what_grows_with_the_square_of_the_workers_misses_its_aim(monkeypatch: pytest.MonkeyPatch) -> None:
    def preview(config: dict[str, Any], _: Path) -> scale.Preview:
        workers = len(config["hybrid-talos:settings"]["cluster"]["workers"])
        used = scale.Used(5 + workers, 100 + workers)
        return scale.Preview(1.0, workers**2, workers, {"program": used, "engine": used})

    monkeypatch.setattr(scale, "preview", preview)
    figures = scale.run(Console(quiet=True), (), rounds=3)
    held = {figure.what.partition(":")[0]: figure.held for figure in figures if figure.aim}
    assert held == {"program": True, "engine": True, "program's memory": True, "plan": False}


def test_a_round_that_was_disturbed_decides_no_slope_and_is_shown() -> None:
    def rounds(*seconds: float) -> list[scale.Preview]:
        return [scale.Preview(1, 1, 1, dict.fromkeys(("program", "engine"), scale.Used(each, 1))) for each in seconds]

    program = scale.slopes("pool", {10: rounds(1, 1, 1), 20: rounds(2, 2, 2), 30: rounds(5, 3, 3)})[0]
    assert program.ratio == pytest.approx(1)
    assert program.took.endswith("single rounds 1.00 to 3.00")


def test_small_stacks_are_previewed_over_and_over_while_the_largest_is(monkeypatch: pytest.MonkeyPatch) -> None:
    small, large = scale.Size(1, 3, 2), scale.Size(9, 3, 2)
    seconds, third = [1.0, 3.0], threading.Event()

    def once(size: scale.Size) -> scale.Preview:
        if size == large:
            assert third.wait(60)
        elif not seconds:
            third.set()
        return scale.Preview(1, 1, 1, {"program": scale.Used(seconds.pop() if seconds else 2, 1)})

    monkeypatch.setattr(scale, "once", once)
    assert scale.side_by_side((small, large), 1)[small].used["program"].seconds == 2


def test_a_preview_that_fails_ends_those_beside_it(monkeypatch: pytest.MonkeyPatch) -> None:
    def once(size: scale.Size) -> scale.Preview:
        if size.pools == 9:
            raise SystemExit("bench: it failed")
        return scale.Preview(1, 1, 1)

    monkeypatch.setattr(scale, "once", once)
    with pytest.raises(SystemExit, match="it failed"):
        scale.side_by_side((scale.Size(1, 3, 2), scale.Size(9, 3, 2)), 1)


@pytest.mark.parametrize("words", [["--size", "1"], ["--memory-size", "1"]])
def test_more_data_than_a_disk_takes_is_refused(words: list[str]) -> None:
    ended = CliRunner().invoke(program.app, ["images", "--data", "513", *words])
    assert (ended.exit_code, "512" in ended.output) == (2, True), ended.exception
