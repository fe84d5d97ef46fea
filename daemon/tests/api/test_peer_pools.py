"""Connections to other servers are reused, and closed when they are not needed any more."""

from __future__ import annotations

import asyncio
from functools import partial
from pathlib import Path

import pytest
from pki import Authority
from waiting import LIMIT

from ssod.api import peer_pools
from ssod.api.peer_pools import PeerConnectionPools
from ssod.config import TlsConfig
from ssod.db.records import ServerRecord
from ssod.system.tls import create_client_tls_context, create_server_tls_context

ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"


async def _serve(ended: asyncio.Queue[int], reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Answer every request. When the client closes the connection, store its number of requests."""
    answered = 0
    while await reader.readline():
        await reader.readuntil(b"\r\n\r\n")
        writer.write(ANSWER)
        answered += 1
    writer.close()
    ended.put_nowait(answered)


def test_an_idle_connection_is_closed_without_another_request(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(peer_pools, "IDLE_SECONDS", 0.2)
    authority = Authority()
    certificate, key = authority.issue(tmp_path, "s1")
    files = TlsConfig(str(certificate), str(key), str(authority.write(tmp_path / "ca.pem")))

    async def scenario() -> int:
        ended: asyncio.Queue[int] = asyncio.Queue()
        server = await asyncio.start_server(partial(_serve, ended), "127.0.0.1", 0, ssl=create_server_tls_context(files))
        address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        record = ServerRecord("s1", address, False, None, None, None, None, None, None)
        pools = PeerConnectionPools(create_client_tls_context(files))
        for _ in range(2):
            response = await pools.request(record, "GET", f"https://{address}/", extensions={"sni_hostname": "s1"})
            assert response.content == b"ok"
        answered = await asyncio.wait_for(ended.get(), LIMIT)
        await pools.close()
        server.close()
        return answered

    assert asyncio.run(scenario()) == 2
