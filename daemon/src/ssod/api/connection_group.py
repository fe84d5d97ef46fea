"""The open connections of a listener, and the tasks that work for them. A task may outlive its connection."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from typing import TYPE_CHECKING, Any, TypeVar

from ssod.api.response_stream import STALLED_READER_SECONDS, response_budget

if TYPE_CHECKING:
    from ssod.api.protocol import HttpConnection

T = TypeVar("T")


class ConnectionGroup:
    def __init__(self) -> None:
        self.connections: set[HttpConnection] = set()
        self._tasks: set[asyncio.Task[Any]] = set()
        self._changed = asyncio.Event()

    def register(self, connection: HttpConnection) -> None:
        self.connections.add(connection)

    def unregister(self, connection: HttpConnection) -> None:
        self.connections.discard(connection)
        self._changed.set()

    def start_task(self, coroutine: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
        task = asyncio.create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._forget_task)
        return task

    def _forget_task(self, task: asyncio.Task[Any]) -> None:
        self._tasks.discard(task)
        self._changed.set()

    def note_closing(self) -> None:
        self._changed.set()

    async def wait_until_idle(self) -> None:
        """Wait until every request has its answer. Call `shutdown` or `drain` on the connections first."""
        while self._tasks or any(each.is_busy or each.is_draining for each in self.connections):
            self._changed.clear()
            await self._changed.wait()

    async def stop(self, grace: float) -> None:
        """End all connections, and let their requests finish within `grace` seconds. Close the listeners first."""
        await asyncio.sleep(0)  # a connection that was just accepted registers in the next turn of the loop
        for connection in list(self.connections):
            # A local client's next connection waits for the next ssod. That of a TLS client is refused, so nothing is gained there.
            if connection.tls is None:
                connection.drain()
            else:
                connection.shutdown()
        loop = asyncio.get_running_loop()
        deadline = loop.time() + grace
        while (remaining := deadline - loop.time()) > 0:
            try:
                await asyncio.wait_for(self.wait_until_idle(), min(STALLED_READER_SECONDS, remaining))
                break
            except TimeoutError:
                response_budget.disconnect_stalled()
        for task in list(self._tasks):
            task.cancel()
        for connection in list(self.connections):
            connection.abort()
