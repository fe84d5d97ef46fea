"""Adds the rows of an import to the SSO database, and finds existing rows with the same names. Values are stored encrypted, and
nothing here decrypts them.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Any, NamedTuple

from sqlalchemy import Connection, Table, insert, select

from ssod.access.repository import read_members
from ssod.applications.repository import application_to_row, lock_for_write
from ssod.core.mappings import has_unique_accounts
from ssod.db import schema as t
from ssod.db.applications import read_applications
from ssod.db.changes import Change, announce
from ssod.db.clock import as_utc
from ssod.db.database import Repository
from ssod.db.pagination import Key, index_scan_transaction
from ssod.db.records import Application, ConfigRecord, SealedMapping, UnitCredential
from ssod.errors import VersionConflict
from ssod.mappings.repository import mapping_from_row, mapping_to_row
from ssod.schemas.applications import ApplicationType


class OwnedMapping(NamedTuple):
    application: str
    sealed: SealedMapping


class Rows(NamedTuple):
    """The rows of an export or import, or a part of them. `roles` has the members of the environment-wide roles, by the name of the
    role.
    """

    applications: list[Application]
    roles: dict[str, frozenset[str]]
    configs: list[ConfigRecord]
    mappings: list[OwnedMapping]
    unit_credentials: list[UnitCredential]

    @classmethod
    def empty(cls) -> Rows:
        return cls([], {}, [], [], [])

    def application_names(self) -> set[str]:
        """The names of all applications in these rows, and of the applications to which other rows belong."""
        names = {each.name for each in self.applications}
        for owned in (self.configs, self.mappings, self.unit_credentials):
            names |= {each.application for each in owned}
        return names


def _rows_by_keys(connection: Connection, table: Table, names: Sequence[str], keys: Sequence[Key]) -> Iterator[Any]:
    """The rows with these keys, which have two parts. SQLite cannot use an index to search for pairs, so use one query for each
    first part.
    """
    first, second = (table.c[name] for name in names)
    groups: dict[str, list[str]] = {}
    for key in keys:
        groups.setdefault(key[0], []).append(key[1])
    for value, others in groups.items():
        yield from connection.execute(select(table).where(first == value, second.in_(others)))


def _values_by_keys(connection: Connection, table: Table, names: Sequence[str], keys: Sequence[Key]) -> dict[Key, dict[str, Any]]:
    values: dict[Key, dict[str, Any]] = {}
    for row in _rows_by_keys(connection, table, names, keys):
        values.setdefault(tuple(getattr(row, name) for name in names), {})[row.field] = row
    return values


_CONFIG, _MAPPING, _UNIT = ("application", "name"), ("application", "principal"), ("unit", "credential")


def config_from_row(row: Any, values: dict[str, Any]) -> ConfigRecord:
    envelopes = {field: value.envelope for field, value in values.items()}
    return ConfigRecord(row.application, row.name, row.version, as_utc(row.updated_at), envelopes)


def owned_mapping_from_row(row: Any, values: dict[str, Any]) -> OwnedMapping:
    mapping = mapping_from_row(row, {field: value.key_id for field, value in values.items()})
    return OwnedMapping(row.application, SealedMapping(mapping, {field: value.envelope for field, value in values.items()}))


class ImportRepository(Repository):
    def find_existing(self, imported: Rows) -> Rows:
        """The existing rows that have the same names as those in `imported`, and their applications."""
        configs = [(config.application, config.name) for config in imported.configs]
        mappings = [(mapping.application, mapping.sealed.mapping.principal) for mapping in imported.mappings]
        units = [(unit.unit, unit.credential) for unit in imported.unit_credentials]
        with index_scan_transaction(self._database) as connection:
            config_values = _values_by_keys(connection, t.config_value, _CONFIG, configs)
            mapping_values = _values_by_keys(connection, t.mapping_value, _MAPPING, mappings)
            return Rows(
                read_applications(connection, imported.application_names()),
                read_members(connection),
                [
                    config_from_row(row, config_values.get((row.application, row.name), {}))
                    for row in _rows_by_keys(connection, t.config, _CONFIG, configs)
                ],
                [
                    owned_mapping_from_row(row, mapping_values.get((row.application, row.principal), {}))
                    for row in _rows_by_keys(connection, t.mapping, _MAPPING, mappings)
                ],
                [UnitCredential(*row) for row in _rows_by_keys(connection, t.unit_credential, _UNIT, units)],
            )

    def account_owners(self, application: str, external_ids: Sequence[str]) -> dict[str, str]:
        """The principal to which each of these accounts belongs. Use this only if an account may belong to only one principal."""
        with self._database.read_only_connection() as connection:
            return {
                row.exclusive_id: row.principal
                for row in connection.execute(
                    select(t.mapping.c.exclusive_id, t.mapping.c.principal).where(
                        t.mapping.c.application == application, t.mapping.c.exclusive_id.in_(list(external_ids))
                    )
                )
            }

    def add(self, rows: Rows, key_id: bytes | None, now: datetime, checked_applications: Sequence[Application]) -> None:
        """Add all rows, or none. `key_id` is the secret that has encrypted all values, or None if there are no values.

        `checked_applications` are the applications as they were when the caller checked the rows. The same transaction checks that
        the secret is the current one (promise 6 in docs/internals/architecture.md). Raises StaleKey. Raises VersionConflict if a
        row with the same name exists now, or if an application has changed.
        """
        with self._database.transaction() as connection:
            lock_for_write(connection, key_id)
            applications = read_applications(connection, rows.application_names())
            _require_unchanged(rows, applications, checked_applications)
            types = {application.name: application.type for application in (*applications, *rows.applications)}
            _insert(connection, t.application, [application_to_row(application, 1) for application in rows.applications])
            members = [{"role": role, "principal": each} for role, names in rows.roles.items() for each in sorted(names)]
            _insert(connection, t.role_member, members)
            _insert_configs(connection, rows.configs, key_id, now)
            _insert_mappings(connection, rows.mappings, key_id, now, types)
            _insert(connection, t.unit_credential, [unit._asdict() for unit in rows.unit_credentials])
            announce(connection, *_changes(rows))


def _require_unchanged(rows: Rows, applications: Sequence[Application], checked_applications: Sequence[Application]) -> None:
    """Raises VersionConflict if the applications of these rows now differ from `checked_applications`, or if one is being
    deleted.
    """
    owners = rows.application_names()
    if applications != [each for each in checked_applications if each.name in owners]:
        raise VersionConflict("an application was changed meanwhile", next_step="run it again")
    with_data = {config.application for config in rows.configs} | {mapping.application for mapping in rows.mappings}
    deleted = [each.name for each in applications if each.visible is None and each.name in with_data]
    if deleted:
        raise VersionConflict(
            f"application {deleted[0]} is being deleted",
            next_step=f"complete that first: `ssoctl application delete {deleted[0]} --with-data`",
        )


def _insert(connection: Connection, table: Table, values: list[dict[str, Any]]) -> None:
    if values:
        connection.execute(insert(table), values)


def _insert_configs(connection: Connection, configs: Sequence[ConfigRecord], key_id: bytes | None, now: datetime) -> None:
    rows = [{"application": c.application, "name": c.name, "version": 1, "updated_at": now} for c in configs]
    values = [
        {"application": c.application, "name": c.name, "field": field, "key_id": key_id, "envelope": envelope}
        for c in configs
        for field, envelope in c.envelopes.items()
    ]
    _insert(connection, t.config, rows)
    _insert(connection, t.config_value, values)


def _insert_mappings(
    connection: Connection, mappings: Sequence[OwnedMapping], key_id: bytes | None, now: datetime, types: dict[str, ApplicationType]
) -> None:
    rows = [
        mapping_to_row(application, sealed.mapping, 1, now, exclusive=has_unique_accounts(types[application]))
        for application, sealed in mappings
    ]
    values = [
        {"application": application, "principal": sealed.mapping.principal, "field": field, "key_id": key_id, "envelope": envelope}
        for application, sealed in mappings
        for field, envelope in sealed.envelopes.items()
    ]
    _insert(connection, t.mapping, rows)
    _insert(connection, t.mapping_value, values)


def _changes(rows: Rows) -> Iterator[Change]:
    yield from (Change("application", application.name) for application in rows.applications)
    yield from (Change("role", name=role) for role in rows.roles)
    yield from (Change("config", config.application, config.name) for config in rows.configs)
    yield from (Change("mapping", owned.application, owned.sealed.mapping.principal) for owned in rows.mappings)
    yield from (Change("unit-credential", unit.application, f"{unit.unit}/{unit.credential}") for unit in rows.unit_credentials)
