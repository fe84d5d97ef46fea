"""Reads configurations and mappings in the same way: a signed row with its encrypted values."""

import itertools
from collections.abc import Collection, Iterable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from functools import cache
from typing import Any, NamedTuple, TypeVar

from msgspec.structs import replace
from sqlalchemy import Column, Connection, Table, TextualSelect, column, func, select, text

from ssod.core.crypto.old_version import VersionContent
from ssod.core.history import EntryKind
from ssod.core.rights import RowId
from ssod.db.bulk import WANTED_PAIRS_SQL, encode_pairs, where_any_pair
from ssod.db.clock import as_utc, to_microseconds
from ssod.db.config_notes import parse_notes
from ssod.db.history import EntryKey
from ssod.db.records import Application
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import CONFIGS, MAPPINGS, Columns, Plaintexts, SignedTable
from ssod.errors import ConfigNotFound, MappingNotFound, NotFound

ENTRY_TABLES: dict[EntryKind, SignedTable] = {"config": CONFIGS, "mapping": MAPPINGS}
# A transaction that handles many entries ends when their values have more than this size (bytes).
MAX_BATCH_BYTES = 4 << 20
# While a transaction holds a lock, it decrypts or encrypts about this many values at most. That takes 30 to 80 ms of CPU time.
MAX_LOCKED_VALUES = 1000
# The signature and the history of an entry take as long as this many values.
VALUES_PER_ENTRY = 4

_Name = TypeVar("_Name")


class StoredEntry(NamedTuple):
    row: Columns
    envelopes: dict[str, bytes]

    @property
    def version(self) -> int:
        return int(self.row["version"])


class OpenedEntry(NamedTuple):
    """`content` is None if the entry is rejected, or if a value cannot be decrypted. `archived` is what the history keeps if the
    entry is replaced. An outdated entry has that too, because a server has signed it.
    """

    plaintexts: Plaintexts
    content: VersionContent | None
    is_rejected: bool
    archived: VersionContent | None = None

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
def entries_query(dialect: str, kind: EntryKind) -> TextualSelect:
    """Reads the entries with the `keys` of `encode_pairs`. Pass its rows to `entries_from_rows`. The last column, `owner`, is the
    identity of the entry's application. A signature does not cover it, so it must come from the same statement.
    """
    table, values, name = ENTRY_TABLES[kind].table, value_table(kind), ENTRY_TABLES[kind].key_columns[1]
    columns = f"v.field, v.envelope, {', '.join(f'e.{each.name}' for each in table.c)}"
    columns += ", (SELECT coalesce(created_at, 0) FROM application WHERE application.name = e.application) AS owner"
    tables = f"{table.name} AS e LEFT JOIN {values.name} AS v ON v.application = e.application AND v.{name} = e.{name}"
    wanted, is_wanted = f"({WANTED_PAIRS_SQL[dialect]}) AS wanted", f"e.application = wanted.application AND e.{name} = wanted.name"
    sql = f"SELECT {columns} FROM {wanted} CROSS JOIN {tables} WHERE {is_wanted}"  # noqa: S608  our own tables
    if dialect == "postgresql":  # search for each key separately, like `where_any_of`
        sql = f"SELECT found.* FROM {wanted}, LATERAL (SELECT {columns} FROM {tables} WHERE {is_wanted} OFFSET 0) AS found"  # noqa: S608
    return text(sql).columns(values.c.field, values.c.envelope, *table.c, column("owner"))


def entries_from_rows(kind: EntryKind, rows: Iterable[Sequence[Any]]) -> dict[EntryKey, StoredEntry]:
    """The entries are not checked yet. Take only those that you have asked for: the database could answer with another entry,
    which has a valid signature.
    """
    entries: dict[EntryKey, StoredEntry] = {}
    names = ENTRY_TABLES[kind].column_names
    for row in rows:
        field, envelope, application, name = row[:4]
        if (entry := entries.get((application, name))) is None:
            entry = entries[application, name] = StoredEntry(dict(zip(names, row[2:-1], strict=True)), {})
        if field is not None:
            entry.envelopes[field] = envelope
    return entries


