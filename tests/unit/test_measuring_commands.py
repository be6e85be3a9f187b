"""The command lines of sweeps and benchmarks: what is wrong is refused before the long work, and nothing is ignored."""

from pathlib import Path

import pytest
from typer import Typer
from typer.testing import CliRunner

from bench.__main__ import app as bench
from sweeps.__main__ import app as sweeps
from sweeps.outcome import Outcome
from sweeps.updates import EDITS


@pytest.mark.parametrize(("words", "seed"), [("updates", 1), ("--seed 7 updates", 7), ("updates --seed 7", 7)])
def test_a_seed_counts_wherever_it_stands(monkeypatch: pytest.MonkeyPatch, words: str, seed: int) -> None:
    monkeypatch.setattr("sweeps.__main__._updates", lambda seed, edits: Outcome(f"seed {seed}", edits, edits))
    assert CliRunner().invoke(sweeps, words).output == f"seed {seed}: {len(EDITS)} tried, {len(EDITS)} survived\n"


@pytest.mark.parametrize(
    ("app", "words", "said"),
    [
        (sweeps, "inputs --file missing", "does not exist"),
        (sweeps, "faults --list --journal missing/faults.json", "No such file"),
        (sweeps, "faults --list --journal other.json", "is no journal"),
        (bench, "scale --pools x", "such as 1,10,100"),
        (bench, "scale --pools 0,1", "such as 1,10,100"),
    ],
)
def test_what_is_wrong_is_refused_at_once(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, app: Typer, words: str, said: str
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("other.json").write_text("{}")
    done = CliRunner().invoke(app, words, env={"COLUMNS": "300"})
    assert done.exit_code == 2
    assert said in done.output
