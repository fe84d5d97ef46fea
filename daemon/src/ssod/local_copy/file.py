"""The SQLite file of a local copy. It has one note for each row of the SSO database (core/copy_notes.py).

Only one thread may use it, except for `read_states`. Each method that writes is one transaction, which is on the disk afterwards.
"""

import math
import sqlite3
import threading
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import closing
from pathlib import Path
from typing import Any, Literal, TypeVar

import msgspec

from ssod.core.copy_notes import UNREAD, Note, without_rows
from ssod.core.rights import RowId
from ssod.core.row_states import Counts, RowState
from ssod.db.change_records import RecordPlace, to_pair, to_row_id
from ssod.db.entries import MAX_BATCH_BYTES
from ssod.db.signing.tables import SignedTable
from ssod.seal.files import shred_file

T = TypeVar("T")

COPY_FORMAT = "holdfast local copy 3"
# Each format has its own file, so that a downgrade finds the earlier one until the new one is complete.
COPY_FILE_PATTERN = "local-copy-{}.sqlite"
COPY_FILE_NAME = COPY_FILE_PATTERN.format("3")

# `note` is the whole note, and `record` the same without its rows. The other columns repeat parts of it, for searches.
_SCHEMA = """
BEGIN;
CREATE TABLE copy_header (document BLOB NOT NULL);
CREATE TABLE copy_note (
  kind TEXT NOT NULL, key1 TEXT NOT NULL, key2 TEXT NOT NULL, writer TEXT NOT NULL, commit_number INTEGER NOT NULL,
  is_followed INTEGER NOT NULL, has_row INTEGER NOT NULL, fingerprint BLOB, record BLOB NOT NULL, note BLOB NOT NULL,
  PRIMARY KEY (kind, key1, key2)
);
CREATE INDEX by_number ON copy_note (writer, commit_number, kind, key1, key2) WHERE writer != '';
CREATE INDEX configs ON copy_note (kind) WHERE kind = 'config' AND has_row;
INSERT INTO copy_header VALUES (x'');
COMMIT;
"""
_IS_WANTED = "kind = json_extract(value, '$[0]') AND key1 = json_extract(value, '$[1]') AND key2 = json_extract(value, '$[2]')"
_encode, _decode = msgspec.msgpack.Encoder().encode, msgspec.msgpack.Decoder(Note).decode

_Part = Literal["record", "note"]


class Header(msgspec.Struct, frozen=True, kw_only=True):
    """`stamp` is the encrypted time at which the copy was last current, or None before it is complete. `age` is how many seconds
    have certainly passed since then. `repairs` is the readers' generation of that time. The copy has all records up to `counts`.
    """

    format: str
    environment: str
    server: str
    has_all_configs: bool
    has_values: bool = True
    canaries: dict[str, bytes] = {}
    stamp: bytes | None = None
    age: float = 0.0
    repairs: int = 0
    counts: dict[str, int] = {}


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


def _select_table(connection: sqlite3.Connection, part: _Part, table: SignedTable) -> dict[RowId, Note]:
    found = connection.execute(f"SELECT key1, key2, {part} FROM copy_note WHERE kind = ?", (table.name,))  # noqa: S608  a constant
    return {to_row_id(table.name, key1, key2): _decode(each) for key1, key2, each in found}


def _select_rows(
    connection: sqlite3.Connection, part: _Part, rows: Sequence[RowId], max_bytes: float = math.inf
) -> dict[RowId, Note]:
    """The notes of the first rows, until they have more than `max_bytes`. A row without a note gets an empty one."""
    sql = f"SELECT wanted.key, fingerprint, {part} FROM json_each(?) AS wanted LEFT JOIN copy_note ON {_IS_WANTED}"  # noqa: S608  constants
    keys, notes, size = msgspec.json.encode([(row.table, *to_pair(row)) for row in rows]).decode(), {}, 0
    with closing(connection.execute(sql, (keys,))) as found:
        for number, fingerprint, encoded in found:
            notes[rows[number]] = Note() if encoded is None else _decode(encoded)._replace(fingerprint=fingerprint)
            if (size := size + len(encoded or b"")) > max_bytes:
                break
    return notes


def _to_columns(row: RowId, note: Note) -> tuple[object, ...]:
    number = note.state.number if note.state is not None else ("", 0)
    has_row = note.state is not None and note.state.row is not None and not note.is_stale
    return (
        row.table,
        *to_pair(row),
        *number,
        note.is_followed,
        has_row,
        note.fingerprint,
        _encode(without_rows(note)),
        _encode(note),
    )


