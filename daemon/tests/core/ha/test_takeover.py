"""When a standby takes over and when it does not, and its messages about both."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import pytest

from ssod.core.alerts.candidates import (
    REASON_MANUAL_PROMOTION,
    REASON_PROMOTION_MODE_UNKNOWN,
    REASON_STANDBY_SILENT,
    list_master_candidates,
)
from ssod.core.alerts.conditions import REASON_NO_SEALED_COPY, LastServerReport
from ssod.core.ha.lease import MasterLeaseHolder
from ssod.core.ha.staleness import REPORT_STALE_AFTER_SECONDS
from ssod.core.ha.state import MASTER_LEASE_SECONDS, MAX_HANDOVER_SECONDS
from ssod.core.ha.takeover import (
    MASTER_RESTART_GRACE_SECONDS,
    SYSTEM_CALLER,
    TAKEOVER_LIMIT_WINDOW_SECONDS,
    TAKEOVER_STAGGER_SECONDS,
    LocalStandby,
    MasterSilenceTimer,
    Pause,
    PromotionPolicy,
    StandbyReport,
    Takeover,
    TakeoverState,
    TakeoverSummary,
    summarize_takeovers,
    takeover_blockers,
    takeover_delay_seconds,
    takeover_position,
    takeover_reason,
)

NOW = datetime(2026, 7, 1, 12, tzinfo=UTC).timestamp()
M2 = LocalStandby("m2", PromotionPolicy(is_automatic=True))
LOST = TakeoverState(NOW, "m1", 3, MasterLeaseHolder("x", NOW - 10, 10.0), "k")
STOPPED = LOST._replace(holder=MasterLeaseHolder("x", None, 0.0))
PAUSE = Pause("", "user:ann", NOW - 60, None)
TAKEOVER = Takeover(3, "m1", "m0", "m0 was silent", NOW - 100, NOW - 90)
# The standby has watched the master for long enough.
WATCHED_SECONDS = 9.0


def test_standby_takes_over_from_a_silent_master() -> None:
    assert takeover_blockers(M2, LOST, WATCHED_SECONDS) == []


@pytest.mark.parametrize(
    ("standby", "state", "watched", "reason"),
    [
        (
            {},
            {"holder": MasterLeaseHolder("x", NOW - 9.9, 9.9)},
            WATCHED_SECONDS,
            "m1 confirmed its mastership 9.9 s ago; m2 takes over after 10 s",
        ),
        ({"position": 1}, {}, WATCHED_SECONDS, "m2 takes over after 12 s"),
        ({"promotion": PromotionPolicy(True, 30)}, {}, WATCHED_SECONDS, "m2 takes over after 30 s"),
        (
            {},
            {"holder": MasterLeaseHolder("x", NOW - 3600, 3600.0)},
            5.9,
            "m2 has watched m1 for 5.9 s, and gives it 6 s to confirm",
        ),
        (
            {"promotion": PromotionPolicy()},
            {},
            WATCHED_SECONDS,
            'm2 does not take over by itself: master.promotion is "manual" in its ssod.toml',
        ),
        ({}, {"master": None}, WATCHED_SECONDS, "no server is the master"),
        ({}, {"master": "m2"}, WATCHED_SECONDS, "m2 is the master itself"),
        ({}, {"newest_epoch": 4, "newest_master": None}, WATCHED_SECONDS, "somebody deactivated it"),
        ({}, {"newest_epoch": 1_000_001, "newest_master": "m1"}, WATCHED_SECONDS, "from before a restore"),
        ({"problems": ("its disk is full",)}, {}, WATCHED_SECONDS, "its disk is full"),
        (
            {},
            {"pauses": (PAUSE,)},
            WATCHED_SECONDS,
            "until somebody runs `ssoctl master resume`, by user:ann since 2026-07-01T11:59:00Z",
        ),
        ({}, {"pauses": (PAUSE._replace(reason="upgrade", until=NOW + 1),)}, WATCHED_SECONDS, "paused until 2026-07-01T12:00:01Z"),
    ],
)
def test_prevented_takeover_reports_why(standby: dict[str, Any], state: dict[str, Any], watched: float, reason: str) -> None:
    """Each case has exactly one reason. The message says what to wait for or what to do."""
    (blocker,) = takeover_blockers(M2._replace(**standby), LOST._replace(**state), watched)
    assert reason in blocker


def test_standby_reports_all_reasons_together() -> None:
    blockers = takeover_blockers(M2._replace(problems=("a", "b")), LOST._replace(pauses=(PAUSE, PAUSE), newest_epoch=9), 0.0)
    assert len(blockers) == 6


@pytest.mark.parametrize("named", ["m1", "m2", None])
def test_lost_change_of_master_is_repaired_whoever_the_database_names(named: str | None) -> None:
    """The standby first gives the master of the lost epoch the time to stop acting."""
    state = LOST._replace(master=named, newest_epoch=4, newest_master="m3")
    assert takeover_blockers(M2, state, WATCHED_SECONDS) == []
    assert takeover_blockers(M2, state, MASTER_LEASE_SECONDS - 0.1) != []


@pytest.mark.parametrize("unfit", [{"master_problems": ("its certificate has expired",)}, {"newest_epoch": 4}])
def test_confirmations_of_an_unfit_master_do_not_restart_the_wait(unfit: dict[str, Any]) -> None:
    watch, state = MasterSilenceTimer(), LOST._replace(**unfit)
    watched = [
        watch.measure(state._replace(holder=LOST.holder._replace(confirmed_at=NOW + second)), second) for second in (0, 2, 4)
    ]
    assert watched == [0, 2, 4]
    assert watch.measure(LOST, 5) == 0, "the master is fit again"


def test_expired_pause_does_not_prevent_a_takeover() -> None:
    assert takeover_blockers(M2, LOST._replace(pauses=(PAUSE._replace(until=NOW),)), WATCHED_SECONDS) == []


def test_cleanly_stopped_master_may_return_before_it_is_replaced() -> None:
    """The wait is short: three standbys can try, one after the other, while the servers can still encrypt without a master."""
    assert takeover_blockers(M2, STOPPED, MASTER_RESTART_GRACE_SECONDS) == []
    (blocker,) = takeover_blockers(M2, STOPPED, 5.0)
    assert blocker == "m1 stopped in good order 5.0 s ago; m2 takes over after 6 s"
    assert takeover_delay_seconds(10, 1, STOPPED.holder) + TAKEOVER_STAGGER_SECONDS <= MAX_HANDOVER_SECONDS
    assert takeover_delay_seconds(10, 0, MasterLeaseHolder(None, None, 0.0)) == 10, (
        "an earlier version does not say that it has left"
    )


def test_standby_uses_its_own_clock_if_the_database_clock_was_set_back() -> None:
    """After a database's clock was set back by an hour, the last confirmation seems to be new for an hour."""
    ahead = LOST._replace(holder=MasterLeaseHolder("x", NOW + 3600, -3600.0))
    assert takeover_blockers(M2, ahead, 9.9) != []
    assert takeover_blockers(M2, ahead, 10.0) == []


