"""Answers about a rollback of the database or of a server's disk."""

from ssod.schemas.base import ApiAnswer, KeyId
from ssod.schemas.local_copy import NewerRows


# `lost` is what the database has lost. `missing_key_ids` are the secrets that this server lacks.
class Rollback(ApiAnswer, frozen=True, kw_only=True):
    lost: list[str] = []
    missing_key_ids: list[KeyId] = []
    sentence: str = ""


class Repaired(ApiAnswer, frozen=True, kw_only=True):
    changed: bool
    repaired: list[str]
    lost: list[str]
    missing_key_ids: list[KeyId]
    newer: NewerRows | None = None
