"""Starts tasks that continue in the background."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, TypeVar

from ssod.system import audit_barrier, log

T = TypeVar("T")
BackgroundLoop = Coroutine[None, None, None]

# The event loop keeps only weak references to its tasks, so Python could delete one before it is finished.
_BACKGROUND_TASKS: set[asyncio.Task[Any]] = set()


def spawn_background_task(coroutine: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    task = asyncio.create_task(coroutine)
    _BACKGROUND_TASKS.add(task)
    task.add_done_callback(_BACKGROUND_TASKS.discard)
    return task


async def repeat_forever(function: Callable[[], Awaitable[object]]) -> None:
    """Repeat `function`, which must wait by itself. An unexpected exception is logged, and does not end the loop."""
    while True:
        audit_barrier.begin_audit_tracking()
        try:
            await function()
        except Exception as error:
            log.error("a loop failed and continues", cause=error)
            await asyncio.sleep(1.0)  # if the exception comes back at once, do not use all of the CPU


async def repeat_every(seconds: float | Callable[[], float], function: Callable[[], Awaitable[object]]) -> None:
    """Like `repeat_forever`, but wait after each call."""

    async def call_and_wait() -> None:
        await function()
        await asyncio.sleep(seconds() if callable(seconds) else seconds)

    await repeat_forever(call_and_wait)
