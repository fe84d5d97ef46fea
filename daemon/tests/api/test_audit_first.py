"""No answer leaves before its audit line is in the file."""

from __future__ import annotations

import asyncio

import pytest
from apps import MemoryTransport, create_app

from ssod.api.connection_peer import Peer
from ssod.api.handler import Request, Route
from ssod.api.response import Response, json_response
from ssod.api.route_spec import RouteSpec
from ssod.core.access import Caller
from ssod.errors import AuditUnavailable
from ssod.system import audit_barrier


class AliceResolver:
    """Every caller is alice."""

    def resolve_cached(self, _peer: Peer) -> Caller:
        return Caller("user:alice", frozenset())


class Client(MemoryTransport):
    """A connection to a server whose only route discloses a value. The test decides when its audit line is `written`."""

    def __init__(self, *, at_once: bool) -> None:
        self.is_handled = False
        self.written = audit_barrier.AuditBatch()
        route = Route("GET", "/", self._disclose if at_once else self._disclose_later, RouteSpec("Disclose", "decrypt", str))
        super().__init__(create_app([route], AliceResolver()))

    def _disclose(self, _request: Request) -> Response:
        self.is_handled = True
        audit_barrier.track_audit_batch(self.written)
        return json_response("s3cret")

    async def _disclose_later(self, request: Request) -> Response:
        return self._disclose(request)


async def run_pending_tasks() -> None:
    """Let all other tasks run until they wait. They use no thread and no socket, so this does not depend on time."""
    for _ in range(20):
        await asyncio.sleep(0)


@pytest.mark.parametrize("at_once", [True, False], ids=["answered at once", "in its own task"])
@pytest.mark.parametrize(("error", "status"), [(None, 200), (AuditUnavailable("no space left"), 503)], ids=["written", "failed"])
def test_value_is_sent_only_after_its_audit_line_is_written(at_once: bool, error: AuditUnavailable | None, status: int) -> None:
    async def scenario() -> None:
        client = Client(at_once=at_once)
        client.server.data_received(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        assert client.is_handled == at_once
        await run_pending_tasks()
        assert (client.is_handled, client.received) == (True, b"")
        client.written.finish(error)
        await run_pending_tasks()
        assert client.received.startswith(b"HTTP/1.1 %d " % status)
        assert (b"s3cret" in client.received) == (error is None)

    asyncio.run(scenario())
