"""Runs the process of ssod: start, reload and stop."""

import argparse
import asyncio
import gc
import os
import random
import signal
import sys
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import AsyncExitStack, suppress
from typing import NoReturn

import uvloop

from ssod import __version__
from ssod.alerts.monitor import AlertMonitor
from ssod.config import Config, find_config_warnings, read_config_file
from ssod.daemon.change_dispatcher import ChangeDispatcher
from ssod.daemon.endpoints import ServerEndpoints
from ssod.daemon.local_server import LocalServer, create_node_settings, open_sealed_copy
from ssod.daemon.loops import create_periodic_checks
from ssod.daemon.pollers import DatabasePoller, KeyringPoller
from ssod.daemon.resources import DaemonResources
from ssod.daemon.schema_check import DatabaseSchemaCheck
from ssod.errors import ConfigurationRefused, DatabaseUnavailable, SsodError
from ssod.system import log, tls
from ssod.system.heap import share_one_heap
from ssod.system.memory import find_memory_problem, protect_memory
from ssod.system.sd_notify import SystemdNotifier
from ssod.system.socket_store import SocketStore
from ssod.system.tasks import repeat_forever, spawn_background_task
from ssod.unit_credentials.socket import refuse_interrupted_requests

# At its start, ssod waits at most this long (seconds) for the first answers of the database and the master. Then it reports to
# systemd that it is ready, even without these answers.
FIRST_SYNC_TIMEOUT = 10.0
# If the master has not answered within this time (seconds), ssod reads the rights meanwhile.
SLOW_MASTER_SECONDS = 1.0

# The sections of the configuration that a reload applies. The others need a restart.
RELOADABLE_CONFIG_SECTIONS = frozenset({"tls", "access", "master"})


