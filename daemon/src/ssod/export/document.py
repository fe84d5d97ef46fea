"""Defines the document of an exported store: all applications with their data, and the roles. Values are ciphertexts."""

from typing import Annotated, Final, Literal

import msgspec

from ssod.core import limits
from ssod.core.history import HistoryLimits
from ssod.schemas.applications import ApplicationType, FieldSpec, Flags

STORE_EXPORT_FORMAT: Final = "holdfast store 1"

Text = Annotated[str, msgspec.Meta(max_length=limits.MAX_FREE_TEXT_LENGTH)]
Name = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.MAX_MEMBER_LENGTH)]
Principal = Annotated[str, msgspec.Meta(min_length=1, max_length=limits.MAX_MAPPING_PRINCIPAL_LENGTH)]


class StoreEntry(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    pass


class ApplicationEntry(StoreEntry, frozen=True):
    """An application, with the options of the module `application`."""

    name: Name
    type: ApplicationType
    enabled: bool
    description: Text = ""
    contact: Text = ""
    administrators: list[Principal] = []
    users: list[Principal] = []
    fields: Annotated[list[FieldSpec], msgspec.Meta(max_length=limits.MAX_APPLICATION_FIELDS)] = []
    flags: Flags = Flags()
    # An export leaves out the default limits, so that releases without a history can import it.
    history: HistoryLimits | msgspec.UnsetType = msgspec.UNSET


class RoleEntry(StoreEntry, frozen=True):
    """A role, with the options of the module `sso_role`."""

    role: Name
    members: Annotated[list[Principal], msgspec.Meta(max_length=limits.MAX_ROLE_MEMBERS)]


class ConfigEntry(StoreEntry, frozen=True):
    """A configuration, with the options of the module `application_config`."""

    application: Name
    name: Name
    ciphertexts: dict[str, str]
    # An export has this only if a person has given a date, so that earlier releases can import the others.
    expires: dict[str, Text] | msgspec.UnsetType = msgspec.UNSET


class MappingEntry(StoreEntry, frozen=True):
    """A mapping, with the options of the module `credential_mapping`."""

    application: Name
    principal: Principal
    external_id: Annotated[str, msgspec.Meta(min_length=1, max_length=limits.MAX_EXTERNAL_ID_LENGTH)]
    ciphertexts: dict[str, str]
    position: Annotated[int, msgspec.Meta(ge=0, le=limits.MAX_MAPPING_POSITION)] = 0
    disabled_by_administrator: bool = False


class DisabledEntry(StoreEntry, frozen=True):
    """A mapping that its own user has disabled."""

    application: Name
    principal: Principal


class UnitCredentialEntry(StoreEntry, frozen=True):
    """A grant to a systemd unit, with the options of the module `unit_credential`."""

    application: Name
    unit: Name
    credential: Name
    config: Name
    field: Name


class Store(StoreEntry, frozen=True):
    """An exported store (all applications with their data, and the roles), or a part of it. Import the entries in this order."""

    format: Literal["holdfast store 1"]
    environment_id: Annotated[str, msgspec.Meta(max_length=36)] = ""
    applications: Annotated[list[ApplicationEntry], msgspec.Meta(max_length=limits.MAX_BATCH_ENTRIES)] = []
    roles: Annotated[list[RoleEntry], msgspec.Meta(max_length=limits.MAX_BATCH_ENTRIES)] = []
    configs: Annotated[list[ConfigEntry], msgspec.Meta(max_length=limits.MAX_BATCH_ENTRIES)] = []
    mappings: Annotated[list[MappingEntry], msgspec.Meta(max_length=limits.MAX_BATCH_ENTRIES)] = []
    disabled_by_user: Annotated[list[DisabledEntry], msgspec.Meta(max_length=limits.MAX_BATCH_ENTRIES)] = []
    unit_credentials: Annotated[list[UnitCredentialEntry], msgspec.Meta(max_length=limits.MAX_BATCH_ENTRIES)] = []


class ImportRequest(Store, frozen=True):
    """An exported store to import. `only` limits the import to these applications (`APP`), configurations and mappings
    (`APP/NAME`).
    """

    only: Annotated[list[Text], msgspec.Meta(min_length=1, max_length=limits.MAX_BATCH_ENTRIES)] | None = None


class StorePage(Store, frozen=True):
    """One page of an export. To get the next page, send `next` as the parameter `after`. On the last page, `next` is null."""

    next: str | None = None
