"""The events that the state machine of a server receives, and the effects that its caller must carry out."""

from dataclasses import dataclass

from ssod.core.ha.state import DuplicateDaemon, Instant


@dataclass(frozen=True, slots=True)
class DatabaseRead:
    """The database names this master and epoch. `duplicate` is set if the master may be another running ssod with this
    server's name.
    """

    master: str | None
    epoch: int
    at: Instant
    duplicate: DuplicateDaemon | None = None


@dataclass(frozen=True, slots=True)
class HigherEpochInLedger:
    """The ledger has a higher epoch than the database. This server has seen it before a restart, or another server has."""

    master: str | None
    epoch: int


@dataclass(frozen=True, slots=True)
class DatabaseLost:
    reason: str
    at: Instant
    hint: str | None = None


@dataclass(frozen=True, slots=True)
class MasterAnswered:
    """The master sent a keyring, or answered that the keyring has not changed."""

    master: str
    epoch: int
    at: Instant


@dataclass(frozen=True, slots=True)
class MasterLost:
    """`is_revoked`: the master has answered that this server's certificate is revoked."""

    reason: str
    at: Instant
    is_revoked: bool = False


@dataclass(frozen=True, slots=True)
class MasterLeftCleanly:
    """The server that was asked for the keyring is not the master: it has stepped down, or does not act yet."""

    reason: str
    at: Instant


@dataclass(frozen=True, slots=True)
class Activated:
    """This server has made itself the master of `epoch` in the database."""

    epoch: int
    at: Instant


@dataclass(frozen=True, slots=True)
class Deactivated:
    """This server has ended its mastership in the database."""

    epoch: int
    at: Instant


@dataclass(frozen=True, slots=True)
class MandateWithdrawn:
    """The cluster has withdrawn this server's mandate to act as master."""

    at: Instant


@dataclass(frozen=True, slots=True)
class KeyringUnsealed:
    """The sealed copy on this host's disk was written in `epoch`."""

    epoch: int


@dataclass(frozen=True, slots=True)
class RefreshIntervalChanged:
    seconds: float


StateMachineEvent = (
    DatabaseRead
    | HigherEpochInLedger
    | DatabaseLost
    | MasterAnswered
    | MasterLost
    | MasterLeftCleanly
    | Activated
    | Deactivated
    | MandateWithdrawn
    | KeyringUnsealed
    | RefreshIntervalChanged
)


@dataclass(frozen=True, slots=True)
class LogMessage:
    """Write this sentence to the journal. It is a `is_warning` if somebody may have to act."""

    text: str
    is_warning: bool = False


@dataclass(frozen=True, slots=True)
class ResumeMastership:
    """The database names this server as the master of `epoch`, but this server does not act yet. Check the keyring, then begin to
    act.
    """

    epoch: int


@dataclass(frozen=True, slots=True)
class RecordStepDown:
    """This server has stopped acting as the master of `epoch`. Record that in the database, because the next master may be waiting
    for this record.
    """

    epoch: int


@dataclass(frozen=True, slots=True)
class WakeKeyringWaiters:
    """Answer the servers that wait for a new keyring from this server."""


@dataclass(frozen=True, slots=True)
class AnnounceMastership:
    """This server acts as the master from now on. Notify the other servers, so that they need not search for it."""


StateMachineEffect = LogMessage | ResumeMastership | RecordStepDown | WakeKeyringWaiters | AnnounceMastership
