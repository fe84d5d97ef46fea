"""Connections to other servers are reused, and closed when they are not needed any more."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path

import httpcore
import pytest
from pki import Authority
from waiting import LIMIT

from ssod.config import TlsConfig
from ssod.db.records import ServerRecord
from ssod.node import peer_pools
from ssod.node.peer_client import PeerClient
from ssod.node.peer_pools import PeerConnectionPools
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


async def _start_server(directory: Path, serve: Callable[..., Awaitable[None]]) -> tuple[asyncio.Server, ServerRecord, TlsConfig]:
    authority = Authority()
    certificate, key = authority.issue(directory, "s1")
    files = TlsConfig(str(certificate), str(key), str(authority.write(directory / "ca.pem")))
    server = await asyncio.start_server(serve, "127.0.0.1", 0, ssl=create_server_tls_context(files))
    address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
    return server, ServerRecord("s1", address, False, None, None, None, None, None, None), files


@asynccontextmanager
async def _peer(directory: Path, serve: Callable[..., Awaitable[None]]) -> AsyncIterator[Callable[[], Awaitable[bytes]]]:
    """Run a server, and yield a function that sends it a request."""
    server, record, files = await _start_server(directory, serve)
    pools = PeerConnectionPools(create_client_tls_context(files))

    async def ask() -> bytes:
        return (await pools.request(record, "GET", f"https://{record.address}/", extensions={"sni_hostname": "s1"})).content

    try:
        yield ask
    finally:
        await pools.close()
        server.close()


def test_an_idle_connection_is_closed_without_another_request(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(peer_pools, "IDLE_SECONDS", 0.2)

    async def scenario() -> int:
        ended: asyncio.Queue[int] = asyncio.Queue()
        async with _peer(tmp_path, partial(_serve, ended)) as ask:
            assert [await ask(), await ask()] == [b"ok", b"ok"]
            return await asyncio.wait_for(ended.get(), LIMIT)

    assert asyncio.run(scenario()) == 2


@pytest.mark.parametrize(
    ("answers", "limit", "is_answered"),
    [([1, 1], LIMIT, True), ([1, 0], LIMIT, False), ([1], -1, False)],
    ids=["it is sent again", "not after a new connection has failed too", "not after a long wait"],
)
def test_a_request_on_a_connection_that_the_server_is_closing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, answers: list[int], limit: float, is_answered: bool
) -> None:
    """`answers` has, for each connection, how many requests the server answers. It closes the connection at the next one."""
    monkeypatch.setattr(peer_pools, "RESEND_WITHIN", limit)
    connections: list[asyncio.StreamWriter] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connections.append(writer)
        for _ in range(answers[len(connections) - 1]):
            await reader.readuntil(b"\r\n\r\n")
            writer.write(ANSWER)
        await reader.read(1000)
        writer.close()

    async def scenario() -> None:
        async with _peer(tmp_path, serve) as ask:
            assert await ask() == b"ok"
            if is_answered:
                assert await ask() == b"ok"
            else:
                with pytest.raises(httpcore.RemoteProtocolError):
                    await ask()

    asyncio.run(scenario())
    assert len(connections) == len(answers)


def test_a_notice_that_a_reload_of_its_sender_interrupts_is_sent_again(tmp_path: Path) -> None:
    body = b'{"name": "s1", "version": "0.3.0", "attached": true, "key_id": null, "epoch": 1}'

    async def scenario() -> None:
        connections: asyncio.Queue[asyncio.StreamWriter] = asyncio.Queue()

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.readuntil(b"}")
            connections.put_nowait(writer)

        server, record, files = await _start_server(tmp_path, serve)
        peers = PeerClient(lambda: create_client_tls_context(files))
        async with asyncio.timeout(LIMIT), server:
            notice = asyncio.create_task(peers.notify(record, "m1", 1, LIMIT))
            first = await connections.get()
            await peers.replace_connections()
            second = await connections.get()
            second.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body))
            assert (await notice).attached
            await peers.close()
            first.close()
            second.close()

    asyncio.run(scenario())
