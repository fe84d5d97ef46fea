"""Tells a thread that computes from one that waits. So a time limit for a disk or a database does not count a busy host's time."""

import threading
import time


class ThreadClock:
    """The CPU time of a thread. Create it while that thread runs. Any one thread may then read it."""

    def __init__(self, thread: threading.Thread) -> None:
        assert thread.ident is not None  # noqa: S101  it runs
        self._clock = time.pthread_getcpuclockid(thread.ident)
        self._seconds = time.clock_gettime(self._clock)

    def lap(self) -> float:
        """The CPU seconds that the thread has used since the last call."""
        before = self._seconds
        try:
            self._seconds = time.clock_gettime(self._clock)
        except OSError:  # the thread has ended
            return 0.0
        return self._seconds - before
