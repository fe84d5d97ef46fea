"""Answers about the state of a server, and about its environment, as far as this server knows it."""

from typing import Literal

import msgspec

from ssod.core.backups import BackupFileState
from ssod.core.ha.hints import DATABASE_LOST_RUNBOOK
from ssod.core.ha.state import Attachment, Mastership
from ssod.core.lost_rows import describe_held
from ssod.schemas.base import ApiAnswer, KeyId, Sha256Hex, Time
from ssod.schemas.local_copy import LocalCopy, describe_copy_age
from ssod.schemas.master import Candidate, MastershipManagedBy, Pause, PromotionMode
from ssod.schemas.pending import ForgottenChanges
from ssod.schemas.repair import Rollback
from ssod.schemas.rights import RightsStatus
from ssod.schemas.servers import Server
from ssod.schemas.snapshots import SnapshotStatus

DatabaseKind = Literal["postgresql", "sqlite"]


class Health(ApiAnswer, frozen=True, kw_only=True):
    state: Attachment
    sentence: str


class SelfTest(ApiAnswer, frozen=True, kw_only=True):
    ok: bool
    key_id: KeyId
    micros: int


class AuditHead(ApiAnswer, frozen=True, kw_only=True):
    sequence: int
    head: str


class Certificate(ApiAnswer, frozen=True, kw_only=True):
    key: Sha256Hex = ""
    serial: str = ""
    expires_at: Time = ""
    days_left: int
    expiring_authority: str = ""
    issuer: Sha256Hex | None = None
    authorities: list[Sha256Hex] = []
    revoked: bool = False
    renewal_problem: str | None = None


class Cache(ApiAnswer, frozen=True, kw_only=True):
    max_age_seconds: float
    vouched_at: Time | None = None
    used_until: Time | None = None
    refusal: str | None = None


# The sealed copy of the keyring. `key` names the key for new copies. `sealed_under` names the key of the present copy.
class Sealing(ApiAnswer, frozen=True, kw_only=True):
    key: str | None = None
    sealed_under: str | None = None
    problem: str | None = None
    cache: Cache | None = None


class ThisServer(ApiAnswer, frozen=True, kw_only=True):
    name: str
    version: str
    state: Attachment
    since: Time = ""
    sentence: str
    next: str | None = None
    key_id: KeyId | None = None
    sealed_key_id: KeyId | None = None
    sealing: Sealing = Sealing()
    held_key_ids: list[KeyId] = []
    epoch: int
    master: str | None = None
    mastership: Mastership
    managed_by: MastershipManagedBy = "operator"
    promotion: PromotionMode = "manual"
    mandate: bool = True
    may_become_master: bool
    unfit: list[str] = []
    can_encrypt: bool
    can_decrypt: bool
    keyring_borrowed: bool = False
    removed: bool = False
    audit_problem: str = ""
    memory_problem: str = ""
    snapshot_key_problem: str = ""
    slow_database: str = ""
    certificate_expires_at: Time
    certificate: Certificate
    uptime_seconds: int = 0


# `newest_snapshot` is set only while the database cannot be reached.
class Database(ApiAnswer, frozen=True, kw_only=True):
    reachable: bool
    kind: DatabaseKind
    detail: str | None = None
    schema_fits: bool | None = None
    collation_problem: str | None = None
    newest_snapshot: str | None = None


def describe_way_back(database: Database) -> str:
    """What to do if a database that cannot be reached is lost for good."""
    snapshot = (
        f"the newest snapshot known here is {database.newest_snapshot}" if database.newest_snapshot else "no snapshot is known here"
    )
    return f"see {DATABASE_LOST_RUNBOOK}; {snapshot}"


class Environment(ApiAnswer, frozen=True, kw_only=True):
    id: str
    master: str | None = None
    epoch: int
    epoch_since: Time | None = None
    master_confirmed_seconds: float | None = None
    current_key_id: KeyId | None = None
    backup_verified_at: Time | None = None
    backup_place: str | None = None
    backup_file: BackupFileState | None = None
    disabled_at: Time | None = None


class Takeover(ApiAnswer, frozen=True, kw_only=True):
    epoch: int
    server: str
    earlier: str
    reason: str
    lost_at: Time
    at: Time
    acted_at: Time | None = None
    seconds: float | None = None


class Takeovers(ApiAnswer, frozen=True, kw_only=True):
    after: float
    prevented: list[str] = []
    pauses: list[Pause] = []
    last: Takeover | None = None


class Status(ApiAnswer, frozen=True, kw_only=True):
    server: ThisServer
    database: Database
    environment: Environment | None = None
    servers: list[Server] | None = None
    servers_read_at: Time | None = None
    standbys: list[Candidate] | None = None
    takeovers: Takeovers | None = None
    rollback: Rollback | None = None
    rights: RightsStatus
    held: list[str] = []
    snapshots: SnapshotStatus | None = None
    local_copy: LocalCopy | None = None
    forgotten_changes: ForgottenChanges = msgspec.field(default_factory=ForgottenChanges)
    unfinished_deletions: list[str] = []


def describe_copy_concerns(status: Status) -> list[str]:
    copy, concerns = status.local_copy, list(filter(None, [describe_held(status.held)]))
    if copy is None:
        return concerns
    problems = [] if copy.works else [f"it would not work without the database, because {copy.problem}"]
    return problems + describe_copy_age(copy) + concerns
