"""News of a higher epoch that arrives at a bad moment neither fails a promotion nor makes a server refuse the right database."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from simulation import World
from timeline import Timeline

from ssod.core.ha.ledger import Ledger

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def test_promotion_goes_above_an_epoch_that_it_learns_meanwhile(run: Run) -> None:
    """A promotion does not wait for the ledger of the earlier master."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        _, m2 = await timeline.begin("m1", "m2")
        timeline.stop("m1")
        loop, late = asyncio.get_running_loop(), Ledger(m2.node.environment_id, 7, "m1")

        def answer_during_the_write() -> None:
            if m2.mastership.is_activating:
                loop.call_soon_threadsafe(m2.ha.ledger_store.merge, late)

        m2.database.hold = answer_during_the_write
        await timeline.promote(m2)
        assert (m2.node.mastership, m2.node.state.epoch) == ("active", 8)

    run(scenario)


def test_database_is_not_refused_for_a_promotion_that_its_failover_has_lost(run: Run) -> None:
    """The new master reports its epoch, and then dies with the primary."""

    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        _, m2, s1 = await timeline.begin("m1", "m2", "s1")
        replica = timeline.snapshot()
        timeline.stop("m1")
        await timeline.poll(s1)
        world.network.isolated.add("s1")
        await timeline.promote(m2)
        world.network.isolated.clear()

        def fail_over() -> None:
            if "m2" not in world.network.disconnected:
                world.network.disconnected.add("m2")
                timeline.restore_database(replica)

        s1.database.hold = fail_over
        await s1.ha.node_sync.check_database()
        assert "m2" in world.network.disconnected
        assert await s1.ha.node_sync.sync() is not None

    run(scenario)
