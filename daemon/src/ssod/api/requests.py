"""The bodies of the API's requests, as in docs/reference/api.md. Unknown members are refused."""

from datetime import datetime
from typing import Annotated, Literal

import msgspec

from ssod.core import limits
from ssod.core.generation import GenerationRule
from ssod.core.history import HistoryDays, HistoryVersions
from ssod.core.validation_messages import PORT_PATTERN
from ssod.core.write_back import NewerRowsChoice
from ssod.schemas.applications import ApplicationType, FieldSpec, TicketTimeout
from ssod.schemas.base import Bytes, Name, Principal
from ssod.schemas.secret import ValuePlace

EncryptionContext = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.MAX_ENCRYPTION_CONTEXT_LENGTH)]
ShortText = Annotated[str, msgspec.Meta(max_length=limits.MAX_FREE_TEXT_LENGTH)]

MAX_ITEMS_PER_BATCH = limits.MAX_BATCH_ENTRIES
FieldValue = Annotated[str, msgspec.Meta(max_length=limits.MAX_FIELD_VALUE_LENGTH)]


class RequestBody(msgspec.Struct, forbid_unknown_fields=True):
    pass


class Empty(RequestBody):
    pass


class EncryptBody(RequestBody):
    application: Name
    context: EncryptionContext
    plaintext: Bytes


class DecryptBody(RequestBody):
    application: Name
    context: EncryptionContext
    ciphertext: str


class EncryptBatchBody(RequestBody):
    application: Name
    context: EncryptionContext
    plaintexts: Annotated[list[Bytes], msgspec.Meta(min_length=1, max_length=MAX_ITEMS_PER_BATCH)]


class DecryptBatchBody(RequestBody):
    application: Name
    context: EncryptionContext
    ciphertexts: Annotated[list[str], msgspec.Meta(min_length=1, max_length=MAX_ITEMS_PER_BATCH)]


class ConfigBatchBody(RequestBody):
    names: Annotated[list[Name], msgspec.Meta(min_length=1, max_length=MAX_ITEMS_PER_BATCH)]


class FlagsBody(RequestBody):
    """Flags that are missing keep their value."""

    tickets_allowed: bool | None = None
    tickets_validated: bool | None = None
    tickets_single_use: bool | None = None
    ticket_timeout: TicketTimeout | None = None
    credential_cache: bool | None = None


class HistoryLimitsBody(RequestBody):
    """Limits that are missing keep their value."""

    versions: HistoryVersions | None = None
    days: HistoryDays | None = None


class ApplicationBody(RequestBody):
    """If `enabled`, `type`, `flags` or `history` are missing, they keep their value."""

    description: ShortText = ""
    contact: ShortText = ""
    enabled: bool | None = None
    administrators: list[Name] = []
    users: list[Name] = []
    fields: Annotated[list[FieldSpec], msgspec.Meta(max_length=limits.MAX_APPLICATION_FIELDS)] = []
    type: ApplicationType | None = None
    flags: FlagsBody = msgspec.field(default_factory=FlagsBody)
    history: HistoryLimitsBody = msgspec.field(default_factory=HistoryLimitsBody)
    data_loss: Literal["refuse", "accept"] = "refuse"
    if_version: int | None = None


class RoleBody(RequestBody):
    """The members that a restored database has lost are withdrawn, unless they are among `members` or `keep_lost`."""

    members: Annotated[list[Name], msgspec.Meta(max_length=limits.MAX_ROLE_MEMBERS)]
    keep_lost: Annotated[list[Name], msgspec.Meta(max_length=limits.MAX_ROLE_MEMBERS)] = []


class SsoBody(RequestBody):
    enabled: bool


GenerationRules = Annotated[dict[str, GenerationRule], msgspec.Meta(max_length=limits.MAX_APPLICATION_FIELDS)]
FieldDates = Annotated[dict[str, ShortText], msgspec.Meta(max_length=limits.MAX_APPLICATION_FIELDS)]


