"""Answers about applications and their data: encrypted values, configurations, and grants to systemd units."""

from enum import StrEnum
from typing import Annotated, Literal

import msgspec

from ssod.core.history import DEFAULT_HISTORY_LIMITS, HistoryLimits
from ssod.core.limits import MAX_FIELD_LABEL_LENGTH, MAX_TICKET_LIFETIME_SECONDS
from ssod.schemas.base import EXTENSIBLE_ENUM_MARKER, ApiAnswer, Bytes, Time

ChangeKind = Literal["application", "config", "mapping", "unit-credential", "role", "sso", "certificate", "environment"]


class Field(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A field of an application. Fields stay in the order of the list. `label` is the text that people see."""

    name: str
    masked: bool = False
    label: Annotated[str, msgspec.Meta(max_length=MAX_FIELD_LABEL_LENGTH)] = ""


class FieldSpec(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A field as a request declares it. Without `masked`, a stored field stays as it is, and a new one is masked if its name
    suggests a secret.
    """

    name: str
    masked: bool | msgspec.UnsetType = msgspec.UNSET
    label: Annotated[str, msgspec.Meta(max_length=MAX_FIELD_LABEL_LENGTH)] = ""


class ApplicationType(StrEnum):
    """What an application stores: credentials for single users, for groups or for hosts, or configurations."""

    INDIVIDUAL = "individual"
    GROUP = "group"
    HOST_GROUP = "host_group"
    CONFIG_STORE = "config_store"


# How long a ticket is valid (seconds). The limit is a day, because a ticket keeps the groups that the user had when it was
# issued, even if they have changed since.
TicketTimeout = Annotated[int, msgspec.Meta(ge=1, le=MAX_TICKET_LIFETIME_SECONDS)]


class Flags(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Options of an application. With `tickets_validated`, a program that redeems a ticket must also name its sender."""

    tickets_allowed: bool = False
    tickets_validated: bool = True
    tickets_single_use: bool = False
    ticket_timeout: TicketTimeout = 120
    credential_cache: bool = True


class Application(ApiAnswer, frozen=True, kw_only=True):
    name: str
    description: str = ""
    contact: str = ""
    enabled: bool
    administrators: list[str]
    users: list[str]
    fields: list[Field]
    version: int
    type: Annotated[ApplicationType, EXTENSIBLE_ENUM_MARKER] = ApplicationType.CONFIG_STORE
    flags: Flags = Flags()
    history: HistoryLimits = DEFAULT_HISTORY_LIMITS
    # Usually left out, because programs send this answer back to change the application.
    unfinished_deletion: str | msgspec.UnsetType = msgspec.UNSET


class Applications(ApiAnswer, frozen=True, kw_only=True):
    applications: list[Application]


# What a change of an application does, as two lists of sentences: `changes` says what changes, and `destroys` says which stored
# data is lost.
class Plan(ApiAnswer, frozen=True, kw_only=True):
    changes: list[str]
    destroys: list[str]


class ApplicationWritten(Application, frozen=True, kw_only=True):
    plan: Plan


class ApplicationDeleted(ApiAnswer, frozen=True, kw_only=True):
    destroys: list[str] = []


class ConfigLine(ApiAnswer, frozen=True, kw_only=True):
    name: str
    version: int
    updated_at: Time
    fields: list[str]
    expires: dict[str, Time] = {}


class Configs(ApiAnswer, frozen=True, kw_only=True):
    configs: list[ConfigLine]


class Config(ApiAnswer, frozen=True, kw_only=True):
    application: str
    name: str
    version: int
    updated_at: Time = ""
    key_id: str = ""
    properties: dict[str, str]
    masked: list[str]
    cached_at: Time | None = None
    expires: dict[str, Time] = {}
    rank: Annotated[list[int], msgspec.Meta(min_length=2, max_length=2)] | None = None


class ConfigBatch(ApiAnswer, frozen=True, kw_only=True):
    """Configurations that do not exist are left out. If the values are large, ask again for the names in `remaining`."""

    configs: list[Config]
    remaining: list[str]


class Changes(ApiAnswer, frozen=True, kw_only=True):
    added: list[str]
    changed: list[str]
    removed: list[str]


class ConfigWritten(ApiAnswer, frozen=True, kw_only=True):
    """`new_dates` names the fields that keep their value, and get another date. In a dry run, `former_values` names the masked
    fields that would get a value back that somebody has replaced.
    """

    version: int
    changes: Changes
    new_dates: list[str] = []
    former_values: list[str] = []


class UnitCredential(ApiAnswer, frozen=True, kw_only=True):
    unit: str
    credential: str
    application: str
    config: str
    field: str


class UnitCredentialWritten(UnitCredential, frozen=True, kw_only=True):
    changed: bool


class UnitCredentials(ApiAnswer, frozen=True, kw_only=True):
    unit_credentials: list[UnitCredential]


class Change(ApiAnswer, frozen=True):
    kind: Annotated[ChangeKind, EXTENSIBLE_ENUM_MARKER]
    application: str
    name: str


class Watched(ApiAnswer, frozen=True):
    cursor: str
    changes: list[Change]
    lost: bool


class Ciphertext(msgspec.Struct):
    ciphertext: str


class Plaintext(msgspec.Struct):
    plaintext: Bytes


class Ciphertexts(msgspec.Struct):
    ciphertexts: list[str]


class Plaintexts(msgspec.Struct):
    plaintexts: list[Bytes]
