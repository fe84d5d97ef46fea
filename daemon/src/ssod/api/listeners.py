"""The two listeners: the unix socket and the mutual-TLS port. They start, change certificates, and stop without interrupting a
request.
"""

import asyncio
import contextlib
import errno
import socket
import ssl
from collections.abc import Callable, Container
from functools import partial

from ssod.api.connection_group import ConnectionGroup
from ssod.api.protocol import HttpApplication, HttpConnection
from ssod.core.limits import MAX_CIPHERTEXT_BODY_BYTES, MIN_BODY_BYTES_PER_TIMEOUT, REQUEST_STALL_TIMEOUT_SECONDS
from ssod.errors import ConfigurationRefused
from ssod.system.socket_store import SocketStore
from ssod.system.sockets import LISTEN_BACKLOG, has_peer_closed, is_socket_file_deleted, listen_tcp
from ssod.system.tls import TLS_HANDSHAKE_TIMEOUT, TlsPeer, is_peer_still_trusted

# How long a TLS client may take to read its last answer after this server has begun to close the connection. asyncio's default of
# 30 s would cut off large answers. A slow client has as much time to read the largest answer as to send the largest request.
TLS_SHUTDOWN_SECONDS = MAX_CIPHERTEXT_BODY_BYTES // MIN_BODY_BYTES_PER_TIMEOUT * REQUEST_STALL_TIMEOUT_SECONDS

# Everybody may connect. The kernel identifies the user, and that decides what they may do.
API_SOCKET_MODE = 0o666


class _TlsConnection(HttpConnection):
    def __init__(self, app: HttpApplication, group: ConnectionGroup, on_handshake: Callable[[HttpConnection], None]) -> None:
        super().__init__(app, group)
        self._on_handshake = on_handshake

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
        super().connection_made(transport)
        self._on_handshake(self)


class Listeners:
    def __init__(self, app: HttpApplication, store: SocketStore) -> None:
        self._store = store
        self._group = ConnectionGroup()
        self._unix_factory = partial(HttpConnection, app, self._group)
        # A handshake may begin before a reload, and end after it.
        self._tls_factory = partial(_TlsConnection, app, self._group, self._retire_if_outdated)
        self._unix_server: asyncio.Server | None = None
        self._tls_server: asyncio.Server | None = None
        self._tls_context: ssl.SSLContext | None = None
        self._unix_socket: socket.socket | None = None
        self._tcp_socket: socket.socket | None = None
        self._socket_path: str | None = None

    async def start(self, socket_path: str, address: str, context: ssl.SSLContext) -> None:
        """Serve the port. Callers of the unix socket wait until `serve_unix_socket`."""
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
        self._socket_path, self._unix_socket = socket_path, self._store.listen_unix(socket_path, API_SOCKET_MODE)
        await self.reload_tls(context)

    async def serve_unix_socket(self) -> None:
        assert self._unix_socket is not None  # noqa: S101
        loop = asyncio.get_running_loop()
        waiting = _accept_waiting_callers(self._unix_socket)
        self._unix_server = await loop.create_unix_server(  # type: ignore[call-arg,unused-ignore]  # uvloop has this option
            self._unix_factory, sock=self._unix_socket, backlog=LISTEN_BACKLOG, cleanup_socket=False
        )
        await asyncio.gather(*(loop.connect_accepted_socket(self._unix_factory, each) for each in waiting))

    async def reopen_socket_if_deleted(self) -> bool:
        """Open the unix socket again if somebody has deleted its file. Returns whether that was necessary. Raises OSError."""
        if self._socket_path is None or not is_socket_file_deleted(self._socket_path):
            return False
        old, self._unix_socket = self._unix_server, self._store.listen_unix(self._socket_path, API_SOCKET_MODE)
        await self.serve_unix_socket()
        if old is not None:
            old.close()
        return True

    async def reload_tls(self, context: ssl.SSLContext) -> None:
        """Use new certificates for new connections. Both listeners share the kernel's queue, so no connection is refused."""
        assert self._tcp_socket is not None  # noqa: S101
        loop, old = asyncio.get_running_loop(), self._tls_server
        self._tls_context = context
        self._tls_server = await loop.create_server(
            self._tls_factory,
            sock=self._tcp_socket.dup(),
            backlog=LISTEN_BACKLOG,
            ssl=context,
            ssl_handshake_timeout=TLS_HANDSHAKE_TIMEOUT,
            ssl_shutdown_timeout=TLS_SHUTDOWN_SECONDS,
        )
        if old is not None:
            old.close()
        for connection in list(self._group.connections):
            self._retire_if_outdated(connection)

    def _retire_if_outdated(self, connection: HttpConnection) -> None:
        """Make a client connect again if it was verified before the last reload."""
        tls, context = connection.tls, self._tls_context
        if tls is None or context is None or tls.context is context:
            return
        if is_peer_still_trusted(tls, context):
            connection.announce_close()
        else:
            connection.shutdown()

    def disconnect_revoked(self, keys: Container[str]) -> None:
        """End the connections of certificates with these public keys. A request that is being handled is still answered, with a
        refusal.
        """
        for connection in list(self._group.connections):
            if isinstance(connection.peer, TlsPeer) and connection.peer.key in keys:
                connection.shutdown()

    def close_unix_socket(self) -> None:
        """Accept no more local connections."""
        if self._unix_server is not None:
            self._unix_server.close()

    async def stop(self, grace: float) -> None:
        """Accept no more connections, and let running requests finish within `grace` seconds."""
        self.close_unix_socket()
        for listener in (self._tls_server, self._tcp_socket):
            if listener is not None:
                listener.close()
        await self._group.stop(grace)
        if self._socket_path is not None:
            self._store.remove_file(self._socket_path)


def _accept_waiting_callers(listener: socket.socket) -> list[socket.socket]:
    """Empty the queue of a listener. Leave out callers that have given up: their requests may be outdated by now."""
    waiting = []
    with contextlib.suppress(OSError):  # the queue is empty, or this process has no more file descriptors
        for _unused in range(LISTEN_BACKLOG):
            connection, _unused = listener.accept()
            if has_peer_closed(connection):
                connection.close()
            else:
                waiting.append(connection)
    return waiting
