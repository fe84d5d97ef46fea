"""Reads everything that belongs to applications and roles, page by page, for an export. Values stay encrypted."""

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from sqlalchemy import Connection, Table

from ssod.access.repository import read_role_members
from ssod.db import schema as t
from ssod.db.applications import application_from_row, read_applications
from ssod.db.database import Repository
from ssod.db.pagination import Key, attach_field_values, index_scan_transaction, read_rows_after_key
from ssod.db.records import UnitCredential
from ssod.export.import_repository import StoreRows, application_mapping_from_row, config_from_row

# A page ends when its encrypted values have more than this size (bytes).
MAX_EXPORT_PAGE_BYTES = 2 << 20


class ExportCursor(NamedTuple):
    """Where a page has ended: the number of the section (see _EXPORT_SECTION_READERS), and the last primary key in it."""

    section: int
    key: Key


# A function that reads rows after a primary key, up to a limit, and adds them to `StoreRows`. For each row, it yields the primary
# key, and the size of the encrypted values.
_ExportSectionReader = Callable[[Connection, StoreRows, Key | None, int], Iterator[tuple[Key, int]]]

_CONFIG_KEY_COLUMNS, _MAPPING_KEY_COLUMNS = ("application", "name"), ("application", "principal")


def _export_applications(connection: Connection, rows: StoreRows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row in read_rows_after_key(connection, t.application, ("name",), after, limit):
        application = application_from_row(row).visible_to_callers
        if application is not None:
            rows.applications.append(application)
        yield key, 0


def _export_roles(connection: Connection, rows: StoreRows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for role, members in sorted(read_role_members(connection).items()):
        if after is None or (role,) > after:
            rows.roles[role] = members
            yield (role,), 0


def _live_rows_with_values(
    connection: Connection, tables: tuple[Table, Table], names: tuple[str, str], after: Key | None, limit: int
) -> Iterator[tuple[Key, Any, dict[str, Any]]]:
    """For each row, yield its key, the row, and its values by field. If a row is being deleted, yield None in place of the row."""
    owners = read_rows_after_key(connection, tables[0], names, after, limit)
    applications = {each.name: each.visible_to_callers for each in read_applications(connection, {key[0] for key, _ in owners})}
    for key, row, values in attach_field_values(connection, owners, tables[1], names):
        application = applications.get(key[0])
        yield (key, row, application.omit_deleting_fields(values)) if application else (key, None, {})


def _export_configs(connection: Connection, rows: StoreRows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row, values in _live_rows_with_values(connection, (t.config, t.config_value), _CONFIG_KEY_COLUMNS, after, limit):
        if row is not None:
            rows.configs.append(config_from_row(row, values))
        yield key, _total_envelope_bytes(values)


def _export_mappings(connection: Connection, rows: StoreRows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row, values in _live_rows_with_values(connection, (t.mapping, t.mapping_value), _MAPPING_KEY_COLUMNS, after, limit):
        if row is not None:
            rows.mappings.append(application_mapping_from_row(row, values))
        yield key, _total_envelope_bytes(values)


def _export_unit_credentials(connection: Connection, rows: StoreRows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row in read_rows_after_key(connection, t.unit_credential, ("unit", "credential"), after, limit):
        rows.unit_credentials.append(UnitCredential._make(row))
        yield key, 0


def _total_envelope_bytes(values: dict[str, Any]) -> int:
    return sum(len(value.envelope) for value in values.values())


# The sections of an export. An entry refers only to entries in earlier sections, so an import can use the same order.
_EXPORT_SECTION_READERS: tuple[_ExportSectionReader, ...] = (
    _export_applications,
    _export_roles,
    _export_configs,
    _export_mappings,
    _export_unit_credentials,
)
EXPORT_SECTION_COUNT = len(_EXPORT_SECTION_READERS)


class ExportRepository(Repository):
    def read_page(self, after: ExportCursor | None, limit: int) -> tuple[StoreRows, ExportCursor | None]:
        """The rows after `after`, and the cursor for the next page. The cursor is None if these rows are the last ones."""
        rows, size, row_count = StoreRows.empty(), 0, 0
        start = after or ExportCursor(0, ())
        with index_scan_transaction(self._database) as connection:
            for section in range(start.section, EXPORT_SECTION_COUNT):
                key = start.key if section == start.section and start.key else None
                for last, bytes_of_row in _EXPORT_SECTION_READERS[section](connection, rows, key, limit - row_count):
                    row_count, size = row_count + 1, size + bytes_of_row
                    if row_count == limit or size > MAX_EXPORT_PAGE_BYTES:
                        return rows, ExportCursor(section, last)
        return rows, None
