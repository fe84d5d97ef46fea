"""The state machine of one SSO server. A table says what each event changes: whether the server is attached (has reached the master
lately), and whether it is the master.

`step_state_machine` has no side effects. It returns the new state, and the effects that the caller must carry out. If an event is
not in the table for the present mastership, `step_state_machine` raises an error, because that is a bug.
"""

from collections.abc import Callable
from dataclasses import replace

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
    StateMachineEffect,
    StateMachineEvent,
    WakeKeyringWaiters,
)
from ssod.core.ha.state import (
    MASTER_LEASE_SECONDS,
    NO_MASTER_MESSAGE,
    Attachment,
    DuplicateDaemon,
    Instant,
    Mastership,
    ServerHaState,
    attachment_ended_at,
    is_attached_to_master,
)

Result = tuple[ServerHaState, tuple[StateMachineEffect, ...]]


class UnexpectedStateEvent(Exception):
    """The table has no such event for the present mastership. This is a bug of the caller."""


def _detach_from_master(state: ServerHaState, reason: str, at: Instant) -> ServerHaState:
    if state.attachment is Attachment.DETACHED:
        return replace(state, reason=reason)
    # While a request is open at the master, its last answer can be a minute old. So the loss begins when the request fails.
    was_waiting = state.mastership is Mastership.PASSIVE and is_attached_to_master(state, at.monotonic)
    since = state.last_seen if state.attachment is Attachment.ATTACHED and state.last_seen and not was_waiting else at
    detached_at = attachment_ended_at(state, at.monotonic)
    return replace(state, attachment=Attachment.DETACHED, since=since, reason=reason, detached_at=detached_at)


def _detach_for_handover(before: ServerHaState, after: ServerHaState, reason: str, at: Instant) -> ServerHaState:
    """Detach this server from a master that will have a successor."""
    return replace(
        _detach_from_master(after, reason, at),
        master_left_at=at if is_attached_to_master(before, at.monotonic) else before.master_left_at,
        detached_at=attachment_ended_at(before, at.monotonic),
    )


def _step_down_as_master(before: ServerHaState, after: ServerHaState, reason: str, at: Instant, message: LogMessage) -> Result:
    passive = replace(after, mastership=Mastership.PASSIVE)
    return _detach_for_handover(before, passive, reason, at), (message, RecordStepDown(before.epoch), WakeKeyringWaiters())


def _attach_to_master(state: ServerHaState, reason: str, at: Instant) -> ServerHaState:
    since = state.since if state.attachment is Attachment.ATTACHED else at
    attached = replace(state, attachment=Attachment.ATTACHED, since=since, last_seen=at, reason=reason)
    return replace(attached, master_left_at=None, detached_at=None)


def _on_database_rolled_back(state: ServerHaState, after: ServerHaState, event: DatabaseRead) -> Result:
    """Somebody has restored an older copy of the database. Ignore the earlier master that this copy names. But detach this server,
    because the present master cannot confirm its mastership in this copy.
    """
    reason = (
        f"the SSO database is at epoch {event.epoch}, and this server has seen epoch {state.epoch}: "
        "an older copy of the database was restored"
    )
    detached = replace(
        _detach_from_master(after, reason, event.at), database_error=None, older_epoch=event.epoch, master_left_at=None
    )
    if state.older_epoch == event.epoch:
        return detached, ()
    return detached, (LogMessage(f"{reason}; this server ignores its master", is_warning=True), WakeKeyringWaiters())


def _on_higher_epoch_in_ledger(state: ServerHaState, event: HigherEpochInLedger) -> Result:
    """The read of the database that follows this event detaches the server."""
    if event.epoch < state.epoch or (event.epoch == state.epoch and state.master is not None):
        return state, ()
    after = replace(state, mastership=Mastership.PASSIVE, master=event.master, epoch=event.epoch)
    return after, () if state.mastership is Mastership.PASSIVE else (RecordStepDown(state.epoch), WakeKeyringWaiters())


def _on_lease_held_by_duplicate(
    state: ServerHaState, updated: ServerHaState, event: DatabaseRead, duplicate: DuplicateDaemon
) -> Result:
    """The database names this server as the master, but the name may refer to another running ssod. So this server does not act. If
    the name refers to an earlier run of this server's ssod, for example before a reboot, this server can act after
    MASTER_LEASE_SECONDS.
    """
    where = f" (it connects to the SSO database from {duplicate.address})" if duplicate.address is not None else ""
    if not duplicate.is_copy:
        return _detach_from_master(updated, f"another running ssod may still be the master as {state.server}{where}", event.at), ()
    reason = f"another running ssod is the master as {state.server}{where}: one of the two machines is a copy of the other"
    after = _detach_from_master(updated, reason, event.at)
    return after, () if state.duplicate == duplicate else (LogMessage(reason, is_warning=True),)


