"""Answers about the changes that the database or a server's disk has lost, and about their repair."""

from ssod.schemas.base import ApiAnswer, KeyId
from ssod.schemas.local_copy import NewerRows


# `lost` is what the database has lost. `missing_key_ids` are the secrets that this server lacks. The class keeps
# the name under which the OpenAPI description has published it.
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
