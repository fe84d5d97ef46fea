"""Lets each request wait until its audit lines are in the file: before it changes anything, and before it is answered. The
background loops of `ssod` wait in the same way.

A thread writes the lines of several requests at once, as a *batch* (audit/async_log.py). `BlockingExecutor` waits before it uses
the database or the disk, and the API waits before it answers. Call `wait_for_audit_lines` yourself only before other actions, for
example before you ask another server.
"""

import asyncio
from contextvars import ContextVar

from ssod.errors import AuditUnavailable

# Some audit lines that are written together. The result is None when they are in the file, or the error if they could not be
# written.
AuditBatch = asyncio.Future[AuditUnavailable | None]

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
        if not batch.done():
            await asyncio.wait({batch})  # `wait` does not cancel the batch if this request is cancelled: others need it
        error = batch.result()
        if error is not None:
            raise AuditUnavailable(error.detail, next_step=error.next_step)


def forget_audit_batches() -> None:
    """Let this request continue, although one of its audit lines could not be written."""
    batches = _REQUEST_AUDIT_BATCHES.get()
    if batches is not None:
        batches.clear()
