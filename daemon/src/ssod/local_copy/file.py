"""The SQLite file of a local copy. It has the signed tables of the SSO database, and a note on each row that it follows.

Only one thread may use it, except for `read_stamps` and `load_shared`. Each method that writes is one transaction, which is on
the disk afterwards.
"""

import sqlite3
import threading
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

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
    and_,
    create_engine,
    delete,
    func,
    insert,
    select,
    text,
    tuple_,
    update,
)
from sqlalchemy.schema import CreateTable

from ssod.core.history import Author
from ssod.core.newest import FIRST_GENERATION, Known, Record, RowState, SignedRow
from ssod.core.rights import RowId
from ssod.db import schema as t
from ssod.db.bulk import is_any_pair
from ssod.db.signing import tables
from ssod.db.signing.tables import SignedTable
from ssod.local_copy.rows import COPIED_TABLES, RESTORED_TABLES, decode_row, encode_row, group_by_table, read_signed_rows
from ssod.seal.files import shred_file

T = TypeVar("T")

COPY_FORMAT = "holdfast local copy 2"
# Each schema and format has its own file, so that a downgrade finds the earlier one until the new one is complete.
COPY_FILE_PATTERN = "local-copy-{}.sqlite"
COPY_FILE_NAME = COPY_FILE_PATTERN.format(f"{t.REVISION}.2")
# No row has this fingerprint, so the next comparison reads the row.
UNREAD = b""


def _key_columns() -> list[Column[str]]:
    """The table of a row, and its key. `second` is empty if the key has one part."""
    return [Column(name, Text, primary_key=True) for name in ("name", "first", "second")]


def _state_columns() -> list[Column[int]]:
    """Those of a RowState."""
    return [Column(name, BigInteger, nullable=name == "identity") for name in ("stamp", "rank", "identity", "version", "at")]


_own = MetaData()
_header = Table("copy_header", _own, Column("document", LargeBinary, nullable=False))
# The mirror of each row, which the signed tables have if it `has_row`. A stamp of 0 without a row means that there is no mirror.
# `lost_stamp` is that of the newest lost state with a row.
_note = Table(
    "copy_note",
    _own,
    *_key_columns(),
    Column("is_stale", Boolean, nullable=False),
    Column("fingerprint", LargeBinary),
    Column("has_row", Boolean, nullable=False),
    Column("has_lost", Boolean, nullable=False),
    Column("lost_stamp", BigInteger, nullable=False),
    *_state_columns(),
    sqlite_with_rowid=False,
)
_lost = Table(
    "copy_lost",
    _own,
    *_key_columns(),
    Column("number", BigInteger, primary_key=True),
    *_state_columns(),
    Column("is_lost", Boolean, nullable=False),
    Column("content", LargeBinary),
)
# The authors of a row's states, as JSON, by the time of their records. Release 0.4.0 does not know this table.
_authors = Table("copy_authors", _own, *_key_columns(), Column("authors", LargeBinary, nullable=False), sqlite_with_rowid=False)
_AUTHORS_DECODER = msgspec.json.Decoder(dict[int, Author])
_n = _note.c
_HAS_LOST = text("has_lost")  # as in the index


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """`stamp` is the encrypted time at which the copy was last current, or None before it is complete. `age` is how many seconds
    have certainly passed since then. `repairs` and `settled` are from the decisions with which it has last compared all rows.
    """

    format: str
    environment: str
    server: str
    has_all_configs: bool
    canaries: dict[str, bytes] = {}
    stamp: bytes | None = None
    age: float = 0.0
    repairs: int = 0
    settled: int = 0


class Entry(NamedTuple):
    """All that the copy has of one row. `fingerprint` is that of the database's row when it was last read. `is_stale`: the database
    has a change that the copy could not read, so it serves nothing.
    """

    known: Known = Known()
    fingerprint: bytes | None = None
    is_stale: bool = False


