"""Keeps copies of values from the database. They are *exact* (certainly current) while the database sends change notifications.
While the database is lost, `ssod` answers from the copies, and says how old they are.

Like the database, the cache has ciphertexts, and never plaintext.
"""

import asyncio
from collections import OrderedDict
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from datetime import datetime
from typing import Generic, NamedTuple, TypeVar

from ssod.common.change_feed import ChangeFeed
from ssod.common.ports import Clock, CopyReader, NotInCopy
from ssod.db.changes import Change, transaction_of
from ssod.errors import DatabaseUnavailable, NotFound
from ssod.schemas.applications import ChangeKind

V = TypeVar("V")

# The application, all names on which the value depends, and the application's identity. The application is "" if the caller does
# not know it yet.
Key = tuple[str, tuple[str, ...], int | None]

# How much memory an entry takes besides its value, roughly: for the entry itself, and for each name in its key.
CACHE_ENTRY_OVERHEAD_BYTES = 500
CACHE_BYTES_PER_KEY_NAME = 50


class _CacheEntry(Generic[V]):
    """`exact`: the value is certainly current. `as_of`: if the entry is not exact, the last time at which it was.
    `transaction`: the one of this server that has written the value, if it was not read from the database. `is_unread`: no
    reader has got such a value yet.
    """

    __slots__ = ("as_of", "exact", "is_unread", "size", "transaction", "value")

    def __init__(self, value: V, size: int, as_of: datetime, *, is_fresh: bool) -> None:
        self.value = value
        self.size = size
        self.as_of = as_of
        self.exact = is_fresh
        self.transaction = ""
        self.is_unread = False


class CacheLimits(NamedTuple):
    entries: int
    bytes: int


