"""A server keeps a request open at the master, until there is a newer keyring or the refresh interval has passed (promise 2)."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Awaitable, Callable

import pytest
from simulation import ADMIN, Host, World
from sqlalchemy import event

from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.events import RefreshIntervalChanged
from ssod.core.ha.ledger import Ledger
from ssod.core.rights import Withdrawal
from ssod.daemon.pollers import MAX_FRUITLESS_POLLS, POLL_INTERVAL_DETACHED, KeyringPoller

Run = Callable[[Callable[[World], Awaitable[None]]], None]

# The time limit for something that must happen at once (real seconds). It is far less than the 60 s of a poll.
TIMEOUT = 10


async def open_poll(master: Host) -> asyncio.Task[tuple[int, str | None, bytes | None]]:
    """Let s1 ask for a newer keyring with a wait of 60 s. Returns as soon as the master holds the request open."""
    assert master.node.keyring is not None
    poll = asyncio.create_task(master.keyrings.serve_keyring(ADMIN, "s1", master.node.keyring.etag, 60))
    assert await master.ha.followers.wait_attached("s1", TIMEOUT)
    return poll


def test_master_answers_a_long_poll_as_soon_as_it_has_a_newer_keyring(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, _ = await world.servers("m1", "s1")
        poll = await open_poll(m1)
        prepared = await m1.rotation.prepare_next_secret(ADMIN)
        _, _, document = await asyncio.wait_for(poll, TIMEOUT)
        assert document is not None
        assert prepared.next_key_id in Keyring.from_document(document).keys

    run(scenario)


def test_master_answers_at_once_if_a_right_was_withdrawn_between_two_polls(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, _ = await world.servers("m1", "s1")
        assert m1.node.keyring is not None
        m1.ha.ledger_store.merge(
            Ledger(m1.node.environment_id, withdrawals={"role_member/sso_auditor/user:a": Withdrawal(1, True)})
        )
        await asyncio.wait_for(m1.keyrings.serve_keyring(ADMIN, "s1", m1.node.keyring.etag, 60), TIMEOUT)
        (await open_poll(m1)).cancel()

    run(scenario)


def test_withdrawal_counts_while_the_link_to_the_database_is_frozen(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await m1.roles.replace_members(ADMIN, "sso_auditor", ["user:a"], dry_run=False)
        await s1.policy.reload()
        await m1.roles.replace_members(ADMIN, "sso_auditor", [], dry_run=False)
        await m1.rights_monitor.apply_news()
        assert s1.policy.stored_grants.members_by_role()["sso_auditor"] == {"user:a"}
        thawed = threading.Event()
        event.listen(s1.database.engine, "before_cursor_execute", lambda *_: thawed.wait())
        master = s1.ha.fetcher.master_to_follow()
        assert master is not None
        try:
            await asyncio.wait_for(s1.ha.fetcher.fetch(master, 0), TIMEOUT)
            applying = asyncio.create_task(s1.rights_monitor.apply_news())
            await asyncio.sleep(0)  # lets the task begin
            assert not s1.policy.stored_grants.members_by_role()["sso_auditor"]
        finally:
            thawed.set()
        await applying

    run(scenario)


def test_master_answers_an_idle_long_poll_when_its_wait_has_passed(run: Run) -> None:
    """It does not answer earlier, and the answer contains no keyring."""

    async def scenario(world: World) -> None:
        m1, _ = await world.servers("m1", "s1")
        poll = await open_poll(m1)
        world.clock.seconds += 59.99
        await m1.ha.node_sync.sync()  # confirms the mastership
        # The master's timer runs in real time. Wake the request, so that it sets the timer to what is left on the simulated clock.
        m1.node.wake_waiters()
        done, _ = await asyncio.wait([poll], timeout=0.02)
        assert not done
        world.clock.seconds += 0.02
        _, _, document = await asyncio.wait_for(poll, TIMEOUT)
        assert document is None

    run(scenario)


@pytest.mark.parametrize(("jitter", "wait"), [(0.9, 27), (1.1, 33)])
def test_server_asks_the_master_to_wait_for_the_refresh_interval_times_the_jitter(run: Run, jitter: float, wait: float) -> None:
    async def scenario(world: World) -> None:
        _, s1 = await world.servers("m1", "s1")
        s1.node.apply_event(RefreshIntervalChanged(30))
        world.network.waits.clear()
        await KeyringPoller(s1.ha, lambda: jitter).poll()
        assert world.network.waits == [pytest.approx(wait)]

    run(scenario)


@pytest.mark.medium
def test_server_pauses_if_the_master_keeps_answering_at_once_without_news(run: Run) -> None:
    """The simulated network never waits."""

    async def scenario(world: World) -> None:
        _, s1 = await world.servers("m1", "s1")
        poller, loop = KeyringPoller(s1.ha, lambda: 1.0), asyncio.get_running_loop()
        started = loop.time()
        for _ in range(MAX_FRUITLESS_POLLS + 1):
            await poller.poll()
        assert loop.time() - started >= POLL_INTERVAL_DETACHED
        assert s1.node.is_attached

    run(scenario)
