"""The state machine: every transition, unknown events, any sequence of events, and a crash at each point of a promotion."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import get_args

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ssod.core.ha.events import (
    Activated,
    AnnounceMastership,
    DatabaseLost,
    DatabaseRead,
    Deactivated,
    HigherEpochInLedger,
    KeyringUnsealed,
    LogMessage,
    MandateWithdrawn,
    MasterAnswered,
    MasterLeftCleanly,
    MasterLost,
    RecordStepDown,
    RefreshIntervalChanged,
    ResumeMastership,
    StateMachineEvent,
    WakeKeyringWaiters,
)
from ssod.core.ha.state import (
    DETACH_GRACE_SECONDS,
    MASTER_LEASE_SECONDS,
    MAX_HANDOVER_SECONDS,
    Attachment,
    Instant,
    Mastership,
    ServerHaState,
    is_attached_to_master,
    is_awaiting_next_master,
    mastership_at,
    may_act_as_master,
    old_master_lease_seconds_left,
)
from ssod.core.ha.transitions import MASTERSHIP_TRANSITIONS, UnexpectedStateEvent, step_state_machine

STARTING, ATTACHED, DETACHED = Attachment
PASSIVE, ACTIVE, UNCONFIRMED = Mastership
EPOCH = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)


def at(seconds: float) -> Instant:
    return Instant(seconds, EPOCH + timedelta(seconds=seconds))


NOW, LATER, LONG_AFTER = at(100), at(105), at(500)

START = ServerHaState("me", 60, since=at(0))
FOLLOWER = replace(START, attachment=ATTACHED, master="m1", epoch=3, since=at(10), last_seen=NOW, reason="refreshed from m1")
LOST = replace(FOLLOWER, attachment=DETACHED, since=NOW, reason="silence")
MASTER = replace(FOLLOWER, mastership=ACTIVE, master="me", reason="this server is the master")
MASTER_LEFT = replace(LOST, master=None, master_left_at=NOW)
UNCONFIRMED_MASTER = replace(MASTER, mastership=UNCONFIRMED, attachment=DETACHED, since=NOW, database_error="no route")


@dataclass(frozen=True)
class Row:
    """One behaviour of one row of TRANSITIONS. The fields in `then` and the types of the effects are compared."""

    says: str
    given: ServerHaState
    event: StateMachineEvent
    then: dict[str, object]
    effects: tuple[type, ...] = ()
    warning: bool | None = None


ROWS = [
    # passive, the database is read
    Row("learns of a master", START, DatabaseRead("m1", 3, NOW), {"attachment": STARTING, "master": "m1", "epoch": 3}),
    Row("is without a master", START, DatabaseRead(None, 0, NOW), {"attachment": DETACHED, "master": None, "since": NOW}),
    Row(
        "loses its master to none",
        FOLLOWER,
        DatabaseRead(None, 4, LATER),
        {"attachment": DETACHED, "epoch": 4, "since": LATER, "master_left_at": LATER},
    ),
    Row("goes on without a master", MASTER_LEFT, DatabaseRead(None, 4, LATER), {"attachment": DETACHED, "master_left_at": NOW}),
    Row(
        "waits for nobody whose master was lost",
        LOST,
        DatabaseRead(None, 4, LATER),
        {"attachment": DETACHED, "master_left_at": None},
    ),
    Row("hears of another master", FOLLOWER, DatabaseRead("m2", 4, LATER), {"attachment": ATTACHED, "master": "m2", "epoch": 4}),
    Row("is called the master", START, DatabaseRead("me", 3, NOW), {"epoch": 3, "master_left_at": None}, (ResumeMastership,)),
    Row(
        "is to succeed its master",
        FOLLOWER,
        DatabaseRead("me", 4, LATER),
        {"epoch": 4, "master_left_at": LATER},
        (ResumeMastership,),
    ),
    Row(
        "was master before it was away",
        replace(START, epoch=2),
        DatabaseRead("m2", 3, NOW),
        {"mastership": PASSIVE, "epoch": 3, "master": "m2"},
        (LogMessage,),
        False,
    ),
    Row(
        "takes nothing from an older database",
        FOLLOWER,
        DatabaseRead("me", 2, LATER),
        {"attachment": DETACHED, "master": "m1", "epoch": 3},
        (LogMessage, WakeKeyringWaiters),
        True,
    ),
    Row(
        "speaks of an older database once",
        replace(FOLLOWER, older_epoch=2),
        DatabaseRead("me", 2, LATER),
        {"attachment": DETACHED, "master": "m1", "epoch": 3},
    ),
    Row(
        "finds the database again",
        replace(FOLLOWER, database_error="x"),
        DatabaseRead("m1", 3, LATER),
        {"database_error": None, "attachment": ATTACHED},
    ),
    # the ledger has a higher epoch than the database
    Row("remembers a later master", START, HigherEpochInLedger("m2", 4), {"master": "m2", "epoch": 4}),
    Row("remembers the master of its sealed epoch", replace(START, epoch=4), HigherEpochInLedger("m2", 4), {"master": "m2"}),
    Row("knows better than its ledger", FOLLOWER, HigherEpochInLedger("m0", 2), {"master": "m1", "epoch": 3}),
    Row("remembers its own epoch", MASTER, HigherEpochInLedger("me", 3), {"mastership": ACTIVE}),
    *(
        Row(
            f"was replaced before a rollback, while {master.mastership}",
            master,
            HigherEpochInLedger("m2", 4),
            {"mastership": PASSIVE, "master": "m2", "epoch": 4},
            (RecordStepDown, WakeKeyringWaiters),
        )
        for master in (MASTER, UNCONFIRMED_MASTER)
    ),
    # passive, all other events
    Row(
        "loses the database and nothing else",
        FOLLOWER,
        DatabaseLost("no route", LATER),
        {"database_error": "no route", "attachment": ATTACHED},
        (LogMessage,),
        True,
    ),
    Row(
        "does not repeat that the database is lost",
        replace(FOLLOWER, database_error="x"),
        DatabaseLost("no route", LATER),
        {"database_error": "no route"},
    ),
    Row(
        "attaches",
        START,
        MasterAnswered("m1", 3, NOW),
        {"attachment": ATTACHED, "master": "m1", "epoch": 3, "since": NOW, "last_seen": NOW},
        (LogMessage,),
        False,
    ),
    Row("is refreshed in silence", FOLLOWER, MasterAnswered("m1", 3, LATER), {"since": at(10), "last_seen": LATER}),
    Row("attaches again", LOST, MasterAnswered("m1", 3, LATER), {"attachment": ATTACHED, "since": LATER}, (LogMessage,), False),
    Row(
        "finds the successor",
        MASTER_LEFT,
        MasterAnswered("m2", 5, LATER),
        {"attachment": ATTACHED, "master_left_at": None},
        (LogMessage,),
        False,
    ),
    Row("moves to a newer master", FOLLOWER, MasterAnswered("m2", 4, LATER), {"master": "m2", "epoch": 4}, (LogMessage,), False),
    Row(
        "refuses an older epoch",
        FOLLOWER,
        MasterAnswered("m0", 2, LATER),
        {"attachment": DETACHED, "master": "m1", "epoch": 3, "since": LATER},
        (LogMessage,),
        True,
    ),
    Row(
        "loses its master when its open request fails",
        FOLLOWER,
        MasterLost("silence", LATER),
        {"attachment": DETACHED, "since": LATER, "reason": "silence"},
        (LogMessage,),
        True,
    ),
    Row(
        "is told that its master has stepped down",
        FOLLOWER,
        MasterLeftCleanly("m1 answered 409", LATER),
        {"attachment": DETACHED, "since": LATER, "master_left_at": LATER},
        (LogMessage,),
        True,
    ),
    Row(
        "awaits a successor that is lost",
        MASTER_LEFT,
        MasterLost("silence", LATER),
        {"attachment": DETACHED, "master_left_at": NOW},
    ),
    Row(
        "is told late that its master has stepped down", LOST, MasterLeftCleanly("m1 answered 409", LATER), {"master_left_at": None}
    ),
    Row("goes on being lost", LOST, MasterLost("refused", LATER), {"attachment": DETACHED, "since": NOW, "reason": "refused"}),
    Row("never saw a master", START, MasterLost("silence", NOW), {"attachment": DETACHED, "since": NOW}, (LogMessage,), True),
    Row(
        "becomes the master",
        LOST,
        Activated(4, LATER),
        {"attachment": ATTACHED, "mastership": ACTIVE, "master": "me", "epoch": 4, "since": LATER, "last_seen": LATER},
        (LogMessage, WakeKeyringWaiters, AnnounceMastership),
        False,
    ),
    Row("keeps the newer epoch of a deactivation", START, Deactivated(3, NOW), {"mastership": PASSIVE, "epoch": 3}),
    Row("keeps its epoch at an old deactivation", FOLLOWER, Deactivated(2, NOW), {"mastership": PASSIVE, "epoch": 3}),
    Row(
        "is deactivated when it has stepped down already",
        replace(LOST, master="me"),
        Deactivated(4, LATER),
        {"mastership": PASSIVE, "master": None, "epoch": 4, "since": NOW},
    ),
    Row("has no mandate and needs none", FOLLOWER, MandateWithdrawn(LATER), {"attachment": ATTACHED, "mastership": PASSIVE}),
    # active
    Row("is confirmed in silence", MASTER, DatabaseRead("me", 3, LATER), {"mastership": ACTIVE, "last_seen": LATER}),
    Row(
        "steps down",
        MASTER,
        DatabaseRead("m2", 4, LATER),
        {"mastership": PASSIVE, "master": "m2", "epoch": 4, "attachment": DETACHED, "since": LATER, "master_left_at": LATER},
        (LogMessage, RecordStepDown, WakeKeyringWaiters),
        True,
    ),
    Row(
        "steps down to none",
        MASTER,
        DatabaseRead(None, 4, LATER),
        {"mastership": PASSIVE, "master": None, "epoch": 4},
        (LogMessage, RecordStepDown, WakeKeyringWaiters),
        True,
    ),
    Row(
        "steps down at its own epoch with another master",
        MASTER,
        DatabaseRead("m2", 3, LATER),
        {"mastership": PASSIVE, "master": "m2"},
        (LogMessage, RecordStepDown, WakeKeyringWaiters),
        True,
    ),
    Row(
        "doubts a database that is older than itself",
        MASTER,
        DatabaseRead("me", 2, LATER),
        {"mastership": UNCONFIRMED, "epoch": 3, "attachment": DETACHED},
        (LogMessage, WakeKeyringWaiters),
        True,
    ),
    Row(
        "acts for a while without the database",
        MASTER,
        DatabaseLost("no route", at(100 + MASTER_LEASE_SECONDS)),
        {"mastership": ACTIVE, "attachment": ATTACHED, "database_error": "no route"},
        (LogMessage,),
        True,
    ),
    Row(
        "stops acting without the database",
        MASTER,
        DatabaseLost("no route", at(100.1 + MASTER_LEASE_SECONDS)),
        {"mastership": UNCONFIRMED, "attachment": DETACHED, "since": NOW},
        (LogMessage, LogMessage, WakeKeyringWaiters),
        True,
    ),
    Row("ignores a late answer", MASTER, MasterAnswered("m1", 2, LATER), {"mastership": ACTIVE, "master": "me"}),
    Row("ignores a late loss", MASTER, MasterLost("silence", LATER), {"mastership": ACTIVE, "master": "me"}),
    Row("ignores a late farewell", MASTER, MasterLeftCleanly("m1 answered 409", LATER), {"mastership": ACTIVE, "master": "me"}),
    Row(
        "is activated again",
        MASTER,
        Activated(4, LATER),
        {"mastership": ACTIVE, "epoch": 4, "last_seen": LATER},
        (LogMessage, WakeKeyringWaiters, AnnounceMastership),
        False,
    ),
    Row(
        "is deactivated",
        MASTER,
        Deactivated(4, LATER),
        {"mastership": PASSIVE, "master": None, "epoch": 4, "attachment": DETACHED, "master_left_at": LATER},
        (LogMessage, RecordStepDown, WakeKeyringWaiters),
        False,
    ),
    Row(
        "loses its mandate",
        MASTER,
        MandateWithdrawn(LATER),
        {"mastership": PASSIVE, "master": "me", "epoch": 3, "attachment": DETACHED, "since": LATER, "master_left_at": LATER},
        (LogMessage, RecordStepDown, WakeKeyringWaiters),
        False,
    ),
    # unconfirmed
    Row(
        "loses its mandate in doubt",
        UNCONFIRMED_MASTER,
        MandateWithdrawn(LATER),
        {"mastership": PASSIVE, "master": "me", "epoch": 3, "attachment": DETACHED, "since": NOW, "master_left_at": None},
        (LogMessage, RecordStepDown, WakeKeyringWaiters),
        False,
    ),
    Row(
        "is confirmed again",
        UNCONFIRMED_MASTER,
        DatabaseRead("me", 3, LATER),
        {"mastership": ACTIVE, "attachment": ATTACHED, "database_error": None, "last_seen": LATER},
        (LogMessage, WakeKeyringWaiters, AnnounceMastership),
        False,
    ),
    Row(
        "finds that it was replaced",
        UNCONFIRMED_MASTER,
        DatabaseRead("m2", 4, LATER),
        {"mastership": PASSIVE, "master": "m2", "epoch": 4},
        (LogMessage, RecordStepDown, WakeKeyringWaiters),
        True,
    ),
    Row(
        "stays in doubt",
        UNCONFIRMED_MASTER,
        DatabaseLost("refused", LATER),
        {"mastership": UNCONFIRMED, "database_error": "refused"},
    ),
    Row(
        "ignores a late answer in doubt",
        UNCONFIRMED_MASTER,
        MasterAnswered("m1", 2, LATER),
        {"mastership": UNCONFIRMED, "master": "me"},
    ),
    Row("ignores a late loss in doubt", UNCONFIRMED_MASTER, MasterLost("silence", LATER), {"mastership": UNCONFIRMED}),
    Row(
        "ignores a late farewell in doubt",
        UNCONFIRMED_MASTER,
        MasterLeftCleanly("m1 answered 409", LATER),
        {"mastership": UNCONFIRMED},
    ),
    Row(
        "is activated out of its doubt",
        UNCONFIRMED_MASTER,
        Activated(4, LATER),
        {"mastership": ACTIVE, "epoch": 4, "database_error": None},
        (LogMessage, WakeKeyringWaiters, AnnounceMastership),
        False,
    ),
    Row(
        "is deactivated in doubt",
        UNCONFIRMED_MASTER,
        Deactivated(4, LATER),
        {"mastership": PASSIVE, "master": None, "epoch": 4},
        (LogMessage, RecordStepDown, WakeKeyringWaiters),
        False,
    ),
    # in every state
    *(
        row
        for state in (FOLLOWER, MASTER, UNCONFIRMED_MASTER)
        for row in (
            Row("takes a higher epoch from its disk", state, KeyringUnsealed(4), {"epoch": 4, "mastership": state.mastership}),
            Row("ignores a lower epoch on its disk", state, KeyringUnsealed(2), {"epoch": 3}),
            Row("changes its refresh interval", state, RefreshIntervalChanged(30), {"refresh_interval": 30}),
            Row(
                "keeps the hint of a database error",
                replace(state, database_error="x"),
                DatabaseLost("y", NOW, "z"),
                {"database_hint": "z"},
            ),
        )
    ),
]


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row.says)
def test_event_causes_the_expected_state_and_effects(row: Row) -> None:
    """The event changes the state to the expected fields, with exactly these effects."""
    after, effects = step_state_machine(row.given, row.event)
    assert {name: getattr(after, name) for name in row.then} == row.then
    assert tuple(type(effect) for effect in effects) == row.effects
    warnings = [effect.is_warning for effect in effects if isinstance(effect, LogMessage)]
    assert row.warning is None or warnings[-1] is row.warning
    assert after.server == row.given.server


def test_every_transition_is_tested() -> None:
    """ROWS covers every row of TRANSITIONS."""
    assert {(row.given.mastership, type(row.event)) for row in ROWS} == MASTERSHIP_TRANSITIONS.keys()


class Unlisted:
    """An event that no row lists."""


@pytest.mark.parametrize("mastership", Mastership)
def test_unlisted_event_raises_an_exception(mastership: Mastership) -> None:
    """The code never guesses what an unknown event means."""
    with pytest.raises(UnexpectedStateEvent, match=f"Unlisted while {mastership}"):
        step_state_machine(replace(START, mastership=mastership), Unlisted())  # type: ignore[arg-type]


def test_every_event_is_handled_in_every_state() -> None:
    """Every event can occur in every state, so none of them may raise an exception."""
    assert MASTERSHIP_TRANSITIONS.keys() == {
        (mastership, event) for mastership in Mastership for event in get_args(StateMachineEvent)
    }


def test_attachment_expires_without_answers_from_the_master() -> None:
    """A server is attached only until the refresh interval, its random part and some slack have passed since the master's last
    answer.
    """
    limit = 60 * 1.1 + DETACH_GRACE_SECONDS
    assert is_attached_to_master(FOLLOWER, 100 + limit)
    assert not is_attached_to_master(FOLLOWER, 100.1 + limit)
    assert not is_attached_to_master(LOST, 100)
    assert not is_attached_to_master(START, 0)


def test_server_awaits_a_new_master_for_a_limited_time() -> None:
    """A master that has left counts as lost if no other one has followed within the limit. For a lost master, no successor is
    expected.
    """
    assert is_awaiting_next_master(MASTER_LEFT, 99.9 + MAX_HANDOVER_SECONDS)
    assert not is_awaiting_next_master(MASTER_LEFT, 100 + MAX_HANDOVER_SECONDS)
    assert not is_awaiting_next_master(LOST, 100)
    assert not is_awaiting_next_master(FOLLOWER, 100)


def test_master_stops_acting_when_its_confirmation_expires() -> None:
    """A master that was paused for longer than the window is unconfirmed at once, without any event."""
    assert may_act_as_master(MASTER, 99.9 + MASTER_LEASE_SECONDS)
    assert mastership_at(MASTER, 99.9 + MASTER_LEASE_SECONDS) is ACTIVE
    assert not may_act_as_master(MASTER, 100 + MASTER_LEASE_SECONDS)
    assert mastership_at(MASTER, 100 + MASTER_LEASE_SECONDS) is UNCONFIRMED
    assert not may_act_as_master(FOLLOWER, 100)
    assert not may_act_as_master(UNCONFIRMED_MASTER, 100)


def test_step_down_message_names_both_epochs_and_the_new_master() -> None:
    """The message of an old master contains everything that a person needs to act."""
    _, effects = step_state_machine(MASTER, DatabaseRead("m2", 4, LATER))
    (sentence,) = [effect.text for effect in effects if isinstance(effect, LogMessage)]
    assert "master in epoch 3" in sentence
    assert "epoch 4 (master: m2)" in sentence
    assert "stepped down" in sentence
    assert RecordStepDown(3) in effects


@pytest.mark.parametrize(("confirmed", "wait"), [(None, 0), (0, MASTER_LEASE_SECONDS), (2, MASTER_LEASE_SECONDS - 2), (1e6, 0)])
def test_new_master_waits_until_the_old_confirmation_expires(confirmed: float | None, wait: float) -> None:
    """There is no wait if the earlier master has stepped down or was never confirmed. Otherwise it lasts for the rest of that
    master's window.
    """
    assert old_master_lease_seconds_left(confirmed) == wait


class World:
    """A database, its masters, and the events that a server can see. The database's answers are current or outdated."""

    def __init__(self) -> None:
        self.epoch = 0
        self.master: str | None = None


