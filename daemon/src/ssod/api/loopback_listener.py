"""A listener on a loopback address over plain HTTP, for browsers and other programs that cannot use a unix socket.

loopback_peer.py identifies the caller. A request is refused if its Host header is not `localhost` or a loopback address, because a
web site could have sent it (DNS rebinding).
"""

import asyncio
import re
import socket
from concurrent.futures import Executor, ThreadPoolExecutor
from functools import partial
from typing import Any

from uvicorn.server import ServerState

from ssod.api.app import App, FastRoute
from ssod.api.listeners import listen_tcp, uvicorn_config
from ssod.api.loopback_peer import TcpEndpoints, find_loopback_peer, get_tcp_endpoints
from ssod.api.protocol import HttpConnection, LoopbackPeer, Peer, SendResponse
from ssod.api.request_body import BodyReader, Headers
from ssod.api.response import Response
from ssod.errors import SsodError, WrongHostHeader

_LOOPBACK_HOST = re.compile(rb"(localhost|127(\.[0-9]{1,3}){3}|\[::1\])(:[0-9]{1,5})?")
# The first byte of TCP_INFO is the connection's state.
_TCP_INFO_ESTABLISHED = b"\x01"


class LoopbackApp(App):
    """An App that answers only requests for loopback names. It waits until the caller is identified."""

    wrong_host_message = "the status page is served only to localhost"
    wrong_host_hint = "open it as http://localhost:PORT/, also through `ssh -L`"

    async def __call__(self, scope: dict[str, Any], receive: Any, send: Any) -> None:
        scope["peer"] = await asyncio.shield(scope["identified"])  # later requests on this connection use the same result
        await super().__call__(scope, receive, send)

    async def _respond(self, scope: dict[str, Any], body_reader: BodyReader, tracking_id: str) -> Response:
        self.check_origin(scope["path"], scope["headers"], scope["peer"])
        return await super()._respond(scope, body_reader, tracking_id)

    def handle_fast(self, fast_route: FastRoute, headers: Headers, body: bytes, peer: Peer, send: SendResponse) -> bool:
        try:
            self.check_origin(fast_route.url_path, headers, peer)
        except SsodError:
            return False  # `_respond` then refuses the request, and gives the reason
        return super().handle_fast(fast_route, headers, body, peer, send)

    def check_origin(self, _path: str, headers: Headers, _peer: Peer) -> None:
        """Raises WrongHostHeader if the Host header is not `localhost` or a loopback address. Its port may be that of a tunnel."""
        hosts = [value for name, value in headers if name == b"host"]
        if len(hosts) != 1 or _LOOPBACK_HOST.fullmatch(hosts[0].lower()) is None:
            raise WrongHostHeader(self.wrong_host_message, next_step=self.wrong_host_hint)


class LoopbackProtocol(HttpConnection):
    """`reader` is a thread that finds the user of each new connection in the kernel's table of sockets. Many connections at once
    can keep this thread busy, but not the event loop.
    """

    _peer_lookup: asyncio.Future[LoopbackPeer]

    def __init__(self, reader: Executor, **options: Any) -> None:
        super().__init__(**options)
        self._reader = reader

    def identify_peer(self, transport: asyncio.Transport) -> LoopbackPeer:
        connection = transport.get_extra_info("socket")
        self._peer_lookup = asyncio.ensure_future(self._look_up_peer(transport, connection, get_tcp_endpoints(connection)))
        return LoopbackPeer(None)

    async def _look_up_peer(
        self, transport: asyncio.Transport, connection: socket.socket, ends: TcpEndpoints | None
    ) -> LoopbackPeer:
        peer = await self.loop.run_in_executor(self._reader, find_loopback_peer, ends)
        # If this connection has ended, the table may have shown a later connection with the same ports, of another user.
        if transport.is_closing() or connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) != _TCP_INFO_ESTABLISHED:
            return LoopbackPeer(None)
        self.peer = peer
        return peer

    def _find_fast_route(self) -> Any:
        """Before the caller is identified, no request can take the fast path."""
        return super()._find_fast_route() if self._peer_lookup.done() else None

    def on_message_begin(self) -> None:
        super().on_message_begin()
        self.scope["identified"] = self._peer_lookup  # type: ignore[typeddict-unknown-key]


class LoopbackListener:
    def __init__(self, app: LoopbackApp) -> None:
        self._state = ServerState()
        self._reader = ThreadPoolExecutor(1, "loopback")
        self._factory = partial(
            LoopbackProtocol,
            self._reader,
            config=uvicorn_config(app, LoopbackProtocol),
            server_state=self._state,
            app_state={},
        )
        self._server: asyncio.Server | None = None

    async def start(self, address: str) -> None:
        """Listen on this address. Raises OSError."""
        self._server = await asyncio.get_running_loop().create_server(self._factory, sock=listen_tcp(address))

    def stop(self) -> None:
        """Stop at once, also while requests are running. Their clients repeat them."""
        if self._server is not None:
            self._server.close()
        for task in list(self._state.tasks):
            task.cancel()
        for connection in list(self._state.connections):
            connection.transport.abort()
        self._reader.shutdown(wait=False, cancel_futures=True)
