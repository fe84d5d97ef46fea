"""A change wakes the clients that wait for it. A cursor returns all changes since it was issued. If some may be missing, the cursor
is reported as lost.
"""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Callable, Coroutine
from typing import Any

import pytest

from ssod.common.change_feed import MAX_CHANGES_IN_HISTORY, ChangeFeed
from ssod.db.changes import Change

CHANGE = Change("config", "app", "in")
LONG_TIMEOUT = 30.0


def run(scenario: Callable[[ChangeFeed], Coroutine[Any, Any, None]]) -> None:
    """Run the test with a feed that gets notifications."""

    async def main() -> None:
        numbers = itertools.count()
        feed = ChangeFeed(lambda: f"session{next(numbers)}")
        feed.mark_connected()
        await scenario(feed)

    asyncio.run(main())


async def start_waiter(feed: ChangeFeed, application: str) -> asyncio.Task[bool]:
    """A client that is already waiting."""
    task = asyncio.create_task(feed.wait(application, feed.generation, LONG_TIMEOUT))
    await asyncio.sleep(0)
    return task


@pytest.mark.parametrize(("application", "change"), [("app", CHANGE), ("", CHANGE), ("app", Change("sso")), ("", Change("sso"))])
def test_change_wakes_the_clients_that_wait_for_it(application: str, change: Change) -> None:
    """Clients wait for one application or for all of them. A change without an application wakes everybody."""

    async def scenario(feed: ChangeFeed) -> None:
        waiter = await start_waiter(feed, application)
        feed.publish([change])
        assert await waiter

    run(scenario)


def test_a_change_of_another_application_wakes_nobody() -> None:
    """The client keeps waiting until its time is over."""

    async def scenario(feed: ChangeFeed) -> None:
        waiter = await start_waiter(feed, "app")
        feed.publish([Change("config", "other", "in")])
        await asyncio.sleep(0)
        assert not waiter.done()
        waiter.cancel()
        assert not await feed.wait("app", feed.generation, 0.001)

    run(scenario)


def test_client_that_missed_a_change_does_not_wait() -> None:
    """A client that read the data before the change reads it again at once."""

    async def scenario(feed: ChangeFeed) -> None:
        moment = feed.generation
        feed.publish([CHANGE])
        assert await feed.wait("app", moment, LONG_TIMEOUT)

    run(scenario)


@pytest.mark.parametrize("wake", ["mark_connected", "wake", "close"])
def test_all_clients_are_woken_if_anything_may_have_changed(wake: str) -> None:
    """This happens after missed notifications, after a change to rights, and when ssod stops. In the last case, the clients need
    not read again.
    """

    async def scenario(feed: ChangeFeed) -> None:
        waiter = await start_waiter(feed, "app")
        getattr(feed, wake)()
        assert await waiter == (wake != "close")
        if wake == "close":
            assert not await feed.wait("app", -1, LONG_TIMEOUT)

    run(scenario)


def test_cursor_returns_each_later_change_once() -> None:
    """The changes are in order, and earlier ones are not included."""

    async def scenario(feed: ChangeFeed) -> None:
        feed.publish([Change("sso")])
        cursor = feed.cursor
        assert feed.changes_since(cursor) == (cursor, [], False)
        feed.publish([CHANGE, Change("role")])
        feed.publish([CHANGE])
        assert feed.changes_since(cursor) == (feed.cursor, [CHANGE, Change("role")], False)

    run(scenario)


def test_a_cursor_that_is_too_old_is_lost() -> None:
    """Only a limited number of changes is stored."""

    async def scenario(feed: ChangeFeed) -> None:
        cursor = feed.cursor
        feed.publish([CHANGE] * MAX_CHANGES_IN_HISTORY)
        assert not feed.changes_since(cursor).lost
        feed.publish([CHANGE])
        assert feed.changes_since(cursor) == (feed.cursor, [], True)

    run(scenario)


def test_cursor_is_lost_if_notifications_may_be_missing() -> None:
    """This holds during the gap in the notifications, and afterwards."""

    async def scenario(feed: ChangeFeed) -> None:
        cursor = feed.cursor
        feed.mark_disconnected()
        assert feed.changes_since(cursor).lost
        feed.mark_connected()
        assert feed.changes_since(cursor).lost
        assert not feed.changes_since(feed.cursor).lost

    run(scenario)
