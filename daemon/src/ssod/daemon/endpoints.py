"""Serves the routes on all sockets and ports of a server."""

import asyncio
import os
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
from ssod.unit_credentials.socket import UnitCredentialSocket

# At a stop, running requests have this long to finish (seconds).
SHUTDOWN_GRACE_SECONDS = 10.0


class ServerEndpoints:
    def __init__(self, server: LocalServer, audit: AuditRecorder) -> None:
        context, services = server.context, server.services
        routes = create_routes(context, services, lambda: server.certificate.identity)
        shared = AppContext(
            callers=CallerResolver(
                context.node.clock,
                context.authorizer.reject_revoked_certificate,
                borrows_server_name=context.ssod_certificates.borrows_server_name,
            ),
            tracking_prefix=os.urandom(4).hex(),
            denials=DenialLog(audit, context.node.clock),
            on_refusal=services.metrics.count_refusal,
            admit=context.authorizer.require_right_anywhere,
        )
        self.api = Listeners(ApiDispatcher(App(routes.api, shared), OpenBaoApp(routes.openbao, shared)))
        self._page = LoopbackListener(LoopbackApp(routes.page, shared))
        self._local_api = LoopbackListener(LoopbackOpenBaoApp(routes.openbao, shared))
        self._credentials = UnitCredentialSocket(
            services.unit_credentials.load_value,
            shared.tracking_prefix,
            shared.denials,
            log.warning,
            context.node.health.is_starting,
        )
        self._socket_problem = ""

    async def start(self, config: Config, tls_context: ssl.SSLContext) -> None:
        await self.api.start(config.server.socket, config.server.listen, tls_context)
        await _start_loopback_listener("the status page", self._page, config.page.listen)
        await _start_loopback_listener("the local API", self._local_api, config.local_api.listen)
        self._credentials.start(config.server.credentials_socket)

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

    def stop_loopback(self) -> None:
        self._page.stop()
        self._local_api.stop()

    async def stop(self) -> None:
        await asyncio.gather(self._credentials.stop(), self.api.stop(SHUTDOWN_GRACE_SECONDS))


async def _start_loopback_listener(name: str, listener: LoopbackListener, address: str) -> None:
    """Serve on localhost, if that is configured. If another program uses the port, ssod starts without this service."""
    try:
        if address:
            await listener.start(address)
    except OSError as error:
        log.warning(f"{name} is not served at {address}: {error.strerror}")
