"""The sweeps: `python -m sweeps`. Each tries many ways to go wrong, and ends with how many were survived.

Without a command a sample of each is tried, as in `make sweeps`.
"""

import os
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Annotated

import typer
import yaml
from pydantic import TypeAdapter, ValidationError

from .outcome import Outcome

app = typer.Typer(add_completion=False, help=__doc__, pretty_exceptions_enable=False)

Seed = Annotated[int, typer.Option(help="What is sampled; the same number tries the same.")]


_SWEEPS = ("faults", "updates", "secrets", "inputs")
"""The longest first."""
_AT_ONCE = 2
"""Much of an `up` is waiting, so that two keep two cores busy."""


def _end(sweep: Callable[[], Outcome]) -> None:
    """Run a sweep, and say how it ended; what the program says on the way is kept in a file if not all held."""
    descriptor, log = tempfile.mkstemp(prefix="hybrid-talos-sweep-", suffix=".log")
    good = False
    try:
        with _errors_to(descriptor):
            outcome = sweep()
        good = outcome.good
    finally:
        if good:
            Path(log).unlink()
        else:
            print(f"what the program said on the way: {log}", flush=True)
    print(outcome)
    if not good:
        raise typer.Exit(1)


@contextmanager
def _errors_to(descriptor: int) -> Iterator[None]:
    """Send the standard error of this process and its children into a file; exceptions are shown as usual."""
    seen = os.dup(2)
    os.dup2(descriptor, 2)
    os.close(descriptor)
    try:
        yield
    finally:
        sys.stderr.flush()
        os.dup2(seen, 2)
        os.close(seen)


def _updates(seed: int, edits: int) -> Outcome:
    from .updates import run

    with tempfile.TemporaryDirectory(prefix="hybrid-talos-sweep-") as folder:
        return run(seed, edits, Path(folder))


def _secrets() -> Outcome:
    from .secrets import run

    with tempfile.TemporaryDirectory(prefix="hybrid-talos-sweep-") as folder:
        return run(Path(folder))


def _alone(name: str, seed: int) -> tuple[str, bool]:
    """Run one sweep in a process of its own; print what it says, and return its last line and whether all held."""
    last = ""
    # Unbuffered, so that its progress is seen.
    with subprocess.Popen(
        [sys.executable, "-u", "-m", "sweeps", "--seed", str(seed), name],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as sweep:
        for line in sweep.stdout or ():
            last = line.rstrip("\n")
            print(f"{name:>7} | {last}", flush=True)
    return last if last.startswith(f"{name}: ") else f"{name}: broke off", sweep.returncode == 0


@app.callback(invoke_without_command=True)
def all_of_them(context: typer.Context, seed: Seed = 1) -> None:
    """Run all sweeps, each with a sample, two at a time."""
    if context.invoked_subcommand is not None:
        context.default_map = {context.invoked_subcommand: {"seed": seed}}
        return
    with ThreadPoolExecutor(_AT_ONCE) as pool:
        ended = list(pool.map(partial(_alone, seed=seed), _SWEEPS))
    print("\n" + "\n".join(last for last, _ in ended))
    if not all(good for _, good in ended):
        raise typer.Exit(1)


def _usable(journal: Path | None) -> Path | None:
    """Begin a journal, or refuse it now: it is written next when a whole round is over."""
    if journal is not None:
        try:
            if not journal.exists():
                journal.write_text("[]")
            TypeAdapter(list[str]).validate_json(journal.read_bytes())
        except OSError as error:
            raise typer.BadParameter(f"{journal}: {error.strerror}") from None
        except ValidationError:
            raise typer.BadParameter(f"{journal} is no journal of faults; name a new file") from None
    return journal


@app.command()
def faults(
    *,
    seed: Seed = 1,
    sample: Annotated[
        int, typer.Option(min=0, help="Faults of each way to go wrong; 0: all kinds of all stacks, in every way.")
    ] = 1,
    only: Annotated[
        list[str] | None, typer.Option(help="Just these faults, with * for any text; may stand often.")
    ] = None,
    journal: Annotated[
        Path | None, typer.Option(callback=_usable, help="Keeps what was survived, and goes on from there.")
    ] = None,
    jobs: Annotated[int, typer.Option(min=1, help="Rounds side by side; each keeps about one core busy.")] = 1,
    show: Annotated[bool, typer.Option("--list", help="Name the faults, and try none.")] = False,
) -> None:
    """Let things fail, be slow and lose their answers, and kill the program, the engine and a provider."""
    from .faults import matching, rounds, run

    typer.echo("running the program, to learn what each stack makes", err=True)
    try:
        # Its notices are for nobody.
        with _errors_to(os.open(os.devnull, os.O_WRONLY)):
            planned = matching(only) if only else rounds(seed, sample)
    except ValueError as error:
        raise typer.BadParameter(str(error)) from None
    if show:
        print(*(fault for each in planned for fault in each), sep="\n")
    else:
        _end(lambda: run(planned, journal, jobs))


def _written_down(file: Path | None) -> Path | None:
    """Refuse a file that is not in the form in which a run keeps settings."""
    if file is not None:
        try:
            content = yaml.safe_load(file.read_bytes())
        except yaml.YAMLError:
            content = None
        if not isinstance(content, dict) or not {"stack", "settings"} <= content.keys():
            raise typer.BadParameter("expected YAML with the keys stack and settings, as in tests/settings/good")
    return file


@app.command()
def inputs(
    seed: Seed = 1,
    examples: Annotated[
        int, typer.Option(min=1, help="How many changed settings are tried, beside the good files.")
    ] = 300,
    file: Annotated[
        Path | None,
        typer.Option(
            exists=True,
            dir_okay=False,
            callback=_written_down,
            help="Just these settings, as a run has written them down.",
        ),
    ] = None,
) -> None:
    """Change good settings at random: they either plan, or are refused in one message."""
    from .inputs import again, run

    _end(lambda: again(file) if file else run(seed, examples))


@app.command()
def updates(
    seed: Seed = 1,
    edits: Annotated[int, typer.Option(min=1, help="How many edits follow each other; there are 12 kinds.")] = 12,
) -> None:
    """Edit the settings at random, step by step: each edit touches what it is about, and no more."""
    _end(lambda: _updates(seed, edits))


@app.command()
def secrets() -> None:
    """Put a marker in every place for a secret, and search all that a run writes or shows."""
    _end(_secrets)


if __name__ == "__main__":
    app()
