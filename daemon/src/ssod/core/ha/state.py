"""The state of one SSO server: attached or detached, master or not, and what it may do now.

`Attachment` says whether this server reaches the master. `Mastership` says whether this server is the master itself.
"""

from dataclasses import dataclass
from datetime import UTC, datetime
from enum import StrEnum

# A master may act for this long after it has confirmed its mastership in the database (seconds). The next master waits until this
# time has passed, or until the earlier master has recorded that it stepped down. So two masters never act at the same time. A
# master checks this time before it answers a request.
MASTER_LEASE_SECONDS = 6.0

NO_MASTER_MESSAGE = "no server is the master"

# An attached server becomes detached if the master does not answer for one refresh interval, plus 10 %, plus this time (seconds).
DETACH_GRACE_SECONDS = 15.0


# If a master leaves in good order (docs/internals/adr/0012), the servers that were attached to it continue to encrypt for this long
# (seconds). This is longer than MASTER_LEASE_SECONDS, because the next master may have to wait that long before it can act.
MAX_HANDOVER_SECONDS = 10.0

# The epoch counts the changes of the master. After a restore, it must be higher than all earlier epochs. The dump does not show how
# often the master has changed after the dump, but it was certainly less than a million times. So raise the epoch by a million.
# After about two thousand restores, the epoch would be too large for its column (docs/internals/adr/0008).
EPOCH_INCREASE_AFTER_RESTORE = 1_000_000


class Attachment(StrEnum):
    STARTING = "starting"
    ATTACHED = "attached"
    DETACHED = "detached"


class Mastership(StrEnum):
    PASSIVE = "passive"
    ACTIVE = "active"
    UNCONFIRMED = "unconfirmed"


@dataclass(frozen=True, slots=True)
class Instant:
    """A time on two clocks. `monotonic` (seconds) is for durations, and `utc` is for people."""

    monotonic: float
    utc: datetime


@dataclass(frozen=True, slots=True)
class DuplicateDaemon:
    """Another running ssod may be the master under this server's name. If `is_copy` is true, the other ssod certainly is the
    master, and one of the two machines is a copy of the other.
    """

    address: str | None
    is_copy: bool


TIME_ZERO = Instant(0.0, datetime.fromtimestamp(0, UTC))


@dataclass(frozen=True, slots=True)
class ServerHaState:
    server: str
    refresh_interval: float
    attachment: Attachment = Attachment.STARTING
    mastership: Mastership = Mastership.PASSIVE
    master: str | None = None
    epoch: int = 0
    since: Instant = TIME_ZERO
    last_seen: Instant | None = None
    reason: str = "starting"
    database_error: str | None = None
    database_hint: str | None = None  # what to do about the last error of the database
    # The time at which the master left in good order. It is set only if this server was that master, or was attached to it.
    master_left_at: Instant | None = None
    # When this detached server ceased to be attached (monotonic seconds). None if it never was, or if the master has rejected it.
    detached_at: float | None = None
    duplicate: DuplicateDaemon | None = None
    # The epoch in the database. It is set only if this server has already seen a higher epoch. Each change of the master raises the
    # epoch, so a lower one shows that somebody has restored an older copy of the database.
    older_epoch: int | None = None


def is_attached_to_master(state: ServerHaState, now: float) -> bool:
    """Whether this server has heard from its master recently. If it is the master itself: whether it has confirmed its mastership
    recently. `now` is in monotonic seconds.
    """
    if state.attachment is not Attachment.ATTACHED or state.last_seen is None:
        return False
    if state.mastership is Mastership.ACTIVE:
        # `<`, not `<=`: the next master may begin exactly at the end of this time.
        return now - state.last_seen.monotonic < MASTER_LEASE_SECONDS
    return now - state.last_seen.monotonic <= state.refresh_interval * 1.1 + DETACH_GRACE_SECONDS


def attachment_ended_at(state: ServerHaState, now: float) -> float | None:
    """When this server ceased to be attached, or `now` if it still is. An attachment also ends without an event, by silence."""
    if state.attachment is not Attachment.ATTACHED or state.last_seen is None:
        return state.detached_at
    is_master = state.mastership is Mastership.ACTIVE
    max_silence = MASTER_LEASE_SECONDS if is_master else state.refresh_interval * 1.1 + DETACH_GRACE_SECONDS
    return min(now, state.last_seen.monotonic + max_silence)


def is_awaiting_next_master(state: ServerHaState, now: float) -> bool:
    """Whether the master has left in good order less than MAX_HANDOVER_SECONDS ago."""
    return state.master_left_at is not None and now - state.master_left_at.monotonic < MAX_HANDOVER_SECONDS


def may_act_as_master(state: ServerHaState, now: float) -> bool:
    return state.mastership is Mastership.ACTIVE and is_attached_to_master(state, now)


def old_master_lease_seconds_left(earlier_master_confirmed: float | None) -> float:
    """How many seconds a new master must wait until the earlier one can no longer act. The argument is how many seconds ago the
    earlier master last confirmed its mastership, or None if it has stepped down.
    """
    return 0.0 if earlier_master_confirmed is None else max(0.0, MASTER_LEASE_SECONDS - earlier_master_confirmed)


def mastership_at(state: ServerHaState, now: float) -> Mastership:
    """The mastership at the time `now`. An active master whose confirmation has expired counts as unconfirmed."""
    if state.mastership is Mastership.ACTIVE and not may_act_as_master(state, now):
        return Mastership.UNCONFIRMED
    return state.mastership


def explain_unconfirmed(state: ServerHaState) -> str:
    """Why a server that the database names as the master does not act."""
    is_late = state.mastership is Mastership.ACTIVE
    return state.database_error or ("the SSO database or this host is too slow" if is_late else state.reason)


def is_from_before_restore(epoch: int, newest_epoch: int) -> bool:
    """Whether `ssoctl database restore` has run between these two epochs."""
    return newest_epoch - epoch >= EPOCH_INCREASE_AFTER_RESTORE // 2  # the old database may have had further masters
