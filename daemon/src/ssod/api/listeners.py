"""The two listeners: the unix socket and the mutual-TLS port. They start, change certificates, and stop without interrupting a
request.
"""

import asyncio
import contextlib
import errno
import os
import socket
import ssl
from collections.abc import Callable, Container
from functools import partial

from ssod.api.protocol import ConnectionGroup, HttpApplication, HttpConnection
from ssod.api.response_stream import STALLED_READER_SECONDS, response_budget
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES, MIN_BODY_BYTES_PER_TIMEOUT, REQUEST_STALL_TIMEOUT_SECONDS
from ssod.errors import ConfigurationRefused
from ssod.system.tls import TLS_HANDSHAKE_TIMEOUT, TlsPeer

# How long a TLS client may take to read its last answer after this server has begun to close the connection. asyncio's default of
# 30 s would cut off large answers. A slow client has as much time to read the largest answer as to send the largest request.
TLS_SHUTDOWN_SECONDS = MAX_CIPHERTEXT_BODY_BYTES // MIN_BODY_BYTES_PER_TIMEOUT * REQUEST_STALL_TIMEOUT_SECONDS


# How many connections may wait until ssod accepts them. The kernel may set a lower limit. After a restart of the master, all
# servers connect at once. If the queue is full, a server tries again seconds later.
LISTEN_BACKLOG = 4096


def listen_tcp(address: str, socket_factory: Callable[[int, int], socket.socket] = socket.socket) -> socket.socket:
    """Create a listening socket. `[::]` means every address of this host, including IPv4. It means only IPv4 if the kernel has no
    IPv6.
    """
    host, _, port = address.rpartition(":")
    host = host.strip("[]")
    try:
        listener = socket_factory(socket.AF_INET6 if ":" in host else socket.AF_INET, socket.SOCK_STREAM)
    except OSError as error:
        if host != "::" or error.errno != errno.EAFNOSUPPORT:
            raise
        host = "0.0.0.0"  # noqa: S104
        listener = socket_factory(socket.AF_INET, socket.SOCK_STREAM)
    try:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if host == "::":
            listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
        listener.bind((host, int(port)))
        listener.listen(LISTEN_BACKLOG)
        listener.setblocking(False)
    except BaseException:
        listener.close()
        raise
    return listener


def is_socket_file_deleted(path: str) -> bool:
    """Whether the file of a socket is gone. Nobody can connect then."""
    return not os.path.exists(path)


def listen_unix(path: str, mode: int) -> socket.socket:
    """Create a listening unix socket. It replaces one that an earlier ssod has left there."""
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
    try:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        listener.bind(path)
        os.chmod(path, mode)
        listener.listen(LISTEN_BACKLOG)
        listener.setblocking(False)
    except BaseException:
        listener.close()
        raise
    return listener


class Listeners:
    def __init__(self, app: HttpApplication) -> None:
        self._group = ConnectionGroup()
        self._factory = partial(HttpConnection, app, self._group)
        self._unix_server: asyncio.Server | None = None
        self._tls_server: asyncio.Server | None = None
        self._tcp_socket: socket.socket | None = None
        self._socket_path: str | None = None

    async def start(self, socket_path: str, address: str, context: ssl.SSLContext) -> None:
        # Open the port first: if a second ssod is started by mistake, it fails here and does not take the socket of the first one.
        try:
            self._tcp_socket = listen_tcp(address)
        except OSError as error:
            raise ConfigurationRefused(
                f"server.listen: cannot listen at {address}: {error.strerror}",
                next_step=f"see which program has the port: `ss -ltnp 'sport = :{address.rpartition(':')[2]}'`"
                if error.errno == errno.EADDRINUSE
                else "name an address of this host",
            ) from None
        await self._open_unix_socket(socket_path)
        await self.reload_tls(context)

    async def _open_unix_socket(self, path: str) -> None:
        # Everybody may connect. The kernel identifies the user, and that decides what they may do.
        listener = listen_unix(path, 0o666)
        self._socket_path = path
        self._unix_server = await asyncio.get_running_loop().create_unix_server(
            self._factory, sock=listener, backlog=LISTEN_BACKLOG
        )

    async def reopen_socket_if_deleted(self) -> bool:
        """Open the unix socket again if somebody has deleted its file. Returns whether that was necessary. Raises OSError."""
        if self._socket_path is None or not is_socket_file_deleted(self._socket_path):
            return False
        old = self._unix_server
        await self._open_unix_socket(self._socket_path)
        if old is not None:
            old.close()
        return True

    async def reload_tls(self, context: ssl.SSLContext) -> None:
        """Use new certificates for new connections. Both listeners share the kernel's queue, so no connection is refused."""
        assert self._tcp_socket is not None  # noqa: S101
        loop, old = asyncio.get_running_loop(), self._tls_server
        self._tls_server = await loop.create_server(
            self._factory,
            sock=self._tcp_socket.dup(),
            backlog=LISTEN_BACKLOG,
            ssl=context,
            ssl_handshake_timeout=TLS_HANDSHAKE_TIMEOUT,
            ssl_shutdown_timeout=TLS_SHUTDOWN_SECONDS,
        )
        if old is not None:
            old.close()
            # Close the connections that were verified with the old CA, after their present request. The clients then reconnect.
            for connection in list(self._group.connections):
                if isinstance(connection.peer, TlsPeer):
                    connection.shutdown()

    def disconnect_revoked(self, keys: Container[str]) -> None:
        """End the connections of certificates with these public keys. A request that is being handled is still answered, with a
        refusal.
        """
        for connection in list(self._group.connections):
            if isinstance(connection.peer, TlsPeer) and connection.peer.key in keys:
                connection.shutdown()

    async def stop(self, grace: float) -> None:
        """Accept no more connections, and let running requests finish within `grace` seconds."""
        for server in (self._unix_server, self._tls_server):
            if server is not None:
                server.close()
        if self._tcp_socket is not None:
            self._tcp_socket.close()
        for connection in list(self._group.connections):
            connection.shutdown()
        loop = asyncio.get_running_loop()
        deadline = loop.time() + grace
        while (remaining := deadline - loop.time()) > 0:
            try:
                await asyncio.wait_for(self._group.wait_until_idle(), min(STALLED_READER_SECONDS, remaining))
                break
            except TimeoutError:
                response_budget.disconnect_stalled()
        self._group.abort()
        if self._socket_path is not None:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(self._socket_path)
