"""Defines the data that is read from the SSO database and written to it."""

from __future__ import annotations

from datetime import datetime
from typing import NamedTuple, TypeVar

from ssod.core.config_notes import NO_NOTES, ConfigNotes
from ssod.core.ha.lease import MasterLeaseHolder, RivalMasterInstance
from ssod.core.ha.ledger import Ledger, LedgerRecord
from ssod.core.history import DEFAULT_HISTORY_LIMITS, HistoryLimits
from ssod.core.rights import Cause
from ssod.schemas.applications import ApplicationType, Field, Flags

T = TypeVar("T")

# On a copy of the master's machine, ssod reports every RIVAL_REPORT_INTERVAL seconds that it is running. This ssod counts as gone
# if it has not reported for RIVAL_GONE_AFTER_SECONDS.
RIVAL_REPORT_INTERVAL = 10.0
RIVAL_GONE_AFTER_SECONDS = 30.0


class MasterKeyRecord(NamedTuple):
    """A master secret in the database. `retired_at` is None for the current one."""

    key_id: bytes
    canary: bytes
    created_at: datetime
    retired_at: datetime | None = None


class BackupRecord(NamedTuple):
    sha256: str
    key_id: bytes
    verified_at: datetime
    place: str
    protection: str


class NextKey(NamedTuple):
    """The next master secret, which a rotation makes current. `backup` is a verified backup that contains it, or None."""

    key_id: bytes
    canary: bytes
    created_at: datetime
    backup: BackupRecord | None


class Environment(NamedTuple):
    """The state of the environment in the database. `backup` is the newest verified backup of the current secret, or None. `keys`
    are the current secret, and the retired ones that are not deleted yet. `next_key` is not among them.

    `earlier_master_confirmed` is how many seconds ago the master of an earlier epoch last confirmed its mastership, by the
    database's clock. That master may still act for a while. None if there was no such master, or if it has stepped down.

    `confirmation` is when the master of this epoch last confirmed its mastership, by the database's clock. `confirmed_ago` is how
    many seconds ago that was.

    `roster` changes whenever a server is enrolled, removed, or gets another address. `epoch_since` is when this epoch began, or
    None if the database does not know it.

    `holder` is the running ssod that may act as the master. `rival` is another running ssod with the same server name, or None.
    """

    id: str
    master: str | None
    epoch: int
    current_key_id: bytes | None
    keys: tuple[MasterKeyRecord, ...]
    backup: BackupRecord | None
    earlier_master_confirmed: float | None = None
    confirmation: float | None = None
    confirmed_ago: float | None = None
    next_key: NextKey | None = None
    roster: str = ""
    epoch_since: datetime | None = None
    holder: MasterLeaseHolder = MasterLeaseHolder(None, None, 0.0)
    rival: RivalMasterInstance | None = None

    @property
    def canaries(self) -> dict[bytes, bytes]:
        return {key.key_id: key.canary for key in self.keys}


class ServerReport(NamedTuple):
    """What a server reports about itself. If `audit_sequence` and `audit_head` are None, the database keeps the present values."""

    attached: bool
    key_id: str | None
    sealed_key_id: str | None
    epoch: int
    version: str
    audit_sequence: int | None = None
    audit_head: str | None = None


class ServerRecord(NamedTuple):
    """`is_signed` is None if this server lacks the secret to check the signature."""

    name: str
    address: str
    may_become_master: bool
    attached: bool | None
    key_id: str | None
    sealed_key_id: str | None
    epoch: int | None
    version: str | None
    last_seen: datetime | None
    audit_sequence: int | None = None
    audit_head: str | None = None
    enrolled_at: datetime | None = None
    is_signed: bool | None = None


class Certificate(NamedTuple):
    """`key` is the SHA-256 of the public key, and `serial` is the serial number, both in hex. `name` is the first DNS name in the
    certificate.
    """

    name: str
    key: str
    serial: str
    expires_at: datetime


class Revocation(NamedTuple):
    """A revoked certificate. Servers refuse it, and all other certificates with the same key."""

    name: str
    key: str
    serial: str
    expires_at: datetime
    revoked_at: datetime


class StoredLedger(NamedTuple):
    """What the database has of the ledger. Its records are not checked yet: `tags` has the tag of each."""

    ledger: Ledger
    tags: dict[LedgerRecord, bytes]


class EnvironmentRead(NamedTuple):
    """The result of a read of the database. `servers` is None if the list has not changed, or if it could not be read.

    `read_at` is when the servers were read, and `clock` when the environment was. Both are by the database's clock (seconds since
    1970).
    """

    environment: Environment
    stored: StoredLedger
    servers: tuple[ServerRecord, ...] | None
    read_at: float | None = None
    clock: float | None = None


# If `Application.deleting` contains this, all data of the application is being deleted.
ALL_DATA_MARKER = ""