def test_silence_is_measured_from_the_last_activity_of_the_master() -> None:
    watch = MasterSilenceTimer()
    assert [watch.measure(LOST, now) for now in (100.0, 103.0, 106.0)] == [0, 3, 6]
    confirmed = LOST._replace(holder=MasterLeaseHolder("x", NOW, 0.0))
    assert [watch.measure(confirmed, now) for now in (107.0, 108.0)] == [0, 1]
    assert watch.measure(confirmed._replace(epoch=4), 109.0) == 0


def test_silence_is_measured_anew_after_an_interruption() -> None:
    """The interruption may be a failure of the database or of the standby itself. The master could not be seen during that time."""
    watch = MasterSilenceTimer()
    assert [watch.measure(LOST, now) for now in (100.0, 105.0)] == [0, 5]
    watch.reset()
    assert [watch.measure(LOST, now) for now in (106.0, 110.0)] == [0, 4]
    assert watch.measure(LOST, 110.1 + MASTER_LEASE_SECONDS) == 0


@pytest.mark.parametrize(
    ("state", "expected"),
    [
        (None, TakeoverSummary()),
        (LOST, TakeoverSummary()),
        (LOST._replace(pauses=(PAUSE,)), TakeoverSummary(paused=True)),
        (LOST._replace(pauses=(PAUSE._replace(by=SYSTEM_CALLER),)), TakeoverSummary(stopped=True)),
        (LOST._replace(pauses=(PAUSE, PAUSE._replace(by=SYSTEM_CALLER))), TakeoverSummary(stopped=True, paused=True)),
        (LOST._replace(pauses=(PAUSE._replace(until=NOW),)), TakeoverSummary()),
        (LOST._replace(takeovers=(TAKEOVER,)), TakeoverSummary(replaced=TAKEOVER)),
        (LOST._replace(takeovers=(TAKEOVER._replace(at=NOW - TAKEOVER_LIMIT_WINDOW_SECONDS),)), TakeoverSummary()),
        (LOST._replace(takeovers=(TAKEOVER._replace(at=NOW + 3600),)), TakeoverSummary()),
    ],
)
def test_news_reports_pauses_and_recent_takeovers(state: TakeoverState | None, expected: TakeoverSummary) -> None:
    """A pause by a person is different from a pause after too many takeovers. A takeover is reported for ten minutes."""
    assert summarize_takeovers(state) == expected


