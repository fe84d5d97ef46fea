"""For how long a server still encrypts after it has lost its master."""

from __future__ import annotations

from datetime import UTC, datetime
from functools import reduce

import pytest

from ssod.core.ha.events import (
    Activated,
    DatabaseLost,
    DatabaseRead,
    MandateWithdrawn,
    MasterAnswered,
    MasterLeftCleanly,
    MasterLost,
    StateMachineEvent,
)
from ssod.core.ha.grace import GraceFacts, grace_seconds_left, is_takeover_ruled_out
from ssod.core.ha.lease import MasterLeaseHolder
from ssod.core.ha.state import DuplicateDaemon, Instant, ServerHaState
from ssod.core.ha.takeover import Pause, PromotionPolicy, StandbyReport, TakeoverState
from ssod.core.ha.transitions import step_state_machine


def at(seconds: float) -> Instant:
    return Instant(seconds, datetime.fromtimestamp(seconds, UTC))


def after(*events: StateMachineEvent) -> ServerHaState:
    return reduce(lambda state, event: step_state_machine(state, event)[0], events, ServerHaState("me", 60))


MANUAL, AUTOMATIC, CLUSTER = GraceFacts(), GraceFacts(PromotionPolicy(is_automatic=True)), GraceFacts(is_cluster=True)
STARTED = [DatabaseRead("m1", 3, at(50))]
FOLLOWS = [*STARTED, MasterAnswered("m1", 3, at(50))]
LOST = [*FOLLOWS, MasterLost("no answer", at(100))]
LEFT = [*FOLLOWS, MasterLeftCleanly("not the master", at(100))]
IS_MASTER = [Activated(3, at(94))]

# The events, the present time, and the seconds that are left with `manual`, with `automatic`, and in a cluster.
ROWS: dict[str, tuple[list[StateMachineEvent], float, tuple[float, float, float]]] = {
    "the master is lost": (LOST, 100, (0, 30, 60)),
    "a takeover is almost overdue": (LOST, 129, (0, 1, 31)),
    "a takeover is overdue": (LOST, 130, (0, 0, 30)),
    "the cluster is stuck": (LOST, 160, (0, 0, 0)),
    "the master has left": (LEFT, 104, (6, 26, 56)),
    "the master has left, and the handover takes long": (LEFT, 110, (0, 20, 50)),
    "the master is frozen": (FOLLOWS, 135, (0, 26, 56)),
    "the request to a frozen master fails late": ([*FOLLOWS, MasterLost("no answer", at(140))], 140, (0, 21, 51)),
    "more requests fail": ([*LOST, MasterLost("no answer", at(120)), MasterLeftCleanly("not yet", at(120))], 120, (0, 10, 40)),
    "masters change, and none answers": ([*LOST, DatabaseRead("m2", 4, at(110)), DatabaseRead("m3", 5, at(125))], 125, (0, 5, 35)),
    "a master has answered in between": ([*LOST, MasterAnswered("m1", 3, at(110)), MasterLost("gone", at(120))], 120, (0, 30, 60)),
    "an earlier master answers": ([*LOST, MasterAnswered("m0", 2, at(110))], 110, (0, 20, 50)),
    "this server is becoming the master": ([*LOST, DatabaseRead("me", 4, at(110))], 110, (0, 20, 50)),
    "no server is the master": ([*LOST, DatabaseRead(None, 4, at(105))], 105, (0, 0, 55)),
    "the master was deactivated": ([*FOLLOWS, DatabaseRead(None, 4, at(100))], 101, (9, 9, 59)),
    "the database is lost too": ([*LOST, DatabaseLost("no route", at(101))], 105, (0, 0, 55)),
    "the database is back": ([*LOST, DatabaseLost("no route", at(101)), DatabaseRead("m1", 3, at(105))], 105, (0, 25, 55)),
    "the database was rolled back": ([*LEFT, DatabaseRead("m0", 2, at(101))], 101, (0, 0, 0)),
    "this server is a copy": ([*LOST, DatabaseRead("me", 4, at(101), DuplicateDaemon(None, is_copy=True))], 101, (0, 0, 0)),
    "this server has restarted": ([*STARTED, MasterLost("no answer", at(51))], 51, (0, 0, 0)),
    "the master calls this server revoked": ([*LEFT, MasterLost("403", at(101), is_revoked=True)], 101, (0, 0, 0)),
    "the lease of this master has run out": (IS_MASTER, 105, (0, 0, 55)),
    "this master has lost the database": ([*IS_MASTER, DatabaseLost("no route", at(103))], 105, (0, 0, 55)),
    "this master wakes up, and is replaced": ([*IS_MASTER, DatabaseRead("m2", 4, at(140))], 140, (0, 0, 20)),
    "this master has lost its mandate": ([*IS_MASTER, MandateWithdrawn(at(95))], 100, (5, 25, 55)),
}


