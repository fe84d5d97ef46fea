"""When several servers see the beginning or end of an event, the database lets only one report it. Tested on both engines."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial

import pytest
from concurrently import run_concurrently
from keys import secret
from sqlalchemy import update

from ssod.alerts.repository import ENDED_ALERT_RETENTION_SECONDS, AlertRepository
from ssod.core.alerts.conditions import LastServerReport
from ssod.core.alerts.kinds import ALERT_HOLD_OFF_SECONDS, ALERT_KINDS, SentAlert
from ssod.db import schema as t
from ssod.db.database import Database
from ssod.db.mastership import MastershipRepository
from ssod.db.records import BackupRecord, MasterKeyRecord, ServerReport
from ssod.db.servers import ServerRepository
from ssod.secret.repository import SecretRepository

LOST_ALERT = ("SsoMasterLost", "", "")
NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)


@pytest.fixture
def events(database: Database) -> AlertRepository:
    return AlertRepository(database)


def age(database: Database, seconds: float) -> None:
    """Move the end of all ended events back by this many seconds."""
    with database.transaction() as connection:
        connection.execute(update(t.told_event).values(ended_at=t.told_event.c.ended_at - seconds))


def start_alert(events: AlertRepository) -> SentAlert:
    told = events.record_start(*LOST_ALERT)
    assert told is not None
    return told


@pytest.mark.medium
def test_only_one_of_twenty_servers_reports_an_event(open_database: Callable[[], Database]) -> None:
    """This holds for its beginning and for its end, and also for an event that was reported before and still has a row."""
    databases = [open_database() for _ in range(20)]
    every = [AlertRepository(each) for each in databases]
    for _ in range(3):
        began = [told for told in run_concurrently([partial(each.record_start, *LOST_ALERT) for each in every]) if told is not None]
        assert len(began) == 1
        assert isinstance(began[0], SentAlert), began
        ended = [told for told in run_concurrently([partial(each.record_end, began[0]) for each in every]) if told is not None]
        assert len(ended) == 1
        assert isinstance(ended[0], SentAlert), ended
        assert ended[0].began_at == began[0].began_at <= (ended[0].ended_at or 0)
        age(databases[0], ALERT_HOLD_OFF_SECONDS)


def test_event_is_reported_only_once_until_it_ends(events: AlertRepository) -> None:
    told = start_alert(events)
    assert events.record_start(*LOST_ALERT) is None
    assert events.read_environment_view(False).sent == (told,)
    ended = events.record_end(told)
    assert ended is not None
    assert events.record_end(told) is None
    assert events.read_environment_view(False).sent == (ended,)


def test_event_that_returns_at_once_is_reported_after_a_pause(events: AlertRepository, database: Database) -> None:
    """The database's clock measures the pause."""
    assert events.record_end(start_alert(events))
    assert events.record_start(*LOST_ALERT) is None
    age(database, ALERT_HOLD_OFF_SECONDS - 30)
    assert events.record_start(*LOST_ALERT) is None
    age(database, 30)
    assert events.record_start(*LOST_ALERT) is not None


def test_late_end_of_an_old_event_does_not_end_a_new_one(events: AlertRepository, database: Database) -> None:
    """The time of the beginning shows that this is a new event."""
    first = start_alert(events)
    assert events.record_end(first)
    age(database, ALERT_HOLD_OFF_SECONDS)
    second = start_alert(events)
    assert events.record_end(first) is None
    assert events.read_environment_view(False).sent == (second,)


def test_each_server_has_its_own_events(events: AlertRepository) -> None:
    for name in ("m1", "m2"):
        assert events.record_start("SsoServerDown", name, "")
    assert events.record_start("SsoServerDown", "m1", "") is None


def test_events_that_ended_long_ago_are_deleted(events: AlertRepository, database: Database) -> None:
    """Events that have not ended stay."""
    assert events.record_end(start_alert(events))
    open_one = events.record_start("SsoServerDown", "m1", "")
    age(database, ENDED_ALERT_RETENTION_SECONDS + 1)
    assert events.record_start("SsoServerDown", "m2", "")
    told = events.read_environment_view(False).sent
    assert {each.subject for each in told} == {"m1", "m2"}
    assert open_one in told


def test_longest_event_names_fit(events: AlertRepository) -> None:
    for event in ALERT_KINDS:
        assert events.record_start(event, "x" * 253, "-" * 40)


def test_one_read_returns_the_state_that_events_depend_on(events: AlertRepository, database: Database) -> None:
    """The result contains the last confirmation, the current secret with its age and backup, and the last report of each server.
    The time comes from the database's clock.
    """
    empty = events.read_environment_view(True)
    assert (empty.master, empty.epoch, empty.confirmed_at, empty.key_id, empty.created_at) == (None, 0, None, None, None)
    assert (empty.backed_up, empty.servers, empty.sent) == (False, (), ())
    servers = ServerRepository(database)
    servers.enrol("m1", "m1:7443", True, NOW)
    servers.store_report("m1", ServerReport(True, "1" * 32, None, 1, "1"), NOW)
    MastershipRepository(database).activate_master("m1", 0, None)
    key = secret(1).id
    SecretRepository(database).add_first_secret("m1", 1, MasterKeyRecord(key, b"canary", NOW))
    unconfirmed = events.read_environment_view(False)
    assert (unconfirmed.master, unconfirmed.epoch, unconfirmed.confirmed_at) == ("m1", 1, None)
    assert (unconfirmed.backed_up, unconfirmed.servers) == (False, None)
    MastershipRepository(database).confirm_mastership("m1", 1)
    SecretRepository(database).record_backup("m1", 1, BackupRecord("a" * 64, key, NOW, "m1:/backup", "passphrase"))
    seen = events.read_environment_view(True)
    assert seen.confirmed_at is not None
    assert 0 <= seen.now - seen.confirmed_at < 30
    assert (seen.key_id, seen.created_at, seen.backed_up) == (key.hex(), NOW, True)
    assert seen.servers == (LastServerReport("m1", True, "1" * 32, None, NOW, 1),)


def test_an_end_that_a_wrong_clock_has_put_into_the_future_silences_nothing(events: AlertRepository, database: Database) -> None:
    events.record_end(start_alert(events))
    age(database, -40 * 86_400)
    assert events.record_start(*LOST_ALERT) is not None
