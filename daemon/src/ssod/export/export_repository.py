"""Reads everything that belongs to applications and roles, page by page, for an export. Values stay encrypted."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from sqlalchemy import Connection, Table

from ssod.access.repository import read_members
from ssod.db import schema as t
from ssod.db.applications import application_from_row, read_applications
from ssod.db.database import Repository
from ssod.db.pagination import Key, index_scan_transaction, rows_after, with_values
from ssod.db.records import UnitCredential
from ssod.export.import_repository import Rows, config_from_row, owned_mapping_from_row

# A page ends when its encrypted values have more than this size (bytes).
PAGE_BYTES = 2 << 20


class Cursor(NamedTuple):
    """Where a page has ended: the number of the section (see _SECTIONS), and the last primary key in it."""

    section: int
    key: Key


# A function that reads rows after a primary key, up to a limit, and adds them to `Rows`. For each row, it yields the primary key,
# and the size of the encrypted values.
_SectionReader = Callable[[Connection, Rows, Key | None, int], Iterator[tuple[Key, int]]]

_CONFIG, _MAPPING = ("application", "name"), ("application", "principal")


def _read_applications(connection: Connection, rows: Rows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row in rows_after(connection, t.application, ("name",), after, limit):
        application = application_from_row(row).visible
        if application is not None:
            rows.applications.append(application)
        yield key, 0


def _read_roles(connection: Connection, rows: Rows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for role, members in sorted(read_members(connection).items()):
        if after is None or (role,) > after:
            rows.roles[role] = members
            yield (role,), 0


def _rows_with_values(
    connection: Connection, tables: tuple[Table, Table], names: tuple[str, str], after: Key | None, limit: int
) -> Iterator[tuple[Key, Any, dict[str, Any]]]:
    """For each row, yield its key, the row, and its values by field. If a row is being deleted, yield None in place of the row."""
    owners = rows_after(connection, tables[0], names, after, limit)
    applications = {each.name: each.visible for each in read_applications(connection, {key[0] for key, _ in owners})}
    for key, row, values in with_values(connection, owners, tables[1], names):
        application = applications.get(key[0])
        yield (key, row, application.without_deleting(values)) if application else (key, None, {})


def _read_configs(connection: Connection, rows: Rows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row, values in _rows_with_values(connection, (t.config, t.config_value), _CONFIG, after, limit):
        if row is not None:
            rows.configs.append(config_from_row(row, values))
        yield key, _size(values)


def _read_mappings(connection: Connection, rows: Rows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row, values in _rows_with_values(connection, (t.mapping, t.mapping_value), _MAPPING, after, limit):
        if row is not None:
            rows.mappings.append(owned_mapping_from_row(row, values))
        yield key, _size(values)


def _read_units(connection: Connection, rows: Rows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row in rows_after(connection, t.unit_credential, ("unit", "credential"), after, limit):
        rows.unit_credentials.append(UnitCredential._make(row))
        yield key, 0


def _size(values: dict[str, Any]) -> int:
    return sum(len(value.envelope) for value in values.values())


# The sections of an export. An entry refers only to entries in earlier sections, so an import can use the same order.
_SECTIONS: tuple[_SectionReader, ...] = (_read_applications, _read_roles, _read_configs, _read_mappings, _read_units)
SECTION_COUNT = len(_SECTIONS)


class ExportRepository(Repository):
    def read_page(self, after: Cursor | None, limit: int) -> tuple[Rows, Cursor | None]:
        """The rows after `after`, and the cursor for the next page. The cursor is None if these rows are the last ones."""
        rows, size, row_count = Rows.empty(), 0, 0
        start = after or Cursor(0, ())
        with index_scan_transaction(self._database) as connection:
            for section in range(start.section, SECTION_COUNT):
                key = start.key if section == start.section and start.key else None
                for last, bytes_of_row in _SECTIONS[section](connection, rows, key, limit - row_count):
                    row_count, size = row_count + 1, size + bytes_of_row
                    if row_count == limit or size > PAGE_BYTES:
                        return rows, Cursor(section, last)
        return rows, None
