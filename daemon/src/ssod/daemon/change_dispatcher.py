"""Receives the notifications of changes from the SSO database, and passes them to the other parts of ssod. If the connection is
lost, logs that and connects again.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from ssod.access.authorizer import Authority
from ssod.common.change_feed import Feed
from ssod.common.executor import Offload
from ssod.db.change_listener import LOOK_PAUSE, Line, LineLost, open_line
from ssod.db.changes import Announced, Change
from ssod.db.environment import Database
from ssod.errors import DatabaseUnavailable

# After an error of the database, wait at least this long before the next attempt (seconds).
LISTEN_PAUSE = 0.5

# After a change of one of these kinds, access rights must be read again.
_AUTHORITY = frozenset({"application", "role", "sso", "certificate"})
# After a change of one of these kinds, the watcher must read the database.
_WATCHED = frozenset({"environment", "certificate"})


class Listener:
    def __init__(
        self, database: Database, feed: Feed, authority: Authority, offload: Offload, inform: Callable[[str], None]
    ) -> None:
        """Do not use `offload` for anything else. Its thread may be blocked for a while if the host of the database is gone."""
        self._database = database
        self._feed = feed
        self._authority = authority
        self._offload = offload
        self._inform = inform
        self._line: Line | None = None
        self._lost = asyncio.Event()
        self._outdated = asyncio.Event()
        # The applications whose access rights must be read again. None means all.
        self._changed: set[str] | None = set()
        # Set when the master, its secrets, the enrolled servers or the revocations may have changed. The watcher
        # (daemon/loops.py) then reads the database.
        self.environment = asyncio.Event()
        self._reachable = asyncio.Event()
        self._reachable.set()

    @property
    def hears(self) -> bool:
        return self._feed.hears

    def attach(self) -> None:
        """From now on, when this process makes a change, drop outdated copies at once, without waiting for the notification from
        the database. Call this in the event loop.
        """
        loop = asyncio.get_running_loop()

        def hear(announced: Announced) -> None:
            loop.call_soon_threadsafe(self._own, announced)

        self._database.hear = hear

    def close(self) -> None:
        self._offload.close()

    def note_database(self, *, reachable: bool) -> None:
        """The watcher calls this after each of its reads."""
        if reachable:
            self._reachable.set()
        else:
            self._reachable.clear()

    async def _pause(self) -> None:
        """Wait before the next attempt. While the database is lost, only the watcher tries to connect, because each attempt takes
        CPU time from a database that is recovering.
        """
        await asyncio.sleep(LISTEN_PAUSE)
        await self._reachable.wait()

    async def once(self) -> None:
        try:
            line = await self._offload(open_line, self._database)
        except DatabaseUnavailable:
            await self._pause()
            return
        self._line = line
        self._lost.clear()
        try:
            self._begin()
            await self._listen(line)
        except DatabaseUnavailable as error:
            self._inform(f"the SSO database does not tell of changes any more: {error}")
        finally:
            self._line = None
            self._lose()
            line.close()

    async def _listen(self, line: Line) -> None:
        loop, descriptor = asyncio.get_running_loop(), line.descriptor()
        if descriptor is None:
            while True:
                await self._offload(line.look)
                self._hear(line)
                await asyncio.sleep(LOOK_PAUSE)
        loop.add_reader(descriptor, self._hear, line)
        try:
            await self._lost.wait()
        finally:
            loop.remove_reader(descriptor)

    def _begin(self) -> None:
        self._feed.begin()
        self.read_anew()
        self.environment.set()

    def read_anew(self) -> None:
        """Read all access rights again, even if no change was announced."""
        self._outdate(None)

    def _outdate(self, names: set[str] | None) -> None:
        self._changed = None if names is None or self._changed is None else self._changed | names
        self._outdated.set()

    def _lose(self) -> None:
        self._feed.lose()
        self.environment.set()

    def _hear(self, line: Line) -> None:
        if self._lost.is_set():
            return  # the connection counts as lost, so ignore data that still arrives
        try:
            self._take(line.hear())
        except LineLost as error:
            self._missed(line, error)

    def _own(self, announced: Announced) -> None:
        # Drop outdated copies before the caller gets the answer to a change, so that the caller can read the new value. Waiting
        # requests learn of the change when the database announces it.
        self._feed.void(announced.changes)
        line = self._line
        if line is None:
            return
        try:
            self._take(line.own(announced))
        except LineLost as error:
            self._missed(line, error)

    def _take(self, changes: list[Change]) -> None:
        kept = [change for change in changes if change.kind != "environment"]
        if any(change.kind in _WATCHED for change in changes):
            self.environment.set()
        if not kept:
            return
        self._feed.hear(kept)
        if any(change.kind in _AUTHORITY for change in kept):
            self._outdate({change.application for change in kept if change.kind == "application"})

    def _missed(self, line: Line, error: LineLost) -> None:
        if line.descriptor() is None:
            self._begin()  # SQLite: there is no connection to open again, so only read everything again
            return
        self._inform(f"the SSO database does not tell of changes any more: {error}")
        self._lose()
        self._lost.set()

    async def keep_authority(self) -> None:
        """Wait until access rights have changed, read them again, and wake the requests that wait for a change."""
        await self._outdated.wait()
        self._outdated.clear()
        changed, self._changed = self._changed, set()
        try:
            await self._authority.reload(changed)
        except BaseException as error:
            self._outdate(changed)  # try again soon, because somebody may have lost a role
            if not isinstance(error, DatabaseUnavailable):
                raise
            await self._pause()
            return
        self._feed.wake()
