"""What the benchmarks came to, as one table and one picture for the documentation."""

import json
import os
import platform
from collections.abc import Sequence
from dataclasses import asdict, dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import drawsvg as svg

ROOT = Path(__file__).resolve().parents[1]
DOCS = ROOT / "docs"

_FONT = "system-ui, 'Segoe UI', Helvetica, Arial, 'DejaVu Sans', sans-serif"
_LABELS, _BARS, _ROW, _TOP = 470, 360, 26, 46
# One inside a cell of a table.
_PIPE = r"\|"
# The aims stand here, as a part of the bars' width; what is twice its aim reaches the end.
_AIM_AT = 0.5


@dataclass(frozen=True)
class Figure:
    """One ratio of two things that were measured in turn in one run. Less is better."""

    what: str
    against: str
    ratio: float
    aim: float | None
    """None for what is only shown."""
    took: str = ""
    """What both took on the machine that measured."""
    day: str = ""
    """When it was measured, as YYYY-MM-DD in UTC; `write` fills it in."""

    @property
    def held(self) -> bool:
        """Whether the aim is reached."""
        return self.aim is None or self.ratio <= self.aim


def write(part: str, measured: Sequence[Figure], folder: Path = DOCS) -> None:
    """Write the table and the picture, with the figures of a benchmark in place of its last ones."""
    kept = folder / "figures.json"
    known: dict[str, list[dict[str, Any]]] = json.loads(kept.read_text()) if kept.exists() else {}
    today = datetime.now(UTC).date().isoformat()
    known[part] = [asdict(replace(one, day=today)) for one in measured]
    kept.write_text(json.dumps(known, indent=2) + "\n")
    figures = [Figure(**one) for each in known.values() for one in each]
    rows = [
        f"| {one.ratio:.2f} | {_verdict(one)} | {one.what} | {one.against.replace('|', _PIPE)} | {one.took} "
        f"| {one.day} |"
        for one in figures
    ]
    machine = f"{os.cpu_count()} cores and Python {platform.python_version()}"
    (folder / "figures.md").write_text(
        "\n".join(
            [
                "# Figures",
                "",
                "Written by `make bench`. Each ratio is of two things measured in one run, so that it hardly",
                f"depends on the machine. This one had {machine}. What is measured, and how:",
                "[benchmarks](benchmarks.md).",
                "",
                "Lower is better, and the aim is an upper limit. Of several rounds the ratio is the median of their",
                "ratios; `took` has the medians of the two sides. Raw resources are declared without our components.",
                "Rows with a range, such as 100 to 500, are slopes of the previews below them, on the real engine;",
                "the three sizes of a slope run at the same time. Other rows about pools are of the program alone,",
                "under Pulumi's mocks, and with its shortcuts through the SDK, which the raw resources do not take.",
                "On equal terms the components cost more than raw ones: `python -m bench components` shows that too.",
                "",
                "![Each ratio as a part of its aim](figures.svg)",
                "",
                "| ratio | aim | held | what | against | took | measured |",
                "|---|---|---|---|---|---|---|",
                *rows,
                "",
            ]
        )
    )
    drawing(figures).save_svg(str(folder / "figures.svg"))


def _verdict(figure: Figure) -> str:
    return "none | " if figure.aim is None else f"{figure.aim:.2f} | {'yes' if figure.held else '**no**'}"


def drawing(figures: Sequence[Figure]) -> svg.Drawing:
    """Return a bar for each figure, as a part of its aim, which is the same line for all."""
    aimed = [(one, one.aim) for one in figures if one.aim is not None]
    width, height = _LABELS + _BARS + 90, _TOP + _ROW * len(aimed) + 14
    drawn = svg.Drawing(width, height, font_family=_FONT)
    drawn.append(svg.Rectangle(0, 0, width, height, fill="#ffffff"))
    names = [one.what for one in figures]
    aim_x = _LABELS + _BARS * _AIM_AT
    drawn.append(svg.Text("the aim", 12, aim_x, _TOP - 16, text_anchor="middle", fill="#5f6c7b"))
    for index, (one, aim) in enumerate(aimed):
        top = _TOP + index * _ROW
        length = min(_BARS * _AIM_AT * one.ratio / aim, _BARS)
        against = f", against {one.against.strip('`')}" if names.count(one.what) > 1 else ""
        drawn.append(svg.Text(one.what + against, 13, _LABELS - 12, top + 14, text_anchor="end", fill="#1f2933"))
        colour = "#3d7330" if one.held else "#b3261e"
        drawn.append(svg.Rectangle(_LABELS, top + 3, length, _ROW - 10, fill=colour, rx=2))
        drawn.append(svg.Text(f"{one.ratio:.2f} of {aim:.2f}", 12, _LABELS + _BARS + 8, top + 14, fill="#1f2933"))
    drawn.append(svg.Line(aim_x, _TOP - 8, aim_x, height - 8, stroke="#5f6c7b", stroke_dasharray="4 3"))
    return drawn


def judged(value: float, aim: float, form: str = "{:.2f}") -> str:
    """Return a value for a terminal's table, coloured by whether it holds its aim."""
    return f"[{'green' if value <= aim else 'red'}]{form.format(value)}[/]"
