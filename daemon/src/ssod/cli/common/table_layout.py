"""Aligns text in columns. Rich's own tables need half a millisecond for each row, and a list can have 50,000."""

from collections.abc import Sequence
from typing import NamedTuple


class Table(NamedTuple):
    """The cells must be safe to print."""

    rows: Sequence[Sequence[str]]
    heading: Sequence[str] = ()


def render_table(table: Table, *, is_unicode: bool) -> list[str]:
    """Each row is one line, even if the terminal is narrower: a name that is divided between two lines could not be copied."""
    from rich.cells import cell_len

    rows = [table.heading, *table.rows] if table.heading else table.rows
    widths = [max(map(cell_len, column)) for column in zip(*rows, strict=True)]
    gap, rule, crossing = ("   ", "─", "───") if is_unicode else (" | ", "-", "-+-")
    separator = gap if table.heading else "  "
    lines = [
        separator.join([cell + " " * (width - cell_len(cell)) for cell, width in zip(row, widths, strict=True)]).rstrip()
        for row in rows
    ]
    if table.heading:
        lines.insert(1, crossing.join(rule * width for width in widths))
    return lines
