"""Defines the document of an exported store: all applications with their data, and the roles. Values are ciphertexts."""

from __future__ import annotations

from typing import Annotated, Final, Literal

import msgspec

from ssod.core import limits
from ssod.schemas.applications import ApplicationType, Field, Flags

FORMAT: Final = "holdfast store 1"

Text = Annotated[str, msgspec.Meta(max_length=limits.TEXT_CHARACTERS)]
Name = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.MEMBER_CHARACTERS)]
Principal = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.PRINCIPAL_CHARACTERS)]


class Entry(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    pass


class ApplicationEntry(Entry, frozen=True):
    """An application, with the options of the module `application`."""

    name: Name
    type: ApplicationType
    enabled: bool
    description: Text = ""
    contact: Text = ""
    administrators: list[Principal] = []
    users: list[Principal] = []
    fields: Annotated[list[Field], msgspec.Meta(max_length=limits.FIELDS)] = []
    flags: Flags = Flags()


class RoleEntry(Entry, frozen=True):
    """A role, with the options of the module `sso_role`."""

    role: Name
    members: Annotated[list[Principal], msgspec.Meta(max_length=limits.MEMBERS)]


class ConfigEntry(Entry, frozen=True):
    """A configuration, with the options of the module `application_config`."""

    application: Name
    name: Name
    ciphertexts: dict[str, str]


class MappingEntry(Entry, frozen=True):
    """A mapping, with the options of the module `credential_mapping`."""

    application: Name
    principal: Principal
    external_id: Annotated[str, msgspec.Meta(min_length=1, max_length=limits.ACCOUNT_CHARACTERS)]
    ciphertexts: dict[str, str]
    position: Annotated[int, msgspec.Meta(ge=0, le=limits.POSITION)] = 0
    disabled_by_administrator: bool = False


class DisabledEntry(Entry, frozen=True):
    """A mapping that its own user has disabled."""

    application: Name
    principal: Principal


class UnitCredentialEntry(Entry, frozen=True):
    """A grant to a systemd unit, with the options of the module `unit_credential`."""

    application: Name
    unit: Name
    credential: Name
    config: Name
    field: Name


class Store(Entry, frozen=True):
    """An exported store (all applications with their data, and the roles), or a part of it. Import the entries in this order."""

    format: Literal["holdfast store 1"]
    environment_id: Annotated[str, msgspec.Meta(max_length=36)] = ""
    applications: Annotated[list[ApplicationEntry], msgspec.Meta(max_length=limits.BATCH)] = []
    roles: Annotated[list[RoleEntry], msgspec.Meta(max_length=limits.BATCH)] = []
    configs: Annotated[list[ConfigEntry], msgspec.Meta(max_length=limits.BATCH)] = []
    mappings: Annotated[list[MappingEntry], msgspec.Meta(max_length=limits.BATCH)] = []
    disabled_by_user: Annotated[list[DisabledEntry], msgspec.Meta(max_length=limits.BATCH)] = []
    unit_credentials: Annotated[list[UnitCredentialEntry], msgspec.Meta(max_length=limits.BATCH)] = []


class StorePage(Store, frozen=True):
    """One page of an export. To get the next page, send `next` as the parameter `after`. On the last page, `next` is null."""

    next: str | None = None
