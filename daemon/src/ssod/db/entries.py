"""Reads and deletes configurations and mappings in the same way: a signed row with its encrypted values."""

import itertools
from collections.abc import Collection, Mapping
from functools import cache
from typing import Any, NamedTuple, TypeVar

from sqlalchemy import Column, Connection, Select, Table, bindparam, delete, select

from ssod.core.crypto.old_version import VersionContent
from ssod.core.history import EntryKind
from ssod.db.bulk import where_any_of
from ssod.db.clock import as_utc, to_microseconds
from ssod.db.records import Application
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import CONFIGS, MAPPINGS, Columns, SignedTable
from ssod.errors import Rejected

ENTRY_TABLES: dict[EntryKind, SignedTable] = {"config": CONFIGS, "mapping": MAPPINGS}
# A transaction that handles many entries ends when their values have more than this size (bytes).
MAX_BATCH_BYTES = 4 << 20

_Name = TypeVar("_Name")


class StoredEntry(NamedTuple):
    row: Columns
    envelopes: dict[str, bytes]

    @property
    def version(self) -> int:
        return int(self.row["version"])


def value_table(kind: EntryKind) -> Table:
    values = ENTRY_TABLES[kind].values
    assert values is not None  # noqa: S101  for the type checker
    return values.table


def name_column(table: Table) -> Column[str]:
    """The column with the name of the configuration, or the principal of the mapping."""
    return list(table.primary_key.columns)[1]


@cache
def _entries_query(kind: EntryKind, *, lock: bool) -> Select[Any]:
    table, values = ENTRY_TABLES[kind].table, value_table(kind)
    query = (
        select(table, values.c.field, values.c.envelope).outerjoin(values).where(table.c.application == bindparam("application"))
    )
    return query.with_for_update(of=table) if lock else query


def read_entries(
    connection: Connection, kind: EntryKind, application: str, names: Collection[str], *, lock: bool = False
) -> dict[str, StoredEntry]:
    """The entries by name, not checked yet."""
    entries: dict[str, StoredEntry] = {}
    column, wanted = name_column(ENTRY_TABLES[kind].table), set(names)
    key, query = column.name, where_any_of(connection, _entries_query(kind, lock=lock), column, wanted)
    for row in connection.execute(query, {"application": application}).mappings():
        # Compare the names again: the database could answer with another entry, which has a valid signature.
        if row["application"] == application and row[key] in wanted:
            entry = entries.setdefault(row[key], StoredEntry(row, {}))
            if row["field"] is not None:
                entry.envelopes[row["field"]] = row["envelope"]
    return entries


def content_of_entry(
    connection: SigningConnection, kind: EntryKind, application: Application, entry: StoredEntry
) -> VersionContent | None:
    """Check and decrypt an entry. None if it is rejected, so that no rollback can sign what somebody has forged."""
    signer = connection.signer
    is_rejected = signer.is_checked and signer.inspect(ENTRY_TABLES[kind], entry.row, entry.envelopes).cause is not None
    return None if is_rejected else decrypt_entry(connection, kind, application, entry)


def decrypt_entry(
    connection: SigningConnection, kind: EntryKind, application: Application, entry: StoredEntry
) -> VersionContent | None:
    """Decrypt an entry that is checked already. None if that fails."""
    table, row = ENTRY_TABLES[kind], entry.row
    assert table.values is not None  # noqa: S101  for the type checker
    keyring, place, name = connection.signer.keyring, table.values.place, row[table.key_columns[1]]
    if keyring is None:
        return None
    try:
        values = {
            field: keyring.decrypt(place(application.name, name, field), each).decode() for field, each in entry.envelopes.items()
        }
    except Rejected:
        return None
    attributes = {column: row[column] for column in table.columns}
    return VersionContent(application.type, application.created_at, to_microseconds(as_utc(row["updated_at"])), attributes, values)


def delete_entry_rows(connection: SigningConnection, kind: EntryKind, application: str, entries: Mapping[str, StoredEntry]) -> None:
    for table in (value_table(kind), ENTRY_TABLES[kind].table):
        connection.execute(delete(table).where(table.c.application == application, name_column(table).in_(list(entries))))
    for entry in entries.values():
        connection.signer.delete(ENTRY_TABLES[kind], entry.row)


def take_batch(sizes: Mapping[_Name, int]) -> list[_Name]:
    """The first names, until their sizes add up to more than MAX_BATCH_BYTES."""
    sizes_before = itertools.accumulate(sizes.values(), initial=0)
    return [name for name, before in zip(sizes, sizes_before, strict=False) if before <= MAX_BATCH_BYTES]