NAMES = st.sampled_from(["me", "m1", "m2", None])
CHOICES = st.tuples(
    st.sampled_from(
        [
            "read",
            "read-old",
            "database-lost",
            "answered",
            "answered-old",
            "lost",
            "left",
            "others-activate",
            "activate",
            "deactivate",
            "withdraw",
        ]
    ),
    st.floats(0, 20),
    NAMES,
)


def event_for(world: World, state: ServerHaState, choice: str, now: Instant, name: str | None) -> StateMachineEvent | None:  # noqa: PLR0911  one for each choice
    """The event for this choice. None if it cannot happen in this world."""
    match choice:
        case "read":
            return DatabaseRead(world.master, world.epoch, now)
        case "read-old":
            return DatabaseRead(name, max(0, world.epoch - 1), now)
        case "database-lost":
            return DatabaseLost("no route", now)
        case "answered" if world.master not in {None, "me"}:
            assert world.master is not None
            return MasterAnswered(world.master, world.epoch, now)
        case "answered-old" if world.epoch > 1:
            return MasterAnswered("m0", world.epoch - 1, now)
        case "lost":
            return MasterLost("silence", now)
        case "master_left_at":
            return MasterLeftCleanly("it is not the master", now)
        case "withdraw":
            return MandateWithdrawn(now)
        case "others-activate" if name not in {None, "me"}:
            world.master, world.epoch = name, world.epoch + 1
        case "activate":
            world.master, world.epoch = "me", world.epoch + 1
            return Activated(world.epoch, now)
        case "deactivate" if world.master == "me" and state.mastership is not PASSIVE and state.epoch == world.epoch:
            world.master, world.epoch = None, world.epoch + 1
            return Deactivated(world.epoch, now)
    return None


