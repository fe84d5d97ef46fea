"""Turns the local copy of an earlier release into one of this release. It may have rows that exist nowhere else."""

import sqlite3
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace
from sqlalchemy import Connection, create_engine, inspect
from sqlalchemy.exc import DBAPIError

from ssod.core.copy_notes import Note
from ssod.core.decisions import Decisions
from ssod.core.ha.ledger import Ledger
from ssod.core.history import UNKNOWN_AUTHOR, Author
from ssod.core.lost_rows import Loss
from ssod.core.rights import RowId
from ssod.core.row_states import RowState, SignedRow
from ssod.db.change_records import to_row_id
from ssod.db.signing.tables import COPIED_TABLES, SIGNED_TABLES
from ssod.db.signing.whole_rows import fit_row, read_signed_rows
from ssod.local_copy.file import COPY_FILE_PATTERN, COPY_FORMAT, CopyFile, Header
from ssod.system.disk import sync_name

FORMAT_1, FORMAT_2 = "holdfast local copy 1", "holdfast local copy 2"
ROWS_PER_SAVE = 50

# For each format: its notes, and the states that the database has lost. `rank` says when the database last had such a state.
# Format 1 has no identities, because all entries belong to the application in the same file.
_NOTES_SQL = {
    FORMAT_1: "SELECT first, second, state = 'stale' AS is_stale, CASE WHEN has_row THEN newest ELSE deleted_at END AS stamp,"
    " NULL AS identity, 0 AS at FROM copy_note WHERE name = ?",
    FORMAT_2: "SELECT first, second, is_stale, stamp, identity, at FROM copy_note WHERE name = ?",
}
_LOST_SQL = {
    FORMAT_1: "SELECT kept AS content, kept_at AS stamp, CASE state WHEN 'current' THEN 0 ELSE kept_at END AS rank, NULL AS identity,"
    " 0 AS at, state != 'stale' AS is_lost FROM copy_note WHERE name = ? AND first = ? AND second = ? AND kept IS NOT NULL",
    FORMAT_2: "SELECT content, stamp, rank, identity, at, is_lost FROM copy_lost WHERE name = ? AND first = ? AND second = ?",
}
_AUTHORS_SQL = "SELECT authors FROM copy_authors WHERE name = ? AND first = ? AND second = ?"


def convert_earlier_file(path: Path, ledger: Ledger, server: str) -> bool:
    """Make the file `path` from the newest other copy of this server. Returns whether there was one. The other file stays."""
    others = [each for each in path.parent.glob(COPY_FILE_PATTERN.format("*")) if each != path]
    for earlier in sorted(others, key=lambda each: each.stat().st_mtime_ns, reverse=True):
        new, engine = CopyFile(path.with_name(f"{path.name}.new")), create_engine(f"sqlite:///{earlier}")
        try:
            with engine.connect() as old:
                header = msgspec.json.decode(old.exec_driver_sql("SELECT document FROM copy_header").scalar() or b"", type=Header)
                if (header.environment, header.server) != (ledger.environment, server) or header.format not in _NOTES_SQL:
                    continue
                new.create(replace(header, format=COPY_FORMAT))
                for notes in _EarlierCopy(old, header.format, ledger).read_notes():
                    new.save(notes)
            new.close()
            CopyFile(path).destroy()
            new.path.replace(path)
            sync_name(path)
            return True
        except (DBAPIError, sqlite3.DatabaseError, msgspec.DecodeError, LookupError) as error:
            if is_disk_error(error.orig if isinstance(error, DBAPIError) and error.orig else error):
                raise
        finally:
            engine.dispose()
            new.destroy()
    return False


def is_disk_error(error: BaseException) -> bool:
    """Whether the error comes from the disk or from a lock, so that the file itself is still good."""
    code = getattr(error, "sqlite_errorcode", 0)
    codes = {sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_READONLY, sqlite3.SQLITE_BUSY}
    return isinstance(error, OSError) or (code & 0xFF in codes and code != sqlite3.SQLITE_READONLY_DBMOVED)


class _EarlierCopy:
    def __init__(self, connection: Connection, format_name: str, ledger: Ledger) -> None:
        self._connection = connection
        self._format = format_name
        self._ledger = ledger
        self._settled = max(ledger.repairs, Decisions(ledger.repairs, ledger.withdrawals).last_repair)
        self._has_authors = inspect(connection).has_table("copy_authors")
        self._identities: dict[str, int] = {}

    def read_notes(self) -> Iterator[dict[RowId, Note]]:
        for table in COPIED_TABLES:  # applications come before their data
            for page in self._connection.exec_driver_sql(_NOTES_SQL[self._format], (table.name,)).partitions(ROWS_PER_SAVE):
                found = {to_row_id(table.name, each.first, each.second): each for each in page}
                rows = read_signed_rows(self._connection, table, found)
                yield {row: self._convert_note(row, each, rows.get(row)) for row, each in found.items()}

    def _convert_note(self, row: RowId, note: Any, signed: SignedRow | None) -> Note:
        key = row.table, note.first, note.second
        encoded = self._connection.exec_driver_sql(_AUTHORS_SQL, key).scalar() if self._has_authors else None
        authors = msgspec.json.decode(encoded or b"{}", type=dict[int, Author])
        states = [self._to_state(row, note, signed, authors)] if signed or note.stamp else []
        losses = []
        for each in self._connection.exec_driver_sql(_LOST_SQL[self._format], key).all():
            content = each.content and msgspec.json.decode(each.content, type=tuple[dict[str, Any], dict[str, bytes]])
            state = self._to_state(row, each, fit_row(SIGNED_TABLES[row.table], *content) if content else None, authors)
            has_value = state.row is not None and row.table in {"application", "config"}
            if each.rank >= max(1, self._ledger.repairs if has_value else self._settled):
                states.append(state)
                losses += [Loss(state)] if each.is_lost and state.row is not None else []
            elif has_value and each.rank >= self._ledger.discards:
                losses.append(Loss(state, "kept"))
        return self._to_note(states, losses, is_stale=bool(note.is_stale))

    @staticmethod
    def _to_note(states: Sequence[RowState], losses: Sequence[Loss], *, is_stale: bool) -> Note:
        newest = max(states, key=lambda each: each.order, default=None)
        return Note(newest, is_followed=True, is_stale=is_stale, losses=tuple(each for each in losses if each.state is not newest))

    def _to_state(self, row: RowId, columns: Any, signed: SignedRow | None, authors: Mapping[int, Author]) -> RowState:
        table = SIGNED_TABLES[row.table]
        if signed is None:
            return RowState(columns.stamp, "deleted", row.key[0] if row.table in {"application", "config", "mapping"} else "")
        application = table.application_of(signed.columns)
        if row.table == "application":
            self._identities.setdefault(application, signed.columns["created_at"] or 0)
        own = (signed.columns["created_at"] or 0) if row.table == "application" else self._identities.get(application)
        return RowState(
            stamp=columns.stamp,
            effect=table.effect_of(signed.columns, "whole"),
            application=application,
            version=0 if row.table == "server" else signed.columns.get("version") or 0,
            value_count=len(signed.values),
            author=authors.get(columns.at, UNKNOWN_AUTHOR)._replace(origin=None),
            identity=own if columns.identity is None else columns.identity,
            row=signed,
        )
