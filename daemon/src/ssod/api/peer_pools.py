"""Keeps connections to other servers open for a few seconds, for the next request. Closes them soon if a host is silent."""

from __future__ import annotations

import asyncio
import socket
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import httpcore

from ssod.db.records import ServerRecord
from ssod.system.dns_cache import names

# Tell httpcore that this package is not installed. Otherwise it searches for the package several times in each request, which takes
# a fifth of the CPU time.
sys.modules.setdefault("sniffio", None)  # type: ignore[arg-type]

CONNECT_SECONDS = 2.0
# An idle connection is closed after this time (seconds).
IDLE_SECONDS = 5.0

# A master whose host has lost power sends nothing at all. The kernel probes the connection after 4 s of silence, and gives up 4 s
# later.
_KEEPALIVE = [
    (socket.IPPROTO_TCP, socket.TCP_NODELAY, 1),
    (socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1),
    (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 4),
    (socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 2),
    (socket.IPPROTO_TCP, socket.TCP_KEEPCNT, 2),
    (socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 6000),
]


def _slow_addresses(host: str) -> list[str]:
    """The addresses of a host whose name is slow to look up; otherwise the host itself. Blocks. Raises httpcore.ConnectError."""
    try:
        return names.slow(host) or [host]
    except OSError as error:
        raise httpcore.ConnectError(str(error)) from None


class _Network(httpcore.AnyIOBackend):
    """Uses a shorter time limit for connecting than for the TLS handshake; httpcore has one limit for both."""

    def __init__(self) -> None:
        super().__init__()
        self._threads = ThreadPoolExecutor(32, "ssod-names")

    async def connect_tcp(
        self, host: str, port: int, timeout: float | None = None, *more: Any, **named: Any
    ) -> httpcore.AsyncNetworkStream:
        limit = min(timeout or CONNECT_SECONDS, CONNECT_SECONDS)
        # Look up the name before the time limit begins. Otherwise no server could be reached by name while a nameserver is dead.
        addresses = await asyncio.get_running_loop().run_in_executor(self._threads, _slow_addresses, host)
        for address in addresses[:-1]:
            with suppress(httpcore.ConnectError, httpcore.ConnectTimeout):
                return await super().connect_tcp(address, port, limit, *more, **named)
        return await super().connect_tcp(addresses[-1], port, limit, *more, **named)


class _Pool:
    def __init__(self, context: ssl.SSLContext, network: _Network) -> None:
        self._connections = httpcore.AsyncConnectionPool(
            context, max_connections=None, keepalive_expiry=IDLE_SECONDS, socket_options=_KEEPALIVE, network_backend=network
        )
        self._requests = 0
        self._expiry: asyncio.TimerHandle | None = None
        self._closing: asyncio.Task[None] | None = None

    async def request(self, *arguments: Any, **named: Any) -> httpcore.Response:
        self._requests += 1
        try:
            return await self._connections.request(*arguments, **named)
        finally:
            self._requests -= 1
            if self._expiry is not None:
                self._expiry.cancel()
            self._expiry = asyncio.get_running_loop().call_later(IDLE_SECONDS, self._expire)

    def _expire(self) -> None:
        """Close idle connections. The pool itself does it only at its next request."""
        if not self._requests:
            self._closing = asyncio.create_task(self._connections.aclose())

    async def close(self) -> None:
        if self._expiry is not None:
            self._expiry.cancel()
        await self._connections.aclose()


class PeerPools:
    """A pool for each server. One pool for all would compare every request with the connections to all servers."""

    def __init__(self, context: ssl.SSLContext) -> None:
        self._context = context
        self._network = _Network()
        self._pools: dict[tuple[str, str], _Pool] = {}

    async def request(self, server: ServerRecord, *arguments: Any, **named: Any) -> httpcore.Response:
        key = server.name, server.address
        if key not in self._pools:
            self._pools[key] = _Pool(self._context, self._network)
        return await self._pools[key].request(*arguments, **named)

    async def close(self) -> None:
        for pool in self._pools.values():
            await pool.close()