@given(st.lists(CHOICES, max_size=40))
def test_invariants_hold_for_any_sequence_of_events(choices: list[tuple[str, float, str | None]]) -> None:
    """Epochs never decrease. Only the named master acts, and never with an old confirmation. No answer from an older epoch attaches
    a server.
    """
    world, state, seconds, confirmed = World(), START, 0.0, -1e9
    for choice, pause, name in choices:
        seconds += pause
        now = at(seconds)
        event = event_for(world, state, choice, now, name)
        if event is None:
            continue
        before, (state, _) = state, step_state_machine(state, event)
        if isinstance(event, Activated) or (
            isinstance(event, DatabaseRead) and (event.master, event.epoch) == ("me", before.epoch)
        ):
            confirmed = seconds
        assert state.epoch >= before.epoch
        if state.mastership is not PASSIVE:
            assert state.master == "me"
        if may_act_as_master(state, seconds):
            assert seconds - confirmed <= MASTER_LEASE_SECONDS
        assert not may_act_as_master(state, seconds + MASTER_LEASE_SECONDS + 0.001)
        if isinstance(event, MasterAnswered) and event.epoch < before.epoch and before.mastership is PASSIVE:
            assert state.attachment is not ATTACHED
            assert (state.master, state.epoch) == (before.master, before.epoch)
        if isinstance(event, DatabaseRead) and event.epoch > before.epoch and event.master != "me":
            assert state.mastership is PASSIVE
        if isinstance(event, MandateWithdrawn):
            assert state.mastership is PASSIVE
        if is_awaiting_next_master(state, seconds):
            assert state.mastership is PASSIVE
            assert state.attachment is DETACHED
            assert isinstance(before.master_left_at, Instant) or is_attached_to_master(before, seconds)
        if state.attachment is ATTACHED:
            assert state.last_seen is not None
            assert state.since.monotonic <= state.last_seen.monotonic