class CopyFile:
    def __init__(self, path: Path) -> None:
        self.path = path
        self._writer: sqlite3.Connection | None = None
        self._reader: sqlite3.Connection | None = None
        self._reader_lock = threading.Lock()
        self._known_state = self._read_state()

    @property
    def _connection(self) -> sqlite3.Connection:
        self._writer = self._writer or _connect(self.path)
        return self._writer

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
        self._connection.executescript(_SCHEMA)
        self.write_header(header)

    def close(self) -> None:
        with self._reader_lock:
            for each in filter(None, (self._writer, self._reader)):
                each.close()
            self._writer = self._reader = None

    def destroy(self) -> None:
        self.close()
        for path in (Path(f"{self.path}-journal"), self.path):
            shred_file(path)

    def read_header(self) -> Header | None:
        """None if there is no copy."""
        if not self.path.exists():
            return None
        return msgspec.json.decode(self._connection.execute("SELECT document FROM copy_header").fetchall()[0][0], type=Header)

    def write_header(self, header: Header) -> None:
        with self._connection as connection:
            connection.execute("UPDATE copy_header SET document = ?", (msgspec.json.encode(header),))

    def read_states(self, table: SignedTable, rows: Collection[RowId] | None, *, with_rows: bool) -> dict[RowId, RowState]:
        """Of these rows, or of the whole table. Any thread may call this."""
        part: _Part = "note" if with_rows else "record"
        with self._reader_lock:
            self._reader = self._reader or sqlite3.connect(f"{self.path.as_uri()}?mode=ro", uri=True, check_same_thread=False)
            notes = _select_table(self._reader, part, table) if rows is None else _select_rows(self._reader, part, list(rows))
        return {row: each.state for row, each in notes.items() if each.state is not None}

    def load(self, rows: Iterable[RowId], part: _Part = "note") -> dict[RowId, Note]:
        """The notes of the first rows, and of all unless they are large. A row without a note gets an empty one."""
        return _select_rows(self._connection, part, list(rows), MAX_BATCH_BYTES)

    def load_table(self, table: SignedTable) -> dict[RowId, Note]:
        return _select_table(self._connection, "note", table)

    def save(self, notes: Mapping[RowId, Note], renewed: Iterable[str] = ()) -> None:
        """The next comparison reads the entries of the `renewed` applications again."""
        with self._connection as connection:
            for application in renewed:
                sql = "UPDATE copy_note SET fingerprint = ? WHERE kind IN ('config', 'mapping') AND key1 = ? AND is_followed"
                connection.execute(sql, (UNREAD, application))
            rows = [_to_columns(*each) for each in notes.items()]
            connection.executemany("INSERT OR REPLACE INTO copy_note VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", rows)

    def list_followed(self, table: SignedTable, prefix: str, after: RowId | None, limit: int) -> dict[RowId, bytes | None]:
        """The fingerprints of the rows that the copy keeps. With `prefix`, only those whose key begins with that part."""
        start = to_pair(after) if after is not None else (prefix, "") if prefix else ("", "")
        sql = (
            f"SELECT key1, key2, fingerprint FROM copy_note WHERE kind = ? AND (key1, key2) {'>' if after else '>='} (?, ?)"  # noqa: S608
            f" AND is_followed {'AND key1 <= ?' if prefix else ''} ORDER BY key1, key2 LIMIT {limit}"
        )
        found = self._connection.execute(sql, (table.name, *start, *([prefix] if prefix else [])))
        return {to_row_id(table.name, key1, key2): fingerprint for key1, key2, fingerprint in found}

    def list_after(self, place: RecordPlace, limit: int) -> list[RecordPlace]:
        """The next changes of the writer of this place."""
        sql = (
            "SELECT writer, commit_number, kind, key1, key2 FROM copy_note WHERE writer != '' AND writer = ?"
            " AND (commit_number, kind, key1, key2) > (?, ?, ?, ?) ORDER BY commit_number, kind, key1, key2 LIMIT ?"
        )
        return [RecordPlace(*each) for each in self._connection.execute(sql, (*place, limit))]

    def read_highest_numbers(self) -> Counts:
        sql = "SELECT writer, max(commit_number) FROM copy_note WHERE writer != '' GROUP BY writer"
        return msgspec.convert(dict(self._connection.execute(sql)), dict[str, int])

    def count_configs(self) -> int:
        found: Sequence[Any] = self._connection.execute(
            "SELECT count(*) FROM copy_note WHERE kind = 'config' AND has_row"
        ).fetchall()
        return int(found[0][0])
