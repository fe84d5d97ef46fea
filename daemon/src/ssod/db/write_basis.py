"""Reads with one statement all that a write of configurations or mappings depends on."""

from collections.abc import Sequence
from functools import cache
from typing import NamedTuple

import msgspec
from sqlalchemy import TextualSelect, column, text

from ssod.core.history import EntryKind
from ssod.core.row_states import MAX_STAMP
from ssod.db.applications import ApplicationStamp
from ssod.db.bulk import encode_pairs
from ssod.db.clock import SQL_NOW_SECONDS
from ssod.db.entries import ENTRY_TABLES, StoredEntry, value_table
from ssod.db.history import NEWEST_TIME_SQL, EntryKey, NewestVersions, choose_history_time, newest_versions_sql
from ssod.db.signing.connection import SigningConnection


class WriteBasis(NamedTuple):
    """`entries` are not checked yet, and leave out those that do not exist. `stamps` are those of their last changes."""

    current_key_id: bytes | None
    next_history_time: int
    applications: dict[str, ApplicationStamp]
    entries: dict[EntryKey, StoredEntry]
    newest: dict[EntryKey, NewestVersions]
    stamps: dict[EntryKey, int]

    @property
    def fingerprint(self) -> object:
        """All but the time and the values, which the signatures stand for. `exclusive_id` is cleared before a write."""
        rows = {key: {**each.row, "exclusive_id": None} for key, each in self.entries.items()}
        return self.current_key_id, self.applications, rows, self.newest, self.stamps


@cache
def _basis_query(dialect: str, kind: EntryKind, with_values: bool) -> TextualSelect:
    table, values, name = ENTRY_TABLES[kind].table, value_table(kind), ENTRY_TABLES[kind].key_columns[1]
    sql = f"""
        SELECT (SELECT current_key_id FROM environment), ({NEWEST_TIME_SQL}), (SELECT {SQL_NOW_SECONDS[dialect].name}),
          n.*, (SELECT stamp FROM latest_change WHERE kind = '{kind}' AND key1 = n.application AND key2 = n.name),
          EXISTS (SELECT 1 FROM lost_change WHERE status = 'open' AND application = n.application),
          EXISTS (SELECT 1 FROM {_SEEN_SQL[dialect]} AS seen
            WHERE CAST(seen.value AS bigint) > coalesce((SELECT commits FROM writer WHERE id = seen.key), 0)),
          a.version, a.signature, v.field, v.envelope, {", ".join(f"e.{each.name}" for each in table.c)}
        FROM ({newest_versions_sql(dialect, kind)}) AS n
        LEFT JOIN application AS a ON a.name = n.application
        LEFT JOIN {table.name} AS e ON e.application = n.application AND e.{name} = n.name
        LEFT JOIN {values.name} AS v ON v.application = e.application AND v.{name} = e.{name}{"" if with_values else " AND 1 = 0"}
    """  # noqa: S608  our own tables
    return text(sql).columns(*(column(f"basis{number}") for number in range(_FIRST_ENTRY_COLUMN)), *table.c)


_FIRST_ENTRY_COLUMN = 14
_SEEN_SQL = {"postgresql": "json_each_text(CAST(:seen AS json))", "sqlite": "json_each(:seen)"}


def read_write_basis(
    connection: SigningConnection, kind: EntryKind, keys: Sequence[EntryKey], *, with_values: bool = True
) -> WriteBasis:
    """Give at least one key. The result holds only as long as the environment is locked."""
    table, signer = ENTRY_TABLES[kind], connection.signer
    seen = signer.state.numbers.seen_last
    parameters = {"keys": encode_pairs(keys), "seen": msgspec.json.encode(seen).decode()}
    rows = connection.execute(_basis_query(connection.dialect.name, kind, with_values), parameters).all()
    key_id, newest_time, clock = rows[0][:3]
    basis = WriteBasis(key_id, choose_history_time(connection, newest_time, clock), {}, {}, {}, {})
    wanted = set(keys)
    for row in rows:
        application, name, recorded, kept, stamp, is_held, is_behind, version, signature, field, envelope = row[
            3:_FIRST_ENTRY_COLUMN
        ]
        key = application, name
        if key not in wanted:  # the database could answer with another entry, which has a valid signature
            continue
        if key not in basis.newest:
            if not (is_held or is_behind):
                signer.note_checked(application, seen)
            basis.newest[key] = NewestVersions(recorded or 0, kept or 0)
            basis.stamps[key] = min(stamp or 0, MAX_STAMP)
            basis.applications[application] = ApplicationStamp(version, signature)
            columns = dict(zip(table.column_names, row[_FIRST_ENTRY_COLUMN:], strict=True))
            if table.row_id(columns).key == key and columns["version"] is not None:
                basis.entries[key] = StoredEntry(columns, {})
        if field is not None and key in basis.entries:
            basis.entries[key].envelopes[field] = envelope
    return basis
