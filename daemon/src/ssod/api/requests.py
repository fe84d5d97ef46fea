"""The bodies of the API's requests, as in docs/reference/api.md. Unknown members are refused."""

from __future__ import annotations

from datetime import datetime
from typing import Annotated, Literal

import msgspec

from ssod.core import limits
from ssod.core.validation_messages import PORT_PATTERN
from ssod.schemas.applications import ApplicationType, Field, TicketTimeout
from ssod.schemas.base import Bytes, Name, Principal
from ssod.schemas.secret import ValuePlace

EncryptionContext = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.CONTEXT_CHARACTERS)]
ShortText = Annotated[str, msgspec.Meta(max_length=limits.TEXT_CHARACTERS)]

BATCH = limits.BATCH
FieldValue = Annotated[str, msgspec.Meta(max_length=limits.FIELD_CHARACTERS)]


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
    plaintexts: Annotated[list[Bytes], msgspec.Meta(min_length=1, max_length=BATCH)]


class DecryptBatchBody(RequestBody):
    application: Name
    context: EncryptionContext
    ciphertexts: Annotated[list[str], msgspec.Meta(min_length=1, max_length=BATCH)]


class FlagsBody(RequestBody):
    """Flags that are missing keep their value."""

    tickets_allowed: bool | None = None
    tickets_validated: bool | None = None
    tickets_single_use: bool | None = None
    ticket_timeout: TicketTimeout | None = None
    credential_cache: bool | None = None


class ApplicationBody(RequestBody):
    """If `enabled`, `type` or `flags` are missing, they keep their value."""

    description: ShortText = ""
    contact: ShortText = ""
    enabled: bool | None = None
    administrators: list[Name] = []
    users: list[Name] = []
    fields: Annotated[list[Field], msgspec.Meta(max_length=limits.FIELDS)] = []
    type: ApplicationType | None = None
    flags: FlagsBody = msgspec.field(default_factory=FlagsBody)
    data_loss: Literal["refuse", "accept"] = "refuse"
    if_version: int | None = None


class RoleBody(RequestBody):
    members: Annotated[list[Name], msgspec.Meta(max_length=limits.MEMBERS)]


class SsoBody(RequestBody):
    enabled: bool


class ConfigBody(RequestBody):
    """Instead of `properties`, the body can have `ciphertexts` from an export."""

    properties: dict[str, FieldValue] | None = None
    ciphertexts: dict[str, str] | None = None
    if_version: int | None = None


class UnitCredentialBody(RequestBody):
    config: Name
    field: Name


Account = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.ACCOUNT_CHARACTERS)]
Position = Annotated[int, msgspec.Meta(ge=0, le=limits.POSITION)]
CredentialValues = dict[str, FieldValue]


class MappingBody(RequestBody):
    """Instead of `credentials`, the body can have `ciphertexts` from an export."""

    external_id: Account
    position: Position = 0
    disabled_by_administrator: bool | None = None
    credentials: CredentialValues | None = None
    ciphertexts: dict[str, str] | None = None
    if_version: int | None = None


class LoadedMapping(RequestBody):
    principal: Principal
    external_id: Account
    position: Position = 0
    credentials: CredentialValues | None = None


class LoadBody(RequestBody):
    mappings: Annotated[list[LoadedMapping], msgspec.Meta(min_length=1, max_length=BATCH)]


class OwnMappingBody(RequestBody):
    external_id: Account | None = None
    credentials: CredentialValues | None = None
    enabled: bool | None = None


class RedeemBody(RequestBody):
    ticket: str
    sender: Principal | None = None


class BackupBody(RequestBody):
    passphrase: str | None = None
    recipients: Annotated[list[str], msgspec.Meta(max_length=limits.RECIPIENTS)] = []
    reminder: ShortText | None = None


class CompareBody(RequestBody, kw_only=True):
    """A backup, and one of the three means to open it."""

    backup: Bytes
    passphrase: str | None = None
    identity: str | None = None
    shares: Annotated[list[ShortText], msgspec.Meta(max_length=limits.SHARES)] = []


class VerifyBody(CompareBody, kw_only=True):
    place: ShortText
    record: bool = True


class RestoreBody(CompareBody, kw_only=True):
    dry_run: bool = False


class DistributeBody(RequestBody):
    servers: list[Name] | None = None
    timeout: Annotated[float, msgspec.Meta(gt=0, le=limits.ANSWER_SECONDS)] = 10.0


class SwitchBody(RequestBody):
    without: list[Name] = []
    timeout: Annotated[float, msgspec.Meta(gt=0, le=limits.ANSWER_SECONDS)] = 10.0
    dry_run: bool = False


class RenewBody(RequestBody):
    after: ValuePlace | None = None
    limit: Annotated[int, msgspec.Meta(ge=1, le=BATCH)] = BATCH


class PruneBody(RequestBody):
    days: Annotated[int, msgspec.Meta(ge=0, le=limits.PRUNE_DAYS)]
    count: Annotated[int, msgspec.Meta(ge=0, le=limits.PRUNE_COUNT)]
    dry_run: bool = False


class ActivateBody(RequestBody):
    expected_epoch: int | None = None
    dry_run: bool = False
    after_restore: bool = False


class DeactivateBody(RequestBody):
    dry_run: bool = False


class RepairBody(RequestBody):
    dry_run: bool = False


class PauseBody(RequestBody):
    """Without `seconds`, the pause does not end by itself. A new pause replaces one with the same reason."""

    reason: Annotated[str, msgspec.Meta(max_length=limits.REASON_CHARACTERS)] = ""
    seconds: Annotated[float, msgspec.Meta(gt=0, le=limits.PAUSE_SECONDS)] | None = None


class ResumeBody(RequestBody):
    """Without a `reason`, all pauses end."""

    reason: Annotated[str, msgspec.Meta(max_length=limits.REASON_CHARACTERS)] | None = None


# This pattern means the same in Python and in JSON Schema, which treat `$` and `\s` differently.
_ADDRESS = rf"^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):{PORT_PATTERN}$(?!\n)"


class ServerBody(RequestBody):
    address: Annotated[str, msgspec.Meta(pattern=_ADDRESS, max_length=limits.ADDRESS_CHARACTERS)]
    may_become_master: bool = False


class RevocationBody(RequestBody):
    name: Name
    serial: Annotated[str, msgspec.Meta(pattern="^[0-9a-f]{1,40}$(?!\n)")]
    expires_at: Annotated[datetime, msgspec.Meta(tz=True)]


class LookBody(RequestBody):
    selftest: bool = False


class LedgerBody(RequestBody):
    digest: str
    held_key_ids: list[str]
    wants_secrets: bool
    call_back: bool


class NoticeBody(RequestBody):
    master: str
    epoch: int
