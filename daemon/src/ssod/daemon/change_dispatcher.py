"""Receives the notifications of changes from the SSO database, and passes them to the other parts of ssod. If the connection is
lost, logs that and connects again.
"""

import asyncio
import time

from ssod.access.policy_cache import PolicyCache
from ssod.common.change_feed import ChangeFeed
from ssod.common.executor import BlockingExecutor
from ssod.db.change_listener import (
    LISTENER_HEARTBEAT_INTERVAL,
    SQLITE_CHANGE_POLL_INTERVAL,
    ChangeListener,
    ChangesMissed,
    open_change_listener,
)
from ssod.db.changes import Change, TransactionChanges
from ssod.db.database import Database
from ssod.errors import DatabaseUnavailable
from ssod.system import log

# After an error of the database, wait at least this long before the next attempt (seconds).
DATABASE_RETRY_DELAY = 0.5

# After a change of one of these kinds, access rights must be read again.
_ACCESS_CHANGE_KINDS = frozenset({"application", "role", "sso", "certificate"})
# After a change of one of these kinds, DatabasePoller must read the database.
_ENVIRONMENT_CHANGE_KINDS = frozenset({"environment", "certificate"})


class ChangeDispatcher:
    def __init__(
        self,
        database: Database,
        feed: ChangeFeed,
        policy: PolicyCache,
        executor: BlockingExecutor,
        environment_changed: asyncio.Event,
    ) -> None:
        """Do not use `executor` for anything else. Its thread may be blocked for a while if the host of the database is gone."""
        self._database = database
        self._feed = feed
        self._policy = policy
        self._executor = executor
        self.environment_changed = environment_changed
        self._listener: ChangeListener | None = None
        self._disconnected = asyncio.Event()
        self._access_outdated = asyncio.Event()
        # The applications whose access rights must be read again. None means all.
        self._changed_applications: set[str] | None = set()
        self._reachable = asyncio.Event()
        self._reachable.set()

    @property
    def is_listening(self) -> bool:
        return self._feed.is_connected

    def subscribe_to_commits(self) -> None:
        """From now on, when this process makes a change, drop outdated copies at once, without waiting for the notification from
        the database. Call this in the event loop.
        """
        loop = asyncio.get_running_loop()
        self._database.subscribe_to_commits(lambda changes: loop.call_soon_threadsafe(self._on_local_commit, changes))

    def set_database_reachable(self, *, reachable: bool) -> None:
        """DatabasePoller calls this after each of its reads."""
        if reachable:
            self._reachable.set()
        else:
            self._reachable.clear()
            if self._database.is_outdated:  # its silence does not show that a value is current
                self._disconnected.set()

    async def _wait_before_retry(self) -> None:
        """Wait before the next attempt. While the database is lost, only DatabasePoller tries to connect, because each attempt
        takes CPU time from a database that is recovering.
        """
        await asyncio.sleep(DATABASE_RETRY_DELAY)
        await self._reachable.wait()

    async def listen(self) -> None:
        if self._database.is_outdated:
            await self._wait_before_retry()
            return
        try:
            listener = await self._executor(open_change_listener, self._database)
        except DatabaseUnavailable:
            await self._wait_before_retry()
            return
        self._listener, opened_at = listener, time.monotonic()
        self._disconnected.clear()
        try:
            self._resynchronize()
            await self._receive_forever(listener)
        except DatabaseUnavailable as error:
            log.info(f"change notifications of the SSO database have stopped: {error}")
        finally:
            self._listener = None
            self._mark_disconnected()
            listener.close()
        if time.monotonic() - opened_at < DATABASE_RETRY_DELAY:  # something may end each connection at once
            await asyncio.sleep(DATABASE_RETRY_DELAY)

    async def _receive_forever(self, listener: ChangeListener) -> None:
        loop, descriptor = asyncio.get_running_loop(), listener.descriptor()
        if descriptor is None:
            while True:
                await self._executor(listener.poll)
                self._receive(listener)
                await asyncio.sleep(SQLITE_CHANGE_POLL_INTERVAL)
        loop.add_reader(descriptor, self._receive, listener)
        try:
            while not self._disconnected.is_set():
                try:
                    async with asyncio.timeout(LISTENER_HEARTBEAT_INTERVAL):
                        await self._disconnected.wait()
                except TimeoutError:
                    self._receive(listener)  # the answer may have come while this process was stalled
                    listener.send_heartbeat()
        except ChangesMissed as error:
            self._on_missed_changes(listener, error)
        finally:
            loop.remove_reader(descriptor)

    def _resynchronize(self) -> None:
        self._feed.mark_connected()
        self.invalidate_access()
        self.environment_changed.set()

    def invalidate_access(self) -> None:
        """Read all access rights again, even if no change was announced."""
        self._mark_access_outdated(None)

    def _mark_access_outdated(self, names: set[str] | None) -> None:
        self._changed_applications = (
            None if names is None or self._changed_applications is None else self._changed_applications | names
        )
        self._access_outdated.set()

    def _mark_disconnected(self) -> None:
        self._feed.mark_disconnected()
        self.environment_changed.set()

    def _receive(self, listener: ChangeListener) -> None:
        if self._disconnected.is_set():
            return  # the connection counts as lost, so ignore data that still arrives
        try:
            self._dispatch(listener.receive())
        except ChangesMissed as error:
            self._on_missed_changes(listener, error)

    def _on_local_commit(self, announced: TransactionChanges) -> None:
        # Drop outdated copies before the caller gets the answer to a change, so that the caller can read the new value. Waiting
        # requests learn of the change when the database announces it.
        self._feed.invalidate(announced.changes)
        listener = self._listener
        if listener is None:
            return
        try:
            self._dispatch(listener.on_local_commit(announced))
        except ChangesMissed as error:
            self._on_missed_changes(listener, error)

    def _dispatch(self, changes: list[Change]) -> None:
        data_changes = [change for change in changes if change.kind != "environment"]
        if any(change.kind in _ENVIRONMENT_CHANGE_KINDS for change in changes):
            self.environment_changed.set()
        if not data_changes:
            return
        self._feed.publish(data_changes)
        if any(change.kind in _ACCESS_CHANGE_KINDS for change in data_changes):
            self._mark_access_outdated({change.application for change in data_changes if change.kind == "application"})

    def _on_missed_changes(self, listener: ChangeListener, error: ChangesMissed) -> None:
        if listener.descriptor() is None:
            self._resynchronize()  # SQLite: there is no connection to open again, so only read everything again
            return
        log.info(f"change notifications of the SSO database have stopped: {error}")
        self._mark_disconnected()
        self._disconnected.set()

    async def reload_access(self) -> None:
        """Wait until access rights have changed, read them again, and wake the requests that wait for a change."""
        await self._access_outdated.wait()
        self._access_outdated.clear()
        changed, self._changed_applications = self._changed_applications, set()
        try:
            await self._policy.reload(changed)
        except BaseException as error:
            self._mark_access_outdated(changed)  # try again soon, because somebody may have lost a role
            if not isinstance(error, DatabaseUnavailable):
                raise
            await self._wait_before_retry()
            return
        self._feed.wake()