def read_entries_by_keys(connection: Connection, kind: EntryKind, keys: AbstractSet[EntryKey]) -> dict[EntryKey, StoredEntry]:
    """The entries are not checked yet. One statement reads a row with its values, so that they belong together."""
    rows = connection.execute(entries_query(connection.dialect.name, kind), {"keys": encode_pairs(sorted(keys))})
    return {key: each for key, each in entries_from_rows(kind, rows.all()).items() if key in keys}


def read_entries(connection: Connection, kind: EntryKind, application: str, names: Collection[str]) -> dict[str, StoredEntry]:
    """The entries by name, not checked yet."""
    return {key[1]: each for key, each in read_entries_by_keys(connection, kind, {(application, name) for name in names}).items()}


def open_entry(
    signer: RowSigner, kind: EntryKind, application: Application, entry: StoredEntry, known: Plaintexts | None = None
) -> OpenedEntry:
    """Check and decrypt an entry. A rejected one has no content, so that no rollback can sign what somebody has forged."""
    table, row = ENTRY_TABLES[kind], entry.row
    plaintexts = signer.decrypt_values(table, row, entry.envelopes, known or {})
    cause = signer.inspect(table, row, entry.envelopes, plaintexts).cause
    if cause not in {None, "outdated"}:
        return OpenedEntry({}, None, True)
    if signer.keyring is None or len(plaintexts) < len(entry.envelopes):
        return OpenedEntry(plaintexts, None, cause is not None)
    values = {field: each.decode() for (field, _unused), each in plaintexts.items()}
    notes = parse_notes(row.get("notes"))
    content = VersionContent(
        type=application.type,
        created_at=application.created_at,
        updated_at=to_microseconds(as_utc(row["updated_at"])),
        attributes={name: row[name] for name in table.signed_columns},
        values=values,
        unmasked=[each.name for each in application.fields if not each.masked and each.name in values],
        dates={field: each for field, each in notes.dates.items() if field in values},
        pending=notes.pending and replace(notes.pending, claim=None),
    )
    counted = replace(content, values={field: values[field] for field in signer.omit_removed_fields(table, *entry)})
    return OpenedEntry(plaintexts, None if cause else counted, cause is not None, content)


def entry_not_found_error(kind: EntryKind, application: str, name: str) -> NotFound:
    next_step = f"list those that exist with `ssoctl {kind} list {application}`"
    if kind == "config":
        return ConfigNotFound(f"application {application} has no configuration {name!r}", next_step=next_step)
    return MappingNotFound(f"application {application} has no mapping of {name}", next_step=next_step)


def entries_per_transaction(fields: int) -> int:
    """How many entries with this many fields a transaction may open while it holds a lock."""
    return max(1, MAX_LOCKED_VALUES // (VALUES_PER_ENTRY + fields))


def take_batch(sizes: Mapping[_Name, int]) -> list[_Name]:
    """The first names, until their sizes add up to more than MAX_BATCH_BYTES."""
    sizes_before = itertools.accumulate(sizes.values(), initial=0)
    return [name for name, before in zip(sizes, sizes_before, strict=False) if before <= MAX_BATCH_BYTES]


def take_first_entries(connection: Connection, table: SignedTable, rows: Sequence[RowId]) -> list[RowId]:
    """Like `take_batch`, with the sizes of the stored values."""
    assert table.values is not None  # noqa: S101  for the type checker
    first, second, _unused = table.values.table.primary_key.columns
    query = select(first, second, func.sum(func.length(table.values.table.c.envelope))).group_by(first, second)
    found = connection.execute(where_any_pair(connection, query, first, second, [row.key for row in rows]))
    sizes = {(application, name): size for application, name, size in found}
    return take_batch({row: sizes.get((row.key[0], row.key[1]), 0) for row in rows})