class Note(NamedTuple):
    """An Entry without its rows. `signed_at` is the stamp of its newest row, and `deleted_at` that of the mirror's deletion."""

    row: RowId
    is_stale: bool
    has_row: bool
    has_lost: bool
    fingerprint: bytes | None
    identity: int | None
    signed_at: int
    deleted_at: int


class Stamp(NamedTuple):
    """Of a mirror."""

    stamp: int
    has_row: bool
    has_lost: bool


class CopyCounts(NamedTuple):
    """`newer` are the configurations and rights that the database lacks. `lost` also counts mappings, and the deletions about
    which nobody has decided.
    """

    configs: int = 0
    newer: int = 0
    lost: int = 0


def _pair(row: RowId) -> tuple[str, str]:
    return row.key[0], "".join(row.key[1:])


def _row_id(table: SignedTable, first: str, second: str) -> RowId:
    return RowId(table.name, (first, second)[: len(table.key_columns)])


def _is_note_of(connection: Connection, table: SignedTable, rows: Iterable[RowId], own: Table = _note) -> ColumnElement[bool]:
    return (own.c.name == table.name) & is_any_pair(connection, own.c.first, own.c.second, map(_pair, rows))


def _is_of_note(own: Table) -> list[ColumnElement[bool]]:
    return [own.c[name] == _n[name] for name in ("name", "first", "second")]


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
        self._reader_engine = create_engine("sqlite://", creator=self._open_reader, poolclass=StaticPool)
        self._reader_lock = threading.Lock()
        # Those of the header.
        self.generation = self.settled = FIRST_GENERATION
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
            for table in (
                t.certificate,
                *(each.table for each in COPIED_TABLES),
                t.config_value,
                t.mapping_value,
                *_own.sorted_tables,
            ):
                connection.execute(CreateTable(table, include_foreign_key_constraints=[]))
            connection.exec_driver_sql("CREATE INDEX with_lost ON copy_note (name) WHERE has_lost")
            connection.execute(insert(_header).values(document=msgspec.json.encode(header)))
        self._use(header)

    def _use(self, header: Header) -> Header:
        self.generation = max(header.repairs, FIRST_GENERATION)
        self.settled = max(header.settled, self.generation)
        return header

    def close(self) -> None:
        self.engine.dispose()
        with self._reader_lock:
            self._reader_engine.dispose()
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
        with self.engine.begin() as connection:
            connection.execute(CreateTable(_authors, if_not_exists=True))
            return self._use(msgspec.json.decode(connection.execute(select(_header.c.document)).scalar_one(), type=Header))

    def write_header(self, header: Header) -> None:
        with self.engine.begin() as connection:
            connection.execute(update(_header).values(document=msgspec.json.encode(header)))
        self._use(header)

    def read_stamps(self, table: SignedTable, rows: Collection[RowId] | None) -> dict[RowId, Stamp]:
        """Of these rows, or of the whole table. Any thread may call this. Each read of the database does, so it is plain SQL."""
        sql, pairs = "SELECT first, second, stamp, has_row, has_lost FROM copy_note WHERE name = ?", map(_pair, rows or ())
        with self._reader_lock:
            reader = self._open_reader()
            if rows is None:
                found = reader.execute(sql, (table.name,)).fetchall()
            else:
                found = [
                    each for pair in pairs for each in reader.execute(f"{sql} AND first = ? AND second = ?", (table.name, *pair))
                ]
        return {_row_id(table, first, second): Stamp(int(stamp), *map(bool, flags)) for first, second, stamp, *flags in found}

    def _open_reader(self) -> sqlite3.Connection:
        self._reader = self._reader or sqlite3.connect(f"{self.path.as_uri()}?mode=ro", uri=True, check_same_thread=False)
        return self._reader

    def load_shared(self, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, Entry]:
        """Like `load`, but any thread may call this."""
        with self._reader_lock, self._reader_engine.connect() as connection:
            connection.exec_driver_sql("BEGIN")  # the follower must not write between the statements
            return self._load(connection, table, rows)

    def list_rows_with_lost_states(self) -> list[RowId]:
        with self.engine.connect() as connection:
            found = connection.execute(select(_n.name, _n.first, _n.second).where(_HAS_LOST))
            return [_row_id(tables.SIGNED_TABLES[name], first, second) for name, first, second in found]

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
        size: Any = select(func.total(func.length(_lost.c.content))).where(*_is_of_note(_lost)).scalar_subquery()
        if table.values is not None:
            first, second, _unused = table.values.table.primary_key.columns
            total = func.total(func.length(table.values.table.c.envelope))
            size += select(total).where(first == _n.first, second == _n.second).scalar_subquery()
        with self.engine.connect() as connection:
            found = connection.execute(select(_n.first, _n.second, size).where(_is_note_of(connection, table, rows)))
            return dict.fromkeys(rows, 0) | {_row_id(table, first, second): int(each) for first, second, each in found}

    def load(self, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, Entry]:
        """Leaves out the rows that the copy does not follow."""
        with self.engine.connect() as connection:
            return self._load(connection, table, rows)

    def _load(self, connection: Connection, table: SignedTable, rows: Collection[RowId]) -> dict[RowId, Entry]:
        query = select(_note, _authors.c.authors).outerjoin(_authors, and_(*_is_of_note(_authors)))
        found = connection.execute(query.where(_is_note_of(connection, table, rows))) if rows else ()
        notes = {_row_id(table, each.first, each.second): each for each in found}
        mirrored = read_signed_rows(connection, table, [row for row, each in notes.items() if each.has_row]) if notes else {}
        lost: defaultdict[RowId, list[RowState]] = defaultdict(list)
        if with_lost := [row for row, each in notes.items() if each.has_lost]:
            for each in connection.execute(
                select(_lost).where(_is_note_of(connection, table, with_lost, _lost)).order_by("number")
            ):
                row = None if each.content is None else decode_row(table, each.content)
                row_id = _row_id(table, each.first, each.second)
                lost[row_id].append(_state(each, each.rank, row, notes[row_id].authors)._replace(is_lost=each.is_lost))
        entries = {}
        for row_id, each in notes.items():
            has_mirror = row_id in mirrored if each.has_row else each.stamp > 0
            mirror = (
                _state(each, max(each.rank, each.stamp, self.settled), mirrored.get(row_id), each.authors) if has_mirror else None
            )
            entries[row_id] = Entry(Known(mirror, tuple(lost.get(row_id, ()))), each.fingerprint, each.is_stale)
        return entries

    def save(self, table: SignedTable, entries: Mapping[RowId, Entry], renewed: Iterable[str] = ()) -> None:
        """The next comparison reads the entries of the `renewed` applications again."""
        if not entries:
            return
        mirrors = {row: each.known.mirror for row, each in entries.items()}
        served = {row: each.row for row, each in mirrors.items() if each is not None and each.row is not None}
        with self.engine.begin() as connection:
            for application in renewed:
                is_owned = _n.name.in_([each.name for each in tables.LARGE_TABLES]) & (_n.first == application)
                connection.execute(update(_note).where(is_owned).values(fingerprint=UNREAD))
            for each in _tables_of(table):
                marks = " AND ".join(f"{name} = ?" for name in table.key_columns)
                connection.exec_driver_sql(f"DELETE FROM {each.name} WHERE {marks}", [row.key for row in entries])  # noqa: S608
            connection.execute(delete(_lost).where(_is_note_of(connection, table, entries, _lost)))
            if served:
                # Nobody signs `exclusive_id`, and the copy may have two owners of an account for a moment.
                unsigned = {"exclusive_id": None} if table is tables.MAPPINGS else {}
                connection.execute(insert(table.table), [each.columns | unsigned for each in served.values()])
            values = [(*row.key, field, b"", value) for row, each in served.items() for field, value in each.values.items()]
            if values and table.values is not None:
                connection.exec_driver_sql(f"INSERT INTO {table.values.table.name} VALUES (?, ?, ?, ?, ?)", values)  # noqa: S608
            _insert(connection, _note, [_note_values(row, each) for row, each in entries.items()])
            lost = [(row, number, state) for row, each in entries.items() for number, state in enumerate(each.known.lost)]
            _insert(connection, _lost, [_lost_values(*each) for each in lost])
            _insert(connection, _authors, [_author_values(row, each.known) for row, each in entries.items()])

    def delete_rows_without_note(self, table: SignedTable) -> int:
        """No server writes such a row. Returns their number."""
        key = list(table.table.primary_key.columns)
        noted = select(*(_n.first, _n.second)[: len(key)]).where(_n.name == table.name, _n.has_row)
        is_same = [func.cast(column, Text) == other for column, other in zip(key, (_n.first, _n.second), strict=False)]
        with self.engine.begin() as connection:
            return connection.execute(delete(table.table).where(~noted.where(*is_same).exists())).rowcount

    def count(self) -> CopyCounts:
        is_restored = _n.name.in_([each.name for each in RESTORED_TABLES])
        newer = select(func.count()).where(_HAS_LOST, is_restored, _n.lost_stamp > 0, ~_n.is_stale)
        with self.engine.connect() as connection:
            lost = select(func.count()).where(_lost.c.content.is_not(None) | (_lost.c.rank >= self.settled))
            queries = select(func.count()).select_from(t.config), newer, lost
            return CopyCounts(*(connection.scalar(each) or 0 for each in queries))


