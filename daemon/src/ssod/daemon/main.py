"""Connects all parts of ssod, and runs the process: start, reload and stop."""

from __future__ import annotations

import argparse
import asyncio
import gc
import os
import random
import signal
import sys
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import uvloop

from ssod import __version__
from ssod.access.authorizer import Authorizer
from ssod.access.repository import AccessRepository
from ssod.access.revocation_repository import CertificateRepository
from ssod.alerts.monitor import AlertMonitor
from ssod.api.app import App, AppContext
from ssod.api.callers import CallerResolver
from ssod.api.listeners import Listeners
from ssod.api.loopback_listener import LoopbackApp, LoopbackListener
from ssod.api.peer_client import PeerClient
from ssod.audit.async_log import AuditLog
from ssod.audit.writer import AuditWriter
from ssod.common.change_feed import ChangeFeed
from ssod.common.denial_log import DenialLog
from ssod.common.executor import BlockingExecutor, database_timeout_error, disk_timeout_error
from ssod.config import Config, find_warnings, load
from ssod.core.audit import AuditProblem
from ssod.core.ha.events import LogMessage
from ssod.core.ha.health_messages import HINT_FIX_AUDIT_LOG
from ssod.core.ha.state import State
from ssod.daemon.change_dispatcher import ChangeDispatcher
from ssod.daemon.from_config import create_audit_mirror, create_node_settings
from ssod.daemon.loops import (
    CHECKPOINT_TIMEOUT,
    Anchors,
    CacheKeeper,
    DatabasePoller,
    KeyringPoller,
    LedgerSyncLoop,
    LogKeeper,
    SealKeeper,
    SocketKeeper,
    TakeoverKeeper,
    TallyKeeper,
    Warden,
    forever,
)
from ssod.daemon.routes import create_routes
from ssod.daemon.schema_check import SchemaCheck
from ssod.daemon.wiring import Services
from ssod.db.engine import connect
from ssod.db.environment import Database
from ssod.errors import SsodError
from ssod.node.context import Context
from ssod.node.instance import register_instance
from ssod.node.keyring_store import KeyringStore, create_sealing
from ssod.node.ledger_store import LedgerStore
from ssod.node.own_certificate import OwnCertificate
from ssod.node.services import HaPorts, HaServices
from ssod.node.state import Node
from ssod.openbao.app import ApiDispatcher, OpenBaoApp
from ssod.openbao.local_app import LoopbackOpenBaoApp
from ssod.rotation.worker_client import ReEncryptionWorker
from ssod.seal.provider import load_sealing_keys
from ssod.system import log, tls
from ssod.system.clock import SystemClock
from ssod.system.sd_notify import SystemdNotifier
from ssod.system.tasks import spawn
from ssod.unit_credentials.socket import CredentialsSocket

STOP_GRACE = 10.0
# At its start, ssod waits at most this long (seconds) for the first answers of the database and the master. Then it reports to
# systemd that it is ready, even without these answers.
FIRST_SYNC_TIMEOUT = 10.0

# The sections of the configuration that a reload applies. The others need a restart.
RELOADABLE_SECTIONS = frozenset({"tls", "access", "master"})


