"""Lets each request wait until its audit lines are in the file: before it changes anything, and before it is answered. The
background loops of `ssod` wait in the same way.

A thread writes the lines of several requests at once, as a *batch* (audit/async_log.py). `BlockingExecutor` waits before it uses
the database or the disk, and the API waits before it answers. Call `wait_for_audit_lines` yourself only before other actions, for
example before you ask another server.
"""

import asyncio
from collections.abc import Callable
from contextvars import ContextVar
from typing import TypeVarTuple

from ssod.errors import AuditUnavailable
from ssod.system import log

Arguments = TypeVarTuple("Arguments")


class AuditBatch:
    """Some audit lines that are written together. When it `is_done`, they are in the file, or `error` says why not.

    This is not a Future, because a Future needs a turn of the event loop for each request that waits.
    """

    __slots__ = ("_waiters", "error", "is_done")

    def __init__(self) -> None:
        self.is_done = False
        self.error: AuditUnavailable | None = None
        self._waiters: list[tuple[Callable[..., object], tuple[object, ...]]] = []

    def call_when_done(self, callback: Callable[[*Arguments], object], *arguments: *Arguments) -> None:
        """Use this only before the batch is done."""
        self._waiters.append((callback, arguments))

    def finish(self, error: AuditUnavailable | None) -> None:
        self.is_done, self.error = True, error
        waiters, self._waiters = self._waiters, []
        for callback, arguments in waiters:
            try:
                callback(*arguments)
            except Exception as defect:  # the other requests must still get their answers
                log.log_internal_error("audit", defect)


_REQUEST_AUDIT_BATCHES: ContextVar[list[AuditBatch] | None] = ContextVar("audit_lines", default=None)


def begin_audit_tracking() -> list[AuditBatch]:
    """Call this at the beginning of a request. Returns a list to which `track_audit_batch` adds the batches that have audit lines
    of this request.
    """
    batches: list[AuditBatch] = []
    _REQUEST_AUDIT_BATCHES.set(batches)
    return batches


def track_audit_batch(batch: AuditBatch) -> None:
    """Remember that `batch` has an audit line of the present request."""
    batches = _REQUEST_AUDIT_BATCHES.get()
    if batches is None:
        batches = begin_audit_tracking()
    if not batches or batches[-1] is not batch:
        batches.append(batch)


async def wait_for_audit_lines() -> None:
    """Wait until all audit lines of this request are in the file. If one cannot be written, raise AuditUnavailable, now and at each
    later call.
    """
    for batch in tuple(_REQUEST_AUDIT_BATCHES.get() or ()):
        if not batch.is_done:
            done = asyncio.Event()
            batch.call_when_done(done.set)
            await done.wait()
        if batch.error is not None:
            raise AuditUnavailable(batch.error.detail, next_step=batch.error.next_step)


def forget_audit_batches() -> None:
    """Let this request continue, although one of its audit lines could not be written."""
    batches = _REQUEST_AUDIT_BATCHES.get()
    if batches is not None:
        batches.clear()