def standby_report(name: str, rank: int, **changed: Any) -> StandbyReport:
    return StandbyReport(name, rank, 10.0, (), NOW)._replace(**changed)


@pytest.mark.parametrize(
    ("others", "expected"),
    [
        ([], 0),
        ([standby_report("m3", 3)], 0),
        ([standby_report("m3", 1)], 1),
        ([standby_report("m1", 0)], 0),
        ([standby_report("m3", 1, problems=("its disk is full",))], 0),
        ([standby_report("m3", 1, at=NOW - REPORT_STALE_AFTER_SECONDS - 1)], 0),
        ([standby_report("a", 2), standby_report("z", 2)], 1),
        ([standby_report("m3", 1)._replace(after=None)], 0),
    ],
    ids=["alone", "later", "earlier", "the lost master", "unfit", "gone", "of the same rank, by name", "manual"],
)
def test_standby_waits_only_for_fit_standbys_before_it(others: list[StandbyReport], expected: int) -> None:
    assert takeover_position("m2", 2, [*others, standby_report("m2", 2)], LOST) == expected


def test_takeover_is_described_in_one_sentence() -> None:
    """The sentence names both servers, the time, the reason and the duration."""
    takeover = Takeover(4, "m2", "m1", takeover_reason(LOST, WATCHED_SECONDS), NOW - 10, NOW, NOW + 0.52)
    assert takeover.describe() == (
        "m2 took over from m1 at 2026-07-01T12:00:00Z, as m1 had not confirmed its mastership for 10.0 s; it acted 10.5 s after m1 "
        "was last heard of"
    )
    assert takeover_reason(STOPPED, 6.0) == "m1 stopped in good order and was not back after 6.0 s"
    assert takeover._replace(acted_at=None).seconds_without_master is None


LAST_SEEN = datetime.fromtimestamp(NOW, UTC)
SERVERS = [LastServerReport(name, name != "s1", "k", "k", LAST_SEEN) for name in ("m1", "m2", "m3", "m4", "m5", "m6", "s1")]


def test_candidates_are_listed_in_takeover_order() -> None:
    """The list ends with those that only a person can promote, and those that cannot be the master, with all reasons."""
    servers = [each._replace(sealed_key_id=None) if each.name == "m5" else each for each in SERVERS]
    servers = [each._replace(last_seen=None) if each.name == "m6" else each for each in servers]
    servers.append(servers[0]._replace(name="m7"))
    standbys = [
        standby_report("m1", 0),
        standby_report("m2", 2, problems=("a", "b")),
        standby_report("m3", 1),
        standby_report("m6", 0),
    ]
    standbys += [standby_report("m7", 0)._replace(after=None), standby_report("m8", 0)._replace(after=None)]
    assert list_master_candidates(LOST, servers, standbys) == [
        ("m3", True, 10.0, ()),
        ("m4", True, None, (REASON_PROMOTION_MODE_UNKNOWN,)),
        ("m7", True, None, (REASON_MANUAL_PROMOTION,)),
        ("m2", False, None, ("a", "b")),
        ("m5", False, None, (REASON_NO_SEALED_COPY,)),
        ("m6", False, None, (REASON_STANDBY_SILENT,)),
    ]


def test_unfit_standby_is_no_candidate_if_promotion_is_manual() -> None:
    """Otherwise people would try to promote it, and be refused."""
    standby = standby_report("m2", 0, problems=("its disk is full",))._replace(after=None)
    assert list_master_candidates(LOST, SERVERS[:2], [standby]) == [("m2", False, None, ("its disk is full",))]


def test_no_candidate_takes_over_automatically_during_a_pause() -> None:
    """The candidates are still fit."""
    (m2,) = list_master_candidates(LOST._replace(pauses=(PAUSE,)), SERVERS[:2], [standby_report("m2", 1)])
    assert m2 == ("m2", True, None, ())


def test_replaced_master_is_no_candidate_until_it_reports_again() -> None:
    """Its last report is from before it was lost, and still recent."""
    replaced = LOST._replace(master="m2", epoch=4)
    m1 = SERVERS[0]._replace(epoch=3)
    assert list_master_candidates(replaced, [m1], [standby_report("m1", 0)]) == [
        ("m1", False, None, ("it has said nothing since epoch 4 began",))
    ]
    assert list_master_candidates(replaced, [m1._replace(epoch=4)], [standby_report("m1", 0)]) == [("m1", True, 10.0, ())]
