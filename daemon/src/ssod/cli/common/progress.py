"""Shows the progress, the speed and the remaining time of a long command. On a terminal, this is a bar. In a file or pipe, it is a
new line every few seconds.
"""

import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

# Seconds between two lines if the output is not a terminal.
PROGRESS_LINE_INTERVAL_SECONDS = 10.0

# Called with how much of the total is done, and how many items are counted.
ProgressCallback = Callable[[int, int], None]


@contextmanager
def progress_bar(total: int | None, unit: str, *, quiet: bool = False) -> Iterator[ProgressCallback]:
    """`total` is the total of the bar, or None if it is unknown. `unit` names the counted items."""
    started = time.monotonic()

    def text(counted: int) -> str:
        return f"{counted:,} {unit}, {counted / max(time.monotonic() - started, 0.001):,.0f}/s"

    if quiet:
        yield lambda _done, _counted: None
        return
    if not sys.stderr.isatty():
        printed = started

        def print_line(completed: int, counted: int) -> None:
            nonlocal printed
            now = time.monotonic()
            if now - printed >= PROGRESS_LINE_INTERVAL_SECONDS:
                printed = now
                remaining = f", {(total - completed) * (now - started) / max(completed, 1):.0f} s remaining" if total else ""
                print(text(counted) + remaining, file=sys.stderr, flush=True)

        yield print_line
        return
    from rich.console import Console
    from rich.progress import BarColumn, Progress, TaskProgressColumn, TextColumn, TimeRemainingColumn

    label = TextColumn("{task.fields[text]}" + ("" if total is None else ", remaining"))
    columns = [BarColumn(), TaskProgressColumn(), label, TimeRemainingColumn()]
    with Progress(*columns, console=Console(stderr=True), transient=total is None, redirect_stdout=False) as progress_bar:
        task = progress_bar.add_task("", total=total, text="")
        yield lambda completed, counted: progress_bar.update(task, completed=completed, text=text(counted))
