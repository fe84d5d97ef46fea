"""A takeover is one conditional update. It requires the same master, the same last confirmation, the same secret, and no pause."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from datetime import UTC, datetime
from functools import partial

import pytest
from concurrently import run_concurrently
from db_connect import connect_with_long_timeouts
from sqlalchemy import update

from ssod.core.ha.lease import DaemonInstance
from ssod.core.ha.takeover import MAX_TAKEOVERS_PER_WINDOW, REASON_TOO_MANY_TAKEOVERS, TAKEOVER_LIMIT_WINDOW_SECONDS, TakeoverState
from ssod.db import schema as t
from ssod.db.database import Database
from ssod.db.environment import EnvironmentRepository
from ssod.db.mastership import MastershipRepository
from ssod.db.servers import ServerRepository
from ssod.failover.repository import TakeoverRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)


class Server:
    """A running ssod, as the database sees it."""

    def __init__(self, database: Database, name: str) -> None:
        self.database = database
        self.name = name
        self.environment = EnvironmentRepository(database)
        self.mastership = MastershipRepository(database)
        self.takeovers = TakeoverRepository(database)

    def take_over(self, state: TakeoverState) -> int | None:
        return self.takeovers.take_over(self.name, state, "m1 was silent", state.now - 10)


Start = Callable[[str], Server]


@pytest.fixture
def start(url: str) -> Iterator[Start]:
    with ExitStack() as stack:

        def begin(name: str) -> Server:
            database = Database(connect_with_long_timeouts(url), DaemonInstance(f"instance of {name}"))
            stack.callback(database.dispose)
            return Server(database, name)

        yield begin


@pytest.fixture
def m1(start: Start) -> Server:
    """The master, after its first confirmation."""
    server = start("m1")
    server.mastership.activate_master("m1", 0, None)
    server.mastership.confirm_mastership("m1", 1)
    return server


def test_a_standby_takes_over(m1: Server, start: Start) -> None:
    """The standby gets the next epoch, the old master's confirmations are refused, and the database stores the details."""
    m2 = start("m2")
    assert m2.take_over(m2.takeovers.read_state()) == 2
    assert m1.mastership.confirm_mastership("m1", 1) is None
    assert m2.mastership.confirm_mastership("m2", 2) is not None
    (taken,) = m1.takeovers.read_state().takeovers
    assert (taken.epoch, taken.server, taken.earlier, taken.reason, taken.acted_at) == (2, "m2", "m1", "m1 was silent", None)
    acted = m2.takeovers.mark_completed(2)
    assert acted is not None
    assert acted.seconds_without_master is not None
    assert acted.seconds_without_master >= 10
    assert m1.takeovers.read_state().takeovers == (acted,)
    assert m2.takeovers.mark_completed(2) == acted, "it began once"
    assert m2.takeovers.mark_completed(1) is None, "nobody took that epoch over"


def test_only_one_of_many_standbys_takes_over(m1: Server, start: Start) -> None:
    others = [start(f"m{number}") for number in range(2, 6)]
    state = m1.takeovers.read_state()
    outcomes = run_concurrently([partial(each.take_over, state) for each in others])
    assert sorted(map(str, outcomes)) == ["2", "None", "None", "None"]


def test_takeover_is_refused_if_the_master_has_confirmed_itself(m1: Server, start: Start) -> None:
    """This includes a master that had stopped normally and is back."""
    m2 = start("m2")
    state = m2.takeovers.read_state()
    confirmation = m1.mastership.confirm_mastership("m1", 1)
    assert m2.take_over(state) is None
    m1.mastership.record_step_down(1, confirmation)
    left = m2.takeovers.read_state()
    assert left.holder.confirmed_at is None
    m1.mastership.confirm_mastership("m1", 1)
    assert m2.take_over(left) is None
    assert m1.environment.read().master == "m1"


def test_nobody_takes_over_from_a_master_that_was_deactivated(m1: Server, start: Start) -> None:
    """A standby that read the state before the deactivation comes too late."""
    m2 = start("m2")
    state = m2.takeovers.read_state()
    m1.mastership.deactivate_master("m1", 1, acts=False)
    assert m2.take_over(state) is None


