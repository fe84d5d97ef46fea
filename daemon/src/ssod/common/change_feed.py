"""After a change of the SSO database, drops outdated copies of its values, and wakes the requests that wait for a change.

daemon/change_dispatcher.py receives the changes from the database. While it has no connection, any copy may be outdated.
"""

import asyncio
from collections import deque
from collections.abc import Callable, Sequence
from typing import NamedTuple, Protocol

from ssod.db.changes import Change

# A client that has missed more changes than this must read everything again.
MAX_CHANGES_IN_HISTORY = 10_000


class ChangeSubscriber(Protocol):
    """A cache of values from the database. The feed tells it what has changed."""

    def invalidate(self, change: Change) -> None:
        """Drop the values that this change is about."""

    def on_connected(self) -> None:
        """From now on, every change is reported. Values that were cached before may be outdated."""

    def on_disconnected(self) -> None:
        """From now on, changes may be missed."""


class ChangesSince(NamedTuple):
    """The changes since a cursor. If `lost` is true, some may be missing, and the caller must read everything again."""

    cursor: str
    changes: list[Change]
    lost: bool


class ChangeFeed:
    """A *cursor* is a position in the list of changes, from which a client can continue. Use a feed only in the event loop's
    thread.
    """

    def __init__(self, new_session_id: Callable[[], str]) -> None:
        """`new_session_id` returns a new random name at each call. Each cursor begins with such a name. So a cursor from another
        server, or from before a lost connection, can be recognized.
        """
        self._new_session_id = new_session_id
        self._session = new_session_id()
        self._history: deque[Change] = deque(maxlen=MAX_CHANGES_IN_HISTORY)
        self._subscribers: list[ChangeSubscriber] = []
        self._waiters: dict[str, set[asyncio.Future[None]]] = {}
        self._number = 0
        self._closed = False
        self.is_connected = False
        # This number rises with each change. Data that was read at a lower number may be outdated.
        self.generation = 0

    def subscribe(self, subscriber: ChangeSubscriber) -> None:
        self._subscribers.append(subscriber)

    def mark_connected(self) -> None:
        """From now on, every change is received."""
        self.is_connected = True
        self._session, self._number = self._new_session_id(), 0
        self._history.clear()
        for subscriber in self._subscribers:
            subscriber.on_connected()
        self.wake()

    def mark_disconnected(self) -> None:
        """From now on, changes may be missed, until the next call of `mark_connected`."""
        self.is_connected = False
        for subscriber in self._subscribers:
            subscriber.on_disconnected()
        self.wake()

    def invalidate(self, changes: Sequence[Change]) -> None:
        """Drop outdated copies after a change by this server. `publish` wakes the waiting requests later."""
        for change in changes:
            for subscriber in self._subscribers:
                subscriber.invalidate(change)

    def publish(self, changes: Sequence[Change]) -> None:
        self.invalidate(changes)
        self._history.extend(map(Change._make, changes))  # without their transactions, they need half the memory
        self._number += len(changes)
        for application in {change.application for change in changes}:
            # A change without an application is about all applications.
            self.wake(application or None)

    def wake(self, application: str | None = None) -> None:
        """Wake the requests that wait for a change of this application, and those that wait for any change. Without `application`,
        wake all waiting requests.
        """
        self.generation += 1
        for key in list(self._waiters) if application is None else (application, ""):
            for waiter in self._waiters.pop(key, ()):
                if not waiter.done():
                    waiter.set_result(None)

    def close(self) -> None:
        """Answer all waiting requests, and let no request wait from now on."""
        self._closed = True
        self.wake()

    @property
    def cursor(self) -> str:
        return f"{self._session}-{self._number}"

    def changes_since(self, cursor: str) -> ChangesSince:
        """The changes since this cursor."""
        session, _unused, number = cursor.rpartition("-")
        missed = self._number - int(number) if number.isascii() and number.isdigit() and len(number) < 20 else -1
        if not self.is_connected or session != self._session or not 0 <= missed <= len(self._history):
            return ChangesSince(self.cursor, [], lost=True)
        changes = [self._history[index] for index in range(-missed, 0)]
        return ChangesSince(self.cursor, list(dict.fromkeys(changes)), lost=False)

    async def wait(self, application: str, since: int, seconds: float) -> bool:
        """Wait for a change of the application ("" for any) after the moment `since`. Returns False if none comes in `seconds`."""
        if self._closed or seconds <= 0:
            return False
        if since != self.generation:
            return True
        waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiters.setdefault(application, set()).add(waiter)
        try:
            async with asyncio.timeout(seconds):
                await waiter
            return not self._closed
        except TimeoutError:
            return False
        finally:
            waiters = self._waiters.get(application)
            if waiters is not None:
                waiters.discard(waiter)
                if not waiters:
                    del self._waiters[application]