class Daemon:
    """The whole process of ssod. `run` returns after SIGTERM."""

    def __init__(self, config: Config, config_path: str) -> None:
        self._config = config  # as it was at the start: a reload does not replace it
        self._config_path = config_path
        self._notifier = SystemdNotifier()
        clock = SystemClock()
        instance = register_instance(Path(config.server.state_directory) / "instance", os.urandom(16).hex())
        self._database = Database(connect(config.database.url, config.database.password_file), instance)
        self._db_executor = BlockingExecutor(timeout_error=self._database_silent, on_slow=self._database_slow)
        # The watcher has its own threads, because all other database threads may be waiting for a lost database.
        self._sync_executor = BlockingExecutor(6, timeout_error=self._database_silent)
        self._disk_executor = BlockingExecutor(1, timeout_error=disk_timeout_error)
        # A sync to a busy disk may take long. It has its own thread and time limit. Otherwise, a slow sync would look like a disk
        # that does not answer.
        self._fsync_executor = BlockingExecutor(1, CHECKPOINT_TIMEOUT, timeout_error=disk_timeout_error)
        writer = AuditWriter(
            config.audit.file, Path(config.server.state_directory) / "audit.anchor", create_audit_mirror(config.audit, clock)
        )
        self._audit = AuditLog(writer, self._audit_trouble, log.warning)
        state = State(config.server.name, config.master.refresh_interval, since=clock.now())
        standing = AccessRepository(self._database)
        self._authority = Authorizer(standing, self._db_executor, config.grants, self._audit)
        settings = create_node_settings(config.server, config.master)
        self._node = Node(state, settings, clock, self._announce, self._audit, self._authority.is_loaded)
        certificate = self._certificate = OwnCertificate(
            self._node, config.tls, CertificateRepository(self._database), self._disk_executor
        )
        self._peers = PeerClient(lambda: certificate.loaded.client, self._authority.reject_revoked, certificate.client_problem)
        ports = HaPorts(self._database, self._sync_executor, self._peers, self._audit, certificate.record, log.warning)
        ledger_store = LedgerStore(
            self._node,
            Path(config.server.state_directory) / "ledger.json",
            self._disk_executor,
            log.warning,
            self._authority.set_ledger_revocations,
        )
        self._ha = HaServices(self._node, ports, self._sealing(), ledger_store)
        self._follower = KeyringPoller(self._ha, lambda: random.SystemRandom().uniform(0.9, 1.1))
        self._feed = ChangeFeed(lambda: os.urandom(8).hex())
        self._listener = ChangeDispatcher(self._database, self._feed, self._authority, BlockingExecutor(1), log.info)
        context = Context(
            node=self._node,
            ha=self._ha,
            database=self._database,
            authorizer=self._authority,
            audit=self._audit,
            feed=self._feed,
            executor=self._db_executor,
            disk_executor=self._disk_executor,
            random=os.urandom,
            info=log.info,
            warn=log.warning,
        )
        worker = ReEncryptionWorker(config.database.url, config.database.password_file)
        services = Services(context, worker, [certificate.server_problem], certificate.expires_timestamp)
        routes, metrics = create_routes(context, services, lambda: certificate.identity), services.metrics
        self._tally, self._takeovers = services.re_encryption_counter, services.auto_takeover
        self._alert_monitor = AlertMonitor(
            config.events,
            config.tls,
            config.server.address,
            self._node,
            self._database,
            self._sync_executor,
            metrics.count_event,
        )
        prefix = os.urandom(4).hex()
        denials = DenialLog(self._audit, clock)
        callers = CallerResolver(clock, self._authority.reject_revoked)
        shared = AppContext(
            callers=callers, tracking_prefix=prefix, denials=denials, observe=metrics.count_request, admit=self._authority.precheck
        )
        self._listeners = Listeners(ApiDispatcher(App(routes.api, shared), OpenBaoApp(routes.openbao, shared)))
        self._page_listener = LoopbackListener(LoopbackApp(routes.page, shared))
        self._local_api = LoopbackListener(LoopbackOpenBaoApp(routes.openbao, shared))
        self._credentials = CredentialsSocket(
            services.unit_credentials.load, prefix, denials, log.warning, self._node.health.is_starting
        )
        self._anchors = Anchors(self._ha, writer.checkpoint, self._fsync_executor, log.warning)
        self._stopping = asyncio.Event()
        self._reloading = asyncio.Lock()

    def _loops(self) -> list[Callable[[], Awaitable[None]]]:
        watcher = DatabasePoller(self._ha, self._authority, self._follower, self._database, self._listener)
        warden = Warden(self._ha)
        cache = self._ha.keyring_store.cache
        loops: list[Callable[[], Awaitable[None]]] = [CacheKeeper(cache).once] if cache is not None else []
        loops += [
            watcher.poll,
            self._follower.poll,
            warden.once,
            self._anchors.once,
            self._listener.listen,
            self._listener.reload_access,
        ]
        loops += [SealKeeper(self._ha).once, TallyKeeper(self._tally).once, TakeoverKeeper(self._takeovers).once]
        loops.append(SocketKeeper([self._listeners.reopen_socket, self._credentials.reopen], log.warning).once)
        return [*loops, LedgerSyncLoop(self._ha).once, LogKeeper(self._audit).once, *self._alert_monitor.loops()]

    def _database_slow(self) -> None:
        # The database may have moved to another host. Wake the watcher, which checks this and closes the old connections.
        self._listener.environment_changed.set()

    def _database_silent(self, seconds: float) -> SsodError | OSError:
        # Close the connections. Otherwise, their threads would stay blocked, even when the database is back.
        self._database.close_connections()
        return database_timeout_error(seconds)

    def _refuse_revoked(self) -> None:
        """Call this when the list of revoked certificates has changed. This server's own certificate may be on it."""
        own = self._authority.revoked_keys.get(self._certificate.identity.key)
        self._node.certificate.set_revoked(own.revoked_at if own is not None else None)
        self._listeners.disconnect_revoked(self._authority.revoked_keys)
        if own is not None and self._ha.keyring_store.cache is not None:
            spawn(self._ha.keyring_store.cache.destroy())

    def _announce(self, announce: LogMessage) -> None:
        (log.warning if announce.is_warning else log.info)(announce.text)

    @staticmethod
    def _audit_trouble(trouble: AuditProblem | None) -> None:
        if trouble is None:
            log.info("the audit log can be written again")
        else:
            log.warning(trouble.message, next=HINT_FIX_AUDIT_LOG)

    def _sealing(self) -> KeyringStore:
        server, sealing, given = self._config.server, self._config.sealing, os.environ.get("CREDENTIALS_DIRECTORY")
        directory, token = Path(server.state_directory), Path(sealing.token)
        return create_sealing(
            self._node,
            self._disk_executor,
            log.warning,
            directory / "keyring.sealed",
            lambda: load_sealing_keys(sealing.provider, sealing.credential, token, directory, given, os.urandom),
            sealing.cache_max_age,
        )

    async def run(self) -> None:
        loop = asyncio.get_running_loop()
        loop.add_signal_handler(signal.SIGTERM, self._stopping.set)
        loop.add_signal_handler(signal.SIGINT, self._stopping.set)
        loop.add_signal_handler(signal.SIGHUP, lambda: keep(asyncio.create_task(self._reload())))
        tasks: set[asyncio.Task[Any]] = set()

        def keep(task: asyncio.Task[Any]) -> None:
            tasks.add(task)
            task.add_done_callback(tasks.discard)

        self._listener.attach()
        self._authority.on_revocations_changed = self._refuse_revoked
        self._ha.ledger_store.load()
        schema = SchemaCheck(self._database, self._db_executor)
        await schema.check_at_start()
        await self._ha.keyring_store.load()
        await self._listeners.start(self._config.server.socket, self._config.server.listen, self._certificate.loaded.server)
        await self._serve_loopback("the status page", self._page_listener, self._config.page.listen)
        await self._serve_loopback("the local API", self._local_api, self._config.local_api.listen)
        self._credentials.start(self._config.server.credentials_socket)
        keep(asyncio.create_task(self._notify_systemd()))
        try:
            async with asyncio.timeout(FIRST_SYNC_TIMEOUT):
                await self._ha.fetcher.refresh()
                with suppress(SsodError):
                    await self._authority.reload()
        except TimeoutError:
            log.warning("started without having reached database and master", after_seconds=FIRST_SYNC_TIMEOUT)
        self._notifier.ready(self._node.health.summary())
        log.info("started", version=__version__, server=self._config.server.name, health=self._node.health.summary())
        for work in self._loops():
            keep(asyncio.create_task(forever(work, self._loop_failed, 1.0)))
        keep(asyncio.create_task(schema.retry_until_checked(self._stopping.set)))
        await self._stopping.wait()
        await self._stop(tasks)
        if schema.error is not None:
            raise schema.error

    async def _stop(self, tasks: set[asyncio.Task[Any]]) -> None:
        log.info("stopping")
        self._notifier.stopping()
        self._node.stop()
        self._feed.close()
        for task in list(tasks):
            task.cancel()
        self._page_listener.stop()
        self._local_api.stop()
        await self._ha.followers.wait_informed()
        await asyncio.gather(self._credentials.stop(), self._listeners.stop(STOP_GRACE))
        if self._ha.keyring_store.cache is not None:
            await self._ha.keyring_store.cache.record_age()
        await self._ha.lease.release()
        await self._ha.ledger_store.save()
        await self._anchors.keep()
        await self._peers.close()
        self._db_executor.close()
        self._sync_executor.close()
        self._listener.close()
        self._disk_executor.close()
        self._fsync_executor.close()
        self._database.dispose()
        self._audit.close()

    @staticmethod
    async def _serve_loopback(what: str, face: LoopbackListener, address: str) -> None:
        """Serve on localhost, if that is configured. If another program uses the port, ssod starts without this service."""
        try:
            if address:
                await face.start(address)
        except OSError as error:
            log.warning(f"{what} is not served at {address}: {error.strerror}")

    def _loop_failed(self, error: BaseException) -> None:
        log.error("a loop failed and continues", cause=error)

    async def _notify_systemd(self) -> None:
        """Report to systemd regularly that ssod is alive. If the event loop is blocked, this stops, and systemd restarts ssod."""
        interval = (self._notifier.watchdog_seconds or 30.0) / 3
        sent = ""
        while True:
            self._notifier.ping_watchdog()
            sentence = self._node.health.summary()
            if sentence != sent and self._notifier.status(sentence):
                sent = sentence
            await asyncio.sleep(interval)  # systemd expects a message at this interval

    async def _reopen_audit_log(self) -> None:
        """logrotate moves the log and then asks for a reload. So this must not depend on whether the configuration is valid."""
        try:
            await self._audit.reopen()
        except OSError as error:
            log.error("the audit log cannot be opened again, so its lines still go to the old file", reason=str(error))

    async def _reload(self) -> None:
        """On SIGHUP, open the audit log again, and apply changes of the certificates, the access rights and the settings of the
        master. If a file has a mistake, keep the old settings.
        """
        async with self._reloading:
            self._notifier.reloading()
            await self._reopen_audit_log()
            try:
                config = await self._disk_executor(load, self._config_path)
                loaded = await self._disk_executor(tls.read_material, config.tls)
            except (SsodError, OSError, ValueError) as error:
                reasons = getattr(error, "conditions", ()) or (str(error),)
                log.error("the reload is refused and nothing was changed", reasons=list(reasons))
                self._notifier.ready(self._node.health.summary())
                return
            fixed = [part for part in Config.__struct_fields__ if getattr(config, part) != getattr(self._config, part)]
            fixed = [part for part in fixed if part not in RELOADABLE_SECTIONS]
            if fixed:
                log.warning("these parts of the configuration need a restart", parts=fixed)
            _log_config_warnings(config)
            self._certificate.use(config.tls, loaded)
            self._refuse_revoked()
            self._authority.configure(config.grants)
            self._listener.invalidate_access()
            self._node.configure(create_node_settings(self._config.server, config.master))
            await self._peers.replace_connections()
            await self._listeners.reload(loaded.server)
            await self._ha.heartbeat.force_report()
            await self._follower.set_refresh_interval(config.master.refresh_interval)
            log.info("reloaded")
            self._notifier.ready(self._node.health.summary())


def _log_config_warnings(config: Config) -> None:
    if found := find_warnings(config):
        log.warning("the configuration has mistakes", reasons=found)


def main() -> None:
    parser = argparse.ArgumentParser(prog="ssod", description="Holdfast's SSO server")
    parser.add_argument("--config", default="/etc/ssod/ssod.toml")
    parser.add_argument("--version", action="version", version=__version__)
    arguments = parser.parse_args()
    log.quiet_libraries()
    os.umask(0o077)
    try:
        config = load(arguments.config)
        _log_config_warnings(config)

        async def live() -> None:
            await Daemon(config, arguments.config).run()

        # Exclude the imported modules from garbage collection. A full collection blocks all requests: for 50 ms with the modules,
        # and for 13 ms without them.
        gc.freeze()
        uvloop.run(live())
        sys.stderr.flush()
        # Exit at once. A normal exit would wait for threads, which may hang because the database does not answer.
        os._exit(0)
    except (SsodError, OSError) as error:
        conditions = getattr(error, "conditions", ())
        log.error(str(error), next=getattr(error, "next_step", None), conditions=list(conditions))
        sys.exit(2)


if __name__ == "__main__":
    main()
