"""When a standby takes over and when it does not, and its messages about both."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import pytest

from ssod.core.alerts.candidates import BY_HAND, SILENT, UNSAID, candidates
from ssod.core.alerts.conditions import NO_COPY, Reported
from ssod.core.ha.lease import Holder
from ssod.core.ha.staleness import SILENT_SECONDS
from ssod.core.ha.state import CONFIRMATION_WINDOW, HANDOVER_LIMIT
from ssod.core.ha.takeover import (
    ITSELF,
    PERIOD,
    RETURN_SECONDS,
    STEP,
    News,
    Pause,
    Promotion,
    Said,
    Situation,
    Standby,
    Takeover,
    Watch,
    cause,
    news,
    patience,
    position,
    why_not,
)

NOW = datetime(2026, 7, 1, 12, tzinfo=UTC).timestamp()
M2 = Standby("m2", Promotion(is_automatic=True))
LOST = Situation(NOW, "m1", 3, Holder("x", NOW - 10, 10.0), "k")
LEFT = LOST._replace(holder=Holder("x", None, 0.0))
PAUSE = Pause("", "user:ann", NOW - 60, None)
TAKEN = Takeover(3, "m1", "m0", "m0 was silent", NOW - 100, NOW - 90)
# The standby has watched the master for long enough.
WATCHED = 9.0


def test_standby_takes_over_from_a_silent_master() -> None:
    assert why_not(M2, LOST, WATCHED) == []


@pytest.mark.parametrize(
    ("standby", "situation", "watched", "reason"),
    [
        ({}, {"holder": Holder("x", NOW - 9.9, 9.9)}, WATCHED, "m1 confirmed its mastership 9.9 s ago; m2 takes over after 10 s"),
        ({"position": 1}, {}, WATCHED, "m2 takes over after 12 s"),
        ({"promotion": Promotion(True, 30)}, {}, WATCHED, "m2 takes over after 30 s"),
        ({}, {"holder": Holder("x", NOW - 3600, 3600.0)}, 5.9, "m2 has watched m1 for 5.9 s, and gives it 6 s to confirm"),
        ({"promotion": Promotion()}, {}, WATCHED, 'm2 does not take over by itself: master.promotion is "manual" in its ssod.toml'),
        ({}, {"master": None}, WATCHED, "no server is the master"),
        ({}, {"master": "m2"}, WATCHED, "m2 is the master itself"),
        ({}, {"newest_epoch": 4, "newest_master": None}, WATCHED, "somebody deactivated it"),
        ({"unfit": ("its disk is full",)}, {}, WATCHED, "its disk is full"),
        ({}, {"pauses": (PAUSE,)}, WATCHED, "until somebody runs `ssoctl master resume`, by user:ann since 2026-07-01T11:59:00Z"),
        ({}, {"pauses": (PAUSE._replace(reason="upgrade", until=NOW + 1),)}, WATCHED, "paused until 2026-07-01T12:00:01Z"),
    ],
)
def test_prevented_takeover_reports_why(standby: dict[str, Any], situation: dict[str, Any], watched: float, reason: str) -> None:
    """Each case has exactly one reason. The message says what to wait for or what to do."""
    (said,) = why_not(M2._replace(**standby), LOST._replace(**situation), watched)
    assert reason in said


def test_standby_reports_all_reasons_together() -> None:
    found = why_not(M2._replace(unfit=("a", "b")), LOST._replace(pauses=(PAUSE, PAUSE), newest_epoch=9), 0.0)
    assert len(found) == 6


@pytest.mark.parametrize("named", ["m1", "m2", None])
def test_lost_change_of_master_is_repaired_whoever_the_database_names(named: str | None) -> None:
    """The standby first gives the master of the lost epoch the time to stop acting."""
    situation = LOST._replace(master=named, newest_epoch=4, newest_master="m3")
    assert why_not(M2, situation, WATCHED) == []
    assert why_not(M2, situation, CONFIRMATION_WINDOW - 0.1) != []


@pytest.mark.parametrize("unfit", [{"master_problems": ("its certificate has expired",)}, {"newest_epoch": 4}])
def test_confirmations_of_an_unfit_master_do_not_restart_the_wait(unfit: dict[str, Any]) -> None:
    watch, situation = Watch(), LOST._replace(**unfit)
    watched = [watch.look(situation._replace(holder=LOST.holder._replace(at=NOW + second)), second) for second in (0, 2, 4)]
    assert watched == [0, 2, 4]
    assert watch.look(LOST, 5) == 0, "the master is fit again"


def test_expired_pause_does_not_prevent_a_takeover() -> None:
    assert why_not(M2, LOST._replace(pauses=(PAUSE._replace(until=NOW),)), WATCHED) == []


def test_cleanly_stopped_master_may_return_before_it_is_replaced() -> None:
    """The wait is short: three standbys can try, one after the other, while the servers can still encrypt without a master."""
    assert why_not(M2, LEFT, RETURN_SECONDS) == []
    (said,) = why_not(M2, LEFT, 5.0)
    assert said == "m1 stopped in good order 5.0 s ago; m2 takes over after 6 s"
    assert patience(10, 1, LEFT.holder) + STEP <= HANDOVER_LIMIT
    assert patience(10, 0, Holder(None, None, 0.0)) == 10, "an earlier version does not say that it has left"


def test_standby_uses_its_own_clock_if_the_database_clock_was_set_back() -> None:
    """After a database's clock was set back by an hour, the last confirmation seems to be new for an hour."""
    ahead = LOST._replace(holder=Holder("x", NOW + 3600, -3600.0))
    assert why_not(M2, ahead, 9.9) != []
    assert why_not(M2, ahead, 10.0) == []


