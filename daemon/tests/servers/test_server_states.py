"""The status page shows the state of each server with the reason, the recommended next step, and the latest actions to those who
may see them.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta

import pytest
from simulation import ADMIN, Host, World
from sqlalchemy import update

from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.ha.hints import HINT_WAIT_FOR_CLUSTER
from ssod.core.ha.staleness import MAX_KEYRING_POLL_GAP_SECONDS, REPORT_STALE_AFTER_SECONDS
from ssod.db import schema as t
from ssod.db.records import ServerReport
from ssod.status.page import StatusPage

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]


def create_page(host: Host) -> StatusPage:
    return StatusPage(host.context)


async def synced_page(host: Host) -> StatusPage:
    await host.ha.node_sync.sync(reports=True)
    return create_page(host)


def states(page: StatusPage) -> dict[str, tuple[str, str]]:
    return {each.name: (each.position, each.state) for each in page.server_states()}


def test_status_page_reports_no_problem_if_all_servers_are_attached(run: Run) -> None:
    """There is no next step, and no candidates for a promotion are listed while the master works."""

    async def scenario(world: World) -> None:
        m1, _, s1 = await world.servers("m1", "m2", "s1")
        for host in (m1, s1):
            page = await synced_page(host)
            assert states(page) == {"m1": ("master", "attached"), "m2": ("standby", "attached"), "s1": ("server", "attached")}
            assert (page.severity([]), page.additional_problems(), host.node.health.next_step, page.promotion_candidates()) == (
                "well",
                [],
                None,
                [],
            )
            assert page.last_known_environment() is None
        assert (await synced_page(m1)).severity(["the disk is full"]) == "warning"

    run(scenario)


def test_status_page_lists_standbys_to_promote_if_the_master_is_lost(run: Run) -> None:
    """Silent standbys are not listed, nor unfit ones if there is a fit one. Those with a sealed copy of the current secret come
    first.
    """

    async def scenario(world: World) -> None:
        _, m2, a2, s1 = await world.servers("m1", "m2", "a2", "s1")
        world.network.disconnected.add("m1")
        for host in (m2, s1):
            await host.ha.fetcher.refresh_now()
        a2.servers.store_report("a2", ServerReport(False, a2.node.key_id, None, a2.node.state.epoch, "0"))
        page = await synced_page(s1)
        assert states(page)["m1"] == ("master", "lost")
        assert states(page)["m2"] == ("standby", "detached")
        assert states(page)["s1"] == ("server", "detached")
        lost = next(each for each in page.server_states() if each.name == "m1")
        assert lost.reason == "this server does not reach it: no answer from m1"
        assert page.severity([]) == "alarm"
        assert "promote_master.yml" in str(s1.node.health.next_step)
        assert page.promotion_candidates() == ["m2", "a2"]
        m2.certificate_problem = "its certificate has expired"
        for host in (m2, a2):
            await host.auto_takeover.check_master()
        assert page.promotion_candidates(await s1.pauses.eligible_standby_names()) == ["a2"]
        long_ago = datetime.now(UTC) - timedelta(seconds=REPORT_STALE_AFTER_SECONDS + 60)
        for host in (m2, a2):
            host.servers.store_report(host.node.state.server, ServerReport(False, a2.node.key_id, None, 1, "0"), long_ago)
        assert (await synced_page(s1)).promotion_candidates() == []
        assert states(page)["m2"] == ("standby", "silent")

    run(scenario)


def test_status_page_recommends_no_promotion_in_a_cluster(run: Run) -> None:
    """A promotion by a person would conflict with the cluster."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        world.network.disconnected.add("m1")
        m2.mandate.managed_by = "cluster"
        await m2.ha.fetcher.refresh_now()
        page = await synced_page(m2)
        assert (m2.node.health.next_step, page.promotion_candidates()) == (HINT_WAIT_FOR_CLUSTER, [])

    run(scenario)


def test_old_master_is_shown_as_behind_after_a_promotion(run: Run) -> None:
    """Its last report belongs to an old epoch."""

    async def scenario(world: World) -> None:
        _, m2 = await world.servers("m1", "m2")
        world.network.disconnected.add("m1")
        await m2.ha.fetcher.refresh_now()
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        page = await synced_page(m2)
        assert states(page) == {"m1": ("standby", "behind"), "m2": ("master", "attached")}
        assert page.severity([]) == "warning"
        assert page.additional_problems() == ["m1 is behind: it last reported epoch 1, and this is epoch 2"]

    run(scenario)


