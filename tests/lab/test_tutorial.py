"""docs/tutorial.md: its commands, run as they stand there in a copy of the checkout, with the output that it shows."""

import doctest
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from lab_folder import ROOT

BLOCKS = re.findall(r"```console\n(.*?)```", (ROOT / "docs" / "tutorial.md").read_text(), re.DOTALL)
LEFT_OUT = (
    ".venv",
    ".git",
    ".lab",
    ".cache",
    "build",
    "dist",
    ".hypothesis",
    ".mypy_cache",
    ".ruff_cache",
    ".pytest_cache",
    "__pycache__",
)
FLAGS = doctest.ELLIPSIS | doctest.NORMALIZE_WHITESPACE


def steps() -> list[tuple[str, str]]:
    """Return the commands of the page with what it shows behind each."""
    parts = [re.split(r"^\$ (.*)\n", block, flags=re.MULTILINE)[1:] for block in BLOCKS]
    return [step for part in parts for step in zip(part[::2], part[1::2], strict=True)]


@pytest.fixture(scope="module")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A copy of this checkout, where the page's commands may write."""
    folder = tmp_path_factory.mktemp("tutorial") / "hybrid-talos"
    shutil.copytree(ROOT, folder, ignore=shutil.ignore_patterns(*LEFT_OUT))
    (folder / ".venv").symlink_to(sys.prefix)
    return folder


def test_the_commands_of_the_page(checkout: Path) -> None:
    setup, activate, *rest = steps()
    # `make setup` has run before any test does; the copy has its virtual environment.
    assert [setup[0], activate[0]] == ["make setup", "source .venv/bin/activate"]
    assert len(rest) > 8
    # Nothing of the lab's, nor of the `make` that these tests may run in: it would say which folder it enters.
    inherited = ("HYBRID_TALOS_LAB", "MAKEFLAGS", "MAKELEVEL", "MFLAGS")
    env = {name: value for name, value in os.environ.items() if name not in inherited}
    env["PATH"] = os.pathsep.join([str(Path(sys.executable).parent), env["PATH"]])
    for command, shown in rest:
        done = subprocess.run(
            ["bash", "-c", command], cwd=checkout, env=env, capture_output=True, text=True, timeout=900, check=False
        )
        assert done.returncode == 0, f"{command}\n{done.stdout[-4000:]}{done.stderr[-4000:]}"
        # What the lab says of itself on standard error is not shown on the page.
        assert doctest.OutputChecker().check_output(shown, done.stdout, FLAGS), f"{command}\n{done.stdout[-4000:]}"
    assert not (checkout / ".lab").exists()
