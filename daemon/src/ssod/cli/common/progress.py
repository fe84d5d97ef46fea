"""Shows the progress, the speed and the remaining time of a long command. On a terminal, this is a bar. In a file or pipe, it is a
new line every few seconds.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

# Seconds between two lines if the output is not a terminal.
PRINT_PAUSE = 10.0

# Called with how much of the total is done, and how many items are counted.
Advance = Callable[[int, int], None]


@contextmanager
def progress(total: int | None, what: str, *, quiet: bool = False) -> Iterator[Advance]:
    """`total` is the total of the bar, or None if it is unknown. `what` names the counted items."""
    began = time.monotonic()

    def text(counted: int) -> str:
        return f"{counted:,} {what}, {counted / max(time.monotonic() - began, 0.001):,.0f}/s"

    if quiet:
        yield lambda _done, _counted: None
        return
    if not sys.stderr.isatty():
        printed = began

        def say(done: int, counted: int) -> None:
            nonlocal printed
            now = time.monotonic()
            if now - printed >= PRINT_PAUSE:
                printed = now
                remaining = f", {(total - done) * (now - began) / max(done, 1):.0f} s remaining" if total else ""
                print(text(counted) + remaining, file=sys.stderr, flush=True)

        yield say
        return
    from rich.console import Console
    from rich.progress import BarColumn, Progress, TaskProgressColumn, TextColumn, TimeRemainingColumn

    columns = [BarColumn(), TaskProgressColumn(), TextColumn("{task.fields[text]}, remaining"), TimeRemainingColumn()]
    with Progress(*columns, console=Console(stderr=True)) as shown:
        task = shown.add_task("", total=total, text="")
        yield lambda done, counted: shown.update(task, completed=done, text=text(counted))
