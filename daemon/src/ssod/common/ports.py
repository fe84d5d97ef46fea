"""Defines what the services need from outside: the clock, the audit log, and the other servers."""

from collections.abc import Callable, Sequence
from datetime import datetime
from typing import NamedTuple, Protocol, TypeVar

import msgspec

from ssod.core.access import Caller
from ssod.core.audit import AuditLine, AuditLogHead, AuditProblem
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.ledger import Ledger
from ssod.core.ha.state import Instant
from ssod.core.rights import RowId
from ssod.core.row_states import Counts, RowState
from ssod.db.records import ServerRecord
from ssod.db.signing.signer import RowSigner
from ssod.errors import DatabaseUnavailable
from ssod.schemas.local_copy import ComparedCopy, CopiedChanges
from ssod.schemas.master import MastershipManagedBy
from ssod.schemas.peers import DatabaseEpoch, PeerLook
from ssod.schemas.pending import KeptInCopy

T = TypeVar("T")

# How long a health check waits for the database or for the disk (seconds).
HEALTH_CHECK_TIMEOUT = 0.8


class Clock(Protocol):
    def now(self) -> Instant: ...

    def monotonic(self) -> float: ...


class Call(msgspec.Struct, frozen=True):
    """One request: its caller, and its tracking id. The answer, the audit log and the journal show the same id."""

    caller: Caller
    tracking_id: str


class AuditRecorder(Protocol):
    """Only the authorizer and the log of denials write to the audit log."""

    def record(self, call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> None:
        """Write a line. It is in the file before the request continues (system/audit_barrier.py). Raises AuditUnavailable."""


class AuditLogStatus(Protocol):
    """The state of the audit log."""

    @property
    def problem(self) -> AuditProblem | None:
        """What is wrong with the log, or None."""

    async def check_writable(self) -> bool:
        """Check the log now, and update `problem`. Returns False if the disk has not answered within a second."""

    @property
    def head(self) -> AuditLogHead:
        """The number and chain of the last line."""

    @property
    def recent_lines(self) -> list[AuditLine]:
        """The last lines that are kept in memory, oldest first."""

    @property
    def last_checkpoint(self) -> AuditLogHead | None:
        """The last line that is certainly on the disk. None if this has not been checked yet."""

    async def verify_head(self, known: AuditLogHead, source: str) -> str | None:
        """Check that the log still has the line `known`, which `source` (for example the database) has recorded. If lines are
        missing, write that to the log, and return a message. Raises OSError.
        """


class Mandate(Protocol):
    """The permission to act as the master, which a cluster gives to this server. Without a cluster, this permission is always
    given.
    """

    @property
    def managed_by(self) -> MastershipManagedBy: ...

    def is_granted(self) -> bool:
        """Whether this server has the permission now. This is called often, so it must not block."""

    def missing_reason(self) -> str:
        """A sentence that says why there is no permission."""


class MasterNoticeResult(NamedTuple):
    """A server's answer to a notice. `detail` says why it is not attached."""

    name: str
    reachable: bool
    attached: bool
    key_id: str | None
    epoch: int | None
    seconds: float
    detail: str | None
    held_key_ids: list[str] = []  # noqa: RUF012  never modified
    sealed_key_id: str | None = None


class KeyringResponse(NamedTuple):
    """The master's answer to a request for the keyring. `keyring` is None if this server already has the current one, or if there
    is no master secret yet.
    """

    epoch: int
    keyring: Keyring | None
    ledger_digest: str


class LedgerRequest(NamedTuple):
    """What a server tells another one when it asks for the ledger. With `call_back`, the other one may ask in return."""

    digest: str
    held_key_ids: list[str]
    wants_secrets: bool
    call_back: bool


class NotInCopy(Exception):
    """The local copy has no valid answer. Without a `reason`, this server keeps no copy."""

    def __init__(self, reason: str | None = None, next_step: str | None = None) -> None:
        super().__init__(reason)
        self._reason, self._next_step = reason, next_step

    def explain(self, error: DatabaseUnavailable) -> DatabaseUnavailable:
        if self._reason is None:
            return error
        detail = f"{error.detail}; this server cannot answer without it, because {self._reason}"
        return DatabaseUnavailable(detail, next_step=self._next_step or error.next_step)


class CopyReader(Protocol):
    """This server's local copy of the SSO database (local_copy/copy.py)."""

    @property
    def is_database_lost(self) -> bool: ...

    def find_problem(self) -> NotInCopy | None:
        """Why the copy answers nothing at all, or None."""

    def follow(self, rows: Sequence[RowId]) -> None:
        """From now on, keep these rows in the copy."""

    async def read(
        self, rows: Sequence[RowId], function: Callable[[RowSigner, dict[RowId, RowState]], T], identity: int | None = None
    ) -> tuple[T, datetime]:
        """Give those of these rows that exist to `function`, which must check them. Also returns when the copy was last current.
        With `identity`, they must belong to that application. Raises NotInCopy and NoKeyring.
        """

    async def read_rights(self, function: Callable[[RowSigner, dict[RowId, RowState]], T]) -> T:
        """Like `read`, for all applications and role members, and the SSO switch."""


class Peers(Protocol):
    async def borrow_keyring(self, server: ServerRecord, timeout: float) -> tuple[Ledger, Keyring]:
        """Raises PeerFailed, like the next three."""

    async def compare_copy(self, server: ServerRecord, timeout: float) -> ComparedCopy: ...

    async def list_copied_changes(
        self, server: ServerRecord, counts: Counts, after: bytes | None, timeout: float
    ) -> CopiedChanges: ...

    async def keep_in_copy(
        self, server: ServerRecord, key: tuple[str, str], version: int, updated_at: int, timeout: float
    ) -> KeptInCopy: ...

    async def fetch_keyring(self, master: ServerRecord, etag: str | None, wait: float) -> KeyringResponse:
        """Ask the master for the keyring. Raises PeerFailed."""

    async def notify(self, server: ServerRecord, master: str, epoch: int, timeout: float) -> MasterNoticeResult: ...

    async def get_status(self, server: ServerRecord, timeout: float, *, selftest: bool) -> PeerLook:
        """Ask another server for its state. Raises PeerFailed."""

    async def read_epoch(self, server: ServerRecord, timeout: float) -> DatabaseEpoch:
        """Let another server read its database. Raises PeerFailed."""

    async def fetch_ledger(self, server: ServerRecord, request: LedgerRequest, timeout: float) -> tuple[Ledger, Keyring | None]:
        """Ask another server for its ledger. The answer has its keyring too, if this server lacks a secret. Raises PeerFailed."""


class CertificateRenewed(Exception):
    """This server closed its connections itself, because its certificate was renewed. The other server has not failed."""


class PeerFailed(Exception):
    """Another server has given no usable answer. The message says why."""


class PeerNotMaster(PeerFailed):
    """The other server answers that it is not the master."""


class PeerRefusedAsRevoked(PeerFailed):
    """The other server says that this server's certificate is revoked."""


class AlertDeliveryFailed(Exception):
    """A notification about an event was not delivered. The message says why."""