class Daemon:
    """The whole process of ssod. `run` returns after SIGTERM."""

    def __init__(self, config: Config, config_path: str, notifier: SystemdNotifier, sockets: SocketStore) -> None:
        self._config = config  # as it was at the start: a reload does not replace it
        self._config_path = config_path
        self._notifier = notifier
        self._is_restart = sockets.is_restart
        self._cleanup = AsyncExitStack()
        resources = self._resources = DaemonResources(config, self._cleanup)
        self._server = LocalServer(config, resources, self._apply_revocations)
        context = self._context = self._server.context
        self._endpoints = ServerEndpoints(self._server, resources.audit, sockets)
        self._dispatcher = ChangeDispatcher(
            context.database, context.feed, context.policy, resources.listener_executor, resources.environment_changed
        )
        self._keyring_poller = KeyringPoller(context.ha, lambda: random.SystemRandom().uniform(0.9, 1.1))
        count_event, snapshots = self._server.services.metrics.count_event_delivery, self._server.services.snapshots.monitor
        self._alert_monitor = AlertMonitor(
            config,
            context.node,
            context.database,
            resources.sync_executor,
            count_event,
            snapshots.alert_facts,
            self._server.services.expiring,
        )
        self._tasks: set[asyncio.Task[None]] = set()
        self._stopping = asyncio.Event()
        self._reloading = asyncio.Lock()

    async def run(self, set_up: Callable[[Config], Awaitable[None]] | None = None) -> None:
        """With `set_up`, this server belongs to a terminal, and so SIGHUP stops it too."""
        loop = asyncio.get_running_loop()
        loop.add_signal_handler(signal.SIGTERM, self._stopping.set)
        loop.add_signal_handler(signal.SIGINT, self._stopping.set)
        if set_up is None:
            loop.add_signal_handler(signal.SIGHUP, lambda: self._spawn(self._reload()))
        elif signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:  # nohup
            loop.add_signal_handler(signal.SIGHUP, self._stopping.set)
        schema = DatabaseSchemaCheck(self._context.database, self._context.executor)
        async with self._cleanup:
            await self._start(schema)
            # Only after a successful start: a second ssod that was started by mistake must not overwrite the first one's state.
            self._register_shutdown_steps()
            self._start_loops()
            self._spawn(schema.retry_until_checked(self._stopping.set))
            if set_up is not None:
                if not self._endpoints.has_local_api:
                    raise ConfigurationRefused(f"another program has taken {self._config.local_api.listen}", next_step="try again")
                await set_up(self._config)
            await self._stopping.wait()
        if schema.error is not None:
            raise schema.error

    async def _start(self, schema: DatabaseSchemaCheck) -> None:
        ha, health = self._context.ha, self._context.node.health
        self._context.node.memory.set_problem(find_memory_problem(), log.warning)
        self._dispatcher.subscribe_to_commits()
        ha.ledger_store.load()
        self._server.refusals.load()
        await ha.keyring_store.load()  # first, because the keyring says which database this server may use
        self._server.clock_monitor.load()
        await self._server.copy.open()
        await schema.check_at_start()
        self._server.services.rights_monitor.subscribe()
        # Also without a keyring: a configured role needs none, and the sealed copy may open later.
        offline = self._server.services.offline
        self._context.policy.delay_first_load(lambda: offline.learn_withdrawals(is_restart=self._is_restart))
        await self._endpoints.start(self._config, self._server.certificate.loaded.server)
        # After a restart, local callers wait until this server has its keyring and the rights. Without the database, they would
        # wait in vain, and Pacemaker would take the silence for a dead ssod.
        do_callers_wait = self._is_restart and schema.is_checked
        if not do_callers_wait:
            await self._endpoints.serve_local_callers()
        self._spawn(self._run_systemd_watchdog())
        self._spawn(repeat_forever(self._server.services.rights_monitor.handle_news))
        try:
            async with asyncio.timeout(FIRST_SYNC_TIMEOUT):
                if do_callers_wait and await self._is_ready_without_master():
                    do_callers_wait = False
                    await self._endpoints.serve_local_callers()
                await self._ask_database_and_master()
                await self._load_rights_or_copy()
        except TimeoutError:
            log.warning("started without having reached database and master", after_seconds=FIRST_SYNC_TIMEOUT)
        except DatabaseUnavailable as error:  # the loops try again
            log.warning(f"started without the database: {error}")
        self._server.clock_monitor.observe()
        if do_callers_wait:
            await self._endpoints.serve_local_callers()
        self._notifier.report_ready(health.summary())
        log.info("started", version=__version__, server=self._config.server.name, health=health.summary())

    async def _ask_database_and_master(self) -> None:
        """Without a master, the first read of the rights waits for the other servers. So do not add that wait to this one."""
        fetcher = self._context.ha.fetcher
        refresh = spawn_background_task(fetcher.refresh())
        await asyncio.wait({refresh}, timeout=SLOW_MASTER_SECONDS)
        if not refresh.done() and fetcher.master_to_follow() is not None:
            await self._try_to_load_rights()
        await refresh

    async def _load_rights_or_copy(self) -> None:
        offline, policy = self._server.services.offline, self._context.policy
        had_database = not self._server.copy.is_database_lost
        await offline.step()
        if not policy.is_copied:
            await self._try_to_load_rights()
        if had_database and not policy.is_loaded():  # the database failed during the wait for the other servers
            await self._context.ha.node_sync.sync()
            await offline.step()

    async def _try_to_load_rights(self) -> None:
        with suppress(SsodError):
            await self._context.policy.reload()

    async def _is_ready_without_master(self) -> bool:
        """Whether this server can decrypt, and the database shows that the master is gone. Asking a dead host takes seconds."""
        node = self._context.node
        if node.keyring is None or await self._context.ha.node_sync.sync() is None:
            return False
        if node.state.master == node.state.server or not node.health.is_master_unconfirmed:
            return False
        await self._try_to_load_rights()
        return self._context.policy.is_loaded()

    def _start_loops(self) -> None:
        context, dispatcher = self._context, self._dispatcher
        database_poller = DatabasePoller(context.ha, context.policy, self._keyring_poller, context.database, dispatcher)
        for step in (database_poller.poll, self._keyring_poller.poll, dispatcher.listen, dispatcher.reload_access):
            self._spawn(repeat_forever(step))
        for loop in (
            *create_periodic_checks(self._resources, self._server, self._endpoints),
            *self._alert_monitor.background_loops(),
        ):
            self._spawn(loop)

    def _register_shutdown_steps(self) -> None:
        """These steps run from the last to the first. The resources are closed after them."""
        cleanup, ha = self._cleanup, self._context.ha
        cleanup.push_async_callback(self._server.peers.close)
        cleanup.push_async_callback(self._resources.checkpoint_audit_log)
        cleanup.push_async_callback(self._server.services.copy_follower.flush)
        cleanup.push_async_callback(ha.ledger_store.save)
        cleanup.push_async_callback(self._server.refusals.save)
        cleanup.push_async_callback(ha.lease.release)
        if ha.keyring_store.cache is not None:
            cleanup.push_async_callback(ha.keyring_store.cache.record_age)
        cleanup.push_async_callback(self._endpoints.stop)
        cleanup.push_async_callback(ha.followers.wait_informed_of_stop)
        cleanup.push_async_callback(self._endpoints.close_local_sockets)
        cleanup.callback(self._cancel_tasks)
        cleanup.callback(self._context.feed.close)
        cleanup.callback(self._context.node.mark_stopping)
        cleanup.push_async_callback(self._seal_if_becoming_standby)
        cleanup.callback(self._notifier.report_stopping)
        cleanup.callback(log.info, "stopping")

    def _spawn(self, coroutine: Coroutine[None, None, None]) -> None:
        """Start a task that is cancelled when ssod stops."""
        task = asyncio.create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def _cancel_tasks(self) -> None:
        for task in self._tasks:
            task.cancel()

    def _apply_revocations(self) -> None:
        """Call this when the list of revoked certificates has changed. This server's own certificate may be on it."""
        revoked, cache = self._context.revocation_list.revoked_keys, self._context.ha.keyring_store.cache
        own = revoked.get(self._server.certificate.identity.key)
        self._context.node.certificate.set_revoked(own.revoked_at if own is not None else None)
        self._endpoints.api.disconnect_revoked(revoked)
        if own is not None and cache is not None:
            spawn_background_task(cache.destroy())

    async def _run_systemd_watchdog(self) -> None:
        """Report to systemd regularly that ssod is alive. If the event loop is blocked, this stops, and systemd restarts ssod."""
        interval = (self._notifier.watchdog_seconds or 30.0) / 3
        sent = ""
        while True:
            self._notifier.ping_watchdog()
            summary = self._context.node.health.summary()
            if summary != sent and self._notifier.report_status(summary):
                sent = summary
            await asyncio.sleep(interval)  # systemd expects a message at this interval

    async def _reopen_audit_log(self) -> None:
        """logrotate moves the log and then asks for a reload. So this must not depend on whether the configuration is valid."""
        try:
            await self._resources.audit.reopen()
        except OSError as error:
            log.error("the audit log cannot be opened again, so its lines still go to the old file", reason=str(error))

    async def _reload(self) -> None:
        """On SIGHUP, open the audit log again, and read the configuration. If a file has a mistake, keep the old settings."""
        async with self._reloading:
            self._notifier.report_reloading()
            await self._reopen_audit_log()
            try:
                config = await self._context.disk_executor(read_config_file, self._config_path)
                material = await self._context.disk_executor(tls.read_tls_material, config.tls)
            except (SsodError, OSError, ValueError) as error:
                reasons = getattr(error, "conditions", ()) or (str(error),)
                log.error("the reload is refused and nothing was changed", reasons=list(reasons))
            else:
                await self._seal_if_becoming_standby()
                await self._apply_config(config, material)
                log.info("reloaded")
            self._notifier.report_ready(self._context.node.health.summary())

    async def _seal_if_becoming_standby(self) -> None:
        """A plain server needs a restart to become a standby. Its memory may have the last keyring, so seal that first."""
        if self._config.server.may_become_master:
            return
        disk = self._context.disk_executor
        try:
            config = await disk(read_config_file, self._config_path)
            if config.server.may_become_master:
                await self._context.ha.keyring_store.start_sealed_copy(await disk(open_sealed_copy, config))
            else:
                await self._context.ha.keyring_store.stop_sealed_copy()
        except (SsodError, OSError, ValueError) as error:  # for example, systemd hands over a new sealing key only at a start
            log.warning("the keyring stays only in memory", reason=str(error))

    async def _apply_config(self, config: Config, material: tls.TlsMaterial) -> None:
        changed = [section for section in Config.__struct_fields__ if getattr(config, section) != getattr(self._config, section)]
        if need_restart := [section for section in changed if section not in RELOADABLE_CONFIG_SECTIONS]:
            log.warning("these parts of the configuration need a restart", parts=need_restart)
        _log_config_warnings(config)
        self._server.certificate.replace(config.tls, material)
        self._context.ssod_certificates.configure(config.tls.server_keys, material.server_keys)
        self._apply_revocations()
        self._context.policy.set_configured_grants(config.grants)
        self._dispatcher.invalidate_access()
        self._context.node.configure(create_node_settings(self._config.server, config.master))
        await self._server.peers.replace_connections()
        await self._endpoints.api.reload_tls(material.server)
        await self._context.ha.heartbeat.force_report()
        await self._keyring_poller.set_refresh_interval(config.master.refresh_interval)


