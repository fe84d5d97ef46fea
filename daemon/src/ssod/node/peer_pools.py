"""Keeps connections to other servers open for a few seconds, for the next request. Closes them soon if a host is silent."""

import asyncio
import socket
import ssl
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

import httpcore

from ssod.db.records import ServerRecord
from ssod.system.dns_cache import shared_dns_cache

# Tell httpcore that this package is not installed. Otherwise it searches for the package several times in each request, which takes
# a fifth of the CPU time.
sys.modules.setdefault("sniffio", None)  # type: ignore[arg-type]

PEER_CONNECT_TIMEOUT = 2.0
# An idle connection is closed after this time (seconds).
IDLE_SECONDS = 5.0
# A server closes its idle connections when it reloads, perhaps just as a request is sent on one. Such a request fails within this
# time (seconds), and is sent again. All requests between servers may be repeated.
RESEND_WITHIN = 1.0

# A master whose host has lost power sends nothing at all. The kernel probes the connection after 4 s of silence, and gives up 4 s
# later.
_KEEPALIVE_SOCKET_OPTIONS = [
    (socket.IPPROTO_TCP, socket.TCP_NODELAY, 1),
    (socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1),
    (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 4),
    (socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 2),
    (socket.IPPROTO_TCP, socket.TCP_KEEPCNT, 2),
    (socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 6000),
]


def _resolve_if_dns_slow(host: str) -> list[str]:
    """The addresses of a host whose name is slow to look up; otherwise the host itself. Blocks. Raises httpcore.ConnectError."""
    try:
        return shared_dns_cache.addresses_if_slow(host) or [host]
    except OSError as error:
        raise httpcore.ConnectError(str(error)) from None


class _PeerNetworkBackend(httpcore.AnyIOBackend):
    """Uses a shorter time limit for connecting than for the TLS handshake; httpcore has one limit for both."""

    def __init__(self) -> None:
        super().__init__()
        self._threads = ThreadPoolExecutor(32, "ssod-names")

    async def connect_tcp(
        self, host: str, port: int, timeout: float | None = None, *args: Any, **kwargs: Any
    ) -> httpcore.AsyncNetworkStream:
        limit = min(timeout or PEER_CONNECT_TIMEOUT, PEER_CONNECT_TIMEOUT)
        # Look up the name before the time limit begins. Otherwise no server could be reached by name while a nameserver is dead.
        addresses = await asyncio.get_running_loop().run_in_executor(self._threads, _resolve_if_dns_slow, host)
        for address in addresses[:-1]:
            with suppress(httpcore.ConnectError, httpcore.ConnectTimeout):
                return await super().connect_tcp(address, port, limit, *args, **kwargs)
        return await super().connect_tcp(addresses[-1], port, limit, *args, **kwargs)


class _PeerConnectionPool:
    def __init__(self, context: ssl.SSLContext, network: _PeerNetworkBackend) -> None:
        self._connections = httpcore.AsyncConnectionPool(
            context,
            max_connections=None,
            keepalive_expiry=IDLE_SECONDS,
            socket_options=_KEEPALIVE_SOCKET_OPTIONS,
            network_backend=network,
        )
        self._active_requests = 0
        self._is_closed = False
        self._expiry: asyncio.TimerHandle | None = None
        self._closing: asyncio.Task[None] | None = None

    async def request(self, *args: Any, **kwargs: Any) -> httpcore.Response:
        self._active_requests += 1
        try:
            return await self._send(*args, **kwargs)
        finally:
            self._active_requests -= 1
            if self._expiry is not None:
                self._expiry.cancel()
            self._expiry = asyncio.get_running_loop().call_later(IDLE_SECONDS, self._close_idle)

    async def _send(self, *args: Any, **kwargs: Any) -> httpcore.Response:
        deadline = time.monotonic() + RESEND_WITHIN
        while True:
            is_reused = any(connection.is_idle() for connection in self._connections.connections)
            try:
                return await self._connections.request(*args, **kwargs)
            except (httpcore.RemoteProtocolError, httpcore.ReadError, httpcore.WriteError):
                if not is_reused or self._is_closed or time.monotonic() > deadline:
                    raise

    def _close_idle(self) -> None:
        """Close idle connections. The pool itself does it only at its next request."""
        if not self._active_requests:
            self._closing = asyncio.create_task(self._connections.aclose())

    async def close(self) -> None:
        self._is_closed = True
        if self._expiry is not None:
            self._expiry.cancel()
        await self._connections.aclose()


class PeerConnectionPools:
    """A pool for each server. One pool for all would compare every request with the connections to all servers."""

    def __init__(self, context: ssl.SSLContext) -> None:
        self._context = context
        self._network = _PeerNetworkBackend()
        self._pools: dict[tuple[str, str], _PeerConnectionPool] = {}

    async def request(self, server: ServerRecord, *args: Any, **kwargs: Any) -> httpcore.Response:
        key = server.name, server.address
        if key not in self._pools:
            self._pools[key] = _PeerConnectionPool(self._context, self._network)
        return await self._pools[key].request(*args, **kwargs)

    async def close(self) -> None:
        for pool in self._pools.values():
            await pool.close()
