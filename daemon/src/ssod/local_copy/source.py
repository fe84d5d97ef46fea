"""Compares the notes of a local copy with the SSO database, and hands in what that has lost. It works in parts of a limited size,
and never locks the environment.
"""

import hashlib
from collections.abc import Collection, Mapping

import msgspec
from sqlalchemy import select, text, tuple_

from ssod.core.copy_notes import Note, advance, list_to_hand_in, without_rows
from ssod.core.lost_rows import Found, Loss
from ssod.core.rights import RowId
from ssod.core.row_states import Counts, RowState, SignedRow, lacks_changes
from ssod.db import schema as t
from ssod.db.change_records import RecordPlace, number_hand_in, read_counts, state_from_columns
from ssod.db.database import FORCE_INDEX_SCAN_SQL, Repository
from ssod.db.entries import entries_per_transaction, take_first_entries
from ssod.db.lost_changes import read_found_and_rows, write_losses
from ssod.db.pagination import index_scan_read
from ssod.db.row_changes import RowChanges
from ssod.db.signing import tables
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import Columns, SignedTable
from ssod.db.signing.whole_rows import check_known, where_any_key
from ssod.errors import DatabaseUnavailable
from ssod.schemas.applications import Flags

# For more entries than this, ask for their sizes first.
MAX_UNMEASURED_ENTRIES = 4

_FINGERPRINT_COLUMNS = ("signature", "version", "notes", "disabled_at")
_RECORD_COLUMNS = ", ".join(t.latest_change.c.keys())
_ORDER = "ORDER BY commit_number, kind, key1, key2 LIMIT :limit"
_AFTER = (
    f"writer = :writer AND (commit_number, kind, key1, key2) > (:commit, :kind, :key1, :key2) AND commit_number <= :until {_ORDER}"
)
_RECORDS_SQL = text(
    f"SELECT * FROM (SELECT {_RECORD_COLUMNS}, 'open' AS status FROM latest_change WHERE {_AFTER}) AS latest"  # noqa: S608  constants
    f" UNION ALL SELECT * FROM (SELECT {_RECORD_COLUMNS}, status FROM lost_change WHERE {_AFTER}) AS lost {_ORDER}"
)

_Read = Mapping[RowId, tuple[Found, SignedRow | None]]


def fingerprint(table: SignedTable, columns: Columns) -> bytes:
    """It changes with each write of a row. `sso disable` may have no signature, and a server's version is that of its ssod."""
    version = None if table is tables.SERVERS else columns.get("version")
    parts = columns["signature"], version, columns.get("notes"), columns.get("disabled_at") is None
    return hashlib.sha256(repr(parts).encode()).digest()[:16]


def caches_credentials(flags: object) -> bool:
    try:
        return msgspec.convert(flags, Flags).credential_cache
    except msgspec.ValidationError:  # no server has written this
        return False


