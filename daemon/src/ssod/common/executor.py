"""Runs functions that block, such as reads of the database, on a few threads and with a time limit. A function starts only after
the audit lines of the request have been written.
"""

import asyncio
import errno
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import TypeVar

from ssod.core.ha.hints import HINT_SLOW_DATABASE
from ssod.db.abandoned_call import AbandonableCall
from ssod.db.database import TableLocked
from ssod.errors import DatabaseUnavailable, ServerTooSlow, SsodError
from ssod.system import audit_barrier

T = TypeVar("T")

# The time limit. All limits of the database driver are shorter (db/engine). So a call takes this long only if a host is
# frozen, or if no thread is free.
BLOCKING_CALL_TIMEOUT = 10.0
# The time limit is checked in this many steps.
_STEPS = 5
# A call computes if it uses more than this share of a core. The driver needs a tenth of that while it waits for an answer.
_COMPUTING_SHARE = 0.005


def database_timeout_error(seconds: float) -> SsodError | OSError:
    return DatabaseUnavailable(f"the SSO database has not answered for {seconds:g} s", next_step=HINT_SLOW_DATABASE)


def disk_timeout_error(seconds: float) -> SsodError | OSError:
    return OSError(errno.EIO, f"this host's disk has not answered for {seconds:g} s")


class _WaitLimit:
    """Lets `timeout` expire when the call has spent `seconds` without computing. Cancel `timer` after the call."""

    def __init__(
        self, call: AbandonableCall, seconds: float, on_slow: Callable[[], None], on_computing: Callable[[], None]
    ) -> None:
        self._call = call
        self._step = seconds / _STEPS
        self._on_slow = on_slow
        self._on_computing = on_computing
        self._waited_steps = 0
        self.timeout = asyncio.timeout(None)
        self.timer = asyncio.get_running_loop().call_later(self._step, self._check)

    def _check(self) -> None:
        loop, clock = asyncio.get_running_loop(), self._call.clock
        if clock is not None and clock.lap() > self._step * _COMPUTING_SHARE:
            self._on_computing()
        else:
            self._waited_steps += 1
            if self._waited_steps == 1:
                self._on_slow()
        if self._waited_steps < _STEPS:
            self.timer = loop.call_later(self._step, self._check)
        else:
            self.timeout.reschedule(loop.time())


class BlockingExecutor:
    """If a function waits longer than a fifth of `timeout` (seconds), `on_slow` is called, because the connection to the database
    may be dead. After `timeout`, the caller gets the exception that `timeout_error` returns, but the function may continue in its
    thread. It begins no other transaction. The time in which the function computes does not count.
    """

    def __init__(
        self,
        threads: int = 4,
        timeout: float = BLOCKING_CALL_TIMEOUT,
        timeout_error: Callable[[float], SsodError | OSError] = database_timeout_error,
        on_slow: Callable[[], None] = lambda: None,
    ) -> None:
        self._timeout = timeout
        self._timeout_error = timeout_error
        self._on_slow = on_slow
        # The last time that a lock in the database made a call fail, and the text of that error. Do not keep the exception itself,
        # because it would keep the arguments of the call in memory.
        self._last_lock_error: tuple[float, str, str | None] = (float("-inf"), "", None)
        self._computed_at = float("-inf")
        self._pool = ThreadPoolExecutor(threads, thread_name_prefix="ssod-blocking")

    async def __call__(self, function: Callable[..., T], *arguments: object, **keywords: object) -> T:
        await audit_barrier.wait_for_audit_lines()
        loop = asyncio.get_running_loop()
        started, call = loop.time(), AbandonableCall()
        limit = _WaitLimit(call, self._timeout, self._on_slow, self._note_computing)
        try:
            async with limit.timeout:
                return await loop.run_in_executor(self._pool, call.run, partial(function, *arguments, **keywords))
        except TableLocked as error:
            self._last_lock_error = loop.time(), error.detail, error.next_step
            raise
        except TimeoutError:
            call.is_abandoned = True  # first, because `timeout_error` may wake its thread
            locked_at, detail, next_step = self._last_lock_error
            if locked_at >= started:  # this call found no free thread, because the other calls wait for a lock
                raise DatabaseUnavailable(detail, next_step=next_step) from None
            if call.clock is None and self._computed_at >= loop.time() - self._timeout / 2:
                raise ServerTooSlow(f"other work has kept this server busy for {self._timeout:g} s") from None
            raise self._timeout_error(self._timeout) from None
        finally:
            limit.timer.cancel()

    def _note_computing(self) -> None:
        self._computed_at = asyncio.get_running_loop().time()

    def close(self) -> None:
        self._pool.shutdown(wait=False, cancel_futures=True)
