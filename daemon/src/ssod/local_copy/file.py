"""The SQLite file of a local copy. It has the signed tables of the SSO database, and a note on each row that it follows.

Only one thread may use it, except for `read_newest`. Each method that writes is one transaction, which is on the disk afterwards.
"""

import sqlite3
import threading
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path
from typing import Any, Literal, NamedTuple, TypeVar

import msgspec
from sqlalchemy import (
    BigInteger,
    Boolean,
    Column,
    ColumnElement,
    Connection,
    LargeBinary,
    MetaData,
    StaticPool,
    Table,
    Text,
    create_engine,
    delete,
    func,
    insert,
    or_,
    select,
    tuple_,
    update,
)
from sqlalchemy.schema import CreateTable

from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.bulk import is_any_pair
from ssod.db.signing import tables
from ssod.db.signing.tables import SignedTable
from ssod.local_copy.rows import COPIED_TABLES, RESTORED_TABLES, SignedRow, decode_row, encode_row, group_by_table, read_signed_rows
from ssod.seal.files import shred_file

T = TypeVar("T")

COPY_FORMAT = "holdfast local copy 1"
# Each schema has its own file, so that a downgrade finds the earlier one until the new one is complete.
COPY_FILE_PATTERN = "local-copy-{}.sqlite"

_own = MetaData()
_header = Table("copy_header", _own, Column("document", LargeBinary, nullable=False))
# `Entry` describes the columns. `second` is empty if the key has one part.
_note = Table(
    "copy_note",
    _own,
    Column("name", Text, primary_key=True),
    Column("first", Text, primary_key=True),
    Column("second", Text, primary_key=True),
    Column("state", Text, nullable=False),
    Column("newest", BigInteger, nullable=False),
    Column("fingerprint", LargeBinary),
    Column("has_row", Boolean, nullable=False),
    Column("deleted_at", BigInteger, nullable=False),
    Column("kept", LargeBinary),
    Column("kept_at", BigInteger, nullable=False),
    sqlite_with_rowid=False,
)
_n = _note.c
_IS_UNSETTLED = or_(_n.state != "current", _n.kept.is_not(None))


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """`stamp` is the encrypted time at which the copy was last current, or None before it is complete. `age` is how many seconds
    have certainly passed since then. `repairs` and `discards` are those of the ledger that the copy has applied.
    """

    format: str
    environment: str
    server: str
    has_all_configs: bool
    canaries: dict[str, bytes] = {}
    stamp: bytes | None = None
    age: float = 0.0
    repairs: int = 0
    discards: int = 0


class Entry(NamedTuple):
    """All that the copy has of one row. `row` is served, and `kept` is only for a restore. `newest` is the time of the newest
    signature that was seen. `fingerprint` is that of the database's row when it was last read.

    The state is "ahead" if the database has gone back, and "stale" if it has a change that the copy could not read.
    """

    state: Literal["current", "ahead", "stale"] = "current"
    newest: int = 0
    fingerprint: bytes | None = None
    row: SignedRow | None = None
    deleted_at: int = 0
    kept: SignedRow | None = None
    kept_at: int = 0


class Note(NamedTuple):
    """An Entry without its rows. `signed_at` is that of the newest row that the copy has, or 0."""

    row: RowId
    is_settled: bool
    is_stale: bool
    has_row: bool
    fingerprint: bytes | None
    signed_at: int
    deleted_at: int


class CopyCounts(NamedTuple):
    """`newer` are the configurations and rights that the database lacks."""

    configs: int = 0
    newer: int = 0


def _pair(row: RowId) -> tuple[str, str]:
    return row.key[0], "".join(row.key[1:])


def _row_id(table: SignedTable, first: str, second: str) -> RowId:
    return RowId(table.name, (first, second)[: len(table.key_columns)])


def _is_note_of(connection: Connection, table: SignedTable, rows: Iterable[RowId]) -> ColumnElement[bool]:
    return (_n.name == table.name) & is_any_pair(connection, _n.first, _n.second, map(_pair, rows))


def _connect(path: Path) -> sqlite3.Connection:
    connection = sqlite3.connect(path, check_same_thread=False)
    # A write-ahead log would keep replaced values, and could not be opened on a full disk.
    for pragma in ("journal_mode=TRUNCATE", "synchronous=FULL", "secure_delete=ON", "cache_size=-512"):
        connection.execute(f"PRAGMA {pragma}").close()
    return connection


def shred_copies(directory: Path, *, except_for: Path | None = None) -> None:
    """Raises OSError."""
    for path in directory.glob(COPY_FILE_PATTERN.format("*") + "*"):
        if except_for is None or not path.name.startswith(except_for.name):
            shred_file(path)