# The events of a promotion of `me` after m1, in order. The database's row changes between the second and the third event.
PROMOTION: list[StateMachineEvent] = [
    DatabaseLost("no route", at(101)),
    DatabaseRead("m1", 3, at(102)),
    Activated(4, at(103)),
    DatabaseRead("me", 4, at(104)),
]


@pytest.mark.parametrize("crash_after", range(len(PROMOTION) + 1))
def test_restart_recovers_from_a_crash_during_a_promotion(crash_after: int) -> None:
    """After a crash, only the database's state is left. The next start reads it, and the server becomes the master only if the
    database names it.
    """
    state = LOST
    for event in PROMOTION[:crash_after]:
        state, _ = step_state_machine(state, event)
    for activated in {crash_after >= 3, crash_after >= 2}:  # the row may have changed before the process got the answer
        database = DatabaseRead("me", 4, at(200)) if activated else DatabaseRead("m1", 3, at(200))
        # A restarted standby reads the epoch from its sealed copy, which may be the old or the new one.
        for sealed_epoch in {3, state.epoch}:
            restarted = replace(START, epoch=min(sealed_epoch, database.epoch), since=at(190))
            after, effects = step_state_machine(restarted, database)
            assert after.mastership is PASSIVE
            assert (ResumeMastership(4) in effects) == activated
            if activated:
                resumed, _ = step_state_machine(after, Activated(4, at(201)))
                assert may_act_as_master(resumed, 201)
                assert resumed.epoch == 4
            else:
                assert after.master == "m1"


@pytest.mark.parametrize("crash_after", range(len(PROMOTION) + 1))
def test_old_master_steps_down_only_if_the_database_was_changed(crash_after: int) -> None:
    """The old master follows the database, however far the promotion of the new one got."""
    old = replace(MASTER, server="m1", master="m1")
    activated = crash_after >= 3
    after, _ = step_state_machine(old, DatabaseRead("me", 4, LONG_AFTER) if activated else DatabaseRead("m1", 3, LONG_AFTER))
    assert may_act_as_master(after, LONG_AFTER.monotonic) != activated
