"""Keeps copies of values from the database. They are *exact* (certainly current) while the database sends change notifications.
While the database is lost, `ssod` answers from the copies, and says how old they are.

Like the database, the cache has ciphertexts, and never plaintext.
"""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import Awaitable, Callable
from datetime import datetime
from typing import Generic, TypeVar

from ssod.common.change_feed import Feed
from ssod.common.ports import Clock
from ssod.db.changes import Change, Kind
from ssod.errors import Absent, DatabaseUnavailable

V = TypeVar("V")

# The application, and all names on which the value depends. The application is "" if the caller does not know it yet.
Key = tuple[str, tuple[str, ...]]

# How much memory an entry takes besides its value, roughly: for the entry itself, and for each name in its key.
ENTRY_BYTES = 500
NAME_BYTES = 50


class _Entry(Generic[V]):
    """`exact`: the value is certainly current. `as_of`: if the entry is not exact, the last time at which it was."""

    __slots__ = ("as_of", "exact", "size", "value")

    def __init__(self, value: V, size: int, as_of: datetime, *, exact: bool) -> None:
        self.value = value
        self.size = size
        self.as_of = as_of
        self.exact = exact


class Cache(Generic[V]):
    """Caches values of one kind, such as configurations. Above `count` values or `room` bytes, it drops the least recently used
    ones.
    """

    def __init__(
        self,
        kind: Kind,
        feed: Feed,
        clock: Clock,
        is_lost: Callable[[], bool],
        size: Callable[[V], int],
        *,
        count: int,
        room: int,
    ) -> None:
        """`is_lost` returns whether the database is known to be lost. `size` returns the bytes of a value."""
        self._kind = kind
        self._feed = feed
        self._clock = clock
        self._is_lost = is_lost
        self._size = size
        self._count = count
        self._room = room
        self._used = 0
        self._entries: OrderedDict[Key, _Entry[V]] = OrderedDict()
        self._of_name: dict[tuple[str, str], set[Key]] = {}
        self._reading: dict[Key, asyncio.Task[V]] = {}
        feed.keep_exact(self)

    def exact(self, key: Key) -> V | None:
        """The cached value if it is certainly current, otherwise None."""
        entry = self._entries.get(key)
        if entry is None or not entry.exact or self._is_lost():
            return None
        self._entries.move_to_end(key)
        return entry.value

    async def read(self, key: Key, load: Callable[[], Awaitable[V]]) -> tuple[V, datetime | None]:
        """Return the value. If the cache does not have it, `load` reads it from the database. If the database cannot be reached,
        also return when the cached value was last known to be current.

        Several readers at the same time share one call of `load`. Raises the exceptions of `load`, but DatabaseUnavailable only if
        there is no cached value.
        """
        found = self.exact(key)
        if found is not None:
            return found, None
        entry = self._entries.get(key)
        if entry is not None and self._is_lost():
            return entry.value, entry.as_of
        reading = self._reading.get(key)
        if reading is None:
            reading = self._reading[key] = asyncio.create_task(self._load(key, load))
            reading.add_done_callback(_retrieve)
        try:
            return await asyncio.shield(reading), None
        except DatabaseUnavailable:
            entry = self._entries.get(key)
            if entry is None:
                raise
            return entry.value, entry.as_of

    async def _load(self, key: Key, load: Callable[[], Awaitable[V]]) -> V:
        here = asyncio.current_task()
        try:
            value = await load()
        except Absent:
            if self._reading.get(key) is here:
                self._drop(key)
            raise
        finally:
            # If a change arrived during the load, the value may be older than the change. Then do not cache it.
            unchanged = self._reading.get(key) is here
            if unchanged:
                del self._reading[key]
        if unchanged:
            self._keep(key, value)
        return value

    def _keep(self, key: Key, value: V) -> None:
        self._drop(key)
        self._entries[key] = _Entry(value, 0, self._clock.now().utc, exact=self._feed.hears)
        for name in key[1]:
            self._of_name.setdefault((key[0], name), set()).add(key)
        self.grow(key, ENTRY_BYTES + NAME_BYTES * len(key[1]) + self._size(value))

    def grow(self, key: Key, size: int) -> None:
        entry = self._entries[key]
        entry.size += size
        self._used += size
        if entry.size > self._room:
            self._drop(key)  # it does not fit, even if all other values are dropped
        while self._used > self._room or len(self._entries) > self._count:
            self._drop(next(iter(self._entries)))

    def _drop(self, key: Key) -> None:
        entry = self._entries.pop(key, None)
        if entry is None:
            return
        self._used -= entry.size
        for name in key[1]:
            keys = self._of_name[key[0], name]
            keys.discard(key)
            if not keys:
                del self._of_name[key[0], name]

    def void(self, change: Change) -> None:
        """Drop the values that this change is about, so that `ssod` never answers with them while the database is lost."""
        if change.kind != self._kind:
            return
        for key in [key for key in self._reading if _concerns(change, key)]:
            del self._reading[key]
        if change.name:
            applications = (change.application, "")
            voided = [key for application in applications for key in self._of_name.get((application, change.name), ())]
        else:
            voided = [key for key in self._entries if _concerns(change, key)]
        for key in voided:
            self._drop(key)

    def vouch(self) -> None:
        self.distrust()

    def distrust(self) -> None:
        """From now on, do not treat the present values as current. Keep them, in case the database is lost."""
        now = self._clock.now().utc
        self._reading.clear()
        for entry in self._entries.values():
            if entry.exact:
                entry.exact, entry.as_of = False, now


def _concerns(change: Change, key: Key) -> bool:
    application, names = key
    return (application in ("", change.application) or not change.application) and (not change.name or change.name in names)


def _retrieve(task: asyncio.Task[object]) -> None:
    """Keep asyncio from logging the exception of a load if no reader waits for it any more."""
    if not task.cancelled():
        task.exception()