class CopySource(Repository):
    def read_counts(self) -> dict[str, int]:
        with self._database.read_only_connection() as connection:
            return read_counts(connection)

    def list_records(self, after: RecordPlace, until: int, limit: int) -> list[tuple[RecordPlace, RowState | None]]:
        """The next changes of the writer of this place. The state is None for a decided loss, which says nothing new of its row."""
        with self._database.read_only_connection() as connection:
            found = connection.execute(_RECORDS_SQL, after._asdict() | {"until": until, "limit": limit}).all()
        return [
            (RecordPlace.of(each), state_from_columns(each) if each.status == "open" else None)
            for each in found
            if each.kind in tables.SIGNED_TABLES
        ]

    def list_keys(self, table: SignedTable, prefix: str, after: RowId | None, limit: int) -> list[RowId]:
        """In the database's order. With `prefix`, only the keys whose first part is that."""
        key = table.table.primary_key.columns
        query = select(*key).order_by(*key).limit(limit)
        if prefix:
            query = query.where(key[0] == prefix)
        if after is not None:
            query = query.where(tuple_(*key) > tuple_(*after.key))
        with index_scan_read(self._database) as connection:
            return [RowId(table.name, tuple(map(str, each))) for each in connection.execute(query)]

    def read_fingerprints(self, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, bytes]:
        names = [name for name in table.column_names if name in {*table.key_columns, *_FINGERPRINT_COLUMNS}]
        with index_scan_read(self._database) as connection:
            query = where_any_key(connection, select(*(table.table.c[name] for name in names)), table, rows)
            found = [dict(zip(names, each, strict=True)) for each in connection.execute(query)]
        return {table.row_id(each): fingerprint(table, each) for each in found}

    def compare(self, table: SignedTable, notes: Mapping[RowId, Note]) -> dict[RowId, Note]:
        """Hand in what the database has lost of these rows, and return their new notes. Load `notes` before, so that they have
        nothing from after the read. This does only the first rows if they are large, or if some are lost.
        """
        with self._database.repeatable_read(FORCE_INDEX_SCAN_SQL) as connection:
            if table.values is not None and len(notes) > MAX_UNMEASURED_ENTRIES:
                notes = {row: notes[row] for row in take_first_entries(connection, table, list(notes))}
            read = read_found_and_rows(connection, table, notes)
            if not any(_find_missing(connection, table, notes, read)):
                return _advance(connection, table, notes, read)
            size = entries_per_transaction(max((each.state.value_count for each in notes.values() if each.state), default=0))
            notes = {row: _check_note(connection, row, notes[row]) for row in list(notes)[:size]}
        if self._database.read_only:
            raise DatabaseUnavailable("the SSO database has lost changes, and is read-only")
        # This transaction reads again. Its first statement keeps a running pg_restore from building the table's key, and without
        # that key it cannot write. So it hands in nothing that pg_restore has only not loaded yet.
        with self._database.repeatable_read(FORCE_INDEX_SCAN_SQL, writes=True) as connection:
            losses, deletions = _find_missing(connection, table, notes, read_found_and_rows(connection, table, notes))
            if losses or deletions:
                number_hand_in(connection)
                for row, state in deletions.items():
                    connection.signer.record(table, row, state)
                write_losses(connection, losses)
            return _advance(connection, table, notes, read_found_and_rows(connection, table, notes))

    def raise_counts(self, followed: Counts, handed_in: Counts) -> dict[str, int]:
        """Record that the database accounts for all changes up to `followed`, and return its counts.

        `handed_in` are the numbers of the transactions that have handed them in. Raises DatabaseUnavailable if these are lost too.
        """
        with self._database.repeatable_read(writes=True) as connection:
            counts, rows = read_counts(connection), RowChanges()
            if lacks_changes(counts, handed_in):
                raise DatabaseUnavailable("the SSO database has gone back again")
            raised = {writer: commit for writer, commit in followed.items() if commit > counts.get(writer, 0)}
            for writer, commit in sorted(raised.items()):
                rows.put(t.writer, {"id": writer, "commits": commit})
            rows.send(connection)
        return counts | raised


def _check_note(connection: SigningConnection, row: RowId, note: Note) -> Note:
    """Leave out the rows that somebody has edited in the file."""
    losses = tuple(each for each in note.losses if check_known(connection.signer, row, each.state))
    return note._replace(state=note.state and check_known(connection.signer, row, note.state), losses=losses)


def _find_missing(
    connection: SigningConnection, table: SignedTable, notes: Mapping[RowId, Note], read: _Read
) -> tuple[dict[RowId, list[Loss]], dict[RowId, RowState]]:
    """The lost changes, and the lost deletions of rows that the database does not have. Nobody needs to decide about the latter."""
    if table not in tables.RECORDED_TABLES:
        return {}, {}
    differing = {
        row: each for row, each in notes.items() if each.losses or (each.state and not _is_stored(each.state, read[row][0]))
    }
    counts = read_counts(connection, {each.state.number.writer for each in differing.values() if each.state} - {""})
    losses, deletions = {}, dict[RowId, RowState]()
    for row, note in differing.items():
        found, known = read[row][0], note.state
        if lost := list_to_hand_in(row, note, found, counts, connection.signer.decisions):
            losses[row] = lost
        elif known and known.is_deletion and not (found.has_row or found.losses or known.number.is_in(counts)):
            deletions |= {row: known} if found.stored is None or found.stored.is_older_than(known) else {}
    return losses, deletions


def _is_stored(state: RowState, found: Found) -> bool:
    return (
        found.flaw is None
        and found.stored is not None
        and found.stored.order == state.order
        and found.stored.value_count == state.value_count
    )


def _advance(connection: SigningConnection, table: SignedTable, notes: Mapping[RowId, Note], read: _Read) -> dict[RowId, Note]:
    decisions, uncached = connection.signer.decisions, set[str]()
    if table is tables.MAPPINGS:
        query = select(t.application.c.name, t.application.c.flags).where(t.application.c.name.in_({row.key[0] for row in notes}))
        uncached = {name for name, flags in connection.execute(query) if not caches_credentials(flags)}
    result = {}
    for row, (found, stored) in read.items():
        note = advance(row, notes[row], found, stored and fingerprint(table, stored.columns), decisions)
        result[row] = note if note.is_followed and row.key[0] not in uncached else without_rows(note)
    return result
