"""A server that is notified of changes reads the changed data, and tries again after an error."""

from __future__ import annotations

import asyncio
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

from waiting import LIMIT

from ssod.access.authorizer import Authority
from ssod.common.change_feed import Feed
from ssod.common.executor import Offload
from ssod.daemon.change_dispatcher import LISTEN_PAUSE, Listener
from ssod.daemon.loops import Watcher
from ssod.db.changes import Change
from ssod.db.engine import connect
from ssod.db.environment import Database
from ssod.errors import DatabaseUnavailable


class Reads:
    """Replaces the authority. The first reads fail, as if the database had just been lost."""

    def __init__(self, failing: list[Exception]) -> None:
        self.failing = failing
        self.done: list[set[str] | None] = []

    async def reload(self, names: set[str] | None = None) -> None:
        if self.failing:
            raise self.failing.pop()
        self.done.append(names)


def listening(reads: Reads) -> Listener:
    return Listener(cast("Database", None), Feed(lambda: "a"), cast("Authority", reads), Offload(1), lambda _: None)


def test_roles_that_could_not_be_read_are_read_again() -> None:
    """This must happen after any error, because otherwise a removed role could stay in effect."""

    async def story() -> None:
        reads = Reads([DatabaseUnavailable("gone"), KeyError("a defect")])
        listener = listening(reads)
        listener._take([Change("role", name="sso_auditor")])
        listener._take([Change("application", "a")])
        while not reads.done:
            try:
                async with asyncio.timeout(LIMIT):
                    await listener.keep_authority()
            except KeyError:
                pass
        assert not listener.environment.is_set()
        assert reads.done == [{"a"}]
        listener.close()

    asyncio.run(story())


def test_only_the_applications_that_were_changed_are_read() -> None:
    """All applications are read after a time in which notifications may have been missed, and on request."""

    async def story() -> None:
        reads = Reads([])
        listener = listening(reads)
        told: list[tuple[Change, ...]] = [
            (Change("application", "a"), Change("config", "b", "in"), Change("application", "c")),
            (Change("certificate", name="job"),),
        ]
        for changes in told:
            listener._take(list(changes))
            await listener.keep_authority()
        for everything in (listener._begin, listener.read_anew):
            listener._take([Change("application", "a")])
            everything()
            listener._take([Change("application", "b")])
            await listener.keep_authority()
        assert reads.done == [{"a", "c"}, set(), None, None]
        listener.close()

    asyncio.run(story())


def watcher_of(listener: Listener, database: Database, *, reachable: bool) -> Watcher:
    """A watcher that reaches the database or not, and does not pause after a read."""

    async def observe() -> object:
        return "the environment" if reachable else None

    node = SimpleNamespace(attached=False, mastership=None, state=SimpleNamespace(database_lost=None, refresh_interval=0))
    membership: Any = SimpleNamespace(node=node, observe=observe)
    follower: Any = SimpleNamespace(retarget=lambda: None)
    return Watcher(membership, cast("Authority", Reads([])), follower, database, listener)


def test_no_connection_is_tried_until_the_watcher_reaches_the_database(tmp_path: Path) -> None:
    """Each attempt would take CPU time from a database that is recovering."""

    async def story() -> None:
        database = Database(connect(f"postgresql+psycopg://ssod@/sso?host={tmp_path}"))
        reads = cast("Authority", Reads([DatabaseUnavailable("gone")]))
        listener = Listener(database, Feed(lambda: "a"), reads, Offload(1), lambda _: None)
        await watcher_of(listener, database, reachable=False).once()
        listener.read_anew()
        attempts = [asyncio.create_task(listener.once()), asyncio.create_task(listener.keep_authority())]
        ended, _ = await asyncio.wait(attempts, timeout=2 * LISTEN_PAUSE)
        assert not ended
        await watcher_of(listener, database, reachable=True).once()
        await asyncio.wait_for(asyncio.gather(*attempts), LIMIT)
        listener.close()

    asyncio.run(story())
