"""Lets each request wait until its audit lines are in the file: before it changes anything, and before it is answered. The
background loops of `ssod` wait in the same way.

A thread writes the lines of several requests at once, as a *batch* (audit/async_log.py). `BlockingExecutor` waits before it uses
the database or the disk, and the API waits before it answers. Call `wait_written` yourself only before other actions, for example
before you ask another server.
"""

from __future__ import annotations

import asyncio
from contextvars import ContextVar

from ssod.errors import AuditUnavailable

# Some audit lines that are written together. The result is None when they are in the file, or the error if they could not be
# written.
Batch = asyncio.Future[AuditUnavailable | None]

_BATCHES: ContextVar[list[Batch] | None] = ContextVar("audit_lines", default=None)


def begin() -> list[Batch]:
    """Call this at the beginning of a request. Returns a list to which `track` adds the batches that have audit lines of this
    request.
    """
    batches: list[Batch] = []
    _BATCHES.set(batches)
    return batches


def track(batch: Batch) -> None:
    """Remember that `batch` has an audit line of the present request."""
    batches = _BATCHES.get()
    if batches is None:
        batches = begin()
    if not batches or batches[-1] is not batch:
        batches.append(batch)


async def wait_written() -> None:
    """Wait until all audit lines of this request are in the file. If one cannot be written, raise AuditUnavailable, now and at each
    later call.
    """
    for batch in tuple(_BATCHES.get() or ()):
        if not batch.done():
            await asyncio.wait({batch})  # `wait` does not cancel the batch if this request is cancelled: others need it
        error = batch.result()
        if error is not None:
            raise AuditUnavailable(error.detail, next_step=error.next_step)


def clear() -> None:
    """Let this request continue, although one of its audit lines could not be written."""
    batches = _BATCHES.get()
    if batches is not None:
        batches.clear()
