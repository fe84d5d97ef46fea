"""Tells a transaction which rows the database has lost. It does not wait for the follower, which may not have noticed yet.

Any thread may use it. It changes nothing in the file, so it also works with a full disk.
"""

import threading
from collections.abc import Callable, Collection, Mapping
from contextlib import ExitStack
from typing import Protocol

from ssod.core.newest import Known, RowState, advance
from ssod.core.rights import RowId
from ssod.db.database import Database
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.state import LostRows
from ssod.db.signing.tables import SignedTable
from ssod.local_copy.file import CopyFile, Entry, Stamp
from ssod.local_copy.source import is_valid_state, read_found
from ssod.local_copy.updates import with_recent

# Until the follower has read them, the memory keeps at most this many rows, with at most this many bytes each.
MAX_RECENT_ROWS, MAX_RECENT_BYTES = 1000, 32 << 10


class _Copy(Protocol):
    file: CopyFile

    @property
    def is_usable(self) -> bool: ...

    @property
    def may_have_lost_rows(self) -> bool: ...


class LiveLostRows(LostRows):
    def __init__(self, copy: _Copy, on_bad_file: Callable[[], None]) -> None:
        self._copy = copy
        self._database: Database | None = None
        self._on_bad_file = on_bad_file
        self._lock = threading.Lock()
        self._recent: dict[RowId, RowState] = {}
        self._unnoticed: set[RowId] = set()

    def use_database(self, database: Database) -> None:
        self._database = database

    @property
    def is_likely(self) -> bool:
        return self._copy.may_have_lost_rows or bool(self._unnoticed)

    def remember(self, row: RowId, state: RowState) -> None:
        if state.row is None or not self._copy.is_usable or sum(map(len, state.row.values.values())) > MAX_RECENT_BYTES:
            return
        with self._lock:
            before = self._recent.get(row)
            if len(self._recent) < MAX_RECENT_ROWS if before is None else before.stamp < state.stamp:
                self._recent[row] = state

    def list_news(self) -> tuple[dict[RowId, RowState], set[RowId]]:
        """Return what the follower must still save: the states in the memory, and the rows whose loss the file does not have."""
        with self._lock:
            return dict(self._recent), set(self._unnoticed)

    def forget(self, recent: Mapping[RowId, RowState], unnoticed: Collection[RowId]) -> None:
        """Drop the result of `list_news` from the memory. Call this when the file has that result."""
        with self._lock:
            self._recent = {row: each for row, each in self._recent.items() if each is not recent.get(row)}
            self._unnoticed.difference_update(unnoticed)

    def find(
        self, connection: SigningConnection | None, table: SignedTable, stamps: Mapping[RowId, int], *, is_whole_table: bool = False
    ) -> dict[RowId, Known]:
        if not self._copy.is_usable or self._database is None:
            return {}
        with self._lock:  # before the file, which has them by the time they leave the memory
            recent = {row: self._recent[row] for row, at in stamps.items() if row in self._recent and self._recent[row].stamp > at}
        entries = self._load_suspects(table, stamps, recent.keys(), is_whole_table=is_whole_table)
        if not entries:
            return {}
        with ExitStack() as stack:
            connection = connection or stack.enter_context(self._database.repeatable_read())
            signer, known = connection.signer, {}
            for row, entry in entries.items():
                states = with_recent(entry, recent.get(row)).states
                known[row] = Known(None, tuple(each for each in states if is_valid_state(signer, table, row, each)))
            read = read_found(connection, table, known)
        result = {
            row: advance(row, known[row], each.found, signer.decisions) for row, each in read.items() if not each.is_unchecked
        }
        result = {row: each for row, each in result.items() if each.lost}
        with self._lock:
            self._unnoticed.update(row for row, each in result.items() if (entry := entries[row]) and entry.known.lost != each.lost)
        return result

    def _load_suspects(
        self, table: SignedTable, stamps: Mapping[RowId, int], recent: Collection[RowId], *, is_whole_table: bool
    ) -> dict[RowId, Entry | None]:
        def is_suspect(row: RowId, noted: Stamp) -> bool:
            return noted.has_lost or (noted.stamp > stamps.get(row, 0) and (noted.has_row or stamps.get(row, 0) > 0))

        file = self._copy.file
        try:
            noted = file.read_stamps(table, None if is_whole_table else stamps)
            suspects = {*recent, *(row for row, each in noted.items() if is_suspect(row, each))}
            return dict.fromkeys(suspects) | file.load_shared(table, suspects) if suspects else {}
        except Exception:  # an edited file can cause any error
            self._on_bad_file()
            return {}


class StoredLostRows(LostRows):
    """Finds the lost rows in the file alone. It serves the reads from the file while the database is lost."""

    def __init__(self, file: CopyFile) -> None:
        self._file = file

    def find(
        self, connection: SigningConnection | None, table: SignedTable, stamps: Mapping[RowId, int], *, is_whole_table: bool = False
    ) -> dict[RowId, Known]:
        noted = self._file.read_stamps(table, None if is_whole_table else stamps)
        entries = self._file.load_shared(table, [row for row, each in noted.items() if each.has_lost])
        return {row: each.known for row, each in entries.items() if not each.is_stale}