def _on_database_read_while_passive(state: ServerHaState, event: DatabaseRead) -> Result:
    if event.epoch < state.epoch:
        return _on_database_rolled_back(state, state, event)
    updated = replace(
        state, master=event.master, epoch=event.epoch, database_error=None, duplicate=event.duplicate, older_epoch=None
    )
    if event.duplicate is not None:
        return _on_lease_held_by_duplicate(state, updated, event, event.duplicate)
    if event.master == state.server:
        waiting = _detach_for_handover(
            state, updated, "the database names this server as the master, and it does not act yet", event.at
        )
        return waiting, (ResumeMastership(event.epoch),)
    if event.master is None:
        return _detach_for_handover(state, updated, NO_MASTER_MESSAGE, event.at), ()
    if state.attachment is Attachment.STARTING and 0 < state.epoch < event.epoch:
        # This server was away while the master changed. If it was the earlier master, it is not the master any more.
        message = f"while this server was away, epoch {event.epoch} has begun (master: {event.master}); it was {state.epoch}"
        return updated, (LogMessage(message),)
    return updated, ()


def _on_master_answered(state: ServerHaState, event: MasterAnswered) -> Result:
    if event.epoch < state.epoch:
        reason = f"{event.master} answered with epoch {event.epoch}, older than epoch {state.epoch}: its keyring is refused"
        return _detach_from_master(state, reason, event.at), (LogMessage(reason, is_warning=True),)
    attached = _attach_to_master(state, f"refreshed from {event.master}", event.at)
    after = replace(attached, master=event.master, epoch=event.epoch, duplicate=None, older_epoch=None)
    if state.attachment is Attachment.ATTACHED and state.master == event.master:
        return after, ()
    return after, (LogMessage(f"attached to master {event.master}, epoch {event.epoch}"),)


def _on_master_gone(state: ServerHaState, event: MasterLost | MasterLeftCleanly) -> Result:
    has_left = isinstance(event, MasterLeftCleanly)
    after = (
        _detach_for_handover(state, state, event.reason, event.at)
        if has_left
        else _detach_from_master(state, event.reason, event.at)
    )
    if isinstance(event, MasterLost) and event.is_revoked:
        after = replace(after, master_left_at=None, detached_at=None)
    if state.attachment is Attachment.DETACHED:
        return after, ()
    return after, (LogMessage(f"detached: {event.reason}", is_warning=True),)


def _on_database_lost(state: ServerHaState, event: DatabaseLost) -> Result:
    after = replace(state, database_error=event.reason, database_hint=event.hint)
    if state.database_error is not None:
        return after, ()
    return after, (LogMessage(f"the SSO database cannot be reached: {event.reason}", is_warning=True),)


def _on_activated_as_master(state: ServerHaState, event: Activated) -> Result:
    attached = _attach_to_master(state, "this server is the master", event.at)
    after = replace(attached, mastership=Mastership.ACTIVE, master=state.server, epoch=event.epoch, database_error=None)
    after = replace(after, duplicate=None, older_epoch=None)
    return after, (LogMessage(f"this server is the master, epoch {event.epoch}"), WakeKeyringWaiters(), AnnounceMastership())


def _on_database_read_while_master(state: ServerHaState, event: DatabaseRead) -> Result:
    if event.epoch < state.epoch:
        return _on_database_rolled_back(state, replace(state, mastership=Mastership.UNCONFIRMED), event)
    state = replace(state, older_epoch=None)
    if event.epoch == state.epoch and event.master == state.server and event.duplicate is not None:
        passive = replace(state, mastership=Mastership.PASSIVE, database_error=None, duplicate=event.duplicate)
        after, effects = _on_lease_held_by_duplicate(state, passive, event, event.duplicate)
        return after, (*effects, RecordStepDown(state.epoch), WakeKeyringWaiters())
    if event.epoch == state.epoch and event.master == state.server:
        attached = _attach_to_master(state, "this server is the master", event.at)
        after = replace(attached, mastership=Mastership.ACTIVE, database_error=None)
        if state.mastership is Mastership.ACTIVE:
            return after, ()
        return after, (
            LogMessage(f"mastership of epoch {state.epoch} is confirmed again"),
            WakeKeyringWaiters(),
            AnnounceMastership(),
        )
    message = (
        f"this server was master in epoch {state.epoch}; the database is at epoch {event.epoch} "
        f"(master: {event.master or 'none'}). It has stepped down. Nothing to do here"
    )
    after = replace(state, master=event.master, epoch=event.epoch, database_error=None)
    return _step_down_as_master(
        state, after, f"stepped down: epoch {event.epoch} has begun", event.at, LogMessage(message, is_warning=True)
    )


