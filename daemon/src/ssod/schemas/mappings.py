"""Answers about credential mappings, credentials, and tickets."""

from ssod.schemas.applications import Changes
from ssod.schemas.base import ApiAnswer, Time


class Mapping(ApiAnswer, frozen=True, kw_only=True):
    principal: str
    external_id: str
    position: int
    enabled: bool
    disabled_by_user: bool
    disabled_by_administrator: bool
    fields: list[str]
    key_id: str | None = None
    version: int
    updated_at: Time | None = None


class Mappings(ApiAnswer, frozen=True, kw_only=True):
    mappings: list[Mapping]
    next: str | None = None


class MappingChanges(Changes, frozen=True, kw_only=True):
    mapping: list[str]


class MappingWritten(Mapping, frozen=True, kw_only=True):
    """In a dry run, `former_values` names the masked fields that would get a value back that somebody has replaced."""

    changes: MappingChanges
    former_values: list[str] = []


class Loaded(ApiAnswer, frozen=True, kw_only=True):
    created: int
    changed: int
    unchanged: int
    removed_credentials: list[str] = []


class Credentials(ApiAnswer, frozen=True, kw_only=True):
    application: str
    principal: str
    external_id: str
    credentials: dict[str, str]
    key_id: str = ""
    cached_at: Time | None = None


class Ticket(ApiAnswer, frozen=True, kw_only=True):
    ticket: str
    expires_at: Time
