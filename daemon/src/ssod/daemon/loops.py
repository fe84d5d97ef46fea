"""Repeats the regular checks of a server. The watcher reads the database, and the follower asks the master for a newer keyring."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress

from ssod.access.authorizer import Authorizer
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import Audit
from ssod.core.ha.events import RefreshIntervalChanged
from ssod.core.ha.state import Mastership
from ssod.daemon.change_dispatcher import ChangeDispatcher
from ssod.db.environment import Database
from ssod.db.records import Environment, ServerRecord
from ssod.errors import DatabaseUnavailable, SsodError
from ssod.failover.auto_takeover import AutoTakeover
from ssod.node.sealed_cache import WRITE_INTERVAL, SealedCache
from ssod.node.services import HaServices
from ssod.rotation.progress import ReEncryptionCounter
from ssod.system import audit_barrier

# Seconds between two reads of the database. A master reads often, because it also confirms its mastership. If all servers
# read so often, they would overload the database. WATCH_TOLD is for a server that is connected to the master and gets
# notifications of changes from the database. Such a server reads only in case it has missed a notification.
POLL_INTERVAL_MASTER = 2.0
POLL_INTERVAL_ATTACHED = 5.0
POLL_INTERVAL_LISTENING = 20.0
POLL_INTERVAL_DETACHED = 1.0
# Seconds between two attempts to read the database while it is lost. Servers that can become the master try more often than
# others. If all servers tried so often, they would overload a database that is starting.
RECONNECT_INTERVAL_STANDBY = 0.25
RECONNECT_INTERVAL = 0.75
# If a read of the database takes longer than this (seconds), its connection may be dead. Then begin another read on a new
# connection, and use the answer that comes first.
READ_TIMEOUT = 1.5
READ_TIMEOUT_RECONNECTING = 0.5
MAX_CONCURRENT_READS = 4
# While the watcher waits, it checks this often whether the state of this server has changed (seconds).
STATE_CHECK_INTERVAL = 0.5
# Seconds between two checks whether this server must ask others for their ledgers.
LEDGER_SYNC_INTERVAL = 1.0
# Seconds between two checks whether the cluster lets this server act as the master. Without a cluster, the checks are rare.
# They still run, because a reload of the configuration may add a cluster.
MANDATE_INTERVAL = 0.25
MANDATE_INTERVAL_NO_CLUSTER = 5.0
# Every ANCHOR_PAUSE seconds, ssod records which line of the audit log is the last. If somebody removes lines that are newer than
# the recorded line, there is no warning.
CHECKPOINT_INTERVAL = 30.0
# Warn if it takes longer than this (seconds) to sync the audit log to the disk. No request waits for the sync.
CHECKPOINT_TIMEOUT = 5.0
# Seconds between two checks whether the log can be written. Each request for the status also checks this.
AUDIT_CHECK_INTERVAL = 5.0
# Seconds between two checks whether the unix sockets are still there.
SOCKET_CHECK_INTERVAL = 5.0
# Seconds between two counts of the values that a rotation must still re-encrypt.
RECOUNT_INTERVAL = 60.0
# Seconds between two checks of the sealed copy. Without a copy, a standby would have no keyring after a restart.
SEAL_CHECK_INTERVAL = 15.0


async def forever(work: Callable[[], Awaitable[None]], failed: Callable[[BaseException], None], pause: float) -> None:
    """Repeat `work` forever. An unexpected exception is logged, and does not end the loop."""
    while True:
        audit_barrier.begin()
        try:
            await work()
        except asyncio.CancelledError:
            raise
        except Exception as error:
            failed(error)
            await asyncio.sleep(pause)  # if the exception comes back at once, do not use all of the CPU


class Warden:
    """Checks regularly whether the cluster still lets this server act as the master. This mandate is a file, which the cluster
    creates and removes.
    """

    def __init__(self, ha: HaServices) -> None:
        self._ha = ha
        self._checking: asyncio.Task[None] | None = None

    async def once(self) -> None:
        node = self._ha.node
        node.step_down_if_unmandated()
        # `mind_mandate` reads the database, which may take long. So run it in the background, and continue to check the file.
        if self._checking is not None and self._checking.done():
            checked, self._checking = self._checking, None
            checked.result()  # if the task failed with an unexpected exception, raise it here
        if self._checking is None:
            self._checking = asyncio.create_task(self._ha.node_sync.handle_mandate_change())
        await asyncio.sleep(MANDATE_INTERVAL if node.settings.mandate.managed_by == "cluster" else MANDATE_INTERVAL_NO_CLUSTER)


class Anchors:
    """Regularly records the last line of the audit log, on this host and in the database, to find missing lines."""

    def __init__(self, ha: HaServices, anchor: Callable[[], None], disk: BlockingExecutor, warn: Callable[[str], None]) -> None:
        self._ha = ha
        self._anchor = anchor
        self._disk = disk
        self._warn = warn

    async def once(self) -> None:
        await self.keep()
        await self._ha.heartbeat.report_audit_head()
        await asyncio.sleep(CHECKPOINT_INTERVAL)

    async def keep(self) -> None:
        try:
            await self._disk(self._anchor)
        except (SsodError, OSError) as error:
            self._warn(f"where the audit log ends cannot be kept: {getattr(error, 'strerror', None) or error}")


class LogKeeper:
    """Regularly checks whether the audit log can be written, even if there are no requests."""

    def __init__(self, audit: Audit) -> None:
        self._audit = audit

    async def once(self) -> None:
        await self._audit.check()
        await asyncio.sleep(AUDIT_CHECK_INTERVAL)


class SocketKeeper:
    """Regularly checks the unix sockets. If somebody has deleted the file of a socket, programs on this host cannot connect, so
    this opens the socket again.
    """

    def __init__(self, reopen: Sequence[Callable[[], Awaitable[bool]]], warn: Callable[[str], None]) -> None:
        self._reopen = reopen
        self._warn = warn
        self._problem = ""

    async def once(self) -> None:
        problem = ""
        for reopen in self._reopen:
            try:
                if await reopen():
                    self._warn("the file of a unix socket was deleted: the socket is open again")
            except OSError as error:
                problem = f"programs on this host cannot connect: a unix socket was deleted, and cannot be opened again: {error}"
        if problem and problem != self._problem:
            self._warn(problem)
        self._problem = problem
        await asyncio.sleep(SOCKET_CHECK_INTERVAL)


class CacheKeeper:
    """Regularly records how long this server has used its sealed cache without the master. This time is limited."""

    def __init__(self, cache: SealedCache) -> None:
        self._cache = cache

    async def once(self) -> None:
        await self._cache.record_age()
        await asyncio.sleep(min(WRITE_INTERVAL, self._cache.max_age / 10))


class SealKeeper:
    """Regularly checks whether the sealed copy of the keyring is still on the disk."""

    def __init__(self, ha: HaServices) -> None:
        self._ha = ha

    async def once(self) -> None:
        await self._ha.keyring_store.check_sealed_copy()
        await asyncio.sleep(SEAL_CHECK_INTERVAL)


class LedgerSyncLoop:
    """After a rollback, asks the other servers for what this one lacks."""

    def __init__(self, ha: HaServices) -> None:
        self._ha = ha

    async def once(self) -> None:
        await self._ha.ledger_sync.retry_if_incomplete()
        await asyncio.sleep(LEDGER_SYNC_INTERVAL)


class TallyKeeper:
    """If this server is the master, regularly counts the values that a rotation must still re-encrypt. A new master does not
    know the number yet, so it counts without waiting for TALLY_PAUSE.
    """

    def __init__(self, tally: ReEncryptionCounter) -> None:
        self._tally = tally
        self._due = 0.0

    async def once(self) -> None:
        if self._tally.needs_count or time.monotonic() >= self._due:
            self._due = time.monotonic() + RECOUNT_INTERVAL
            with suppress(DatabaseUnavailable):  # the watcher reports this
                await self._tally.recount()
        # Use the interval of the watcher, because a new master should have the number soon.
        await asyncio.sleep(POLL_INTERVAL_MASTER)


class TakeoverKeeper:
    """On a standby, regularly checks whether the master is lost."""

    def __init__(self, takeovers: AutoTakeover) -> None:
        self._takeovers = takeovers

    async def once(self) -> None:
        await self._takeovers.check_master()
        await asyncio.sleep(self._takeovers.check_interval)


class DatabasePoller:
    """Reads the database regularly, and after each change that it announces. Tells the follower if there is a new master."""

    def __init__(
        self,
        ha: HaServices,
        authority: Authorizer,
        keyring_poller: KeyringPoller,
        database: Database,
        listener: ChangeDispatcher,
    ) -> None:
        self._ha = ha
        self._database = database
        self._listener = listener
        self._reads: dict[asyncio.Task[Environment | None], float] = {}
        self._authority = authority
        self._keyring_poller = keyring_poller

    async def poll(self) -> None:
        self._listener.environment_changed.clear()
        reachable = await self._read_database()
        self._listener.set_database_state(reachable=reachable)
        if reachable and not self._listener.is_listening:
            with suppress(DatabaseUnavailable):  # the next read reports it
                await self._authority.reload()
        # Other tasks change the state too. If one makes this server the master, the next read must come in time to confirm that.
        started = time.monotonic()
        self._keyring_poller.retarget()
        while (left := started + self._interval() - time.monotonic()) > 0 and not self._listener.environment_changed.is_set():
            with suppress(TimeoutError):
                async with asyncio.timeout(min(left, STATE_CHECK_INTERVAL)):
                    await self._listener.environment_changed.wait()
            self._keyring_poller.retarget()

    def _interval(self) -> float:
        node, pause = self._ha.node, POLL_INTERVAL_DETACHED
        if node.is_attached:
            pause = POLL_INTERVAL_LISTENING if self._listener.is_listening else POLL_INTERVAL_ATTACHED
        if node.mastership is Mastership.ACTIVE:
            pause = POLL_INTERVAL_MASTER
        if node.state.database_error is not None:
            pause = RECONNECT_INTERVAL_STANDBY if node.settings.may_become_master else RECONNECT_INTERVAL
        return min(pause, node.state.refresh_interval)

    async def _read_database(self) -> bool:
        """Read the database, and return whether it has answered. If a read hangs, begin another one, and use the first answer."""
        lost = self._ha.node.state.database_error is not None
        # Reads of an earlier call may have ended since. Their results are too old to answer this one.
        for read in [read for read in self._reads if read.done()]:
            del self._reads[read]
            read.result()  # if the read failed with an unexpected exception, raise it here
        while True:
            if len(self._reads) < MAX_CONCURRENT_READS:
                self._reads[asyncio.create_task(self._ha.node_sync.sync())] = time.monotonic()
            timeout = READ_TIMEOUT_RECONNECTING if lost else READ_TIMEOUT
            done, _ = await asyncio.wait(self._reads, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
            ended = {read: self._reads.pop(read) for read in done}
            answered = [started for read, started in ended.items() if read.result() is not None]
            if answered:
                if any(started < max(answered) for started in self._reads.values()):
                    # Close older connections: their reads hang, and will never get an answer.
                    self._database.close_connections(before=max(answered))
                return True
            if done:
                return False
            self._database.replace_connections()


class KeyringPoller:
    """Asks the master for a newer keyring, again and again."""

    def __init__(self, ha: HaServices, jitter: Callable[[], float]) -> None:
        self._ha = ha
        self._jitter = jitter
        self._target: ServerRecord | None = None
        self._target_changed = asyncio.Event()

    def retarget(self) -> None:
        """If there is a new master, stop waiting for an answer of the earlier one."""
        if self._identity(self._ha.fetcher.master_to_follow()) != self._identity(self._target):
            self._target_changed.set()

    async def set_refresh_interval(self, seconds: float) -> None:
        if seconds != self._ha.node.state.refresh_interval:
            # First get a new answer from the master. If `seconds` is less than before, the last answer may be too old, and this
            # server would count as detached.
            await self._ha.fetcher.refresh()
            self._ha.node.apply(RefreshIntervalChanged(seconds))
            self._target_changed.set()

    @staticmethod
    def _identity(server: ServerRecord | None) -> tuple[str, str] | None:
        return (server.name, server.address) if server else None

    async def poll(self) -> None:
        self._target_changed.clear()
        self._target = self._ha.fetcher.master_to_follow()
        if self._target is None:
            await self._target_changed.wait()
            return
        node = self._ha.node
        # Let a new master answer the first request at once, so that this server can soon encrypt again.
        interval = node.state.refresh_interval * self._jitter()
        wait = interval if node.is_attached and node.state.master == self._target.name else 0.0
        polling = asyncio.create_task(self._ha.fetcher.fetch(self._target, wait))
        moved = asyncio.create_task(self._target_changed.wait())
        try:
            await asyncio.wait({polling, moved}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for task in (polling, moved):
                task.cancel()
        if not polling.done() or polling.cancelled():
            await asyncio.gather(polling, return_exceptions=True)
            return
        if polling.result():
            if wait:
                await self._ha.heartbeat.force_report()
            return
        if wait:
            return  # perhaps only the connection was lost: ask again at once, and after that every second
        try:
            async with asyncio.timeout(POLL_INTERVAL_DETACHED):
                await self._target_changed.wait()
        except TimeoutError:
            pass
