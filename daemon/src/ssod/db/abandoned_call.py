"""Stops the transactions of a call that has timed out. They could otherwise undo a change that its caller has made since."""

import threading
from collections.abc import Callable
from contextvars import ContextVar
from typing import TypeVar

from ssod.errors import DatabaseUnavailable
from ssod.system.thread_clock import ThreadClock

T = TypeVar("T")


class AbandonableCall:
    """A database call that its caller can give up. One thread runs it, and another one may set `is_abandoned`."""

    is_abandoned = False
    # None while the call waits for a thread.
    clock: ThreadClock | None = None

    def run(self, function: Callable[[], T]) -> T:
        self.clock = ThreadClock(threading.current_thread())
        token = _RUNNING_CALL.set(self)
        try:
            return function()
        finally:
            _RUNNING_CALL.reset(token)


_RUNNING_CALL: ContextVar[AbandonableCall | None] = ContextVar("running_call", default=None)


def refuse_if_abandoned() -> None:
    """Raises DatabaseUnavailable if the call that this thread runs has timed out."""
    call = _RUNNING_CALL.get()
    if call is not None and call.is_abandoned:
        raise DatabaseUnavailable("the SSO database has answered too late", next_step="repeat this")