def test_silence_is_measured_from_the_last_activity_of_the_master() -> None:
    watch = Watch()
    assert [watch.look(LOST, now) for now in (100.0, 103.0, 106.0)] == [0, 3, 6]
    confirmed = LOST._replace(holder=Holder("x", NOW, 0.0))
    assert [watch.look(confirmed, now) for now in (107.0, 108.0)] == [0, 1]
    assert watch.look(confirmed._replace(epoch=4), 109.0) == 0


def test_silence_is_measured_anew_after_an_interruption() -> None:
    """The interruption may be a failure of the database or of the standby itself. The master could not be seen during that time."""
    watch = Watch()
    assert [watch.look(LOST, now) for now in (100.0, 105.0)] == [0, 5]
    watch.begin_anew()
    assert [watch.look(LOST, now) for now in (106.0, 110.0)] == [0, 4]
    assert watch.look(LOST, 110.1 + CONFIRMATION_WINDOW) == 0


@pytest.mark.parametrize(
    ("situation", "expected"),
    [
        (None, News()),
        (LOST, News()),
        (LOST._replace(pauses=(PAUSE,)), News(paused=True)),
        (LOST._replace(pauses=(PAUSE._replace(by=ITSELF),)), News(stopped=True)),
        (LOST._replace(pauses=(PAUSE, PAUSE._replace(by=ITSELF))), News(stopped=True, paused=True)),
        (LOST._replace(pauses=(PAUSE._replace(until=NOW),)), News()),
        (LOST._replace(takeovers=(TAKEN,)), News(replaced=TAKEN)),
        (LOST._replace(takeovers=(TAKEN._replace(at=NOW - PERIOD),)), News()),
        (LOST._replace(takeovers=(TAKEN._replace(at=NOW + 3600),)), News()),
    ],
)
def test_news_reports_pauses_and_recent_takeovers(situation: Situation | None, expected: News) -> None:
    """A pause by a person is different from a pause after too many takeovers. A takeover is reported for ten minutes."""
    assert news(situation) == expected


