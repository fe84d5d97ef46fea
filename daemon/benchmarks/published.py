"""Compares ratios with those in docs/internals/benchmarks.md. Ratios hold on other machines, absolute figures do not."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

from figures import Figure

PAGE = Path(__file__).parents[2] / "docs" / "internals" / "benchmarks.md"
WORSE = 1.2
Row = tuple[str, str, str]  # what is measured, in which unit, and what it is compared with


def published(text: str) -> dict[Row, float]:
    """The ratios of every table with the columns `measured`, `unit`, `compared with` and `ratio`."""
    found: dict[Row, float] = {}
    columns: list[str] = []
    name = ""
    for line in text.splitlines():
        cells = [cell.strip() for cell in line.strip("|").split("|")]
        if not line.startswith("|"):
            columns = []
        elif {"measured", "unit", "compared with", "ratio"} <= set(cells):
            columns = cells
        elif columns and len(cells) == len(columns):
            row = dict(zip(columns, cells, strict=True))
            name = row["measured"] or name
            ratio = re.match(r"[\d.]+", row["ratio"])
            if ratio:
                found[name, row["unit"], row["compared with"]] = float(ratio[0])
    return found


def regressions(figures: Sequence[Figure], known: dict[Row, float]) -> list[str]:
    """One sentence for each ratio that is more than 20 % worse than the published one."""
    worse = []
    name = ""
    for figure in figures:
        name = figure.name or name
        before = known.get((name, figure.unit, figure.other_name or ""))
        if before is None or figure.ratio is None:
            continue
        now = figure.ratio.median
        factor = now / before if "µs" in figure.unit else before / now
        if factor > WORSE:
            against = f"{now:.2f} of {figure.other_name}, published: {before:.2f}"
            worse.append(f"{name}, {figure.unit}: {(factor - 1) * 100:.0f} % worse than published ({against})")
    return worse