def _tables_of(table: SignedTable) -> list[Table]:
    return [table.table, *([table.values.table] if table.values is not None else [])]


def _state(columns: Any, rank: int, row: SignedRow | None, authors: bytes | None) -> RowState:
    author = _AUTHORS_DECODER.decode(authors or b"{}").get(columns.at)
    return RowState(columns.stamp, rank, columns.identity, Record(columns.version, columns.at), row, author=author)


def _author_values(row: RowId, known: Known) -> tuple[object, ...]:
    return row.table, *_pair(row), msgspec.json.encode({each.record.at: each.author for each in known.states if each.author})


def _state_values(state: RowState | None) -> tuple[object, ...]:
    return (0, 0, None, 0, 0) if state is None else (state.stamp, state.rank, state.identity, *state.record)


def _note_values(row: RowId, entry: Entry) -> tuple[object, ...]:
    mirror, lost, _unused = entry.known
    lost_stamp = max((each.stamp for each in lost if each.row is not None), default=0) if lost else 0
    has_row = mirror is not None and mirror.row is not None
    return row.table, *_pair(row), entry.is_stale, entry.fingerprint, has_row, bool(lost), lost_stamp, *_state_values(mirror)


def _lost_values(row: RowId, number: int, state: RowState) -> tuple[object, ...]:
    return row.table, *_pair(row), number, *_state_values(state), state.is_lost, state.row and encode_row(state.row)


def _insert(connection: Connection, table: Table, rows: list[tuple[object, ...]]) -> None:
    if rows:
        connection.exec_driver_sql(f"INSERT OR REPLACE INTO {table.name} VALUES ({', '.join('?' * len(table.c))})", rows)  # noqa: S608


def _read_notes(
    connection: Connection, table: SignedTable, *conditions: ColumnElement[bool], limit: int | None = None
) -> list[Note]:
    columns = _n.first, _n.second, _n.is_stale, _n.has_row, _n.has_lost, _n.fingerprint, _n.identity, _n.stamp, _n.lost_stamp
    found = connection.execute(select(*columns).where(*conditions).order_by(_n.first, _n.second).limit(limit))
    return [
        Note(
            row=_row_id(table, first, second),
            is_stale=is_stale,
            has_row=has_row,
            has_lost=has_lost,
            fingerprint=fingerprint,
            identity=identity,
            signed_at=max(stamp if has_row else 0, lost_stamp),
            deleted_at=0 if has_row else stamp,
        )
        for first, second, is_stale, has_row, has_lost, fingerprint, identity, stamp, lost_stamp in found
    ]