def said(name: str, rank: int, **changed: Any) -> Said:
    return Said(name, rank, 10.0, (), NOW)._replace(**changed)


@pytest.mark.parametrize(
    ("others", "expected"),
    [
        ([], 0),
        ([said("m3", 3)], 0),
        ([said("m3", 1)], 1),
        ([said("m1", 0)], 0),
        ([said("m3", 1, unfit=("its disk is full",))], 0),
        ([said("m3", 1, at=NOW - SILENT_SECONDS - 1)], 0),
        ([said("a", 2), said("z", 2)], 1),
        ([said("m3", 1)._replace(after=None)], 0),
    ],
    ids=["alone", "later", "earlier", "the lost master", "unfit", "gone", "of the same rank, by name", "manual"],
)
def test_standby_waits_only_for_fit_standbys_before_it(others: list[Said], expected: int) -> None:
    assert position("m2", 2, [*others, said("m2", 2)], LOST) == expected


def test_takeover_is_described_in_one_sentence() -> None:
    """The sentence names both servers, the time, the reason and the duration."""
    takeover = Takeover(4, "m2", "m1", cause(LOST, WATCHED), NOW - 10, NOW, NOW + 0.52)
    assert takeover.sentence() == (
        "m2 took over from m1 at 2026-07-01T12:00:00Z, as m1 had not confirmed its mastership for 10.0 s; it acted 10.5 s after m1 "
        "was last heard of"
    )
    assert cause(LEFT, 6.0) == "m1 stopped in good order and was not back after 6.0 s"
    assert takeover._replace(acted_at=None).seconds is None


SEEN = datetime.fromtimestamp(NOW, UTC)
SERVERS = [Reported(name, name != "s1", "k", "k", SEEN) for name in ("m1", "m2", "m3", "m4", "m5", "m6", "s1")]


def test_candidates_are_listed_in_takeover_order() -> None:
    """The list ends with those that only a person can promote, and those that cannot be the master, with all reasons."""
    servers = [each._replace(sealed_key_id=None) if each.name == "m5" else each for each in SERVERS]
    servers = [each._replace(last_seen=None) if each.name == "m6" else each for each in servers]
    servers.append(servers[0]._replace(name="m7"))
    standbys = [said("m1", 0), said("m2", 2, unfit=("a", "b")), said("m3", 1), said("m6", 0)]
    standbys += [said("m7", 0)._replace(after=None), said("m8", 0)._replace(after=None)]
    assert candidates(LOST, servers, standbys) == [
        ("m3", True, 10.0, ()),
        ("m4", True, None, (UNSAID,)),
        ("m7", True, None, (BY_HAND,)),
        ("m2", False, None, ("a", "b")),
        ("m5", False, None, (NO_COPY,)),
        ("m6", False, None, (SILENT,)),
    ]


def test_unfit_standby_is_no_candidate_if_promotion_is_manual() -> None:
    """Otherwise people would try to promote it, and be refused."""
    standby = said("m2", 0, unfit=("its disk is full",))._replace(after=None)
    assert candidates(LOST, SERVERS[:2], [standby]) == [("m2", False, None, ("its disk is full",))]


def test_no_candidate_takes_over_automatically_during_a_pause() -> None:
    """The candidates are still fit."""
    (m2,) = candidates(LOST._replace(pauses=(PAUSE,)), SERVERS[:2], [said("m2", 1)])
    assert m2 == ("m2", True, None, ())


def test_replaced_master_is_no_candidate_until_it_reports_again() -> None:
    """Its last report is from before it was lost, and still recent."""
    replaced = LOST._replace(master="m2", epoch=4)
    m1 = SERVERS[0]._replace(epoch=3)
    assert candidates(replaced, [m1], [said("m1", 0)]) == [("m1", False, None, ("it has said nothing since epoch 4 began",))]
    assert candidates(replaced, [m1._replace(epoch=4)], [said("m1", 0)]) == [("m1", True, 10.0, ())]