class ConfigBody(RequestBody):
    """Instead of `properties`, the body can have `ciphertexts` from an export. With `merge`, or with neither of them, the other
    fields keep their values. A field in `generate` keeps its value, and gets a random one if it has none. `expires` gives
    fields a date (2027-06-30), a duration (90d), or `never`.
    """

    properties: dict[str, FieldValue] | None = None
    ciphertexts: dict[str, str] | None = None
    if_version: int | None = None
    merge: bool = False
    generate: GenerationRules = {}
    expires: FieldDates = {}


class StageBody(RequestBody):
    """The other fields are copied from the current version. With `run`, a random text, the value is claimed for that run."""

    properties: dict[str, FieldValue] = {}
    generate: GenerationRules = {}
    expires: FieldDates = {}
    run: Name | None = None


class ClaimBody(RequestBody):
    """`run` is a random text. `force` takes the value from another run."""

    run: Name
    force: bool = False


class DiscardBody(RequestBody):
    """A claimed value needs its `run`, or `force`."""

    run: Name | None = None
    force: bool = False


class ActivatePendingBody(RequestBody):
    """A claimed value needs its `run`, or `force`. If the configuration has changed since, name its version in `if_version`."""

    run: Name | None = None
    force: bool = False
    if_version: int | None = None


VersionNumber = Annotated[int, msgspec.Meta(ge=1, le=limits.MAX_VERSION_NUMBER)]


class RollbackBody(RequestBody):
    """Without `to`, go back to the version before the current one."""

    to: VersionNumber | None = None
    if_version: int | None = None


class DestroyBody(RequestBody):
    versions: Annotated[list[VersionNumber], msgspec.Meta(min_length=1, max_length=MAX_ITEMS_PER_BATCH)]


class UndeleteApplicationBody(RequestBody):
    """`after` is the `next` of the page before."""

    after: ShortText | None = None


class RollbackApplicationBody(RequestBody):
    """`after` is the `next` of the page before."""

    to: Annotated[datetime, msgspec.Meta(tz=True)]
    after: ShortText | None = None


class UnitCredentialBody(RequestBody):
    config: Name
    field: Name


ExternalAccountId = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.MAX_EXTERNAL_ID_LENGTH)]
MappingPosition = Annotated[int, msgspec.Meta(ge=0, le=limits.MAX_MAPPING_POSITION)]
CredentialValues = dict[str, FieldValue]


class MappingBody(RequestBody):
    """Instead of `credentials`, the body can have `ciphertexts` from an export."""

    external_id: ExternalAccountId
    position: MappingPosition | None = None
    disabled_by_administrator: bool | None = None
    credentials: CredentialValues | None = None
    ciphertexts: dict[str, str] | None = None
    if_version: int | None = None


class LoadedMapping(RequestBody):
    principal: Principal
    external_id: ExternalAccountId
    position: MappingPosition | None = None
    credentials: CredentialValues | None = None


class LoadBody(RequestBody):
    mappings: Annotated[list[LoadedMapping], msgspec.Meta(min_length=1, max_length=MAX_ITEMS_PER_BATCH)]


class OwnMappingBody(RequestBody):
    external_id: ExternalAccountId | None = None
    credentials: CredentialValues | None = None
    enabled: bool | None = None


class RedeemBody(RequestBody):
    ticket: str
    sender: Principal | None = None


class BackupBody(RequestBody):
    passphrase: str | None = None
    recipients: Annotated[list[str], msgspec.Meta(max_length=limits.MAX_BACKUP_RECIPIENTS)] = []
    reminder: ShortText | None = None


class CompareBody(RequestBody, kw_only=True):
    """A backup, and one of the three means to open it."""

    backup: Bytes
    passphrase: str | None = None
    identity: str | None = None
    shares: Annotated[list[ShortText], msgspec.Meta(max_length=limits.MAX_SHAMIR_SHARES)] = []


class VerifyBody(CompareBody, kw_only=True):
    place: ShortText
    record: bool = True


class RestoreBody(CompareBody, kw_only=True):
    dry_run: bool = False
    keep_prunes: bool = True


