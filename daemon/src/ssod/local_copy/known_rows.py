"""Tells a transaction the newest change that this server has seen of a row. Any thread may use it."""

import threading
from collections.abc import Callable, Collection, Mapping

from ssod.core.rights import RowId
from ssod.core.row_states import RowState
from ssod.db.signing.state import KnownRows
from ssod.db.signing.tables import SignedTable
from ssod.local_copy.backlog import MAX_BACKLOG_ROWS, Backlog
from ssod.local_copy.file import CopyFile

# Until the follower has read them, the memory keeps this many of the server's own changes with their rows, if these are no larger
# than this (bytes). Of the others, it keeps the records.
MAX_OWN_ROWS, MAX_OWN_ROW_BYTES = 1000, 32 << 10


class CopiedRows(KnownRows):
    def __init__(self, file: CopyFile, backlog: Backlog, is_open: Callable[[], bool]) -> None:
        self._file = file
        self._backlog = backlog
        self._is_open = is_open
        self._lock = threading.Lock()
        self._own: dict[RowId, RowState] = {}

    def read(self, table: SignedTable, rows: Collection[RowId] | None, *, with_rows: bool = False) -> dict[RowId, RowState]:
        with self._lock:  # before the file, which has them by the time they leave the memory
            own = {
                row: self._own[row] for row in (self._own if rows is None else rows) if row in self._own and row.table == table.name
            }
        try:
            states = self._file.read_states(table, rows, with_rows=with_rows) if self._is_open() else {}
        except Exception:  # an edited file can cause any error
            self._backlog.request_check()
            states = {}
        return states | {row: each for row, each in own.items() if row not in states or states[row].is_older_than(each)}

    def remember(self, states: Mapping[RowId, RowState]) -> None:
        with self._lock:
            for row, state in states.items():
                is_small = state.row is None or sum(map(len, state.row.values.values())) <= MAX_OWN_ROW_BYTES
                before = self._own.get(row)
                if len(self._own) < MAX_BACKLOG_ROWS if before is None else not state.is_older_than(before):
                    self._own[row] = state if is_small and len(self._own) < MAX_OWN_ROWS else state._replace(row=None)

    def request_comparison(self, row: RowId | None = None) -> None:
        self._backlog.add_suspect(row)

    def list_own(self) -> dict[RowId, RowState]:
        """The changes that this server has committed, and that the file may lack."""
        with self._lock:
            return dict(self._own)

    def forget(self, own: Mapping[RowId, RowState]) -> None:
        """Call this with a result of `list_own`, when the file has it."""
        with self._lock:
            self._own = {row: each for row, each in self._own.items() if each is not own.get(row)}
