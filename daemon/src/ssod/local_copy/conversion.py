"""Turns the local copy of another release into one of this release. It may have rows that exist nowhere else."""

import sqlite3
from contextlib import closing
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ssod.core.newest import FIRST_GENERATION, Known, Record, RowState
from ssod.core.rights import RowId
from ssod.db.signing import tables
from ssod.db.signing.tables import SIGNED_TABLES
from ssod.local_copy.file import COPY_FILE_PATTERN, COPY_FORMAT, UNREAD, CopyFile, Entry, Header
from ssod.local_copy.rows import decode_row, group_by_table
from ssod.local_copy.updates import load_batch
from ssod.system.disk import sync_name

FORMAT_1 = "holdfast local copy 1"

# Format 1 has no identities: all entries belong to the application in the same file. The ledger has the deletions of rights.
_NOTES_OF_FORMAT_1_SQL = """
    INSERT INTO copy_note (name, first, second, is_stale, fingerprint, has_row, has_lost, lost_stamp, stamp, rank, identity, version, at)
    SELECT name, first, second, state = 'stale', x'', has_row, 0, 0,
      CASE WHEN has_row THEN newest WHEN name IN ('application', 'config', 'mapping') THEN deleted_at ELSE 0 END, 0,
      (SELECT identity FROM owner WHERE owner.name = CASE
        WHEN n.name IN ('application', 'config', 'mapping') THEN n.first
        WHEN n.name = 'unit_credential' THEN (SELECT application FROM main.unit_credential WHERE unit = first AND credential = second)
      END),
      coalesce(CASE n.name
        WHEN 'application' THEN (SELECT version FROM main.application AS r WHERE r.name = first)
        WHEN 'config' THEN (SELECT version FROM main.config AS r WHERE r.application = first AND r.name = second)
        WHEN 'mapping' THEN (SELECT version FROM main.mapping AS r WHERE r.application = first AND r.principal = second)
      END, 0), 0
    FROM earlier.copy_note AS n
"""


def convert_earlier_file(path: Path, environment: str, server: str) -> bool:
    """Make the file `path` from the newest other copy of this server. Returns whether there was one. The other file stays."""
    others = [each for each in path.parent.glob(COPY_FILE_PATTERN.format("*")) if each != path]
    for earlier in sorted(others, key=lambda each: each.stat().st_mtime_ns, reverse=True):
        new = CopyFile(path.with_name(f"{path.name}.new"))
        try:
            header = _read_header(earlier)
            if (header.environment, header.server) != (environment, server) or header.format not in {FORMAT_1, COPY_FORMAT}:
                continue
            _convert(earlier, header, new)
            new.close()
            CopyFile(path).destroy()
            new.path.replace(path)
            sync_name(path)
            return True
        except (sqlite3.DatabaseError, msgspec.DecodeError, LookupError) as error:
            if is_disk_error(error):
                raise
        finally:
            new.destroy()
    return False


def is_disk_error(error: BaseException) -> bool:
    """Whether the error comes from the disk or from a lock, so that the file itself is still good."""
    code = getattr(error, "sqlite_errorcode", 0)
    codes = {sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR, sqlite3.SQLITE_CANTOPEN, sqlite3.SQLITE_READONLY, sqlite3.SQLITE_BUSY}
    return isinstance(error, OSError) or (code & 0xFF in codes and code != sqlite3.SQLITE_READONLY_DBMOVED)


def _read_header(path: Path) -> Header:
    with closing(sqlite3.connect(path)) as connection:
        return msgspec.json.decode(connection.execute("SELECT document FROM copy_header").fetchall()[0][0], type=Header)


def _convert(earlier: Path, header: Header, new: CopyFile) -> None:
    new.create(replace(header, format=COPY_FORMAT))
    new.close()
    with closing(sqlite3.connect(new.path)) as connection, connection:  # pylint: disable=confusing-with-statement
        connection.execute("ATTACH ? AS earlier", (str(earlier),))
        names = [name for (name,) in connection.execute("SELECT name FROM main.sqlite_master WHERE type = 'table'")]
        for name in set(names) - {"copy_header", *(["copy_note"] if header.format == FORMAT_1 else [])}:
            ours, theirs = (
                {each[1] for each in connection.execute(f"PRAGMA {db}.table_info({name})")} for db in ("main", "earlier")
            )
            if columns := ", ".join(ours & theirs):
                connection.execute(f"INSERT INTO main.{name} ({columns}) SELECT {columns} FROM earlier.{name}")  # noqa: S608  our own tables
        kept = _convert_notes(connection) if header.format == FORMAT_1 else {}
        ahead = _list_ahead(connection) if header.format == FORMAT_1 else set()
    for table, rows in group_by_table({*kept, *ahead}):
        while rows:
            entries = {row: each or Entry() for row, each in load_batch(new, table, rows[:1000]).items()}
            new.save(table, {row: _with_lost(row, each, kept.get(row), is_ahead=row in ahead) for row, each in entries.items()})
            del rows[: len(entries)]


def _with_lost(row: RowId, entry: Entry, kept: RowState | None, *, is_ahead: bool) -> Entry:
    mirror, lost = entry.known.mirror, [kept] if kept is not None else []
    if is_ahead and mirror is not None and row.table not in {tables.SSO_SWITCH.name, tables.SERVERS.name}:
        return Entry(Known(None, (*lost, mirror._replace(is_lost=True))), UNREAD, entry.is_stale)
    return Entry(Known(mirror, tuple(lost)), UNREAD, entry.is_stale)


def _row_id(name: str, first: str, second: str) -> RowId:
    return RowId(name, (first, second)[: len(SIGNED_TABLES[name].key_columns)])


def _list_ahead(connection: sqlite3.Connection) -> set[RowId]:
    return {
        _row_id(*each) for each in connection.execute("SELECT name, first, second FROM earlier.copy_note WHERE state = 'ahead'")
    }


def _convert_notes(connection: sqlite3.Connection) -> dict[RowId, RowState]:
    """Fill the new table of notes from that of format 1, and return the rows that format 1 has set aside."""
    query = "SELECT name, first, second, state, kept, kept_at FROM earlier.copy_note WHERE kept IS NOT NULL"
    kept = [
        (_row_id(name, first, second), state, decode_row(SIGNED_TABLES[name], row), stamp)
        for name, first, second, state, row, stamp in connection.execute(query)
    ]
    owners = {
        row.key[0]: each.columns["created_at"] or 0 for row, _unused, each, _unused in kept if row.table == tables.APPLICATIONS.name
    }
    owners |= dict(connection.execute("SELECT name, coalesce(created_at, 0) FROM main.application"))
    connection.execute("CREATE TEMP TABLE owner (name TEXT PRIMARY KEY, identity INTEGER)")
    connection.executemany("INSERT INTO owner VALUES (?, ?)", owners.items())
    connection.execute(_NOTES_OF_FORMAT_1_SQL)
    states = {}
    for row, state, each, stamp in kept:
        identity = (
            each.columns["created_at"] or 0 if "created_at" in each.columns else owners.get(each.columns.get("application", ""))
        )
        # A current note means that somebody has accepted the database's row.
        rank = FIRST_GENERATION - 1 if state == "current" else stamp
        states[row] = RowState(stamp, rank, identity, Record(each.columns.get("version") or 0), each, is_lost=state != "stale")
    return states