ServerNames = Annotated[list[Name], msgspec.Meta(max_length=limits.MAX_NAMED_SERVERS)]


class DistributeBody(RequestBody):
    servers: ServerNames | None = None
    timeout: Annotated[float, msgspec.Meta(gt=0, le=limits.MAX_PEER_TIMEOUT_SECONDS)] = 10.0


class SwitchBody(RequestBody):
    without: ServerNames = []
    timeout: Annotated[float, msgspec.Meta(gt=0, le=limits.MAX_PEER_TIMEOUT_SECONDS)] = 10.0
    dry_run: bool = False


class RenewBody(RequestBody):
    after: ValuePlace | None = None
    limit: Annotated[int, msgspec.Meta(ge=1, le=MAX_ITEMS_PER_BATCH)] = MAX_ITEMS_PER_BATCH


class PruneBody(RequestBody):
    days: Annotated[int, msgspec.Meta(ge=0, le=limits.MAX_PRUNE_DAYS)]
    count: Annotated[int, msgspec.Meta(ge=0, le=limits.MAX_PRUNE_COUNT)]
    dry_run: bool = False


class ActivateBody(RequestBody):
    expected_epoch: int | None = None
    dry_run: bool = False
    after_restore: bool = False


class DeactivateBody(RequestBody):
    dry_run: bool = False


class AdoptBody(RequestBody):
    """`after` is the `next` of the page before."""

    after: str | None = None
    dry_run: bool = False


class RepairBody(RequestBody):
    """`newer_rows` says what to do with the configurations and rights that local copies have and the database lacks.
    Without it, the servers go on serving those rows, and the decision waits.
    """

    dry_run: bool = False
    newer_rows: NewerRowsChoice | None = None


class PauseBody(RequestBody):
    """Without `seconds`, the pause does not end by itself. A new pause replaces one with the same reason."""

    reason: Annotated[str, msgspec.Meta(max_length=limits.MAX_PAUSE_REASON_LENGTH)] = ""
    seconds: Annotated[float, msgspec.Meta(gt=0, le=limits.MAX_TAKEOVER_PAUSE_SECONDS)] | None = None


class ResumeBody(RequestBody):
    """Without a `reason`, all pauses end."""

    reason: Annotated[str, msgspec.Meta(max_length=limits.MAX_PAUSE_REASON_LENGTH)] | None = None


# This pattern means the same in Python and in JSON Schema, which treat `$` and `\s` differently.
_HOST_PORT_PATTERN = rf"^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):{PORT_PATTERN}$(?!\n)"


class ServerBody(RequestBody):
    address: Annotated[str, msgspec.Meta(pattern=_HOST_PORT_PATTERN, max_length=limits.MAX_SERVER_ADDRESS_LENGTH)]
    may_become_master: bool = False


CertificateSerial = Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{1,40}$(?!\n)")]


class RevocationBody(RequestBody):
    name: Name
    serial: CertificateSerial
    expires_at: Annotated[datetime, msgspec.Meta(tz=True)]


class ClientKeyBody(RequestBody):
    key: Name
    serial: CertificateSerial
    expires_at: Annotated[datetime, msgspec.Meta(tz=True)]


class LookBody(RequestBody):
    selftest: bool = False


class LedgerBody(RequestBody):
    digest: str
    held_key_ids: list[str]
    wants_secrets: bool
    call_back: bool


class CopiedChangesBody(RequestBody):
    """`counts` has the last known transaction of each writer. `after` is the `last` of the answer before."""

    counts: dict[str, Annotated[int, msgspec.Meta(ge=0)]]
    after: Bytes | None = None


class KeepInCopyBody(RequestBody):
    """`updated_at` is in microseconds since 1970."""

    application: Name
    name: Name
    version: int
    updated_at: int


class SnapshotPartBody(RequestBody):
    name: str
    sha256: str
    offset: int
    content: Bytes


class NoticeBody(RequestBody):
    master: str
    epoch: int
