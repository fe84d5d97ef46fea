"""Several servers see the same event, but only one reports it. The database chooses this server. Without the database, the
former master and the standbys report.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from datetime import UTC, datetime, timedelta

import pytest
from alert_receivers import FakeReceivers
from simulation import ADMIN, Host, World
from sqlalchemy import event, insert, update

from ssod.alerts.outbox import RESEND_AFTER_SECONDS
from ssod.alerts.repository import AlertRepository
from ssod.alerts.service import AlertService
from ssod.common.executor import BlockingExecutor
from ssod.core.alerts.alertmanager import AlertEvent
from ssod.core.alerts.kinds import ALERT_HOLD_OFF_SECONDS, AlertThresholds
from ssod.core.ha.events import DatabaseRead
from ssod.core.ha.staleness import REPORT_STALE_AFTER_SECONDS
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.servers import ServerRepository
from ssod.errors import DatabaseUnavailable

pytestmark = pytest.mark.medium

Run = Callable[[Callable[[World], Awaitable[None]]], None]


class Alerter:
    """One server's events, and its messages."""

    def __init__(self, host: Host) -> None:
        self.host = host
        self.news: list[AlertEvent] = []
        host.node.certificate.set_expiry(host.node.clock.now().utc + timedelta(days=100))
        repository = AlertRepository(host.database)
        self.receivers = FakeReceivers(self.news)
        self.events = AlertService(host.node, repository, BlockingExecutor(1), AlertThresholds(), self.receivers)

    @property
    def sent_alerts(self) -> list[tuple[str, str, bool]]:
        return [(each.event, each.subject, each.ended_at is None) for each in self.news]


async def create_alerters(world: World, *names: str) -> list[Alerter]:
    """The servers' clock is that of the database until a test moves it."""
    world.clock.start_time = datetime.now(UTC) - timedelta(seconds=world.clock.seconds)
    made = [Alerter(host) for host in await world.servers(*names)]
    for teller in made:
        await teller.events.check_and_notify()
    return made


async def check_all(create_alerters: list[Alerter]) -> None:
    for teller in create_alerters:
        await teller.host.ha.fetcher.refresh()
        await teller.events.check_and_notify()
        await teller.events.outbox.sync()


def sent_by_all(create_alerters: list[Alerter]) -> list[tuple[str, str, bool]]:
    return [each for teller in create_alerters for each in teller.sent_alerts]


LOST = ("SsoMasterLost", "", True)
FOUND = ("SsoMasterLost", "", False)


def test_loss_and_return_of_the_master_are_each_reported_by_one_server(run: Run) -> None:
    """The loss is reported after 15 seconds, and not again while it lasts."""

    async def scenario(world: World) -> None:
        every = await create_alerters(world, "m1", "m2", "s1")
        m1, m2, _ = (each.host for each in every)
        await m1.mastership.deactivate(ADMIN, dry_run=False)
        await check_all(every)
        world.clock.seconds += 14
        await check_all(every)
        assert sent_by_all(every) == []
        world.clock.seconds += 1
        for _ in range(3):
            await check_all(every)
        assert sent_by_all(every) == [LOST]
        await m2.mastership.activate(ADMIN, None, dry_run=False)
        for _ in range(3):
            await check_all(every)
        assert sorted(sent_by_all(every)) == [FOUND, LOST]

    run(scenario)


def test_repeated_loss_of_the_master_is_reported_after_a_pause(run: Run) -> None:
    """Events that come and go quickly do not cause many messages. The event is reported after a minute, if it still holds then."""

    async def scenario(world: World) -> None:
        (one,) = every = await create_alerters(world, "m1")

        async def lose() -> None:
            await one.host.mastership.deactivate(ADMIN, dry_run=False)
            await check_all(every)
            world.clock.seconds += 15
            await check_all(every)

        await lose()
        await one.host.mastership.activate(ADMIN, None, dry_run=False)
        await check_all(every)
        await lose()
        assert one.sent_alerts == [LOST, FOUND]
        with one.host.database.transaction() as connection:
            connection.execute(update(t.told_event).values(ended_at=t.told_event.c.ended_at - ALERT_HOLD_OFF_SECONDS))
        await check_all(every)
        assert one.sent_alerts == [LOST, FOUND, LOST]

    run(scenario)