@pytest.mark.parametrize("row", ROWS)
def test_grace_period_depends_on_who_replaces_the_master(row: str) -> None:
    events, now, expected = ROWS[row]
    assert [grace_seconds_left(after(*events), facts, now) for facts in (MANUAL, AUTOMATIC, CLUSTER)] == pytest.approx(expected)


def test_grace_period_grows_with_the_delay_of_a_takeover() -> None:
    assert grace_seconds_left(after(*LOST), GraceFacts(PromotionPolicy(is_automatic=True, after=45)), 100) == 65


@pytest.mark.parametrize("facts", [MANUAL, AUTOMATIC, CLUSTER])
@pytest.mark.parametrize("events", [LOST, LEFT])
def test_server_with_another_secret_or_without_membership_has_none(facts: GraceFacts, events: list[StateMachineEvent]) -> None:
    assert grace_seconds_left(after(*events), facts._replace(has_current_secret=False), 100) == 0
    assert grace_seconds_left(after(*events), facts._replace(is_member=False), 100) == 0


@pytest.mark.parametrize(
    "facts", [AUTOMATIC._replace(has_standby=False), CLUSTER._replace(has_standby=False), AUTOMATIC._replace(ruled_out_at=100)]
)
def test_takeover_that_cannot_come_leaves_only_the_handover(facts: GraceFacts) -> None:
    assert [grace_seconds_left(after(*events), facts, 101) for events in (LOST, LEFT)] == [0, 9]


def test_what_ruled_out_an_earlier_takeover_does_not_count() -> None:
    assert grace_seconds_left(after(*LOST), AUTOMATIC._replace(ruled_out_at=99), 100) == 30


GONE = TakeoverState(1000, "m1", 3, MasterLeaseHolder("id", 990, 10))
PAUSED = GONE._replace(pauses=(Pause("new switches", "user:ann", 900, None),))
FIT = StandbyReport("m2", 1, 10, (), 990)


@pytest.mark.parametrize(
    ("state", "reports", "is_ruled_out"),
    [
        pytest.param(GONE, [FIT], False, id="a standby is fit"),
        pytest.param(GONE, [FIT._replace(server="m1")], True, id="only the lost master has reported"),
        pytest.param(GONE, [FIT._replace(problems=("no sealed copy",))], True, id="the standby is not fit"),
        pytest.param(GONE, [FIT._replace(after=None)], True, id="the standby waits for a person"),
        pytest.param(GONE, [FIT._replace(at=0)], True, id="the standby is silent"),
        pytest.param(PAUSED, [FIT], True, id="takeovers are paused"),
        pytest.param(PAUSED._replace(master="m2", holder=MasterLeaseHolder("id", 999, 1)), [FIT], False, id="it has taken over"),
    ],
)
def test_database_shows_whether_a_takeover_comes(state: TakeoverState, reports: list[StandbyReport], is_ruled_out: bool) -> None:
    assert is_takeover_ruled_out(state, reports) is is_ruled_out
