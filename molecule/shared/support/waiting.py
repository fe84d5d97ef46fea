"""Waits for conditions. The time limit only ends a test that would wait for ever; `Report.seconds` judges durations."""

from __future__ import annotations

import time
from collections.abc import Callable

TIMEOUT = 180.0


class WaitTimeout(AssertionError):
    """A condition did not become true."""


def wait_for[T](condition: Callable[[], T | None], what: str, *, interval: float | None = None) -> T:
    """Return the condition's first true value."""
    deadline = time.monotonic() + TIMEOUT
    while True:
        began = time.monotonic()
        value = condition()
        ended = time.monotonic()
        if value:
            return value
        if ended > deadline:
            raise WaitTimeout(f"not within {TIMEOUT:.0f} s: {what}")
        # Most conditions start programs on hosts, which costs CPU time. So pause for longer than a check takes.
        time.sleep(interval or min(max(0.25, 5 * (ended - began)), 1.0))  # between two checks of the condition


def wait_for_no_problem(problem: Callable[[], str], what: str) -> None:
    """Wait until `problem` returns an empty text. A timeout reports the last text."""
    last = ""

    def is_solved() -> bool:
        nonlocal last
        last = problem()
        return not last

    try:
        wait_for(is_solved, what)
    except WaitTimeout as timeout:
        raise WaitTimeout(f"{timeout}: {last}") from None
