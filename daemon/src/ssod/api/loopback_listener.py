"""A listener on a loopback address over plain HTTP, for browsers and other programs that cannot use a unix socket.

loopback_peer.py identifies the caller. A request is refused if its Host header is not `localhost` or a loopback address, because a
web site could have sent it (DNS rebinding).
"""

import asyncio
import re
import socket
from concurrent.futures import Executor, ThreadPoolExecutor
from functools import partial

from ssod.api.app import App, Exchange, PendingResponse
from ssod.api.connection_group import ConnectionGroup
from ssod.api.connection_peer import LoopbackPeer, Peer
from ssod.api.loopback_peer import TcpEndpoints, find_loopback_peer, get_tcp_endpoints
from ssod.api.protocol import HttpConnection
from ssod.api.request_parser import Headers
from ssod.api.response import Response
from ssod.errors import WrongHostHeader
from ssod.system.sockets import LISTEN_BACKLOG

_LOOPBACK_HOST = re.compile(rb"(localhost|127(\.[0-9]{1,3}){3}|\[::1\])(:[0-9]{1,5})?")
# The first byte of TCP_INFO is the connection's state.
_TCP_INFO_ESTABLISHED = b"\x01"


class LoopbackApp(App):
    """An App that answers only requests for loopback names."""

    wrong_host_message = "the status page is served only to localhost"
    wrong_host_hint = "open it as http://localhost:PORT/, also through `ssh -L`"

    def _respond(self, exchange: Exchange) -> Response | PendingResponse:
        self.check_origin(exchange.request.url.path, exchange.request.headers, exchange.connection.peer)
        return super()._respond(exchange)

    def check_origin(self, _path: str, headers: Headers, _peer: Peer) -> None:
        """Raises WrongHostHeader if the Host header is not `localhost` or a loopback address. Its port may be that of a tunnel."""
        if _LOOPBACK_HOST.fullmatch(headers.get(b"host", b"").lower()) is None:
            raise WrongHostHeader(self.wrong_host_message, next_step=self.wrong_host_hint)


class LoopbackConnection(HttpConnection):
    """`reader` is a thread that finds the user of each new connection in the kernel's table of sockets. Many connections at once
    can keep this thread busy, but not the event loop.
    """

    def __init__(self, app: LoopbackApp, group: ConnectionGroup, reader: Executor) -> None:
        super().__init__(app, group)
        self._reader = reader
        self._is_peer_known = False  # so requests wait

    def identify_peer(self, transport: asyncio.Transport) -> LoopbackPeer:
        connection = transport.get_extra_info("socket")
        self.start_task(self._look_up_peer(connection, get_tcp_endpoints(connection)))
        return LoopbackPeer(None)

    async def _look_up_peer(self, connection: socket.socket, ends: TcpEndpoints | None) -> None:
        try:
            peer = await self._loop.run_in_executor(self._reader, find_loopback_peer, ends)
            # If this connection has ended, the table may have shown a later connection with the same ports, of another user.
            if (
                not self._transport.is_closing()
                and connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == _TCP_INFO_ESTABLISHED
            ):
                self.peer = peer
        finally:
            self._is_peer_known = True
            self._advance()


class LoopbackListener:
    def __init__(self, app: LoopbackApp) -> None:
        self._group = ConnectionGroup()
        self._reader = ThreadPoolExecutor(1, "loopback")
        self._factory = partial(LoopbackConnection, app, self._group, self._reader)
        self._server: asyncio.Server | None = None

    async def serve(self, listener: socket.socket) -> None:
        self._server = await asyncio.get_running_loop().create_server(self._factory, sock=listener, backlog=LISTEN_BACKLOG)

    def close(self) -> None:
        """Accept no more connections."""
        if self._server is not None:
            self._server.close()

    async def stop(self, grace: float) -> None:
        """Accept no more connections, and let running requests finish within `grace` seconds."""
        self.close()
        await self._group.stop(grace)
        self._reader.shutdown(wait=False, cancel_futures=True)