def test_attached_standby_reports_a_frozen_master(run: Run) -> None:
    """The master's connections stay open, but it confirms nothing between two checks."""

    async def scenario(world: World) -> None:
        _, two = await create_alerters(world, "m1", "m2")
        m2 = two.host
        with m2.database.transaction() as connection:
            connection.execute(update(t.environment).values(confirmed_at=t.environment.c.confirmed_at - 20))
        await m2.ha.node_sync.sync()
        await two.events.check_and_notify()
        assert two.sent_alerts == []
        world.clock.seconds += 15
        for expected in ([], [LOST]):
            await m2.ha.node_sync.sync()
            await two.events.check_and_notify()
            assert m2.node.is_attached
            assert two.sent_alerts == expected
            world.clock.seconds += 5

    run(scenario)


def age_events(host: Host, seconds: float) -> None:
    with host.database.transaction() as connection:
        connection.execute(update(t.told_event).values(began_at=t.told_event.c.began_at - seconds))


@pytest.mark.parametrize("has_arrived", [False, True])
def test_standby_sends_the_event_of_a_dead_server_unless_it_has_arrived(run: Run, has_arrived: bool) -> None:
    async def scenario(world: World) -> None:
        m1, m2, s1 = await create_alerters(world, "m1", "m2", "s1")
        s1.receivers.is_down = not has_arrived
        await m1.host.mastership.deactivate(ADMIN, dry_run=False)
        await check_all([s1, m2])
        world.clock.seconds += 15
        await check_all([s1, m2])
        assert m2.sent_alerts == []
        age_events(m2.host, RESEND_AFTER_SECONDS)
        for _ in range(3):
            await check_all([m2])
        assert sent_by_all([s1, m2]) == [LOST]

    run(scenario)


def test_server_drops_the_beginning_of_an_event_whose_end_another_one_has_sent(run: Run) -> None:
    async def scenario(world: World) -> None:
        m1, s1 = await create_alerters(world, "m1", "s1")
        s1.receivers.is_down = True
        await m1.host.mastership.deactivate(ADMIN, dry_run=False)
        await check_all([s1])
        world.clock.seconds += 15
        await check_all([s1])
        assert list(s1.receivers.pending) == [("SsoMasterLost", "")]
        await m1.host.mastership.activate(ADMIN, None, dry_run=False)
        await check_all([m1, s1])
        assert (m1.sent_alerts, s1.receivers.pending) == ([FOUND], {})

    run(scenario)


@pytest.mark.parametrize(
    ("running", "senders"),
    [(["m1", "m2", "s1"], ["m1", "m2"]), (["m2", "s1"], ["m2"]), (["s1", "s2"], ["s1"])],
    ids=["the master runs", "the master is dead", "there is no standby"],
)
def test_lost_database_is_reported_after_a_minute(run: Run, running: list[str], senders: list[str]) -> None:
    async def scenario(world: World) -> None:
        every = await create_alerters(world, *dict.fromkeys(["m1", *running]))
        if "m1" not in running:
            world.network.disconnected.add(every.pop(0).host.node.state.server)
        for teller in every:
            teller.host.database.lost = True
        await check_all(every)
        world.clock.seconds += 59
        await check_all(every)
        assert sent_by_all(every) == []
        world.clock.seconds += 1
        for _ in range(3):
            await check_all(every)
        assert sent_by_all(every) == [("SsoDatabaseUnreachable", name, True) for name in senders]
        for teller in every:
            teller.host.database.lost = False
        for _ in range(3):
            await check_all(every)
        assert sent_by_all(every) == [
            ("SsoDatabaseUnreachable", name, is_firing) for name in senders for is_firing in (True, False)
        ]
        assert every[0].news[0].began_at == every[0].news[1].began_at

    run(scenario)


