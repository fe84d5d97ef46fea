"""Reads everything that belongs to applications and roles, page by page, for an export. Values stay encrypted.

An import signs what it gets. So an export never has a row that this server rejects.
"""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from ssod.access.repository import read_role_members
from ssod.applications.config_repository import config_from_row
from ssod.db import schema as t
from ssod.db.applications import application_from_row, read_applications
from ssod.db.database import Repository
from ssod.db.pagination import Key, index_scan_read, read_rows_after_key
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.rows import inspect_rows
from ssod.db.signing.tables import APPLICATIONS, CONFIGS, MAPPINGS, Columns, SignedTable
from ssod.export.import_repository import StoreRows, application_mapping_from_row
from ssod.unit_credentials.repository import valid_grants

# A page ends when its encrypted values have more than this size (bytes).
MAX_EXPORT_PAGE_BYTES = 2 << 20


class ExportCursor(NamedTuple):
    """Where a page has ended: the number of the section (see _EXPORT_SECTION_READERS), and the last primary key in it."""

    section: int
    key: Key


# A function that reads rows after a primary key, up to a limit, and adds them to `StoreRows`. For each row, it yields the primary
# key, and the size of the encrypted values.
_ExportSectionReader = Callable[[SigningConnection, StoreRows, Key | None, int], Iterator[tuple[Key, int]]]


def _export_applications(
    connection: SigningConnection, rows: StoreRows, after: Key | None, limit: int
) -> Iterator[tuple[Key, int]]:
    for key, row in read_rows_after_key(connection, t.application, ("name",), after, limit):
        application = application_from_row(connection, row).visible_to_callers
        if application is not None:
            if application.rejected is not None:
                raise connection.signer.refusal(APPLICATIONS.row_id(row._mapping), application.rejected)
            rows.applications.append(application)
        yield key, 0


def _export_roles(connection: SigningConnection, rows: StoreRows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for role, members in sorted(read_role_members(connection).items()):
        if after is None or (role,) > after:
            rows.roles[role] = members
            yield (role,), 0


def _live_rows_with_values(
    connection: SigningConnection, table: SignedTable, after: Key | None, limit: int
) -> Iterator[tuple[Key, Columns | None, dict[str, bytes]]]:
    """For each row, yield its key, the row, and its values by field. If a row is being deleted, yield None in place of the row."""
    signer, owners = connection.signer, read_rows_after_key(connection, table.table, table.key_columns, after, limit)
    applications = {
        each.name: each.visible_to_callers for each in read_applications(connection, {key[0] for key, _unused in owners})
    }
    for row, values, verdict in inspect_rows(connection, table, owners):
        row_id = table.row_id(row)
        if (application := applications.get(row_id.key[0])) is None:
            yield row_id.key, None, {}
        elif (cause := signer.report(table, row, verdict).cause) is not None:
            raise signer.refusal(row_id, cause)
        else:
            yield row_id.key, row, application.omit_deleting_fields(signer.omit_removed_fields(table, row, values))


def _export_configs(connection: SigningConnection, rows: StoreRows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row, values in _live_rows_with_values(connection, CONFIGS, after, limit):
        if row is not None:
            rows.configs.append(config_from_row(row, values))
        yield key, sum(map(len, values.values()))


def _export_mappings(connection: SigningConnection, rows: StoreRows, after: Key | None, limit: int) -> Iterator[tuple[Key, int]]:
    for key, row, values in _live_rows_with_values(connection, MAPPINGS, after, limit):
        if row is not None:
            rows.mappings.append(application_mapping_from_row(row, values))
        yield key, sum(map(len, values.values()))


def _export_unit_credentials(
    connection: SigningConnection, rows: StoreRows, after: Key | None, limit: int
) -> Iterator[tuple[Key, int]]:
    for key, row in read_rows_after_key(connection, t.unit_credential, ("unit", "credential"), after, limit):
        rows.unit_credentials.extend(valid_grants(connection, [row]))
        yield key, 0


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
        with index_scan_read(self._database) as connection:
            for section in range(start.section, EXPORT_SECTION_COUNT):
                key = start.key if section == start.section and start.key else None
                for last, bytes_of_row in _EXPORT_SECTION_READERS[section](connection, rows, key, limit - row_count):
                    row_count, size = row_count + 1, size + bytes_of_row
                    if row_count == limit or size > MAX_EXPORT_PAGE_BYTES:
                        return rows, ExportCursor(section, last)
        return rows, None
