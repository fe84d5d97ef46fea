"""Which events a server derives from its data. Each row changes one fact, for each server that may judge it."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from ssod.core.alerts.conditions import EnvironmentAlertFacts, LastServerReport, LocalAlertFacts, evaluate_alert_conditions
from ssod.core.alerts.kinds import (
    ALERT_AUDIT_UNAVAILABLE,
    ALERT_CERTIFICATE_EXPIRES,
    ALERT_CERTIFICATE_NOT_RENEWED,
    ALERT_KEY_IDS_DIFFER,
    ALERT_MASTER_LOST,
    ALERT_MASTER_REPLACED,
    ALERT_NO_KEYRING,
    ALERT_NO_STANDBY,
    ALERT_NOT_BACKED_UP,
    ALERT_ROLLED_BACK,
    ALERT_SECRET_OLD,
    ALERT_SERVER_DETACHED,
    ALERT_SERVER_DOWN,
    ALERT_TAKEOVERS_PAUSED,
    ALERT_TAKEOVERS_STOPPED,
    AlertCondition,
    AlertThresholds,
    SentAlert,
)
from ssod.core.ha.staleness import REPORT_STALE_AFTER_SECONDS, SERVER_REPORT_INTERVAL_SECONDS
from ssod.core.ha.state import MASTER_LEASE_SECONDS
from ssod.core.ha.takeover import StandbyReport, Takeover, TakeoverSummary

NOW = datetime(2026, 7, 1, tzinfo=UTC)
KEY, OTHER = "1" * 32, "2" * 32
LOCAL_STATE = LocalAlertFacts("m1", is_enrolled=True, attached=True, is_master=True, lacks_keyring=False, certificate_days=100)
PLAIN = LOCAL_STATE._replace(server="s1", is_master=False)
M1 = LastServerReport("m1", True, KEY, KEY, NOW)
M2 = LastServerReport("m2", True, KEY, KEY, NOW)
S1 = LastServerReport("s1", False, KEY, None, NOW)
VIEW = EnvironmentAlertFacts(NOW.timestamp(), "m1", 3, NOW.timestamp() - 1, KEY, NOW - timedelta(days=10), True, (M1, M2, S1), ())
ALONE = VIEW._replace(servers=None)


def evaluate(own: LocalAlertFacts, seen: EnvironmentAlertFacts | None) -> dict[tuple[str, str], AlertCondition]:
    all_of_them = evaluate_alert_conditions(own, seen, AlertThresholds())
    by_key = {each.key: each for each in all_of_them}
    assert len(by_key) == len(all_of_them), "one finding an event"
    return by_key


def active_alerts(own: LocalAlertFacts, seen: EnvironmentAlertFacts | None) -> set[tuple[str, str]]:
    return {key for key, each in evaluate(own, seen).items() if each.is_active}


def test_healthy_environment_has_no_active_events() -> None:
    """The master reports explicitly that each of its events is inactive."""
    assert active_alerts(LOCAL_STATE, VIEW) == set()
    assert set(evaluate(LOCAL_STATE, VIEW)) == {
        (ALERT_NO_KEYRING, "m1"),
        (ALERT_AUDIT_UNAVAILABLE, "m1"),
        (ALERT_CERTIFICATE_EXPIRES, "m1"),
        (ALERT_CERTIFICATE_NOT_RENEWED, "m1"),
        (ALERT_SERVER_DETACHED, "m1"),
        (ALERT_MASTER_LOST, ""),
        (ALERT_SERVER_DOWN, "m1"),
        (ALERT_SERVER_DOWN, "m2"),
        (ALERT_SERVER_DOWN, "s1"),
        (ALERT_NOT_BACKED_UP, ""),
        (ALERT_KEY_IDS_DIFFER, ""),
        (ALERT_NO_STANDBY, ""),
        (ALERT_SECRET_OLD, ""),
        (ALERT_ROLLED_BACK, ""),
        (ALERT_TAKEOVERS_PAUSED, ""),
        (ALERT_TAKEOVERS_STOPPED, ""),
        (ALERT_MASTER_REPLACED, "m1"),
        (ALERT_MASTER_REPLACED, "m2"),
    }


def test_takeover_is_reported_for_the_server_that_took_over() -> None:
    """The event names both servers, the time, the reason and the duration."""
    takeover = Takeover(3, "m1", "m2", "m2 was silent", VIEW.now - 22, VIEW.now - 12, VIEW.now - 11)
    own = LOCAL_STATE._replace(takeovers=TakeoverSummary(paused=True, replaced=takeover))
    assert active_alerts(own, VIEW) == {(ALERT_TAKEOVERS_PAUSED, ""), (ALERT_MASTER_REPLACED, "m1")}
    said = evaluate(own, VIEW)[ALERT_MASTER_REPLACED, "m1"].detail
    assert said.startswith("m1 took over from m2 at ")
    assert said.endswith("; it acted 11.0 s after m2 was last heard of.")


def ago(seconds: float) -> datetime:
    return NOW - timedelta(seconds=seconds)


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        (
            {"servers": (M1, M2._replace(last_seen=ago(REPORT_STALE_AFTER_SECONDS + 1)), S1)},
            {(ALERT_SERVER_DOWN, "m2"), (ALERT_NO_STANDBY, "")},
        ),
        ({"servers": (M1, M2._replace(last_seen=ago(REPORT_STALE_AFTER_SECONDS)), S1)}, set()),
        ({"servers": (M1, M2._replace(epoch=2), S1)}, {(ALERT_NO_STANDBY, "")}),
        ({"servers": (M1._replace(last_seen=ago(10_000)), M2, S1)}, set()),
        ({"servers": (M1, M2, S1._replace(last_seen=None, key_id=None))}, set()),
        ({"servers": (M1, M2._replace(sealed_key_id=OTHER), S1)}, {(ALERT_NO_STANDBY, "")}),
        ({"servers": (M1._replace(sealed_key_id=None), M2, S1)}, set()),
        ({"standby_reports": (StandbyReport("m2", 0, None, ("its disk is full",), VIEW.now),)}, {(ALERT_NO_STANDBY, "")}),
        (
            {"standby_reports": (StandbyReport("m2", 0, None, ("its disk is full",), VIEW.now - REPORT_STALE_AFTER_SECONDS - 1),)},
            set(),
        ),
        ({"servers": (M1, S1)}, set()),
        ({"servers": (M1, M2, S1._replace(key_id=OTHER))}, {(ALERT_KEY_IDS_DIFFER, "")}),
        ({"servers": (M1, M2, S1._replace(key_id=OTHER, last_seen=ago(10_000)))}, {(ALERT_SERVER_DOWN, "s1")}),
        ({"backed_up": False}, {(ALERT_NOT_BACKED_UP, "")}),
        ({"created_at": NOW - timedelta(days=365, seconds=1)}, {(ALERT_SECRET_OLD, "")}),
        ({"created_at": NOW - timedelta(days=365)}, set()),
        ({"key_id": None, "created_at": None, "backed_up": False}, set()),
    ],
)
def test_only_the_master_reports_problems_of_the_environment(changed: dict[str, Any], expected: set[tuple[str, str]]) -> None:
    """Only the master judges other servers and the master secret. All others have none of these findings."""
    seen = VIEW._replace(**changed)
    assert active_alerts(LOCAL_STATE, seen) == expected
    assert not {
        key
        for key in evaluate(PLAIN, seen)
        if key[0] in {ALERT_SERVER_DOWN, ALERT_NO_STANDBY, ALERT_KEY_IDS_DIFFER, ALERT_NOT_BACKED_UP, ALERT_SECRET_OLD}
    }


def test_one_missed_report_does_not_make_a_server_count_as_down() -> None:
    assert REPORT_STALE_AFTER_SECONDS >= 2 * SERVER_REPORT_INTERVAL_SECONDS


@pytest.mark.parametrize(
    ("changed", "lost", "held"),
    [
        ({"confirmed_at": VIEW.now - MASTER_LEASE_SECONDS}, False, 0.0),
        ({"confirmed_at": VIEW.now - MASTER_LEASE_SECONDS - 1}, True, MASTER_LEASE_SECONDS + 1),
        ({"confirmed_at": VIEW.now + 3600}, True, 0.0),
        ({"confirmed_at": None}, True, 0.0),
        ({"master": None, "confirmed_at": None}, True, 0.0),
        ({"master": None, "confirmed_at": None, "epoch": 0}, False, 0.0),
    ],
    ids=["confirmed", "not confirmed", "the clock was set back", "stepped down", "none is named", "there never was one"],
)
@pytest.mark.parametrize("own", [LOCAL_STATE, PLAIN, PLAIN._replace(attached=False)], ids=["master", "attached", "detached"])
def test_all_servers_agree_whether_the_master_is_lost(
    own: LocalAlertFacts, changed: dict[str, Any], lost: bool, held: float
) -> None:
    """This depends on the database's clock, and not on which servers can reach each other."""
    finding = evaluate(own, ALONE._replace(**changed))[ALERT_MASTER_LOST, ""]
    assert (finding.is_active, finding.active_for) == (lost, pytest.approx(held))