class CopyFile:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.engine = create_engine("sqlite://", creator=lambda: _connect(path), poolclass=StaticPool)
        self._reader: sqlite3.Connection | None = None
        self._reader_lock = threading.Lock()
        self._known_state = self._read_state()

    def _read_state(self) -> tuple[int, ...]:
        try:
            found = self.path.stat()
        except OSError:
            return ()
        return found.st_ino, found.st_size, found.st_mtime_ns

    def run(self, function: Callable[..., T], *arguments: object) -> tuple[T, bool]:
        """Run a function that uses the file. Also returns whether another program has changed the file since the last one."""
        if is_changed := self._read_state() != self._known_state:
            self.close()  # SQLite would go on using the pages in its cache
        try:
            return function(*arguments), is_changed
        finally:
            self._known_state = self._read_state()

    def create(self, header: Header) -> None:
        self.destroy()
        with self.engine.begin() as connection:
            connection.exec_driver_sql("BEGIN")  # the driver begins no transaction for a CREATE
            for table in (t.certificate, *(each.table for each in COPIED_TABLES), t.config_value, t.mapping_value, _header, _note):
                connection.execute(CreateTable(table, include_foreign_key_constraints=[]))
            connection.exec_driver_sql("CREATE INDEX unsettled ON copy_note (name) WHERE state != 'current' OR kept IS NOT NULL")
            connection.execute(insert(_header).values(document=msgspec.json.encode(header)))

    def close(self) -> None:
        self.engine.dispose()
        with self._reader_lock:
            if self._reader is not None:
                self._reader.close()
            self._reader = None

    def destroy(self) -> None:
        self.close()
        for path in (Path(f"{self.path}-journal"), self.path):
            shred_file(path)

    def read_header(self) -> Header | None:
        """None if there is no copy."""
        if not self.path.exists():
            return None
        with self.engine.connect() as connection:
            return msgspec.json.decode(connection.execute(select(_header.c.document)).scalar_one(), type=Header)

    def write_header(self, header: Header) -> None:
        with self.engine.begin() as connection:
            connection.execute(update(_header).values(document=msgspec.json.encode(header)))

    def read_newest(self, row: RowId) -> int:
        """`Entry.newest`, or 0. Any thread may call this. Raises sqlite3.Error."""
        with self._reader_lock:
            self._reader = self._reader or sqlite3.connect(f"{self.path.as_uri()}?mode=ro", uri=True, check_same_thread=False)
            sql = "SELECT CAST(newest AS INTEGER) FROM copy_note WHERE name = ? AND first = ? AND second = ?"
            found = self._reader.execute(sql, (row.table, *_pair(row))).fetchall()
        return int(found[0][0] or 0) if found else 0

    def read_notes(self, rows: Iterable[RowId]) -> dict[RowId, Note]:
        with self.engine.connect() as connection:
            groups = [_read_notes(connection, table, _is_note_of(connection, table, some)) for table, some in group_by_table(rows)]
        return {each.row: each for group in groups for each in group}

    def list_notes(self, table: SignedTable, prefix: str, after: RowId | None, limit: int | None) -> list[Note]:
        """With `prefix`, only the rows whose key begins with that part."""
        conditions = [_n.name == table.name, *([_n.first == prefix] if prefix else [])]
        if after is not None:
            conditions.append(tuple_(_n.first, _n.second) > tuple_(*_pair(after)))
        with self.engine.connect() as connection:
            return _read_notes(connection, table, *conditions, limit=limit)

    def measure(self, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, int]:
        """About how many bytes `load` needs for each of these rows."""
        size: Any = func.coalesce(func.length(_n.kept), 0)
        if table.values is not None:
            first, second, _ = table.values.table.primary_key.columns
            total = func.total(func.length(table.values.table.c.envelope))
            size += select(total).where(first == _n.first, second == _n.second).scalar_subquery()
        with self.engine.connect() as connection:
            found = connection.execute(select(_n.first, _n.second, size).where(_is_note_of(connection, table, rows)))
            return dict.fromkeys(rows, 0) | {_row_id(table, first, second): int(each) for first, second, each in found}

    def load(self, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, Entry]:
        """Leaves out the rows that the copy does not follow."""
        with self.engine.connect() as connection:
            notes = {
                _row_id(table, each.first, each.second): each
                for each in connection.execute(select(_note).where(_is_note_of(connection, table, rows)))
            }
            served = read_signed_rows(connection, table, [row for row, each in notes.items() if each.has_row]) if notes else {}
        return {
            row: Entry(
                state=each.state,
                newest=each.newest,
                fingerprint=each.fingerprint,
                row=served.get(row),
                deleted_at=each.deleted_at,
                kept=None if each.kept is None else decode_row(table, each.kept),
                kept_at=each.kept_at,
            )
            for row, each in notes.items()
        }

    def save(self, table: SignedTable, entries: Mapping[RowId, Entry], emptied: Iterable[tuple[SignedTable, str]] = ()) -> None:
        """`emptied` are tables with the name of an application. The copy forgets these entries, but still follows them."""
        if not entries:
            return
        served = {row: each.row for row, each in entries.items() if each.row is not None}
        with self.engine.begin() as connection:
            for owned, application in emptied:
                for each in _tables_of(owned):
                    connection.execute(delete(each).filter_by(application=application))
                is_owned = (_n.name == owned.name) & (_n.first == application)
                connection.execute(update(_note).where(is_owned).values(_note_columns(Entry(state="stale"))))
            for each in _tables_of(table):
                marks = " AND ".join(f"{name} = ?" for name in table.key_columns)
                connection.exec_driver_sql(f"DELETE FROM {each.name} WHERE {marks}", [row.key for row in entries])  # noqa: S608
            if served:
                # Nobody signs `exclusive_id`, and the copy may have two owners of an account for a moment.
                unsigned = {"exclusive_id": None} if table is tables.MAPPINGS else {}
                connection.execute(insert(table.table), [each.columns | unsigned for each in served.values()])
            values = [(*row.key, field, b"", value) for row, each in served.items() for field, value in each.values.items()]
            if values and table.values is not None:
                connection.exec_driver_sql(f"INSERT INTO {table.values.table.name} VALUES (?, ?, ?, ?, ?)", values)  # noqa: S608
            notes = [
                dict(zip(("name", "first", "second"), (row.table, *_pair(row)), strict=True)) | _note_columns(each)
                for row, each in entries.items()
            ]
            connection.execute(insert(_note).prefix_with("OR REPLACE"), notes)

    def delete_rows_without_note(self, table: SignedTable) -> int:
        """No server writes such a row. Returns their number."""
        key = list(table.table.primary_key.columns)
        noted = select(*(_n.first, _n.second)[: len(key)]).where(_n.name == table.name, _n.has_row)
        is_same = [func.cast(column, Text) == other for column, other in zip(key, (_n.first, _n.second), strict=False)]
        with self.engine.begin() as connection:
            return connection.execute(delete(table.table).where(~noted.where(*is_same).exists())).rowcount

    def discard_kept(self) -> None:
        with self.engine.begin() as connection:
            connection.execute(update(_note).where(_n.kept.is_not(None), _n.state != "stale").values(kept=None, kept_at=0))

    def count(self) -> CopyCounts:
        is_newer = ((_n.state == "ahead") & _n.has_row) | (_n.kept.is_not(None) & (_n.state != "stale"))
        newer = select(func.count()).where(_n.name.in_([each.name for each in RESTORED_TABLES]), _IS_UNSETTLED, is_newer)
        with self.engine.connect() as connection:
            return CopyCounts(connection.scalar(select(func.count()).select_from(t.config)) or 0, connection.scalar(newer) or 0)


