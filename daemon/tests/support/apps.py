"""Creates an App with only the collaborators that a test needs, and connects to it without a socket."""

from __future__ import annotations

import asyncio
from typing import Any

from ssod.api.app import App, AppContext
from ssod.api.connection_group import ConnectionGroup
from ssod.api.connection_peer import UnixPeer
from ssod.api.handler import Route
from ssod.api.protocol import HttpApplication, HttpConnection


def create_app(routes: list[Route], callers: Any, *, denials: Any = None, admit: Any = None) -> App:
    return App(routes, AppContext(callers=callers, tracking_prefix="t", denials=denials, on_refusal=lambda _: None, admit=admit))


class _UnixUserConnection(HttpConnection):
    def identify_peer(self, _transport: asyncio.Transport) -> UnixPeer:
        return UnixPeer(1)


class MemoryTransport(asyncio.Transport):
    """A connection to an application. `server` gets what the client sends, and `received` has what the server has sent."""

    def __init__(self, app: HttpApplication) -> None:
        super().__init__()
        self.received = b""
        self.has_received = asyncio.Event()
        self.is_paused = False
        self._is_closing = False
        self.group = ConnectionGroup()
        self.server = _UnixUserConnection(app, self.group)
        self.server.connection_made(self)

    def write(self, data: Any) -> None:
        self.received += data
        self.has_received.set()

    def is_closing(self) -> bool:
        return self._is_closing

    def close(self) -> None:
        if not self._is_closing:
            self._is_closing = True
            asyncio.get_running_loop().call_soon(self.server.connection_lost, None)

    abort = close

    def set_write_buffer_limits(self, high: int | None = None, low: int | None = None) -> None:
        """Nothing is buffered here. A test calls `server.pause_writing` itself."""

    def pause_reading(self) -> None:
        self.is_paused = True

    def resume_reading(self) -> None:
        self.is_paused = False

    async def send(self, part: bytes, seconds: float = 0) -> None:
        self.server.data_received(part)
        await asyncio.sleep(seconds)