@pytest.mark.parametrize(
    ("own", "seen", "expected"),
    [
        (PLAIN, None, False),
        (PLAIN._replace(attached=False), ALONE, True),
        (PLAIN._replace(attached=False), ALONE._replace(confirmed_at=None), None),
        (PLAIN._replace(attached=False), None, None),
    ],
    ids=["attached", "detached", "there is no master", "it has not looked"],
)
def test_detached_server_reports_it_only_while_there_is_a_master(
    own: LocalAlertFacts, seen: EnvironmentAlertFacts | None, expected: bool | None
) -> None:
    """Without a master, no server is attached, and this is reported only once."""
    finding = evaluate(own, seen).get((ALERT_SERVER_DETACHED, "s1"))
    assert (finding.is_active if finding else None) is expected


def test_server_reports_its_own_problems_without_the_database() -> None:
    own = PLAIN._replace(lacks_keyring=True, certificate_days=20, is_unaudited=True)
    assert active_alerts(own, None) == {
        (ALERT_NO_KEYRING, "s1"),
        (ALERT_CERTIFICATE_EXPIRES, "s1"),
        (ALERT_AUDIT_UNAVAILABLE, "s1"),
    }
    assert evaluate(own, None)[ALERT_CERTIFICATE_EXPIRES, "s1"].value == "20"
    assert active_alerts(PLAIN._replace(renewal_problem="a new key"), None) == {(ALERT_CERTIFICATE_NOT_RENEWED, "s1")}
    assert active_alerts(own._replace(certificate_days=21, lacks_keyring=False, is_unaudited=False), None) == set()