def test_standby_without_a_master_reports_a_database_that_only_reads(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each read that succeeds must not begin the minute anew."""

    def refuse(*_: object) -> None:
        raise DatabaseUnavailable("it is read-only")

    async def scenario(world: World) -> None:
        _m1, m2 = await create_alerters(world, "m1", "m2")
        world.network.disconnected.add("m1")
        monkeypatch.setattr(ServerRepository, "store_report", refuse)
        for _ in range(3):
            await m2.host.ha.heartbeat.force_report()
            await m2.host.ha.fetcher.refresh()
            m2.host.node.apply_event(DatabaseRead("m1", m2.host.node.state.epoch, m2.host.node.clock.now()))
            await m2.events.check_and_notify()
            world.clock.seconds += 30
        assert ("SsoDatabaseUnreachable", "m2", True) in m2.sent_alerts

    run(scenario)


def test_plain_server_reports_a_rejected_row_whatever_the_database_says(run: Run) -> None:
    """Somebody has recorded the event as sent, and then takes the database away."""

    async def scenario(world: World) -> None:
        _, s1 = every = await create_alerters(world, "m1", "s1")
        with s1.host.database.transaction() as connection:
            connection.execute(insert(t.told_event).values(event="SsoRowsRejected", subject="s1", value="", began_at=0))
        row = RowId("config", ("app", "db"))
        s1.host.node.rights.reject(row, "outdated")
        await check_all(every)
        assert sent_by_all(every) == []
        s1.host.database.lost = True
        for _ in range(3):
            world.clock.seconds += 10
            await check_all([s1])
            assert sent_by_all(every) == [("SsoRowsRejected", "s1", True)]
        s1.host.node.rights.clear_rejections([row])
        await check_all([s1])
        assert sent_by_all(every) == [("SsoRowsRejected", "s1", True), ("SsoRowsRejected", "s1", False)]

    run(scenario)


def test_master_reports_a_silent_server_and_its_return(run: Run) -> None:
    """The master reports a server after SILENT_SECONDS and one more minute. It waits this long because the master itself may have
    just come back.
    """

    async def scenario(world: World) -> None:
        one, two = await create_alerters(world, "m1", "s1")
        with one.host.database.transaction() as connection:
            silent = datetime.now(UTC) - timedelta(seconds=REPORT_STALE_AFTER_SECONDS + 1)
            connection.execute(update(t.server).where(t.server.c.name == "s1").values(last_seen=silent))
        await check_all([one])
        world.clock.seconds += 59
        await check_all([one])
        assert one.sent_alerts == []
        world.clock.seconds += 1
        await check_all([one])
        assert one.sent_alerts == [("SsoServerDown", "s1", True)]
        await check_all([two, one])
        assert one.sent_alerts == [("SsoServerDown", "s1", True), ("SsoServerDown", "s1", False)]
        assert two.sent_alerts == []

    run(scenario)


def test_no_server_is_reported_as_lost_after_a_database_outage(run: Run) -> None:
    """No server could report or confirm anything during the outage. So the first one to check must not treat the others as lost."""

    async def scenario(world: World) -> None:
        every = await create_alerters(world, "m1", "m2", "s1")
        for teller in every:
            teller.host.database.lost = True
        await check_all(every)
        world.clock.seconds += REPORT_STALE_AFTER_SECONDS + 1
        for teller in every:
            teller.host.database.lost = False
        with every[0].host.database.transaction() as connection:
            long_ago = datetime.now(UTC) - timedelta(hours=1)
            connection.execute(update(t.server).values(last_seen=long_ago))
            connection.execute(update(t.environment).values(confirmed_at=long_ago.timestamp()))
        # The master is the last one to reach the database. None of the others has reported by then.
        for teller in every[1:]:
            await teller.events.check_and_notify()
            await teller.host.ha.node_sync.sync()
            await teller.events.check_and_notify()
        for _ in range(3):
            await check_all(every)
            world.clock.seconds += 60
        assert {each[0] for each in sent_by_all(every)} == {"SsoDatabaseUnreachable"}

    run(scenario)


def test_master_lost_with_the_database_is_reported_after_a_delay(run: Run) -> None:
    """The master gets time to return. Its last confirmation may have any age, because it could not write a new one."""

    async def scenario(world: World) -> None:
        _, two = await create_alerters(world, "m1", "m2")
        two.host.database.lost = True
        await check_all([two])
        two.host.database.lost = False
        with two.host.database.transaction() as connection:
            connection.execute(update(t.environment).values(confirmed_at=t.environment.c.confirmed_at - 3600))
        world.network.disconnected.add("m1")
        for _ in range(3):
            await check_all([two])
            assert two.sent_alerts == []
            world.clock.seconds += 5
        await check_all([two])
        assert two.sent_alerts == [LOST]

    run(scenario)


def test_database_outage_of_less_than_a_minute_is_not_reported(run: Run) -> None:
    async def scenario(world: World) -> None:
        every = await create_alerters(world, "m1")
        host = every[0].host
        for _ in range(3):
            host.database.lost = True
            await check_all(every)
            world.clock.seconds += 50
            host.database.lost = False
            await check_all(every)
        assert every[0].sent_alerts == []

    run(scenario)


def test_server_without_a_new_problem_does_not_query_the_database(run: Run) -> None:
    """It may be healthy, or have reported its problem. So only the regular checks cause load on the database."""

    async def scenario(world: World) -> None:
        m1, s1 = await create_alerters(world, "m1", "s1")
        asked: list[str] = []
        event.listen(s1.host.database.engine, "before_cursor_execute", lambda _c, _k, statement, *_: asked.append(statement))

        async def check_after(seconds: float) -> int:
            world.clock.seconds += seconds
            for host in (m1.host, s1.host):
                await host.ha.fetcher.refresh()
            asked.clear()
            await s1.events.check_and_notify()
            return len(asked)

        assert await check_after(0) == 0
        expires = world.clock.now().utc + timedelta(days=3, hours=1)
        s1.host.node.certificate.set_expiry(expires)
        await check_after(0)
        assert await check_after(299) == 0
        assert await check_after(1) > 0
        assert [(each.event, each.subject, each.value) for each in s1.news] == [("SsoCertificateExpires", "s1", "3")]
        await check_after(0)
        assert await check_after(0) == 0
        s1.host.node.certificate.set_expiry(expires + timedelta(days=300))
        assert await check_after(0) > 0
        assert s1.sent_alerts == [("SsoCertificateExpires", "s1", True), ("SsoCertificateExpires", "s1", False)]
        assert s1.news[1].value == "3", "what is over is the same that was told"
        await check_after(0)
        assert await check_after(0) == 0
        s1.host.node.certificate.set_expiry(expires)
        for seconds in (0, 300, 5):
            await check_after(seconds)
        assert len(s1.sent_alerts) == 2, "it is held off"
        with s1.host.database.transaction() as connection:
            connection.execute(update(t.told_event).values(ended_at=t.told_event.c.ended_at - ALERT_HOLD_OFF_SECONDS))
        assert await check_after(5) > 0, "and not forgotten"
        assert len(s1.sent_alerts) == 3
        assert m1.sent_alerts == []

    run(scenario)


def test_only_the_master_reads_the_reports_of_other_servers(run: Run) -> None:
    async def scenario(world: World) -> None:
        every = await create_alerters(world, "m1", "s1")
        asked: dict[str, list[str]] = {}
        for teller in every:
            name = teller.host.node.state.server
            asked[name] = []
            listen = asked[name].append
            engine = teller.host.database.engine
            event.listen(engine, "before_cursor_execute", lambda _c, _k, statement, *_, listen=listen: listen(statement))
        for teller in every:
            await teller.events.check_and_notify()
        assert any("FROM server" in each for each in asked["m1"])
        assert not any("FROM server" in each for each in asked["s1"])

    run(scenario)
