"""No answer leaves before its audit line is in the file. This holds for both ways of handling a request."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest
from apps import create_app
from uvicorn.server import ServerState

from ssod.api.app import Request, Route
from ssod.api.listeners import uvicorn_config
from ssod.api.protocol import HttpConnection, Peer, UnixPeer
from ssod.api.response import Response, json_response
from ssod.api.route_spec import RouteSpec
from ssod.core.access import Caller
from ssod.errors import AuditUnavailable
from ssod.system import audit_barrier


class AliceResolver:
    """Every caller is alice."""

    def resolve_cached(self, _peer: Peer) -> Caller:
        return Caller("user:alice", frozenset())


class AliceProtocol(HttpConnection):
    def identify_peer(self, transport: asyncio.Transport) -> Peer:
        return UnixPeer(1)


class Client(asyncio.Transport):
    """A connection to a server whose only route discloses a value. The test decides when its audit line is `written`."""

    def __init__(self, *, fast: bool) -> None:
        super().__init__()
        self.received = b""
        self.is_handled = False
        self.written: audit_barrier.AuditBatch = asyncio.get_running_loop().create_future()
        route = Route("GET", "/", self._disclose, RouteSpec("Disclose", "decrypt", str), fast=fast)
        app = create_app([route], AliceResolver())
        self.server = AliceProtocol(uvicorn_config(app, AliceProtocol), ServerState(), {})
        self.server.connection_made(self)

    def _disclose(self, _request: Request) -> Response:
        self.is_handled = True
        audit_barrier.track_audit_batch(self.written)
        return json_response("s3cret")

    def write(self, data: Any) -> None:
        self.received += data

    def is_closing(self) -> bool:
        return False


async def run_pending_tasks() -> None:
    """Let all other tasks run until they wait. They use no thread and no socket, so this does not depend on time."""
    for _ in range(20):
        await asyncio.sleep(0)


@pytest.mark.parametrize("fast", [True, False], ids=["answered at once", "in its own task"])
@pytest.mark.parametrize(("error", "status"), [(None, 200), (AuditUnavailable("no space left"), 503)], ids=["written", "failed"])
def test_value_is_sent_only_after_its_audit_line_is_written(fast: bool, error: AuditUnavailable | None, status: int) -> None:
    async def scenario() -> None:
        client = Client(fast=fast)
        client.server.data_received(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        assert client.is_handled == fast
        await run_pending_tasks()
        assert (client.is_handled, client.received) == (True, b"")
        client.written.set_result(error)
        await run_pending_tasks()
        assert client.received.startswith(b"HTTP/1.1 %d " % status)
        assert (b"s3cret" in client.received) == (error is None)

    asyncio.run(scenario())