def _tables_of(table: SignedTable) -> list[Table]:
    return [table.table, *([table.values.table] if table.values is not None else [])]


def _note_columns(entry: Entry) -> dict[str, Any]:
    return {
        "state": entry.state,
        "newest": entry.newest,
        "fingerprint": entry.fingerprint,
        "has_row": entry.row is not None,
        "deleted_at": entry.deleted_at,
        "kept": None if entry.kept is None else encode_row(entry.kept),
        "kept_at": entry.kept_at,
    }


def _read_notes(
    connection: Connection, table: SignedTable, *conditions: ColumnElement[bool], limit: int | None = None
) -> list[Note]:
    columns = _n.first, _n.second, _IS_UNSETTLED, _n.state, _n.has_row, _n.fingerprint, _n.newest, _n.kept_at, _n.deleted_at
    found = connection.execute(select(*columns).where(*conditions).order_by(_n.first, _n.second).limit(limit))
    return [
        Note(
            row=_row_id(table, first, second),
            is_settled=not is_unsettled,
            is_stale=state == "stale",
            has_row=has_row,
            fingerprint=fingerprint,
            signed_at=max(newest if has_row else 0, kept_at),
            deleted_at=deleted_at,
        )
        for first, second, is_unsettled, state, has_row, fingerprint, newest, kept_at, deleted_at in found
    ]
