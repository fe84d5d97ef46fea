"""The state machine of one SSO server. A table says what each event changes: whether the server is attached (has reached the master
lately), and whether it is the master.

`step` has no side effects. It returns the new state, and the effects that the caller must carry out. If an event is not in the
table for the present mastership, `step` raises an error, because that is a bug.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from ssod.core.ha.events import (
    Activated,
    DatabaseLost,
    Deactivated,
    Effect,
    EnvironmentRead,
    EpochRemembered,
    Event,
    KeyringUnsealed,
    LogMessage,
    MandateWithdrawn,
    MasterAnswered,
    MasterLeft,
    MasterLost,
    NotifyPeers,
    RefreshIntervalChanged,
    ResumeMastership,
    SteppedDown,
    WakeWaiters,
)
from ssod.core.ha.state import (
    CONFIRMATION_WINDOW,
    NO_MASTER,
    Attachment,
    DuplicateInstance,
    Instant,
    Mastership,
    State,
    is_attached,
)

Result = tuple[State, tuple[Effect, ...]]


class UnexpectedEvent(Exception):
    """The table has no such event for the present mastership. This is a bug of the caller."""


def _detach(state: State, reason: str, at: Instant) -> State:
    if state.attachment is Attachment.DETACHED:
        return replace(state, reason=reason)
    # While a request is open at the master, its last answer can be a minute old. So the loss begins when the request fails.
    was_waiting = state.mastership is Mastership.PASSIVE and is_attached(state, at.monotonic)
    since = state.last_seen if state.attachment is Attachment.ATTACHED and state.last_seen and not was_waiting else at
    return replace(state, attachment=Attachment.DETACHED, since=since, reason=reason)


def _hand_over(before: State, after: State, reason: str, at: Instant) -> State:
    """Detach this server from a master that will have a successor."""
    return replace(_detach(after, reason, at), master_left_at=at if is_attached(before, at.monotonic) else before.master_left_at)


def _step_down(before: State, after: State, reason: str, at: Instant, message: LogMessage) -> Result:
    passive = replace(after, mastership=Mastership.PASSIVE)
    return _hand_over(before, passive, reason, at), (message, SteppedDown(before.epoch), WakeWaiters())


def _attach(state: State, reason: str, at: Instant) -> State:
    since = state.since if state.attachment is Attachment.ATTACHED else at
    return replace(state, attachment=Attachment.ATTACHED, since=since, last_seen=at, reason=reason, master_left_at=None)


def _database_rolled_back(state: State, after: State, event: EnvironmentRead) -> Result:
    """Somebody has restored an older copy of the database. Ignore the earlier master that this copy names. But detach this server,
    because the present master cannot confirm its mastership in this copy.
    """
    reason = (
        f"the SSO database is at epoch {event.epoch}, and this server has seen epoch {state.epoch}: "
        "an older copy of the database was restored"
    )
    detached = replace(_detach(after, reason, event.at), database_error=None, older_epoch=event.epoch, master_left_at=None)
    if state.older_epoch == event.epoch:
        return detached, ()
    return detached, (LogMessage(f"{reason}; this server ignores its master", is_warning=True), WakeWaiters())


def _epoch_remembered(state: State, event: EpochRemembered) -> Result:
    """The read of the database that follows this event detaches the server."""
    if event.epoch < state.epoch or (event.epoch == state.epoch and state.master is not None):
        return state, ()
    after = replace(state, mastership=Mastership.PASSIVE, master=event.master, epoch=event.epoch)
    return after, () if state.mastership is Mastership.PASSIVE else (SteppedDown(state.epoch), WakeWaiters())


def _held_by_duplicate(state: State, updated: State, event: EnvironmentRead, duplicate: DuplicateInstance) -> Result:
    """The database names this server as the master, but the name may refer to another running ssod. So this server does not act. If
    the name refers to an earlier run of this server's ssod, for example before a reboot, this server can act after
    CONFIRMATION_WINDOW.
    """
    where = f" (it connects to the SSO database from {duplicate.address})" if duplicate.address is not None else ""
    if not duplicate.is_copy:
        return _detach(updated, f"another running ssod may still be the master as {state.server}{where}", event.at), ()
    reason = f"another running ssod is the master as {state.server}{where}: one of the two machines is a copy of the other"
    after = _detach(updated, reason, event.at)
    return after, () if state.duplicate == duplicate else (LogMessage(reason, is_warning=True),)


def _passive_environment_read(state: State, event: EnvironmentRead) -> Result:
    if event.epoch < state.epoch:
        return _database_rolled_back(state, state, event)
    updated = replace(
        state, master=event.master, epoch=event.epoch, database_error=None, duplicate=event.duplicate, older_epoch=None
    )
    if event.duplicate is not None:
        return _held_by_duplicate(state, updated, event, event.duplicate)
    if event.master == state.server:
        waiting = _hand_over(state, updated, "the database names this server as the master, and it does not act yet", event.at)
        return waiting, (ResumeMastership(event.epoch),)
    if event.master is None:
        return _hand_over(state, updated, NO_MASTER, event.at), ()
    if state.attachment is Attachment.STARTING and 0 < state.epoch < event.epoch:
        # This server was away while the master changed. If it was the earlier master, it is not the master any more.
        message = f"while this server was away, epoch {event.epoch} has begun (master: {event.master}); it was {state.epoch}"
        return updated, (LogMessage(message),)
    return updated, ()


def _passive_master_answered(state: State, event: MasterAnswered) -> Result:
    if event.epoch < state.epoch:
        reason = f"{event.master} answered with epoch {event.epoch}, older than epoch {state.epoch}: its keyring is refused"
        return _detach(state, reason, event.at), (LogMessage(reason, is_warning=True),)
    attached = _attach(state, f"refreshed from {event.master}", event.at)
    after = replace(attached, master=event.master, epoch=event.epoch, duplicate=None, older_epoch=None)
    if state.attachment is Attachment.ATTACHED and state.master == event.master:
        return after, ()
    return after, (LogMessage(f"attached to master {event.master}, epoch {event.epoch}"),)


def _passive_master_gone(state: State, event: MasterLost | MasterLeft) -> Result:
    has_left = isinstance(event, MasterLeft)
    after = _hand_over(state, state, event.reason, event.at) if has_left else _detach(state, event.reason, event.at)
    if state.attachment is Attachment.DETACHED:
        return after, ()
    return after, (LogMessage(f"detached: {event.reason}", is_warning=True),)


def _database_lost(state: State, event: DatabaseLost) -> Result:
    after = replace(state, database_error=event.reason, database_hint=event.hint)
    if state.database_error is not None:
        return after, ()
    return after, (LogMessage(f"the SSO database cannot be reached: {event.reason}", is_warning=True),)


def _activated(state: State, event: Activated) -> Result:
    attached = _attach(state, "this server is the master", event.at)
    after = replace(attached, mastership=Mastership.ACTIVE, master=state.server, epoch=event.epoch, database_error=None)
    after = replace(after, duplicate=None, older_epoch=None)
    return after, (LogMessage(f"this server is the master, epoch {event.epoch}"), WakeWaiters(), NotifyPeers())


def _master_environment_read(state: State, event: EnvironmentRead) -> Result:
    if event.epoch < state.epoch:
        return _database_rolled_back(state, replace(state, mastership=Mastership.UNCONFIRMED), event)
    state = replace(state, older_epoch=None)
    if event.epoch == state.epoch and event.master == state.server and event.duplicate is not None:
        passive = replace(state, mastership=Mastership.PASSIVE, database_error=None, duplicate=event.duplicate)
        after, effects = _held_by_duplicate(state, passive, event, event.duplicate)
        return after, (*effects, SteppedDown(state.epoch), WakeWaiters())
    if event.epoch == state.epoch and event.master == state.server:
        attached = _attach(state, "this server is the master", event.at)
        after = replace(attached, mastership=Mastership.ACTIVE, database_error=None)
        if state.mastership is Mastership.ACTIVE:
            return after, ()
        return after, (LogMessage(f"mastership of epoch {state.epoch} is confirmed again"), WakeWaiters(), NotifyPeers())
    message = (
        f"this server was master in epoch {state.epoch}; the database is at epoch {event.epoch} "
        f"(master: {event.master or 'none'}). It has stepped down. Nothing to do here"
    )
    after = replace(state, master=event.master, epoch=event.epoch, database_error=None)
    return _step_down(state, after, f"stepped down: epoch {event.epoch} has begun", event.at, LogMessage(message, is_warning=True))


def _active_database_lost(state: State, event: DatabaseLost) -> Result:
    updated, effects = _database_lost(state, event)
    if state.last_seen is not None and event.at.monotonic - state.last_seen.monotonic <= CONFIRMATION_WINDOW:
        return updated, effects
    unconfirmed = _detach(updated, "this master cannot confirm its mastership: the SSO database cannot be reached", event.at)
    message = LogMessage("mastership is unconfirmed: the SSO database cannot be reached", is_warning=True)
    return replace(unconfirmed, mastership=Mastership.UNCONFIRMED), (*effects, message, WakeWaiters())


def _deactivated(state: State, event: Deactivated) -> Result:
    # If somebody has restored an older copy of the database, its epoch is lower. Keep the higher epoch, because no epoch may be
    # used twice.
    after = replace(state, master=None, epoch=max(state.epoch, event.epoch))
    return _step_down(state, after, NO_MASTER, event.at, LogMessage(f"this server is no longer the master, epoch {event.epoch}"))


def _mandate_withdrawn(state: State, event: MandateWithdrawn) -> Result:
    # The database may still name this server as the master. This server acts again only if it gets a new mandate.
    message = LogMessage(f"this server has stepped down from epoch {state.epoch}: its mandate to act as master was withdrawn")
    return _step_down(state, state, "the mandate to act as master was withdrawn from this server", event.at, message)


def _keyring_unsealed(state: State, event: KeyringUnsealed) -> Result:
    return replace(state, epoch=max(state.epoch, event.epoch)), ()


def _refresh_interval_changed(state: State, event: RefreshIntervalChanged) -> Result:
    return replace(state, refresh_interval=event.seconds), ()


def _ignore(state: State, _event: object) -> Result:
    return state, ()


def _passive_deactivated(state: State, event: Deactivated) -> Result:
    if event.epoch < state.epoch:
        return state, ()
    return _hand_over(state, replace(state, master=None, epoch=event.epoch), NO_MASTER, event.at), ()


_P, _A, _U = Mastership.PASSIVE, Mastership.ACTIVE, Mastership.UNCONFIRMED

# What each event changes, by the present mastership. A new master ignores late answers of the earlier one.
TRANSITIONS: dict[tuple[Mastership, type[Event]], Callable[..., Result]] = {
    (_P, EnvironmentRead): _passive_environment_read,
    (_P, DatabaseLost): _database_lost,
    (_P, MasterAnswered): _passive_master_answered,
    (_P, MasterLost): _passive_master_gone,
    (_P, MasterLeft): _passive_master_gone,
    (_P, Deactivated): _passive_deactivated,
    (_P, MandateWithdrawn): _ignore,
    (_A, EnvironmentRead): _master_environment_read,
    (_A, DatabaseLost): _active_database_lost,
    (_A, MasterAnswered): _ignore,
    (_A, MasterLost): _ignore,
    (_A, MasterLeft): _ignore,
    (_A, Deactivated): _deactivated,
    (_A, MandateWithdrawn): _mandate_withdrawn,
    (_U, EnvironmentRead): _master_environment_read,
    (_U, DatabaseLost): _database_lost,
    (_U, MasterAnswered): _ignore,
    (_U, MasterLost): _ignore,
    (_U, MasterLeft): _ignore,
    (_U, Deactivated): _deactivated,
    (_U, MandateWithdrawn): _mandate_withdrawn,
    **{(each, Activated): _activated for each in Mastership},
    **{(each, EpochRemembered): _epoch_remembered for each in Mastership},
    **{(each, KeyringUnsealed): _keyring_unsealed for each in Mastership},
    **{(each, RefreshIntervalChanged): _refresh_interval_changed for each in Mastership},
}


def step(state: State, event: Event) -> Result:
    try:
        transition = TRANSITIONS[state.mastership, type(event)]
    except KeyError:
        raise UnexpectedEvent(f"{type(event).__name__} while {state.mastership}") from None
    return transition(state, event)