def test_a_pause_prevents_a_takeover_that_was_decided_before(m1: Server, start: Start) -> None:
    """This holds until the last reason for a pause is gone, or until the pause has ended."""
    m2 = start("m2")
    state = m2.takeovers.read_state()
    m1.takeovers.pause("", "user:ann", None)
    m1.takeovers.pause("upgrade", "user:bob", 3600)
    assert [(each.reason, each.by, each.until is None) for each in m2.takeovers.read_state().pauses] == [
        ("", "user:ann", True),
        ("upgrade", "user:bob", False),
    ]
    assert m2.take_over(state) is None
    assert [each.reason for each in m1.takeovers.resume("")] == [""]
    assert m2.take_over(state) is None
    m1.takeovers.pause("upgrade", "user:bob", 0)
    assert m2.takeovers.read_state().pauses == ()
    assert m2.take_over(state) == 2


def test_resuming_without_a_reason_ends_every_pause(m1: Server) -> None:
    for reason in ("", "upgrade"):
        m1.takeovers.pause(reason, "user:ann", None)
    assert m1.takeovers.resume("other") == ()
    assert len(m1.takeovers.resume(None)) == 2
    assert m1.takeovers.resume(None) == ()
    assert m1.takeovers.read_state().pauses == ()


def take_turns(server: Server, times: int) -> list[int | None]:
    """Take over repeatedly from the current master, even if that is the same server."""
    return [server.take_over(server.takeovers.read_state()) for _ in range(times)]


def test_takeovers_pause_after_three_in_ten_minutes(m1: Server) -> None:
    """A person can allow them again."""
    assert take_turns(m1, MAX_TAKEOVERS_PER_WINDOW + 1) == [2, 3, 4, None]
    (pause,) = m1.takeovers.read_state().pauses
    assert (pause.reason, pause.by, pause.until) == (REASON_TOO_MANY_TAKEOVERS, "ssod", None)
    m1.takeovers.resume(None)
    assert take_turns(m1, 1) == [5]


def test_old_takeovers_do_not_count_toward_the_limit(m1: Server) -> None:
    assert take_turns(m1, MAX_TAKEOVERS_PER_WINDOW - 1) == [2, 3]
    with m1.database.transaction() as connection:
        connection.execute(update(t.takeover).values(at=t.takeover.c.at - TAKEOVER_LIMIT_WINDOW_SECONDS))
    assert take_turns(m1, MAX_TAKEOVERS_PER_WINDOW) == [4, 5, 6]


def test_takeovers_are_in_order_after_the_database_clock_was_set_back(m1: Server) -> None:
    """Earlier ones seem to be in the future. They neither hide the newest one nor count toward the limit."""
    assert take_turns(m1, MAX_TAKEOVERS_PER_WINDOW - 1) == [2, 3]
    with m1.database.transaction() as connection:
        connection.execute(update(t.takeover).values(at=t.takeover.c.at + 3600))
    assert take_turns(m1, 1) == [4]
    stored = m1.takeovers.read_state()
    assert ([each.epoch for each in stored.takeovers], stored.pauses) == ([4, 3, 2], ())


def test_report_of_a_standby_is_kept_until_it_is_removed(m1: Server) -> None:
    servers = ServerRepository(m1.database)
    for name in ("m1", "m2", "m3"):
        servers.enrol(name, f"{name}:1", True, NOW)
    m1.takeovers.put_standby_report("m2", 1, 10.0, [])
    m1.takeovers.put_standby_report("m2", 2, 12.0, ["its disk is full"])
    (report,) = m1.takeovers.read_reports()
    assert report[:4] == ("m2", 2, 12.0, ("its disk is full",))
    servers.remove("m2", NOW)
    m1.takeovers.put_standby_report("m3", 1, 10.0, [])
    assert [each.server for each in m1.takeovers.read_reports()] == ["m3"]


def test_report_of_an_unfit_master_counts_after_the_clock_has_gone_back(m1: Server) -> None:
    with m1.database.transaction() as connection:
        connection.execute(update(t.environment).values(epoch_since=datetime(2999, 1, 1, tzinfo=UTC)))
    m1.takeovers.put_standby_report("m1", 0, 10.0, ["its certificate has expired"])
    assert m1.takeovers.read_state().master_problems == ("its certificate has expired",)
