"""Decides when to try again after failures. The pauses grow, so that failures lower the load on the other side."""

import random
from typing import NamedTuple


class Backoff(NamedTuple):
    """The pauses double from `first` to `longest` (seconds). Chance shortens each one by up to the share `jitter`, so that servers
    that have failed together do not come back together. The next attempt is not before `at` (monotonic seconds).
    """

    first: float
    longest: float
    jitter: float = 0.25
    failures: int = 0
    at: float = 0.0

    def after_failure(self, now: float) -> "Backoff":
        share = 1 - self.jitter * random.random()  # noqa: S311  it only spreads attempts
        pause = min(self.first * 2.0 ** min(self.failures, 20), self.longest) * share
        return self._replace(failures=self.failures + 1, at=now + pause)
