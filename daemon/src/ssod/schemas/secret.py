"""Answers about the master secret, its backups, and the steps of a rotation."""

from __future__ import annotations

from typing import Literal

from ssod.schemas.base import Answer, KeyId, Time
from ssod.schemas.servers import Noticed


class Key(Answer, frozen=True, kw_only=True):
    key_id: KeyId
    created_at: Time
    retired_at: Time | None = None
    state: Literal["current", "next", "retired"]


class VerifiedBackup(Answer, frozen=True, kw_only=True):
    key_id: KeyId
    verified_at: Time
    place: str
    sha256: str
    protection: Literal["passphrase", "recipients"]


class Secret(Answer, frozen=True, kw_only=True):
    environment_id: str
    current_key_id: KeyId | None = None
    epoch: int
    generated_at: Time | None = None
    keys: list[Key]
    held_key_ids: list[KeyId]
    sealed_key_id: KeyId | None = None
    backup: VerifiedBackup | None = None


class BackupVerified(Answer, frozen=True, kw_only=True):
    environment_id: str
    current_key_id: KeyId
    key_ids: list[KeyId]
    sha256: str


class BackupCompared(Answer, frozen=True, kw_only=True):
    environment_id: str
    current_key_id: KeyId
    key_ids: list[KeyId]
    sha256: str
    recorded: bool
    fits: bool
    reasons: list[str]


class Restored(Answer, frozen=True, kw_only=True):
    changed: bool
    current_key_id: KeyId
    key_ids: list[KeyId]


class Distributed(Answer, frozen=True, kw_only=True):
    key_id: KeyId | None = None
    next_key_id: KeyId | None = None
    servers: list[Noticed]


class NextKey(Answer, frozen=True, kw_only=True):
    key_id: KeyId
    created_at: Time
    backup: VerifiedBackup | None = None


# The progress of a rotation. `values` has the number of values that are encrypted with each master secret, by key id.
class Rotation(Answer, frozen=True, kw_only=True):
    current_key_id: KeyId | None = None
    next: NextKey | None = None
    values: dict[KeyId, int]
    left: int


class Prepared(Answer, frozen=True, kw_only=True):
    changed: bool
    current_key_id: KeyId
    next_key_id: KeyId


class Switched(Answer, frozen=True, kw_only=True):
    changed: bool
    current_key_id: KeyId
    servers: list[Noticed]


class KeptKeyId(Answer, frozen=True, kw_only=True):
    key_id: KeyId
    reason: str


class Pruned(Answer, frozen=True, kw_only=True):
    pruned: list[KeyId]
    kept: list[KeptKeyId]
