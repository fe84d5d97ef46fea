"""The cache keeps copies of values from the database. They are current while notifications arrive. If the database is lost, they
are still used, and their age is known.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from datetime import datetime
from typing import Any, cast

import pytest
from simulation import FakeClock

from ssod.common.cache import CACHE_BYTES_PER_KEY_NAME, CACHE_ENTRY_OVERHEAD_BYTES, Cache, CacheLimits, Key
from ssod.common.change_feed import ChangeFeed
from ssod.common.ports import CopyReader
from ssod.db.changes import Change, mark_change
from ssod.errors import ConfigNotFound, DatabaseUnavailable

KEY: Key = ("app", ("in",), None)
CHANGE = Change("config", "app", "in")
# The size of a cached value with one name, without the value's own bytes.
COST = CACHE_ENTRY_OVERHEAD_BYTES + CACHE_BYTES_PER_KEY_NAME


class Store:
    """A database behind a cache. `asked` counts the reads."""

    def __init__(self, count: int = 10, room: int = 1 << 20) -> None:
        self.clock = FakeClock()
        self.feed = ChangeFeed(lambda: "name")
        self.is_database_lost = False
        self.error: Exception | None = None
        self.values: dict[Key, bytes] = {KEY: b"1"}
        self.asked = 0
        self.gate: asyncio.Event | None = None
        self.cache: Cache[bytes] = Cache("config", self.feed, self.clock, cast("CopyReader", self), len, CacheLimits(count, room))

    def loader(self, key: Key) -> Callable[[], Awaitable[bytes]]:
        async def load() -> bytes:
            self.asked += 1
            value = self.values.get(key)
            if self.gate is not None:
                await self.gate.wait()
            if self.error is not None:
                raise self.error
            if value is None:
                raise ConfigNotFound("there is none")
            return value

        return load

    async def read(self, key: Key = KEY) -> tuple[bytes, datetime | None]:
        return await self.cache.get_or_load(key, self.loader(key))


def async_test(scenario: Callable[[], Coroutine[Any, Any, None]]) -> Callable[[], None]:
    def test() -> None:
        asyncio.run(scenario())

    test.__doc__ = scenario.__doc__
    return test


@async_test
async def test_value_is_read_from_the_database_only_once() -> None:
    """This holds while every change is notified."""
    store = Store()
    store.feed.mark_connected()
    assert await store.read() == (b"1", None)
    assert await store.read() == (b"1", None)
    assert store.asked == 1


@async_test
async def test_values_are_read_again_if_notifications_may_be_missing() -> None:
    """This applies before the first notifications arrive, and after some may have been missed."""
    store = Store()
    await store.read()
    await store.read()
    assert store.asked == 2
    store.feed.mark_connected()
    await store.read()
    await store.read()
    assert store.asked == 3
    store.feed.mark_disconnected()
    await store.read()
    assert store.asked == 4
    store.feed.mark_connected()
    await store.read()
    assert store.asked == 5


@pytest.mark.parametrize("change", [CHANGE, Change("config", "app"), Change("config")])
def test_changed_value_is_read_again(change: Change) -> None:
    """The change may concern this value, its application, or everything."""

    @async_test
    async def scenario() -> None:
        store = Store()
        store.feed.mark_connected()
        await store.read()
        store.values[KEY] = b"2"
        store.feed.publish([change])
        assert await store.read() == (b"2", None)

    scenario()


@pytest.mark.parametrize("change", [Change("mapping", "app", "in"), Change("config", "app", "out"), Change("config", "other")])
def test_unrelated_change_causes_no_read(change: Change) -> None:
    """The change has another type, name or application."""

    @async_test
    async def scenario() -> None:
        store = Store()
        store.feed.mark_connected()
        await store.read()
        store.feed.publish([change])
        await store.read()
        assert store.asked == 1

    scenario()


@async_test
async def test_value_with_several_names_is_read_again_if_any_name_changes() -> None:
    """The application of this value is known only after reading. So a change to the name in any application counts."""
    store = Store()
    store.feed.mark_connected()
    key: Key = ("", ("a", "b"), None)
    store.values[key] = b"1"
    for name in key[1]:
        await store.read(key)
        asked = store.asked
        store.feed.publish([Change("config", "whatever", name)])
        await store.read(key)
        assert store.asked == asked + 1


@pytest.mark.parametrize("void", ["heard", "lost", "lost and heard again"])
def test_value_that_changes_during_a_read_is_not_cached(void: str) -> None:
    """The running read may be older than the change. Later requests get the new value."""

    @async_test
    async def scenario() -> None:
        store = Store()
        store.feed.mark_connected()
        store.gate = asyncio.Event()
        early = asyncio.create_task(store.read())
        await asyncio.sleep(0)  # let the read begin
        await asyncio.sleep(0)
        store.values[KEY] = b"2"
        if void == "heard":
            store.feed.publish([CHANGE])
        else:
            store.feed.mark_disconnected()
            if void != "lost":
                store.feed.mark_connected()
        late = asyncio.create_task(store.read())
        await asyncio.sleep(0)
        store.gate.set()
        assert (await early)[0] == b"1"
        assert (await late)[0] == b"2"
        assert (await store.read())[0] == b"2"

    scenario()


@async_test
async def test_simultaneous_requests_share_one_database_read() -> None:
    """If one of the callers is cancelled, the others still get the value."""
    store = Store()
    store.feed.mark_connected()
    store.gate = asyncio.Event()
    asking = [asyncio.create_task(store.read()) for _ in range(5)]
    await asyncio.sleep(0)
    asking[0].cancel()
    store.gate.set()
    answers = await asyncio.gather(*asking, return_exceptions=True)
    assert answers[1:] == [(b"1", None)] * 4
    assert store.asked == 1


@async_test
async def test_cached_values_are_served_with_their_age_while_the_database_is_lost() -> None:
    """The answer contains the time at which the value was last known to be correct. A value that was never read leads to an
    error.
    """
    store = Store()
    store.feed.mark_connected()
    await store.read()
    store.clock.seconds += 60
    until = store.clock.now().utc
    store.feed.mark_disconnected()
    store.clock.seconds += 60
    store.error = DatabaseUnavailable("it is away")
    assert await store.read() == (b"1", until)
    store.is_database_lost = True
    asked = store.asked
    assert await store.read() == (b"1", until)
    assert store.asked == asked
    with pytest.raises(DatabaseUnavailable):
        await store.read(("app", ("unread",), None))


@async_test
async def test_outdated_value_is_not_served_while_the_database_is_lost() -> None:
    """It may have been deleted so that nobody can read it any more."""
    store = Store()
    store.feed.mark_connected()
    await store.read()
    store.feed.publish([CHANGE])
    store.error = DatabaseUnavailable("it is away")
    with pytest.raises(DatabaseUnavailable):
        await store.read()


@async_test
async def test_deleted_value_is_not_served_while_the_database_is_lost() -> None:
    """This also holds if no notification arrived, and a read found that the value is gone."""
    store = Store()
    await store.read()
    del store.values[KEY]
    with pytest.raises(ConfigNotFound):
        await store.read()
    store.is_database_lost = True
    store.error = DatabaseUnavailable("it is away")
    with pytest.raises(DatabaseUnavailable):
        await store.read()


@pytest.mark.parametrize(("count", "room"), [(2, 1 << 20), (100, 2 * (COST + 1))])
def test_full_cache_drops_the_least_recently_used_value(count: int, room: int) -> None:
    """The cache is full when it has the maximum number of values, or of bytes."""

    @async_test
    async def scenario() -> None:
        store = Store(count, room)
        store.feed.mark_connected()
        keys: list[Key] = [("app", (name,), None) for name in "abc"]
        for key in keys[:2]:
            store.values[key] = b"x"
            await store.read(key)
        await store.read(keys[0])
        store.values[keys[2]] = b"x"
        await store.read(keys[2])
        assert [store.cache.get_fresh(key) for key in keys] == [b"x", None, b"x"]

    scenario()


@async_test
async def test_value_larger_than_the_cache_is_returned_but_not_cached() -> None:
    """The other values stay in the cache."""
    store = Store(room=COST + 10)
    store.feed.mark_connected()
    await store.read()
    large: Key = ("app", ("large",), None)
    store.values[large] = b"x" * 11
    assert await store.read(large) == (b"x" * 11, None)
    assert (store.cache.get_fresh(large), store.cache.get_fresh(KEY)) == (None, b"1")


@async_test
async def test_names_in_a_key_count_toward_the_size_of_the_cache() -> None:
    """For example, the key for a user with many groups has many names."""
    store = Store(room=CACHE_ENTRY_OVERHEAD_BYTES + 100 * CACHE_BYTES_PER_KEY_NAME)
    store.feed.mark_connected()
    for number, kept in ((100, b""), (101, None)):
        key: Key = ("app", tuple(map(str, range(number))), None)
        store.values[key] = b""
        assert await store.read(key) == (b"", None)
        assert store.cache.get_fresh(key) == kept


OWN = mark_change(CHANGE, "ours")


@async_test
async def test_written_value_survives_only_the_notifications_of_its_own_transaction() -> None:
    store = Store()
    store.feed.mark_connected()
    with store.cache.writing(KEY) as keep:
        store.feed.publish([OWN])
        keep(b"written", "ours")
    store.feed.publish([OWN])
    assert (await store.read(), store.asked) == ((b"written", None), 0)
    store.feed.publish([mark_change(CHANGE, "theirs")])
    assert await store.read() == (b"1", None)


@pytest.mark.parametrize("event", ["change", "change of the application", "read", "write", "new connection"])
def test_written_value_is_not_kept_if_a_later_one_may_exist(event: str) -> None:
    async def scenario() -> None:
        store = Store()
        store.feed.mark_connected()
        with store.cache.writing(KEY) as keep:
            if event.startswith("change"):
                store.feed.publish([mark_change(CHANGE, "theirs") if event == "change" else Change("config", "app")])
            elif event == "read":
                await store.read()
            elif event == "write":
                with store.cache.writing(KEY):
                    pass
            else:
                store.feed.mark_connected()
            store.feed.invalidate([OWN])
            keep(b"written", "ours")
        assert store.cache.get_fresh(KEY) is None

    asyncio.run(scenario())


@async_test
async def test_written_value_stands_in_for_the_database_only_after_a_read() -> None:
    store, unread = Store(), ("app", ("unread",), None)
    store.feed.mark_connected()
    for key in (KEY, unread):
        with store.cache.writing(key) as keep:
            keep(b"written", "ours")
    await store.read()
    store.feed.mark_disconnected()
    store.is_database_lost, store.error = True, DatabaseUnavailable("it is down")
    assert (await store.read())[0] == b"written"
    with pytest.raises(DatabaseUnavailable):
        await store.read(unread)


@async_test
async def test_written_value_displaces_none_that_was_read() -> None:
    store, other = Store(count=1), ("app", ("other",), None)
    store.feed.mark_connected()
    await store.read()
    with store.cache.writing(other) as keep:
        keep(b"written", "ours")
    assert (store.cache.get_fresh(KEY), store.cache.get_fresh(other)) == (b"1", None)
