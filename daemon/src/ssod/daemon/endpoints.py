"""Serves the routes on all sockets and ports of a server."""

import asyncio
import os
import socket
import ssl

from ssod.api.app import App, AppContext
from ssod.api.callers import CallerResolver
from ssod.api.listeners import Listeners
from ssod.api.loopback_listener import LoopbackApp, LoopbackListener
from ssod.common.denial_log import DenialLog
from ssod.common.ports import AuditRecorder
from ssod.config import Config
from ssod.daemon.local_server import LocalServer
from ssod.daemon.routes import create_routes
from ssod.openbao.app import ApiDispatcher, OpenBaoApp
from ssod.openbao.local_app import LoopbackOpenBaoApp
from ssod.system import log
from ssod.system.socket_store import SocketStore
from ssod.unit_credentials.socket import UnitCredentialSocket

# At a stop, running requests have this long to finish (seconds).
SHUTDOWN_GRACE_SECONDS = 10.0


class ServerEndpoints:
    def __init__(self, server: LocalServer, audit: AuditRecorder, store: SocketStore) -> None:
        context, services = server.context, server.services
        routes = create_routes(context, services, lambda: server.certificate.identity)

        async def confirm_commits(before: float) -> None:
            if not context.database.has_confirmed_commits(before):
                await context.executor(context.database.confirm_commits)

        shared = AppContext(
            callers=CallerResolver(
                context.node.clock,
                context.revocation_list.reject_revoked_certificate,
                borrows_server_name=context.ssod_certificates.borrows_server_name,
            ),
            tracking_prefix=os.urandom(4).hex(),
            denials=DenialLog(audit, context.node.clock),
            on_refusal=services.metrics.count_refusal,
            is_database_lost=lambda: context.copy.is_database_lost,
            confirm_commits=confirm_commits,
            admit=context.authorizer.require_right_anywhere,
        )
        self._store = store
        self.api = Listeners(ApiDispatcher(App(routes.api, shared), OpenBaoApp(routes.openbao, shared)), store)
        self._page = LoopbackListener(LoopbackApp(routes.page, shared))
        self._local_api = LoopbackListener(LoopbackOpenBaoApp(routes.openbao, shared))
        self._loopback_sockets: dict[LoopbackListener, socket.socket] = {}
        self._credentials = UnitCredentialSocket(
            store,
            services.unit_credentials.load_value,
            shared.tracking_prefix,
            shared.denials,
            log.warning,
            context.node.health.is_starting,
        )
        self._socket_problem = ""

    async def start(self, config: Config, tls_context: ssl.SSLContext) -> None:
        """Serve other hosts. Local callers can connect, and wait until `serve_local_callers`."""
        await self.api.start(config.server.socket, config.server.listen, tls_context)
        self._listen_on_loopback("the status page", self._page, config.page.listen)
        self._listen_on_loopback("the local API", self._local_api, config.local_api.listen)
        self._credentials.listen(config.server.credentials_socket)
        self._store.release_unused()

    def _listen_on_loopback(self, name: str, listener: LoopbackListener, address: str) -> None:
        """Listen on localhost, if that is configured. If another program uses the port, ssod starts without this service."""
        try:
            if address:
                self._loopback_sockets[listener] = self._store.listen_tcp(address)
        except OSError as error:
            log.warning(f"{name} is not served at {address}: {error.strerror}")

    @property
    def has_local_api(self) -> bool:
        return self._local_api in self._loopback_sockets

    async def serve_local_callers(self) -> None:
        await self.api.serve_unix_socket()
        for listener, listening in self._loopback_sockets.items():
            await listener.serve(listening)
        self._credentials.serve()

    async def reopen_sockets(self) -> None:
        """If somebody has deleted the file of a unix socket, programs on this host cannot connect. So open the socket again."""
        problem = ""
        for reopen in (self.api.reopen_socket_if_deleted, self._credentials.reopen_if_deleted):
            try:
                if await reopen():
                    log.warning("the file of a unix socket was deleted: the socket is open again")
            except OSError as error:
                problem = f"programs on this host cannot connect: a unix socket was deleted, and cannot be opened again: {error}"
        if problem and problem != self._socket_problem:
            log.warning(problem)
        self._socket_problem = problem

    async def close_local_sockets(self) -> None:
        """Leave new local callers to the next ssod."""
        self.api.close_unix_socket()
        self._page.close()
        self._local_api.close()
        await self._credentials.close()

    async def stop(self) -> None:
        listeners = (self.api, self._page, self._local_api, self._credentials)
        await asyncio.gather(*(each.stop(SHUTDOWN_GRACE_SECONDS) for each in listeners))
