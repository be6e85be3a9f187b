"""The benchmarks: `python -m bench`. Everything is a ratio of two things measured in this one run.

Without a command all of them run, and write docs/figures.md and its picture.
"""

from collections.abc import Callable, Iterable, Mapping
from enum import StrEnum
from typing import Annotated

import typer
from pydantic import PositiveInt, TypeAdapter, ValidationError
from rich.console import Console

from .report import Figure


class Part(StrEnum):
    """The benchmarks by name."""

    STARTUP = "startup"
    COMPONENTS = "components"
    SCALE = "scale"
    IMAGES = "images"


app = typer.Typer(add_completion=False, help=__doc__)


@app.callback(invoke_without_command=True)
def everything(context: typer.Context) -> None:
    """Run all benchmarks as they are set up, and write docs/figures.md and its picture."""
    if context.invoked_subcommand is None:
        anew(Part)


def anew(parts: Iterable[Part]) -> None:
    """Run some benchmarks, and write their figures beside those of the others."""
    from . import report

    for part in parts:
        # After each one: together they take long, and what was measured is not to be lost with the rest.
        report.write(part, MEASURES[part]())


@app.command()
def again(
    parts: Annotated[list[Part], typer.Argument(help=f"Of {', '.join(Part)}.")],
) -> None:
    """Run some of the benchmarks as they are set up, and bring docs/figures.md up to date with them."""
    anew(parts)


@app.command()
def startup() -> list[Figure]:
    """Measure what the program's start costs above the SDK modules that it needs."""
    from . import startup as measured

    return measured.run(Console())


@app.command()
def components() -> list[Figure]:
    """Measure what evaluating the components costs above the same resources declared raw."""
    from . import components as measured

    return measured.run(Console())


@app.command()
def scale(
    pools: Annotated[str, typer.Option(help="Numbers of pools over both clouds, with commas.")] = "1,10,100,500",
    rounds: Annotated[int, typer.Option(min=1, help="How often all is measured.")] = 3,
) -> list[Figure]:
    """Measure how previews of the real engine grow with pools and machines, in the lab."""
    from . import scale as measured

    try:
        counts = TypeAdapter(set[PositiveInt]).validate_python(pools.split(","))
    except ValidationError:
        raise typer.BadParameter("expected numbers from 1 on, such as 1,10,100", param_hint="--pools") from None
    return measured.run(Console(), sorted(counts), rounds=rounds)


@app.command()
def images(
    size: Annotated[int, typer.Option(min=1, help="Size of the disk in GiB, for the times.")] = 2,
    data: Annotated[int, typer.Option(min=1, help="MiB of it that are not zero, about; half at most.")] = 300,
    rounds: Annotated[int, typer.Option(min=1, help="How often each is timed.")] = 3,
    memory_size: Annotated[int, typer.Option(min=0, help="Size of the disk in GiB, for the memory; 0: none.")] = 11,
) -> list[Figure]:
    """Measure the upload of an image against the tools that do it by hand."""
    from . import images as measured

    most = min(size, memory_size or size) * 1024 // 2
    if data > most:
        raise typer.BadParameter(f"expected at most {most}, which is half of the smallest disk", param_hint="--data")
    return measured.run(Console(), size=size, data=data, rounds=rounds, memory_size=memory_size)


MEASURES: Mapping[Part, Callable[[], list[Figure]]] = {
    Part.STARTUP: startup,
    Part.COMPONENTS: components,
    Part.SCALE: scale,
    Part.IMAGES: images,
}


if __name__ == "__main__":
    app()
