"""Answers about configurations, grants to systemd units, and changes of applications."""

from __future__ import annotations

from ssod.schemas.base import Answer, Time


# What a change of an application does, as two lists of sentences: `changes` says what changes, and `destroys` says which stored
# data is lost.
class Plan(Answer, frozen=True, kw_only=True):
    changes: list[str]
    destroys: list[str]


class ApplicationDeleted(Answer, frozen=True, kw_only=True):
    destroys: list[str] = []


class ConfigLine(Answer, frozen=True, kw_only=True):
    name: str
    version: int
    updated_at: Time
    fields: list[str]


class Configs(Answer, frozen=True, kw_only=True):
    configs: list[ConfigLine]


class Config(Answer, frozen=True, kw_only=True):
    application: str
    name: str
    version: int
    updated_at: Time = ""
    key_id: str = ""
    properties: dict[str, str]
    masked: list[str]
    cached_at: Time | None = None


class Changes(Answer, frozen=True, kw_only=True):
    added: list[str]
    changed: list[str]
    removed: list[str]


class ConfigWritten(Answer, frozen=True, kw_only=True):
    version: int
    changes: Changes


class UnitCredential(Answer, frozen=True, kw_only=True):
    unit: str
    credential: str
    application: str
    config: str
    field: str


class UnitCredentialWritten(UnitCredential, frozen=True, kw_only=True):
    changed: bool


class UnitCredentials(Answer, frozen=True, kw_only=True):
    unit_credentials: list[UnitCredential]
