"""Reads configurations and mappings in the same way: a signed row with its encrypted values."""

import itertools
from collections.abc import Collection, Mapping
from functools import cache
from typing import Any, NamedTuple, TypeVar

from sqlalchemy import Column, Connection, Select, Table, bindparam, select

from ssod.core.crypto.old_version import VersionContent
from ssod.core.history import EntryKind
from ssod.db.bulk import where_any_of
from ssod.db.clock import as_utc, to_microseconds
from ssod.db.records import Application
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import CONFIGS, MAPPINGS, Columns, Plaintexts, SignedTable
from ssod.errors import ConfigNotFound, MappingNotFound, NotFound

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


class OpenedEntry(NamedTuple):
    """`content` is None if the entry is rejected, or if a value cannot be decrypted."""

    plaintexts: Plaintexts
    content: VersionContent | None
    is_rejected: bool

    def __repr__(self) -> str:
        return f"OpenedEntry({len(self.plaintexts)} values)"


def value_table(kind: EntryKind) -> Table:
    values = ENTRY_TABLES[kind].values
    assert values is not None  # noqa: S101  for the type checker
    return values.table


def name_column(table: Table) -> Column[str]:
    """The column with the name of the configuration, or the principal of the mapping."""
    return list(table.primary_key.columns)[1]


@cache
def _entries_query(kind: EntryKind) -> Select[Any]:
    table, values = ENTRY_TABLES[kind].table, value_table(kind)
    return select(table, values.c.field, values.c.envelope).outerjoin(values).where(table.c.application == bindparam("application"))


def read_entries(connection: Connection, kind: EntryKind, application: str, names: Collection[str]) -> dict[str, StoredEntry]:
    """The entries by name, not checked yet."""
    entries: dict[str, StoredEntry] = {}
    column, wanted = name_column(ENTRY_TABLES[kind].table), set(names)
    key, query = column.name, where_any_of(connection, _entries_query(kind), column, wanted)
    for row in connection.execute(query, {"application": application}).mappings():
        # Compare the names again: the database could answer with another entry, which has a valid signature.
        if row["application"] == application and row[key] in wanted:
            entry = entries.setdefault(row[key], StoredEntry(row, {}))
            if row["field"] is not None:
                entry.envelopes[row["field"]] = row["envelope"]
    return entries


def open_entry(
    signer: RowSigner, kind: EntryKind, application: Application, entry: StoredEntry, known: Plaintexts | None = None
) -> OpenedEntry:
    """Check and decrypt an entry. A rejected one has no content, so that no rollback can sign what somebody has forged."""
    table, row = ENTRY_TABLES[kind], entry.row
    plaintexts = signer.decrypt_values(table, row, entry.envelopes, known or {})
    if signer.is_checked and signer.inspect(table, row, entry.envelopes, plaintexts).cause is not None:
        return OpenedEntry({}, None, True)
    if signer.keyring is None or len(plaintexts) < len(entry.envelopes):
        return OpenedEntry(plaintexts, None, False)
    values = {field: each.decode() for (field, _), each in plaintexts.items()}
    content = VersionContent(
        type=application.type,
        created_at=application.created_at,
        updated_at=to_microseconds(as_utc(row["updated_at"])),
        attributes={name: row[name] for name in table.signed_columns},
        values=values,
        unmasked=[each.name for each in application.fields if not each.masked and each.name in values],
    )
    return OpenedEntry(plaintexts, content, False)


def entry_not_found_error(kind: EntryKind, application: str, name: str) -> NotFound:
    next_step = f"list those that exist with `ssoctl {kind} list {application}`"
    if kind == "config":
        return ConfigNotFound(f"application {application} has no configuration {name!r}", next_step=next_step)
    return MappingNotFound(f"application {application} has no mapping of {name}", next_step=next_step)


def take_batch(sizes: Mapping[_Name, int]) -> list[_Name]:
    """The first names, until their sizes add up to more than MAX_BATCH_BYTES."""
    sizes_before = itertools.accumulate(sizes.values(), initial=0)
    return [name for name, before in zip(sizes, sizes_before, strict=False) if before <= MAX_BATCH_BYTES]
