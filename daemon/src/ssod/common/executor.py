"""Runs functions that block, such as reads of the database, on a few threads and with a time limit. A function starts only after
the audit lines of the request have been written.
"""

from __future__ import annotations

import asyncio
import errno
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import TypeVar

from ssod.db.database import TableLocked
from ssod.errors import DatabaseUnavailable, SsodError
from ssod.system import audit_barrier

T = TypeVar("T")

# The time limit. All limits of the database driver are shorter (db/engine.py). So a call takes this long only if a host is
# frozen, or if no thread is free.
LIMIT_SECONDS = 10.0


def database_silent(seconds: float) -> SsodError | OSError:
    return DatabaseUnavailable(f"the SSO database has not answered for {seconds:g} s", next_step="look at the database host")


def disk_silent(seconds: float) -> SsodError | OSError:
    return OSError(errno.EIO, f"this host's disk has not answered for {seconds:g} s")


class Offload:
    """If a function takes longer than a fifth of `limit` (seconds), `slow` is called, because the connection to the database may be
    dead. After `limit`, the caller gets the exception that `late` returns, but the function may continue in its thread.
    """

    def __init__(
        self,
        threads: int = 4,
        limit: float = LIMIT_SECONDS,
        late: Callable[[float], SsodError | OSError] = database_silent,
        slow: Callable[[], None] = lambda: None,
    ) -> None:
        self._limit = limit
        self._late = late
        self._slow = slow
        # The last time that a lock in the database made a call fail, and the text of that error. Do not keep the exception itself,
        # because it would keep the arguments of the call in memory.
        self._locked: tuple[float, str, str | None] = (float("-inf"), "", None)
        self._pool = ThreadPoolExecutor(threads, thread_name_prefix="ssod-blocking")

    async def __call__(self, function: Callable[..., T], *arguments: object, **named: object) -> T:
        await audit_barrier.written()
        loop = asyncio.get_running_loop()
        began = loop.time()
        alarm = loop.call_later(self._limit / 5, self._slow)
        try:
            async with asyncio.timeout(self._limit):
                return await loop.run_in_executor(self._pool, partial(function, *arguments, **named))
        except TableLocked as error:
            self._locked = loop.time(), error.detail, error.next_step
            raise
        except TimeoutError:
            locked_at, detail, next_step = self._locked
            if locked_at >= began:  # this call found no free thread, because the other calls wait for a lock
                raise DatabaseUnavailable(detail, next_step=next_step) from None
            raise self._late(self._limit) from None
        finally:
            alarm.cancel()

    def close(self) -> None:
        self._pool.shutdown(wait=False, cancel_futures=True)
