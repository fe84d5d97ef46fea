"""The poller reads the database in time, whatever happened to its earlier reads and whoever changes the server's state."""

from __future__ import annotations

import asyncio
from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest
from sqlalchemy import create_engine

from ssod.core.ha.state import Mastership
from ssod.daemon.pollers import DB_POLL_INTERVAL_LISTENING, DB_POLL_INTERVAL_MASTER, OVERTAKEN_READ_GRACE, DatabasePoller
from ssod.db.database import Database
from ssod.system.clock import SystemClock

pytestmark = pytest.mark.medium


class PollerHarness:
    """An attached server that gets notifications. Each read of the database lasts until the test ends it."""

    def __init__(self, refresh_interval: float) -> None:
        self.reads: asyncio.Queue[asyncio.Event] = asyncio.Queue()
        state = SimpleNamespace(database_error=None, refresh_interval=refresh_interval, mastership=Mastership.PASSIVE)
        self.node = SimpleNamespace(
            is_attached=True, clock=SystemClock(), settings=SimpleNamespace(may_become_master=True), state=state
        )
        self.retargeted = asyncio.Event()
        self.database = Database(create_engine("sqlite://"))
        parts: list[Any] = [
            SimpleNamespace(node=self.node, node_sync=SimpleNamespace(sync=self.sync)),
            None,
            SimpleNamespace(switch_if_master_changed=self.retargeted.set),
            self.database,
            SimpleNamespace(environment_changed=asyncio.Event(), set_database_reachable=lambda reachable: None, is_listening=True),
        ]
        self.poller = DatabasePoller(*parts)

    async def sync(self, *, is_retry: bool) -> str:
        end = asyncio.Event()
        self.reads.put_nowait(end)
        await end.wait()
        return "the environment"


def test_read_that_hung_earlier_does_not_answer_a_later_call() -> None:
    """Otherwise, after a network outage, the poller would for ever act on the read before the last one."""

    async def scenario() -> None:
        server = PollerHarness(refresh_interval=0)
        first = asyncio.create_task(server.poller.poll())
        hanging, repeated = await server.reads.get(), await server.reads.get()
        repeated.set()
        await first
        hanging.set()
        await asyncio.sleep(0)  # let the hanging read end
        second = asyncio.create_task(server.poller.poll())
        own = await server.reads.get()
        done, _ = await asyncio.wait({second}, timeout=0.2)
        assert not done
        own.set()
        await second

    asyncio.run(scenario())


@pytest.mark.parametrize(("is_in_database", "ends_late"), [(True, False), (False, False), (True, True)])
def test_overtaken_read_closes_connections_only_if_it_waits_for_the_database(
    is_in_database: bool, ends_late: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a restore, a read also asks other servers. A promotion may be using the connections meanwhile."""

    async def scenario() -> None:
        server, close = PollerHarness(refresh_interval=0), Mock()
        server.node.state.database_error = "it was being restored"
        monkeypatch.setattr(server.database, "close_connections", close)
        with server.database.transaction():
            pass  # an ended one does not count
        with server.database.transaction() if is_in_database else nullcontext():
            polling = asyncio.create_task(server.poller.poll())
            overtaken = await server.reads.get()
            (await server.reads.get()).set()
            await polling
            if ends_late:  # so the open transaction is that of a slow writer
                overtaken.set()
            assert not close.called  # the read may only be slow
            has_waited = asyncio.Event()
            asyncio.get_running_loop().call_later(OVERTAKEN_READ_GRACE, has_waited.set)
            await has_waited.wait()
        server.database.dispose()
        assert close.called == (is_in_database and not ends_late)

    asyncio.run(scenario())


def test_server_that_becomes_the_master_between_two_reads_confirms_in_time() -> None:
    async def scenario() -> None:
        server = PollerHarness(refresh_interval=60)
        polling = asyncio.create_task(server.poller.poll())
        (await server.reads.get()).set()
        await server.retargeted.wait()
        server.node.state.mastership, server.node.state.last_seen = Mastership.ACTIVE, server.node.clock.now()
        await asyncio.wait_for(polling, (DB_POLL_INTERVAL_MASTER + DB_POLL_INTERVAL_LISTENING) / 2)

    asyncio.run(scenario())
