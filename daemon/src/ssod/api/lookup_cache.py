"""Caches what a slow source, such as LDAP or systemd, says about callers.

A new caller waits until the source answers. A known caller waits at most half a second, and then gets the previous answer.
"""

import asyncio
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Generic, TypeVar

from ssod.common.ports import Clock

# A change of groups takes effect within this many seconds.
CALLER_CACHE_SECONDS = 5.0
# How long a known caller waits for a new look-up before the previous answer is used (seconds).
GROUP_REFRESH_TIMEOUT = 0.5
# How many look-ups may run at the same time: for unknown callers, which must wait for the result, and for known callers.
MAX_LOOKUP_THREADS = 16
MAX_REFRESH_THREADS = 4
# Each login and each transient unit has a new name, so the cache needs a limit.
MAX_CACHED_LOOKUPS = 10_000

Key = TypeVar("Key")
Value = TypeVar("Value")


class LookupCache(Generic[Key, Value]):
    """Use it only from the event loop's thread."""

    def __init__(self, clock: Clock, look_up: Callable[[Key, Value | None], Value], thread_name: str) -> None:
        """`look_up` runs in a thread, and gets the previous answer. If it raises an exception, that answer is dropped."""
        self._clock = clock
        self._look_up = look_up
        self._lookup_threads = ThreadPoolExecutor(MAX_LOOKUP_THREADS, thread_name)
        self._refresh_threads = ThreadPoolExecutor(MAX_REFRESH_THREADS, f"{thread_name}-again")
        # The answers, oldest first, each with the time until which it is valid.
        self._answers: dict[Key, tuple[Value, float]] = {}
        # The running look-ups, and when each one began.
        self._pending: dict[Key, tuple[asyncio.Task[tuple[Value, float]], float]] = {}

    async def get(self, key: Key, *, refresh: bool) -> tuple[Value, float]:
        """The answer, and until when it may be used without another call. With `refresh`, look it up even if it is valid."""
        now = self._clock.monotonic()
        previous, valid_until = self._answers.get(key, (None, now))
        if previous is not None and now < valid_until and not refresh:
            return previous, valid_until
        if key not in self._pending:
            task = asyncio.create_task(self._load(key, previous, now))
            task.add_done_callback(lambda done: done.cancelled() or done.exception())  # asyncio reports errors that nobody reads
            self._pending[key] = task, now
        lookup, began = self._pending[key]
        await asyncio.wait({lookup}, timeout=None if previous is None else max(0.0, began + GROUP_REFRESH_TIMEOUT - now))
        if previous is None or lookup.done():
            return lookup.result()
        return previous, self._clock.monotonic() + GROUP_REFRESH_TIMEOUT

    async def _load(self, key: Key, previous: Value | None, began: float) -> tuple[Value, float]:
        threads = self._lookup_threads if previous is None else self._refresh_threads
        try:
            value = await asyncio.get_running_loop().run_in_executor(threads, self._look_up, key, previous)
        finally:
            del self._pending[key]
            self._answers.pop(key, None)
        if len(self._answers) >= MAX_CACHED_LOOKUPS:
            del self._answers[next(iter(self._answers))]
        self._answers[key] = value, began + CALLER_CACHE_SECONDS
        return self._answers[key]
