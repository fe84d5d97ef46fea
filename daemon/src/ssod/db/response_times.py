"""Measures how long the SSO database takes to answer, so that people see a slow database before it stops anything."""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Literal

# `read` is a server's regular read of the environment. `lease` is the master's confirmation, which includes a commit.
Step = Literal["login", "read", "lease"]

# Each step is slow from this duration on (seconds). The master loses its lease if two confirmations together take 6 s.
SLOW_SECONDS: dict[Step, float] = {"login": 2.0, "read": 1.5, "lease": 1.5}
# A measurement counts for this long (seconds). A server may not log in again for days.
FORGET_AFTER_SECONDS = 60.0

_STEP_NOUNS: dict[Step, str] = {"login": "a login", "read": "a read", "lease": "the master's confirmation"}


class ResponseTimes:
    """Several threads use this object at the same time."""

    def __init__(self) -> None:
        self._samples: dict[Step, list[tuple[float, float]]] = {step: [] for step in SLOW_SECONDS}

    def record(self, step: Step, seconds: float) -> None:
        self._samples[step] = [*self._samples[step][-1:], (time.monotonic(), seconds)]

    @contextmanager
    def measure(self, step: Step) -> Iterator[None]:
        """A step that fails is not recorded."""
        started = time.monotonic()
        yield
        self.record(step, time.monotonic() - started)

    def _recent(self, step: Step) -> list[float]:
        return [seconds for at, seconds in self._samples[step] if time.monotonic() - at < FORGET_AFTER_SECONDS]

    def latest(self) -> dict[Step, float]:
        return {step: recent[-1] for step in SLOW_SECONDS if (recent := self._recent(step))}

    def usual(self, step: Step) -> float:
        """The shorter of the last two measurements, so that a single delay does not count. 0 if there are not two."""
        recent = self._recent(step)
        return min(recent) if len(recent) > 1 else 0.0

    def describe_slowness(self) -> str | None:
        slow = [
            f"{_STEP_NOUNS[step]} takes {self.usual(step):.1f} s"
            for step, limit in SLOW_SECONDS.items()
            if self.usual(step) >= limit
        ]
        return f"the SSO database or this host is slow: {', '.join(slow)}" if slow else None
