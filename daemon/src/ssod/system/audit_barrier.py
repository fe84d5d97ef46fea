"""Lets each request wait until its audit lines are in the file: before it changes anything, and before it is answered. The
background loops of `ssod` wait in the same way.

A thread writes the lines of several requests at once, as a *batch* (audit/async_log.py). `Offload` waits before it uses the
database or the disk, and `transport` waits before it answers. Call `written` yourself only before other actions, for example before
you ask another server.
"""

from __future__ import annotations

import asyncio
from contextvars import ContextVar

from ssod.errors import AuditUnavailable

# Some audit lines that are written together. The result is None when they are in the file, or the error if they could not be
# written.
Batch = asyncio.Future[AuditUnavailable | None]

_LINES: ContextVar[list[Batch] | None] = ContextVar("audit_lines", default=None)


def begin() -> list[Batch]:
    """Call this at the beginning of a request. Returns a list to which `note` adds the batches that have audit lines of this
    request.
    """
    lines: list[Batch] = []
    _LINES.set(lines)
    return lines


def note(batch: Batch) -> None:
    """Remember that `batch` has an audit line of the present request."""
    lines = _LINES.get()
    if lines is None:
        lines = begin()
    if not lines or lines[-1] is not batch:
        lines.append(batch)


async def written() -> None:
    """Wait until all audit lines of this request are in the file. If one cannot be written, raise AuditUnavailable, now and at each
    later call.
    """
    for batch in tuple(_LINES.get() or ()):
        if not batch.done():
            await asyncio.wait({batch})  # `wait` does not cancel the batch if this request is cancelled: others need it
        error = batch.result()
        if error is not None:
            raise AuditUnavailable(error.detail, next_step=error.next_step)


def forget() -> None:
    """Let this request continue, although one of its audit lines could not be written."""
    lines = _LINES.get()
    if lines is not None:
        lines.clear()
