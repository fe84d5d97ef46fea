"""A server that is notified of changes reads the changed data, and tries again after an error."""

from __future__ import annotations

import asyncio
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

from waiting import LIMIT

from ssod.access.policy_cache import PolicyCache
from ssod.common.change_feed import ChangeFeed
from ssod.common.executor import BlockingExecutor
from ssod.daemon.change_dispatcher import DATABASE_RETRY_DELAY, ChangeDispatcher
from ssod.daemon.pollers import DatabasePoller
from ssod.db.changes import Change
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.errors import DatabaseUnavailable


class FakePolicyCache:
    """Replaces the cache of the policy. The first reads fail, as if the database had just been lost."""

    def __init__(self, failing: list[Exception]) -> None:
        self.failing = failing
        self.done: list[set[str] | None] = []

    async def reload(self, names: set[str] | None = None) -> None:
        if self.failing:
            raise self.failing.pop()
        self.done.append(names)


def create_dispatcher(reads: FakePolicyCache) -> ChangeDispatcher:
    return ChangeDispatcher(
        cast("Database", None), ChangeFeed(lambda: "a"), cast("PolicyCache", reads), BlockingExecutor(1), asyncio.Event()
    )


def test_roles_that_could_not_be_read_are_read_again() -> None:
    """This must happen after any error, because otherwise a removed role could stay in effect."""

    async def scenario() -> None:
        reads = FakePolicyCache([DatabaseUnavailable("gone"), KeyError("a defect")])
        dispatcher = create_dispatcher(reads)
        dispatcher._dispatch([Change("role", name="sso_auditor")])
        dispatcher._dispatch([Change("application", "a")])
        while not reads.done:
            try:
                async with asyncio.timeout(LIMIT):
                    await dispatcher.reload_access()
            except KeyError:
                pass
        assert not dispatcher.environment_changed.is_set()
        assert reads.done == [{"a"}]

    asyncio.run(scenario())


def test_only_the_applications_that_were_changed_are_read() -> None:
    """All applications are read after a time in which notifications may have been missed, and on request."""

    async def scenario() -> None:
        reads = FakePolicyCache([])
        dispatcher = create_dispatcher(reads)
        batches: list[tuple[Change, ...]] = [
            (Change("application", "a"), Change("config", "b", "in"), Change("application", "c")),
            (Change("certificate", name="job"),),
        ]
        for changes in batches:
            dispatcher._dispatch(list(changes))
            await dispatcher.reload_access()
        for everything in (dispatcher._resynchronize, dispatcher.invalidate_access):
            dispatcher._dispatch([Change("application", "a")])
            everything()
            dispatcher._dispatch([Change("application", "b")])
            await dispatcher.reload_access()
        assert reads.done == [{"a", "c"}, set(), None, None]

    asyncio.run(scenario())


def create_poller(dispatcher: ChangeDispatcher, database: Database, *, reachable: bool) -> DatabasePoller:
    """A poller that reaches the database or not, and does not pause after a read."""

    async def sync(*, is_retry: bool) -> object:
        return "the environment" if reachable else None

    node = SimpleNamespace(is_attached=False, state=SimpleNamespace(mastership=None, database_error=None, refresh_interval=0))
    ha: Any = SimpleNamespace(node=node, node_sync=SimpleNamespace(sync=sync))
    keyring_poller: Any = SimpleNamespace(switch_if_master_changed=lambda: None)
    return DatabasePoller(ha, cast("PolicyCache", FakePolicyCache([])), keyring_poller, database, dispatcher)


def test_no_connection_is_tried_until_the_poller_reaches_the_database(tmp_path: Path) -> None:
    """Each attempt would take CPU time from a database that is recovering."""

    async def scenario() -> None:
        database = Database(create_database_engine(f"postgresql+psycopg://ssod@/sso?host={tmp_path}"))
        reads = cast("PolicyCache", FakePolicyCache([DatabaseUnavailable("gone")]))
        dispatcher = ChangeDispatcher(database, ChangeFeed(lambda: "a"), reads, BlockingExecutor(1), asyncio.Event())
        await create_poller(dispatcher, database, reachable=False).poll()
        dispatcher.invalidate_access()
        attempts = [asyncio.create_task(dispatcher.listen()), asyncio.create_task(dispatcher.reload_access())]
        ended, _ = await asyncio.wait(attempts, timeout=2 * DATABASE_RETRY_DELAY)
        assert not ended
        await create_poller(dispatcher, database, reachable=True).poll()
        await asyncio.wait_for(asyncio.gather(*attempts), LIMIT)

    asyncio.run(scenario())