def test_idle_master_is_not_shown_as_silent(run: Run) -> None:
    """It reports its state at each refresh, even if nothing has changed. The servers that are attached to it also prove that it
    works.
    """

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await m1.ha.node_sync.sync()
        for _ in range(3):
            world.clock.seconds += REPORT_STALE_AFTER_SECONDS / 2
            await m1.ha.node_sync.sync()
            await s1.ha.fetcher.refresh_now()
        before = {each.name: each.last_seen for each in m1.servers.all()}
        world.clock.seconds += REPORT_STALE_AFTER_SECONDS / 2
        await m1.ha.node_sync.sync()
        assert states(await synced_page(s1))["m1"] == ("master", "attached")
        (reported,) = [each for each in m1.servers.all() if each.name == "m1"]
        assert reported.last_seen != before["m1"]

    run(scenario)


def test_master_shows_a_server_that_has_stopped_asking_as_silent(run: Run) -> None:
    """A server whose request is open is attached, however long the request lasts."""

    async def scenario(world: World) -> None:
        m1, *_ = await world.servers("m1", "m2", "s1")
        with m1.ha.followers.track_request("s1"):
            world.clock.seconds += MAX_KEYRING_POLL_GAP_SECONDS + 1
            by_name = states(await synced_page(m1))
        assert (by_name["m2"], by_name["s1"]) == (("standby", "silent"), ("server", "attached"))

    run(scenario)


def test_reports_are_judged_at_the_time_when_they_were_read(run: Run) -> None:
    """Later reads of the database that leave out the reports do not make them look old."""

    async def scenario(world: World) -> None:
        _, _, s1 = await world.servers("m1", "m2", "s1")
        page = await synced_page(s1)
        world.clock.seconds += REPORT_STALE_AFTER_SECONDS + 1
        await s1.ha.node_sync.sync()
        assert states(page)["m2"] == ("standby", "attached")

    run(scenario)


def test_answer_of_the_master_outdates_a_read_that_showed_it_as_lost(run: Run) -> None:
    """Otherwise, a later loss would count from the earlier pause."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        with m1.database.transaction() as connection:
            connection.execute(update(t.environment).values(confirmed_at=t.environment.c.confirmed_at - 30))
        world.clock.seconds += 1
        assert states(await synced_page(s1))["m1"] == ("master", "lost")
        world.clock.seconds += 1
        await s1.ha.fetcher.fetch(s1.node.view.enrolled["m1"], 0)
        assert states(create_page(s1))["m1"] == ("master", "attached")
        world.network.disconnected.add("m1")
        await s1.ha.fetcher.fetch(s1.node.view.enrolled["m1"], 0)
        assert "not seen for 0 s" in s1.node.health.summary()

    run(scenario)


def test_a_server_that_never_reported_is_unknown(run: Run) -> None:
    """The server was only enrolled."""

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        m1.servers.enrol("s9", "s9:1", False, world.clock.now().utc)
        assert states(await synced_page(m1))["s9"] == ("server", "unknown")

    run(scenario)


def test_status_page_shows_the_last_known_state_without_the_database(run: Run) -> None:
    """The page shows the time of the last successful read. A server that has never read the data shows none."""

    async def scenario(world: World) -> None:
        m1, s1 = await world.servers("m1", "s1")
        await m1.ha.node_sync.sync()
        await synced_page(s1)
        last_seen = world.clock.now().utc
        s1.database.lost = True
        # If the server could still read reports, it would call the others silent after this time.
        world.clock.seconds += REPORT_STALE_AFTER_SECONDS + 1
        page = await synced_page(s1)
        remembered = page.last_known_environment()
        assert remembered is not None
        assert (remembered.at, remembered.environment.master) == (last_seen, "m1")
        assert states(page).keys() == {"m1", "s1"}
        assert page.additional_problems() == ["the SSO database cannot be reached: the cable is pulled"]
        new = world.host("s2")
        new.database.lost = True
        page = await synced_page(new)
        assert (page.last_known_environment(), page.server_states(), page.promotion_candidates()) == (None, [], [])

    run(scenario)


@pytest.mark.parametrize("principal", ["user:admin", "certificate:admin"])
def test_latest_actions_are_shown_only_to_readers_of_the_audit_log(run: Run, principal: str) -> None:
    """The newest actions come first. Others see why they may not read them. This includes all callers from other hosts, until the
    list of revoked certificates has been read.
    """

    async def scenario(world: World) -> None:
        (m1,) = await world.servers("m1")
        page = create_page(m1)
        acts, refusal = page.recent_audit_lines(Call(Caller(principal, frozenset({"group:admins"})), ""))
        assert refusal is None
        assert acts is not None
        assert [each.act for each in acts] == [act for _, act, _, _ in reversed(m1.audit.lines)]
        acts, refusal = page.recent_audit_lines(Call(Caller(principal, frozenset()), ""))
        assert acts is None
        assert "may not read audit" in str(refusal)
        fresh = create_page(world.host("m9"))
        acts, refusal = fresh.recent_audit_lines(Call(Caller(principal, frozenset({"group:admins"})), ""))
        assert (acts is None, refusal is None) == ((True, False) if principal.startswith("certificate:") else (False, True))

    run(scenario)
