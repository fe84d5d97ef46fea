"""Answers about the master secret, its backups, and the steps of a rotation."""

from typing import Annotated, Literal

import msgspec

from ssod.schemas.base import EXTENSIBLE_ENUM_MARKER, ApiAnswer, Bytes, KeyId, Name, Principal, Time
from ssod.schemas.servers import Noticed

BackupProtection = Literal["passphrase", "recipients"]


class Key(ApiAnswer, frozen=True, kw_only=True):
    key_id: KeyId
    created_at: Time
    retired_at: Time | None = None
    state: Literal["current", "next", "retired"]


class VerifiedBackup(ApiAnswer, frozen=True, kw_only=True):
    key_id: KeyId
    verified_at: Time
    place: str
    sha256: str
    protection: BackupProtection


class Secret(ApiAnswer, frozen=True, kw_only=True):
    environment_id: str
    current_key_id: KeyId | None = None
    epoch: int
    generated_at: Time | None = None
    keys: list[Key]
    held_key_ids: list[KeyId]
    pruned_key_ids: list[KeyId] | None = None
    sealed_key_id: KeyId | None = None
    backup: VerifiedBackup | None = None


class About(msgspec.Struct, frozen=True):
    """The part of a backup's description that can be read without its passphrase."""

    format: str
    environment_id: str
    current_key_id: str
    key_ids: list[str]
    made_at: str
    made_by: str
    protection: str
    reminder: str | None
    sha256: str


class Backup(ApiAnswer, frozen=True):
    backup: Bytes
    about: About


class BackupVerified(ApiAnswer, frozen=True, kw_only=True):
    environment_id: str
    current_key_id: KeyId
    key_ids: list[KeyId]
    sha256: str


class BackupCompared(ApiAnswer, frozen=True, kw_only=True):
    environment_id: str
    current_key_id: KeyId
    key_ids: list[KeyId]
    sha256: str
    recorded: bool
    fits: bool
    reasons: list[str]


class Restored(ApiAnswer, frozen=True, kw_only=True):
    """`left_out_key_ids` are the secrets of the backup that stay pruned. `key_ids` are the others."""

    changed: bool
    current_key_id: KeyId
    key_ids: list[KeyId]
    left_out_key_ids: list[KeyId] = []


class Distributed(ApiAnswer, frozen=True, kw_only=True):
    key_id: KeyId | None = None
    next_key_id: KeyId | None = None
    servers: list[Noticed]


class NextKey(ApiAnswer, frozen=True, kw_only=True):
    key_id: KeyId
    created_at: Time
    backup: VerifiedBackup | None = None


# The progress of a rotation. `values` has the number of values that are encrypted with each master secret, by key id.
# `old_versions` has the same for the readable old versions in the history. `left` counts both.
# `predates_removal`: a removed server may have the next secret, or the current one if there is no next one.
class Rotation(ApiAnswer, frozen=True, kw_only=True):
    current_key_id: KeyId | None = None
    next: NextKey | None = None
    values: dict[KeyId, int]
    old_versions: dict[KeyId, int] = {}
    left: int
    predates_removal: bool = False


class Prepared(ApiAnswer, frozen=True, kw_only=True):
    changed: bool
    current_key_id: KeyId
    next_key_id: KeyId


class Switched(ApiAnswer, frozen=True, kw_only=True):
    changed: bool
    current_key_id: KeyId
    servers: list[Noticed]


class ValuePlace(msgspec.Struct, forbid_unknown_fields=True):
    """`owner` is the name of a configuration, or the principal of a mapping. For an old version, `field` is its number."""

    kind: Annotated[Literal["config", "mapping", "old_application", "old_config", "old_mapping"], EXTENSIBLE_ENUM_MARKER]
    application: Name
    owner: Principal
    field: Name


# `damaged` values cannot be decrypted, and were not changed. `unreadable` are the damaged old versions, which were marked as such.
class RenewedValues(ApiAnswer, frozen=True, kw_only=True):
    renewed: int
    last: ValuePlace | None = None
    damaged: list[ValuePlace]
    unreadable: list[ValuePlace] = []


class KeptKeyId(ApiAnswer, frozen=True, kw_only=True):
    key_id: KeyId
    reason: str


class Pruned(ApiAnswer, frozen=True, kw_only=True):
    pruned: list[KeyId]
    kept: list[KeptKeyId]
