"""Waits for a condition, with a generous time limit.

How long something takes depends on the machine. So seconds are figures in the JUnit report, and a missed target fails a test only
if HOLDFAST_FAULT_RUNS is set.
"""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TypeVar

T = TypeVar("T")

# In seconds. Only a test that fails waits this long, even on a busy machine.
LIMIT = 60.0
# The limit for tests of notifications. A server also reads the database every 20 s, which must not make such a test pass.
NOTIFIED = 15.0

# The figures of the present test. conftest.py moves them to its report.
figures: list[tuple[str, float]] = []


def report_seconds(what: str, seconds: float, target: float) -> None:
    figures.append((f"{what} (target: {target:g} s)", round(seconds, 3)))
    if os.environ.get("HOLDFAST_FAULT_RUNS"):
        assert seconds < target, f"{what}: {seconds:.2f} s, but the target is {target:g} s"


@contextmanager
def timed(what: str, target: float) -> Iterator[None]:
    """Report how many seconds the `with` block takes."""
    began = time.monotonic()
    yield
    report_seconds(what, time.monotonic() - began, target)


def wait_for(condition: Callable[[], T], what: str, seconds: float = LIMIT, *, target: float | None = None) -> T:
    """Returns the condition's first true value. After `seconds`, fails with the description. With `target`, reports the time."""
    began = time.monotonic()
    while True:
        checked = time.monotonic()
        if value := condition():
            if target is not None:
                report_seconds(what, time.monotonic() - began, target)
            return value
        if checked - began > seconds:
            raise AssertionError(f"not within {seconds} s: {what}")
        # Pause for longer than a check takes, to leave CPU time for the work that the test waits for.
        time.sleep(min(max(0.02, 3 * (time.monotonic() - checked)), 0.2))  # between two checks of the condition


def press_ctrl_c(pid: int) -> None:
    """Wait until the process sleeps. If a signal comes just before a blocking call, Python handles it only after that call."""
    wait_for(lambda: Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "S", "the process waits for its answer")
    os.kill(pid, signal.SIGINT)