def _log_config_warnings(config: Config) -> None:
    if warnings := find_config_warnings(config):
        log.warning("the configuration has mistakes", reasons=warnings)


def _serve(
    path: str, notifier: SystemdNotifier, sockets: SocketStore, set_up: Callable[[Config], Awaitable[None]] | None = None
) -> None:
    config = read_config_file(path)
    _log_config_warnings(config)

    async def serve() -> None:
        await Daemon(config, path, notifier, sockets).run(set_up)

    # Exclude the imported modules from garbage collection. A full collection blocks all requests: for 50 ms with the modules, and
    # for 13 ms without them.
    gc.freeze()
    uvloop.run(serve())


def _exit_at_once(code: int) -> NoReturn:
    """A normal exit would wait for threads, which may hang because the database does not answer."""
    sys.stderr.flush()
    os._exit(code)


def main() -> None:
    parser = argparse.ArgumentParser(prog="ssod", description="Holdfast's SSO server")
    source = parser.add_mutually_exclusive_group()
    source.add_argument("--config", default="/etc/ssod/ssod.toml")
    source.add_argument(
        "--dev",
        nargs="?",
        const="",
        metavar="DIRECTORY",
        help="start a server for development, for the present user. Without a directory, it leaves nothing behind",
    )
    parser.add_argument("--version", action="version", version=__version__)
    arguments = parser.parse_args()
    log.quiet_library_logs()
    os.umask(0o077)
    protect_memory()
    share_one_heap()
    notifier = SystemdNotifier()
    sockets = SocketStore(notifier)
    refuse_interrupted_requests(sockets)  # first, because the start may fail
    try:
        if arguments.dev is None:
            _serve(arguments.config, notifier, sockets)
        else:
            from ssod.dev import files, setup  # a real server does not load them

            with files.open_directory(arguments.dev) as path:
                _serve(str(path), notifier, sockets, setup.set_up)
        _exit_at_once(0)
    except (SsodError, OSError) as error:
        conditions = getattr(error, "conditions", ())
        log.error(str(error), next=getattr(error, "next_step", None), conditions=list(conditions))
        sockets.release_all()
        _exit_at_once(2)
    except KeyboardInterrupt:  # before the event loop handles the signal
        sys.exit(130)
    finally:
        sockets.release_all()  # `_exit_at_once` skips this


if __name__ == "__main__":
    main()
