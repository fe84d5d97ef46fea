"""What servers know and report about takeovers."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from simulation import World
from sqlalchemy import delete
from timeline import Timeline

from ssod.core.ha.takeover import PromotionPolicy
from ssod.db import schema as t
from ssod.db.records import ServerReport
from ssod.failover.auto_takeover import IDLE_TAKEOVER_CHECK_INTERVAL, TAKEOVER_CHECK_INTERVAL
from ssod.failover.master_check import ATTACH_GRACE_SECONDS, MASTER_UNREACHABLE_MESSAGE, MasterSelfCheck

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def test_plain_server_does_not_report_a_pause_that_has_ended(run: Run) -> None:
    """It reads pauses only when somebody asks for its status."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        s1.node.configure(s1.node.settings._replace(promotion=PromotionPolicy(is_automatic=True)))
        m1.takeover_repository.pause("upgrade", "user:ann", None)
        await s1.auto_takeover.refresh_state()
        assert s1.node.takeover.state is not None
        assert len(s1.node.takeover.state.pauses) == 1
        m1.takeover_repository.resume(None)
        metrics, _ = s1.metrics.render("")
        assert b"\nssod_takeover_paused 0.0" in metrics

    run(scenario)


def test_standby_reports_again_after_the_database_was_lost(run: Run) -> None:
    """The database may have been restored from an older copy that lacks this standby's report. The other standbys would then not
    wait for this standby.
    """

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        await m2.auto_takeover.check_master()
        with m2.database.transaction() as connection:
            connection.execute(delete(t.takeover_standby))
        m2.database.lost = True
        await m2.ha.node_sync.sync()
        await m2.auto_takeover.check_master()
        m2.database.lost = False
        await m2.auto_takeover.check_master()
        assert [each.server for each in m2.takeover_repository.read_reports()] == ["m2"]

    run(scenario)


def test_restarted_master_gives_the_others_time_to_attach(run: Run) -> None:
    async def scenario(world: World) -> None:
        timeline = Timeline(world)
        _, *others = await timeline.begin("m1", "m2", "s1")
        timeline.stop("m1")
        for host in others:
            await timeline.poll(host)
        m1 = await timeline.start("m1")
        serving = MasterSelfCheck(m1.context, m1.eligibility)
        for host in others:
            host.servers.store_report(host.node.state.server, ServerReport(False, None, None, 1, "0"))
        assert await serving.problems(is_new_master=False) == []
        await timeline.wait(ATTACH_GRACE_SECONDS)
        assert await serving.problems(is_new_master=False) == [MASTER_UNREACHABLE_MESSAGE]

    run(scenario)


def test_new_standby_is_never_reported_as_not_enrolled_and_is_fit_once_it_is_attached(run: Run) -> None:
    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m2 = world.host("m2")
        await m2.ha.node_sync.sync()
        await m2.auto_takeover.check_master()
        assert m2.takeover_repository.read_reports() == ()
        assert m2.auto_takeover.check_interval == TAKEOVER_CHECK_INTERVAL
        m1.servers.enrol("m2", "m2:7443", True, world.clock.now().utc)
        await m1.ha.node_sync.sync()
        await m2.ha.fetcher.refresh()
        await m2.auto_takeover.check_master()
        assert [(each.server, each.problems) for each in m2.takeover_repository.read_reports()] == [("m2", ())]
        assert m2.auto_takeover.check_interval == IDLE_TAKEOVER_CHECK_INTERVAL

    run(scenario)