def _on_database_lost_while_master(state: ServerHaState, event: DatabaseLost) -> Result:
    updated, effects = _on_database_lost(state, event)
    if state.last_seen is not None and event.at.monotonic - state.last_seen.monotonic <= MASTER_LEASE_SECONDS:
        return updated, effects
    unconfirmed = _detach_from_master(
        updated, "this master cannot confirm its mastership: the SSO database cannot be reached", event.at
    )
    message = LogMessage("mastership is unconfirmed: the SSO database cannot be reached", is_warning=True)
    return replace(unconfirmed, mastership=Mastership.UNCONFIRMED), (*effects, message, WakeKeyringWaiters())


def _on_deactivated_while_master(state: ServerHaState, event: Deactivated) -> Result:
    # If somebody has restored an older copy of the database, its epoch is lower. Keep the higher epoch, because no epoch may be
    # used twice.
    after = replace(state, master=None, epoch=max(state.epoch, event.epoch))
    return _step_down_as_master(
        state, after, NO_MASTER_MESSAGE, event.at, LogMessage(f"this server is no longer the master, epoch {event.epoch}")
    )


def _on_mandate_withdrawn(state: ServerHaState, event: MandateWithdrawn) -> Result:
    # The database may still name this server as the master. This server acts again only if it gets a new mandate.
    message = LogMessage(f"this server has stepped down from epoch {state.epoch}: its mandate to act as master was withdrawn")
    return _step_down_as_master(state, state, "the mandate to act as master was withdrawn from this server", event.at, message)


def _on_keyring_unsealed(state: ServerHaState, event: KeyringUnsealed) -> Result:
    return replace(state, epoch=max(state.epoch, event.epoch)), ()


def _on_refresh_interval_changed(state: ServerHaState, event: RefreshIntervalChanged) -> Result:
    return replace(state, refresh_interval=event.seconds), ()


def _ignore_event(state: ServerHaState, _event: object) -> Result:
    return state, ()


def _on_deactivated_while_passive(state: ServerHaState, event: Deactivated) -> Result:
    if event.epoch < state.epoch:
        return state, ()
    return _detach_for_handover(state, replace(state, master=None, epoch=event.epoch), NO_MASTER_MESSAGE, event.at), ()


_P, _A, _U = Mastership.PASSIVE, Mastership.ACTIVE, Mastership.UNCONFIRMED

# What each event changes, by the present mastership. A new master ignores late answers of the earlier one.
MASTERSHIP_TRANSITIONS: dict[tuple[Mastership, type[StateMachineEvent]], Callable[..., Result]] = {
    (_P, DatabaseRead): _on_database_read_while_passive,
    (_P, DatabaseLost): _on_database_lost,
    (_P, MasterAnswered): _on_master_answered,
    (_P, MasterLost): _on_master_gone,
    (_P, MasterLeftCleanly): _on_master_gone,
    (_P, Deactivated): _on_deactivated_while_passive,
    (_P, MandateWithdrawn): _ignore_event,
    (_A, DatabaseRead): _on_database_read_while_master,
    (_A, DatabaseLost): _on_database_lost_while_master,
    (_A, MasterAnswered): _ignore_event,
    (_A, MasterLost): _ignore_event,
    (_A, MasterLeftCleanly): _ignore_event,
    (_A, Deactivated): _on_deactivated_while_master,
    (_A, MandateWithdrawn): _on_mandate_withdrawn,
    (_U, DatabaseRead): _on_database_read_while_master,
    (_U, DatabaseLost): _on_database_lost,
    (_U, MasterAnswered): _ignore_event,
    (_U, MasterLost): _ignore_event,
    (_U, MasterLeftCleanly): _ignore_event,
    (_U, Deactivated): _on_deactivated_while_master,
    (_U, MandateWithdrawn): _on_mandate_withdrawn,
    **{(each, Activated): _on_activated_as_master for each in Mastership},
    **{(each, HigherEpochInLedger): _on_higher_epoch_in_ledger for each in Mastership},
    **{(each, KeyringUnsealed): _on_keyring_unsealed for each in Mastership},
    **{(each, RefreshIntervalChanged): _on_refresh_interval_changed for each in Mastership},
}


def step_state_machine(state: ServerHaState, event: StateMachineEvent) -> Result:
    try:
        transition = MASTERSHIP_TRANSITIONS[state.mastership, type(event)]
    except KeyError:
        raise UnexpectedStateEvent(f"{type(event).__name__} while {state.mastership}") from None
    return transition(state, event)