class Application(NamedTuple):
    """`deleting` has the names of fields whose values are being deleted, or ALL_DATA_MARKER. Nobody can read these values any
    more. If the stored row has rights that do not count, they are left out here, and `rejected` says why. `created_at` tells this
    application from others with its name, so it is its identity. It is negative if no earlier one is known, whose old versions
    its administrators must not read. Up to release 0.3.0, it was 0 then. With `is_lost`, the database has lost the application.
    """

    name: str
    description: str
    contact: str
    enabled: bool
    administrators: tuple[str, ...]
    users: tuple[str, ...]
    fields: tuple[Field, ...]
    version: int
    type: ApplicationType = ApplicationType.CONFIG_STORE
    flags: Flags = Flags()
    deleting: tuple[str, ...] = ()
    rejected: Cause | None = None
    history: HistoryLimits = DEFAULT_HISTORY_LIMITS
    created_at: int = 0
    is_lost: bool = False

    @property
    def identity(self) -> int | None:
        """None if the row is forged."""
        return None if self.rejected in {"unsigned", "altered"} else self.created_at

    @property
    def visible_to_callers(self) -> Application | None:
        """The application as callers see it, without fields that are being deleted. None if all its data is being deleted."""
        if not self.deleting:
            return self
        if ALL_DATA_MARKER in self.deleting:
            return None
        return self._replace(fields=tuple(field for field in self.fields if field.name not in self.deleting))

    def omit_deleting_fields(self, by_field: dict[str, T]) -> dict[str, T]:
        return {field: value for field, value in by_field.items() if field not in self.deleting}


class ApplicationUsageCounts(NamedTuple):
    """How many configurations, mappings, and grants to systemd units an application has."""

    configs: int
    mappings: int
    unit_credentials: int


class ApplicationUsage(NamedTuple):
    """How much data an application has: in total, and for each requested field."""

    all: ApplicationUsageCounts
    by_field: dict[str, ApplicationUsageCounts]


class AccessPolicy(NamedTuple):
    """The data for decisions about access. `members` has the principals of each environment-wide role, by the name of the role.

    `disabled_at` is when SSO was disabled, or None if it is enabled. `unchecked_members` are those whose signatures this server
    cannot check. `stamps` has the time of each application's signature, and `holds` its number of open lost changes, by name.
    """

    applications: tuple[Application, ...]
    members: dict[str, frozenset[str]]
    disabled_at: datetime | None
    revoked: tuple[Revocation, ...] = ()
    unchecked_members: dict[str, frozenset[str]] = {}  # noqa: RUF012  never modified
    stamps: dict[str, int] = {}  # noqa: RUF012  never modified
    holds: dict[str, int] = {}  # noqa: RUF012  never modified


class UnitCredential(NamedTuple):
    """A grant: the systemd unit `unit` gets the value of this field of a configuration as a credential."""

    unit: str
    credential: str
    application: str
    config: str
    field: str

    @property
    def name(self) -> str:
        return f"{self.unit}/{self.credential}"

    @property
    def source(self) -> str:
        return f"{self.config}/{self.field}"


class ConfigSummary(NamedTuple):
    """A configuration in a list, without values."""

    name: str
    version: int
    updated_at: datetime
    fields: tuple[str, ...]
    notes: ConfigNotes = NO_NOTES


class ConfigRecord(NamedTuple):
    """A configuration as stored: encrypted values by field, never plaintext. A `rejected` one has no values here."""

    application: str
    name: str
    version: int
    updated_at: datetime
    envelopes: dict[str, bytes]
    rejected: Cause | None = None
    notes: ConfigNotes = NO_NOTES


class Mapping(NamedTuple):
    """The external account of a principal in an application. `key_ids` has the id of the master secret that encrypts each field.

    If the mapping does not exist yet, `version` is 0 and `updated_at` is None. If the stored row does not count, `rejected` says
    why, and only the principal and the version are real.
    """

    principal: str
    external_id: str
    position: int
    disabled_by_user: bool
    disabled_by_administrator: bool
    version: int
    updated_at: datetime | None
    key_ids: dict[str, bytes]
    rejected: Cause | None = None

    @property
    def enabled(self) -> bool:
        return not (self.disabled_by_user or self.disabled_by_administrator)


class EncryptedMapping(NamedTuple):
    mapping: Mapping
    envelopes: dict[str, bytes]


class MappingChange(NamedTuple):
    """A new state of a mapping. `mapping.version` is the version that it replaces. `envelopes` has the new encrypted values, or is
    None if they stay as they are. `plaintexts` has them by field and envelope, which spares the writer their decryption.
    """

    mapping: Mapping
    envelopes: dict[str, bytes] | None
    plaintexts: dict[tuple[str, bytes], bytes] | None = None

    def __repr__(self) -> str:
        return f"MappingChange({self.mapping.principal})"
