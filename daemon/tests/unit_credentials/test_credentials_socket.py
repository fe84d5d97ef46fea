"""The socket for systemd's credentials, asked by an ordinary process. This needs no root."""

from __future__ import annotations

import asyncio
import os
import socket
import tempfile
import time
from collections.abc import Iterator

import pytest
from simulation import FakeAudit, FakeClock
from waiting import LIMIT

from ssod.common.denial_log import DenialLog
from ssod.common.ports import Call
from ssod.system.sd_notify import SystemdNotifier
from ssod.system.socket_store import SocketStore
from ssod.unit_credentials.socket import OVERSIZED_REFUSAL_PAYLOAD, UnitCredentialSocket

Log = asyncio.Queue[str]


@pytest.fixture
def path() -> Iterator[str]:
    with tempfile.TemporaryDirectory() as directory:  # the path of a unix socket must be short
        yield f"{directory}/socket"


async def give(_call: Call, _unit: str, _credential: str) -> bytes:
    return b"value"


def serve(path: str, audit: FakeAudit, *, is_starting: bool = False, patience: float = LIMIT) -> tuple[UnitCredentialSocket, Log]:
    log: Log = asyncio.Queue()
    denials = DenialLog(audit, FakeClock())
    store = SocketStore(SystemdNotifier())
    server = UnitCredentialSocket(store, give, "t", denials, lambda text, **_: log.put_nowait(text), lambda: is_starting)
    server.startup_timeout = patience
    server.listen(path)
    server.serve()
    return server, log


async def ask(path: str) -> bytes:
    connection = socket.socket(socket.AF_UNIX)
    connection.bind(f"\0{os.urandom(8).hex()}/unit/job.service/password")
    connection.connect(path)
    reader, writer = await asyncio.open_unix_connection(sock=connection)
    try:
        return await asyncio.wait_for(reader.read(), LIMIT / 2)
    finally:
        writer.close()


def test_process_outside_the_unit_is_refused_although_it_uses_the_units_address(path: str) -> None:
    audit = FakeAudit()

    async def scenario() -> None:
        server, _ = serve(path, audit)
        assert await ask(path) == OVERSIZED_REFUSAL_PAYLOAD
        await server.stop(LIMIT)

    asyncio.run(scenario())
    assert [(act, outcome) for _, act, _, outcome in audit.lines] == [("load unit credential", "forbidden")]


def test_each_request_waits_for_a_start_until_its_own_time_is_over(path: str) -> None:
    async def scenario() -> None:
        server, _ = serve(path, FakeAudit(), is_starting=True, patience=0.3)
        for _ in range(2):
            began = time.monotonic()
            assert await asyncio.gather(ask(path), ask(path)) == [OVERSIZED_REFUSAL_PAYLOAD] * 2
            assert time.monotonic() - began >= 0.3
        await server.stop(LIMIT)

    asyncio.run(scenario())


def test_stop_refuses_the_requests_that_wait(path: str) -> None:
    async def scenario() -> None:
        server, log = serve(path, FakeAudit(), is_starting=True)
        asking = asyncio.create_task(ask(path))
        assert "a unit waits" in await log.get()
        await server.stop(LIMIT)
        assert await asking == OVERSIZED_REFUSAL_PAYLOAD

    asyncio.run(scenario())
