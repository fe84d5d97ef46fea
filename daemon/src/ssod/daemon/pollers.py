"""Keeps this server up to date: polls the database, and asks the master for a newer keyring."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from contextlib import suppress

from ssod.access.policy_cache import PolicyCache
from ssod.core.ha.events import RefreshIntervalChanged
from ssod.core.ha.state import Mastership
from ssod.daemon.change_dispatcher import ChangeDispatcher
from ssod.db.database import Database
from ssod.db.records import Environment, ServerRecord
from ssod.errors import DatabaseUnavailable
from ssod.node.ha.services import HaServices

# Seconds between two reads of the database. A master reads often, because it also confirms its mastership. If all servers
# read so often, they would overload the database. DB_POLL_INTERVAL_LISTENING is for a server that is connected to the master and
# gets notifications of changes from the database. Such a server reads only in case it has missed a notification.
DB_POLL_INTERVAL_MASTER = 2.0
DB_POLL_INTERVAL_ATTACHED = 5.0
DB_POLL_INTERVAL_LISTENING = 20.0
POLL_INTERVAL_DETACHED = 1.0
# Seconds between two attempts to read the database while it is lost. Servers that can become the master try more often than
# others. If all servers tried so often, they would overload a database that is starting.
DB_RECONNECT_INTERVAL_STANDBY = 0.25
DB_RECONNECT_INTERVAL = 0.75
# If a read of the database takes longer than this (seconds), its connection may be dead. Then begin another read on a new
# connection, and use the answer that comes first. A database that is known to be slow gets twice its usual time.
DB_READ_TIMEOUT = 1.5
DB_READ_TIMEOUT_RECONNECTING = 0.5
MAX_CONCURRENT_DB_POLLS = 4
# If a later read has overtaken a read, the earlier one gets this much more time before its connection counts as dead (seconds).
OVERTAKEN_READ_GRACE = 2.0
# While DatabasePoller waits, it checks this often whether the state of this server has changed (seconds).
NODE_STATE_CHECK_INTERVAL = 0.5
# After this many polls in a row that have ended early and brought nothing new, KeyringPoller pauses before each further one.
MAX_FRUITLESS_POLLS = 5


class DatabasePoller:
    """Reads the database regularly, and after each change that it announces. Tells `keyring_poller` if there is a new master."""

    def __init__(
        self,
        ha: HaServices,
        policy: PolicyCache,
        keyring_poller: KeyringPoller,
        database: Database,
        dispatcher: ChangeDispatcher,
    ) -> None:
        self._ha = ha
        self._database = database
        self._dispatcher = dispatcher
        self._reads: dict[asyncio.Task[Environment | None], float] = {}
        self._policy = policy
        self._keyring_poller = keyring_poller

    async def poll(self) -> None:
        self._dispatcher.environment_changed.clear()
        reachable = await self._read_database()
        self._dispatcher.set_database_reachable(reachable=reachable)
        if reachable and not self._dispatcher.is_listening:
            with suppress(DatabaseUnavailable):  # the next read reports it
                await self._policy.reload()
        # Other tasks change the state too. If one makes this server the master, the next read must come in time to confirm that.
        started = time.monotonic()
        self._keyring_poller.switch_if_master_changed()
        while (left := self._seconds_until_due(started)) > 0 and not self._dispatcher.environment_changed.is_set():
            with suppress(TimeoutError):
                async with asyncio.timeout(min(left, NODE_STATE_CHECK_INTERVAL)):
                    await self._dispatcher.environment_changed.wait()
            self._keyring_poller.switch_if_master_changed()

    def _seconds_until_due(self, last_read_ended: float) -> float:
        node, interval, waited = self._ha.node, POLL_INTERVAL_DETACHED, time.monotonic() - last_read_ended
        if node.is_attached:
            interval = DB_POLL_INTERVAL_LISTENING if self._dispatcher.is_listening else DB_POLL_INTERVAL_ATTACHED
        if node.state.database_error is not None:
            interval = DB_RECONNECT_INTERVAL_STANDBY if node.settings.may_become_master else DB_RECONNECT_INTERVAL
        elif node.state.mastership is Mastership.ACTIVE and node.state.last_seen is not None:
            # The lease runs from the beginning of the last confirmation, however long that took.
            interval, waited = DB_POLL_INTERVAL_MASTER, max(waited, node.clock.monotonic() - node.state.last_seen.monotonic)
        return min(interval, node.state.refresh_interval) - waited

    async def _read_database(self) -> bool:
        """Read the database, and return whether it has answered. If a read hangs, begin another one, and use the first answer."""
        lost = self._ha.node.state.database_error is not None
        # Reads of an earlier call may have ended since. Their results are too old to answer this one.
        for read in [read for read in self._reads if read.done()]:
            del self._reads[read]
            read.result()  # if the read failed with an unexpected exception, raise it here
        times, is_retry = self._database.response_times, False
        while True:
            if len(self._reads) < MAX_CONCURRENT_DB_POLLS:
                self._reads[asyncio.create_task(self._ha.node_sync.sync(is_retry=is_retry))] = time.monotonic()
            timeout = max(
                DB_READ_TIMEOUT_RECONNECTING if lost else DB_READ_TIMEOUT, 2 * (times.usual("read") + times.usual("lease"))
            )
            waits_since = time.monotonic()
            done, _unused = await asyncio.wait(self._reads, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
            ended = {read: self._reads.pop(read) for read in done}
            answered = [started for read, started in ended.items() if read.result() is not None]
            if answered:
                if overtaken := [read for read, started in self._reads.items() if started < max(answered)]:
                    grace = max(OVERTAKEN_READ_GRACE, timeout)
                    asyncio.get_running_loop().call_later(grace, self._close_if_hanging, overtaken, max(answered))
                return True
            if done:
                return False
            self._database.close_idle_connections(waits_since)
            is_retry = True

    def _close_if_hanging(self, overtaken: list[asyncio.Task[Environment | None]], before: float) -> None:
        """An overtaken read may have been only slow. It may also be waiting for another server, or for the disk."""
        if not all(read.done() for read in overtaken) and self._database.has_open_transaction(before):
            self._database.close_connections(before)


class KeyringPoller:
    """Asks the master for a newer keyring, again and again."""

    def __init__(self, ha: HaServices, jitter: Callable[[], float]) -> None:
        self._ha = ha
        self._jitter = jitter
        self._target: ServerRecord | None = None
        self._target_changed = asyncio.Event()
        self._fruitless_polls = 0

    def switch_if_master_changed(self) -> None:
        """If there is a new master, stop waiting for an answer of the earlier one."""
        if self._name_and_address(self._ha.fetcher.master_to_follow()) != self._name_and_address(self._target):
            self._target_changed.set()

    async def set_refresh_interval(self, seconds: float) -> None:
        if seconds != self._ha.node.state.refresh_interval:
            # First get a new answer from the master. If `seconds` is less than before, the last answer may be too old, and this
            # server would count as detached.
            await self._ha.fetcher.refresh()
            self._ha.node.apply_event(RefreshIntervalChanged(seconds))
            self._target_changed.set()

    @staticmethod
    def _name_and_address(server: ServerRecord | None) -> tuple[str, str] | None:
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
        started, known = time.monotonic(), self._known()
        polling = asyncio.create_task(self._ha.fetcher.fetch(self._target, wait))
        retargeted = asyncio.create_task(self._target_changed.wait())
        try:
            await asyncio.wait({polling, retargeted}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for task in (polling, retargeted):
                task.cancel()
        if not polling.done() or polling.cancelled():
            await asyncio.gather(polling, return_exceptions=True)
            return
        if polling.result() and wait:
            await self._ha.heartbeat.force_report()
        # If a long poll has failed, perhaps only the connection was lost: ask again at once, and after that every second.
        is_detached = not (polling.result() or wait)
        is_early = time.monotonic() - started < min(interval / 2, POLL_INTERVAL_DETACHED)
        self._fruitless_polls = self._fruitless_polls + 1 if is_early and not is_detached and self._known() == known else 0
        if is_detached or self._fruitless_polls >= MAX_FRUITLESS_POLLS:
            with suppress(TimeoutError):
                async with asyncio.timeout(POLL_INTERVAL_DETACHED):
                    await self._target_changed.wait()

    def _known(self) -> tuple[str | None, str]:
        node = self._ha.node
        return node.keyring.etag if node.keyring is not None else None, node.ledger.digest