def test_server_that_is_not_enrolled_reports_nothing() -> None:
    """It may be about to be added, or it was removed. Neither is an event."""
    assert evaluate(PLAIN._replace(is_enrolled=False, certificate_days=-1), None) == {}


def test_master_ends_the_events_of_a_removed_server() -> None:
    """A removed server reports nothing any more, so the master ends its events. Events of enrolled servers and of the environment
    stay.
    """
    told = [SentAlert(ALERT_CERTIFICATE_EXPIRES, name, "3", 1.0, None) for name in ("gone", "s1")]
    told.append(SentAlert("SsoOfANewerVersion", "gone", "", 1.0, None))
    ended = evaluate(LOCAL_STATE, VIEW._replace(sent=tuple(told)))
    assert ("SsoOfANewerVersion", "gone") not in ended
    assert not ended[ALERT_CERTIFICATE_EXPIRES, "gone"].is_active
    assert (ALERT_CERTIFICATE_EXPIRES, "s1") not in ended


def test_master_reports_a_rollback_with_what_is_lost() -> None:
    own = LOCAL_STATE._replace(rollback="it has lost a rotation")
    assert active_alerts(own, VIEW) == {(ALERT_ROLLED_BACK, "")}
    assert evaluate(own, VIEW)[ALERT_ROLLED_BACK, ""].detail == "it has lost a rotation."