class Cache(Generic[V]):
    """Caches values of one kind, such as configurations. Above its limits, it drops the least recently used ones."""

    def __init__(
        self,
        kind: ChangeKind,
        feed: ChangeFeed,
        clock: Clock,
        copy: CopyReader,
        size: Callable[[V], int],
        limits: CacheLimits,
    ) -> None:
        """`size` returns the bytes of a value."""
        self._kind = kind
        self._feed = feed
        self._clock = clock
        self._copy = copy
        self._size = size
        self._limits = limits
        self._used_bytes = 0
        self._entries: OrderedDict[Key, _CacheEntry[V]] = OrderedDict()
        self._keys_by_name: dict[tuple[str, str], set[Key]] = {}
        self._loads: dict[Key, asyncio.Task[V]] = {}
        # For each running write, the transactions that have changed its key meanwhile.
        self._writes: dict[Key, set[str]] = {}
        feed.subscribe(self)

    def get_fresh(self, key: Key) -> V | None:
        """The cached value if it is certainly current, otherwise None."""
        entry = self._entries.get(key)
        if entry is None or not entry.exact or self._copy.is_database_lost:
            return None
        self._entries.move_to_end(key)
        return entry.value

    async def get_or_load(
        self, key: Key, load: Callable[[], Awaitable[V]], load_copy: Callable[[], Awaitable[tuple[V, datetime]]] | None = None
    ) -> tuple[V, datetime | None]:
        """Return the value. If the cache does not have it, `load` reads it from the database. If the database cannot be reached,
        also return when the cached value was last known to be current.

        Several readers at the same time share one call of `load`. Raises the exceptions of `load`, but DatabaseUnavailable only if
        there is no cached value, and `load_copy` finds none in the local copy.
        """
        fresh = self.get_fresh(key)
        entry = self._entries.get(key)
        if fresh is not None and entry is not None:
            entry.is_unread = False
            return fresh, None
        # The local copy follows only what was read. So nothing would correct an unread value after a missed notification.
        if entry is not None and entry.is_unread:
            self._drop(key)  # it must not stand in for the database
        entry = self._entries.get(key)
        if entry is not None and self._copy.is_database_lost:
            return entry.value, entry.as_of
        if load_copy is not None and self._copy.is_database_lost:
            with suppress(NotInCopy):
                return await load_copy()
        loading = self._loads.get(key)
        if loading is None:
            self._writes.pop(key, None)  # the reader may get a later value, whose notification is still on its way
            loading = self._loads[key] = asyncio.create_task(self._load(key, load))
            loading.add_done_callback(_ignore_task_exception)
        try:
            return await asyncio.shield(loading), None
        except DatabaseUnavailable as error:
            entry = self._entries.get(key)
            if entry is not None:
                return entry.value, entry.as_of
            if load_copy is None:
                raise
            try:
                return await load_copy()
            except NotInCopy as miss:
                raise miss.explain(error) from None

    async def _load(self, key: Key, load: Callable[[], Awaitable[V]]) -> V:
        this_task = asyncio.current_task()
        try:
            value = await load()
        except NotFound:
            if self._loads.get(key) is this_task:
                self._drop(key)
            raise
        finally:
            # If a change arrived during the load, the value may be older than the change. Then do not cache it.
            unchanged = self._loads.get(key) is this_task
            if unchanged:
                del self._loads[key]
        if unchanged:
            self._store(key, value)
        return value

    @contextmanager
    def writing(self, key: Key) -> Iterator[Callable[[V, str], None]]:
        """Enter this before the transaction begins. Call the result with the committed value and the transaction's nonce. The cache
        keeps the value only if nothing else has happened to the key meanwhile.
        """
        transactions = self._writes[key] = set[str]()  # an earlier write of this key gives way

        def keep(value: V, transaction: str) -> None:
            is_undisturbed = self._writes.get(key) is transactions and transactions <= {transaction} and key not in self._loads
            if is_undisturbed and self._feed.is_connected:
                self._store(key, value, transaction)

        if key in self._loads:
            transactions.add("")
        try:
            yield keep
        finally:
            if self._writes.get(key) is transactions:
                del self._writes[key]

    def _store(self, key: Key, value: V, transaction: str = "") -> None:
        self._drop(key)
        entry = _CacheEntry(value, 0, self._clock.now().utc, is_fresh=self._feed.is_connected)
        self._entries[key], entry.transaction, entry.is_unread = entry, transaction, bool(transaction)
        if transaction:  # it must not displace a value that somebody has read
            self._entries.move_to_end(key, last=False)
        for name in key[1]:
            self._keys_by_name.setdefault((key[0], name), set()).add(key)
        self.add_entry_bytes(key, CACHE_ENTRY_OVERHEAD_BYTES + CACHE_BYTES_PER_KEY_NAME * len(key[1]) + self._size(value))

    def add_entry_bytes(self, key: Key, size: int) -> None:
        entry = self._entries[key]
        entry.size += size
        self._used_bytes += size
        if entry.size > self._limits.bytes:
            self._drop(key)  # it does not fit, even if all other values are dropped
        while self._used_bytes > self._limits.bytes or len(self._entries) > self._limits.entries:
            self._drop(next(iter(self._entries)))

    def _drop(self, key: Key) -> None:
        entry = self._entries.pop(key, None)
        if entry is None:
            return
        self._used_bytes -= entry.size
        for name in key[1]:
            keys = self._keys_by_name[key[0], name]
            keys.discard(key)
            if not keys:
                del self._keys_by_name[key[0], name]

    def invalidate(self, change: Change) -> None:
        """Drop the values that this change is about, so that `ssod` never answers with them while the database is lost."""
        if change.kind != self._kind:
            return
        for key in [key for key in self._loads if _change_affects_key(change, key)]:
            del self._loads[key]
        transaction = transaction_of(change)
        for key, transactions in self._writes.items():
            if _change_affects_key(change, key):
                transactions.add(transaction)
        if change.name:
            applications = (change.application, "")
            affected = [key for application in applications for key in self._keys_by_name.get((application, change.name), ())]
        else:
            affected = [key for key in self._entries if _change_affects_key(change, key)]
        for key in affected:
            if not transaction or self._entries[key].transaction != transaction:
                self._drop(key)

    def on_connected(self) -> None:
        self.on_disconnected()

    def on_disconnected(self) -> None:
        """From now on, do not treat the present values as current. Keep them, in case the database is lost."""
        now = self._clock.now().utc
        self._loads.clear()
        self._writes.clear()
        for entry in self._entries.values():
            if entry.exact:
                entry.exact, entry.as_of = False, now


def _change_affects_key(change: Change, key: Key) -> bool:
    application, names, _unused = key
    return (application in ("", change.application) or not change.application) and (not change.name or change.name in names)


def _ignore_task_exception(task: asyncio.Task[object]) -> None:
    """Keep asyncio from logging the exception of a load if no reader waits for it any more."""
    if not task.cancelled():
        task.exception()
