"""The socket for systemd's credentials, asked by an ordinary process. This needs no root."""

from __future__ import annotations

import asyncio
import os
import socket
import tempfile

from hosts import FakeAudit, FakeClock

from ssod.service.denials import Denials
from ssod.service.ports import Call
from ssod.transport.credentials import REFUSAL, CredentialsSocket


def test_process_outside_the_unit_is_refused_although_it_uses_the_units_address() -> None:
    audit = FakeAudit()

    async def give(_call: Call, _unit: str, _credential: str) -> bytes:
        return b"value"

    async def ask(path: str) -> bytes:
        server = CredentialsSocket(give, "t", Denials(audit, FakeClock()), lambda *_, **__: None, lambda *_: None)
        server.start(path)
        connection = socket.socket(socket.AF_UNIX)
        connection.bind(f"\0{os.urandom(8).hex()}/unit/job.service/password")
        connection.connect(path)
        reader, writer = await asyncio.open_unix_connection(sock=connection)
        answer = await reader.read()
        writer.close()
        await server.stop()
        return answer

    with tempfile.TemporaryDirectory() as directory:  # the path of a unix socket must be short
        assert asyncio.run(ask(f"{directory}/socket")) == REFUSAL
    assert [(act, outcome) for _, act, _, outcome in audit.lines] == [("load unit credential", "forbidden")]
