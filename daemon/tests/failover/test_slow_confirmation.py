"""The first confirmation of a mastership is slow, and other reads of the database end before its answer arrives."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from simulation import BlockedCall, Host, World
from waiting import wait_for

from ssod.core.ha.state import Mastership

Run = Callable[[Callable[[World], Awaitable[None]]], None]


async def restart_with_late_answer(world: World) -> tuple[Host, BlockedCall, asyncio.Task[object]]:
    (m1,) = await world.servers("m1")
    m1.close()
    host = world.host("m1")
    await host.ha.keyring_store.load()
    repository, answer = host.ha.mastership_repository, BlockedCall(lambda confirmed_at: confirmed_at)
    confirm = repository.confirm_mastership
    repository.confirm_mastership = lambda *arguments: answer(confirm(*arguments))  # type: ignore[method-assign,assignment]
    resuming = asyncio.create_task(host.ha.node_sync.sync())
    await answer.wait_until_blocked()
    return host, answer, resuming


async def overtake(host: Host) -> asyncio.Task[object]:
    before = host.node.view.environment
    poll = asyncio.create_task(host.ha.node_sync.sync())
    await asyncio.to_thread(wait_for, lambda: host.node.view.environment is not before, "the later read has its answer")
    return poll


def test_poll_without_news_does_not_cancel_the_confirmation(run: Run) -> None:
    """Otherwise, a server never becomes the master while its polls are faster than its commits."""

    async def scenario(world: World) -> None:
        host, answer, resuming = await restart_with_late_answer(world)
        poll = await overtake(host)
        poll.cancel()  # it must not confirm instead
        answer.release()
        await resuming
        assert (host.node.mastership, host.node.state.epoch) == (Mastership.ACTIVE, 1)

    run(scenario)


def test_poll_that_finds_a_later_epoch_cancels_the_confirmation(run: Run) -> None:
    async def scenario(world: World) -> None:
        host, answer, resuming = await restart_with_late_answer(world)
        host.ha.mastership_repository.deactivate_master("m1", 1, acts=False)
        poll = await overtake(host)
        answer.release()
        await asyncio.gather(resuming, poll)
        assert (host.node.mastership, host.node.state.epoch) == (Mastership.PASSIVE, 2)

    run(scenario)
