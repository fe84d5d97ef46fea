"""Joins the blocking calls of concurrent requests, so that they share a statement or a transaction. A lone call never waits."""

import asyncio
import contextvars
from collections.abc import Callable, Hashable, Sequence
from typing import Generic, TypeVar

from ssod.common.executor import BlockingExecutor
from ssod.errors import DatabaseUnavailable, SsodError
from ssod.system import audit_barrier

Item = TypeVar("Item")
Result = TypeVar("Result")

MAX_BATCH_ITEMS = 16
# The longest wait for an earlier batch (seconds). So a batch that hangs does not use up the time limits of later requests.
MAX_WAIT_SECONDS = 0.05


class _BatchRefused(Exception):
    """The error of a batch may be about another item."""


class Batcher(Generic[Item, Result]):
    """`function` returns a result for each item. If it refuses one with an SsodError, it must have changed nothing. Items with the
    same `key` are never in one batch.
    """

    def __init__(
        self, executor: BlockingExecutor, function: Callable[[Sequence[Item]], Sequence[Result]], key: Callable[[Item], Hashable]
    ) -> None:
        self._executor = executor
        self._function = function
        self._key = key
        self._waiting: list[tuple[Item, asyncio.Future[Result]]] = []
        self._running: set[asyncio.Task[None]] = set()
        self._timer: asyncio.TimerHandle | None = None

    async def __call__(self, item: Item) -> Result:
        await audit_barrier.wait_for_audit_lines()
        future: asyncio.Future[Result] = asyncio.get_running_loop().create_future()
        self._waiting.append((item, future))
        if not self._running:
            self._start_batch()
        self._set_timer()
        try:
            return await future
        except _BatchRefused:
            pass
        return await self.run_alone(item)

    async def run_alone(self, item: Item) -> Result:
        return (await self._executor(self._function, [item]))[0]

    def _set_timer(self) -> None:
        if self._waiting and self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(MAX_WAIT_SECONDS, self._start_batch)

    def _start_batch(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        batch: dict[Hashable, tuple[Item, asyncio.Future[Result]]] = {}
        waiting, self._waiting, self._timer = self._waiting, [], None
        for item, future in waiting:
            if (key := self._key(item)) in batch or len(batch) == MAX_BATCH_ITEMS:
                self._waiting.append((item, future))
            elif not future.cancelled():
                batch[key] = item, future
        if batch:
            # The batch belongs to no request, so it gets the audit lines of none.
            self._running.add(asyncio.create_task(self._run(*zip(*batch.values(), strict=True)), context=contextvars.Context()))
        self._set_timer()

    async def _run(self, items: Sequence[Item], futures: Sequence[asyncio.Future[Result]]) -> None:
        try:
            for future, result in zip(futures, await self._executor(self._function, items), strict=True):
                if not future.cancelled():
                    future.set_result(result)
        except Exception as error:
            is_shared = len(items) == 1 or isinstance(error, DatabaseUnavailable) or not isinstance(error, SsodError)
            for future in futures:
                if not future.done():
                    future.set_exception(error if is_shared else _BatchRefused())
        finally:
            self._running.discard(asyncio.current_task())
        self._start_batch()
