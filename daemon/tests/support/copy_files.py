"""Reads and edits the file of a local copy, as somebody with access to the server's disk could."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from ssod.core.copy_notes import Note
from ssod.core.rights import RowId
from ssod.core.row_states import RowState, SignedRow
from ssod.db.signing.tables import COPIED_TABLES
from ssod.local_copy.file import CopyFile


def config_row(name: str) -> RowId:
    return RowId("config", ("store", name))


def read_notes(path: Path) -> dict[RowId, Note]:
    with closing(CopyFile(path)) as file:
        return {row: note for table in COPIED_TABLES for row, note in file.load_table(table).items()}


def read_rows(path: Path) -> dict[RowId, SignedRow]:
    return {row: note.state.row for row, note in read_notes(path).items() if note.state and note.state.row}


def edit_state(path: Path, row: RowId, change: Callable[[RowState], RowState], *, save_as: RowId | None = None) -> None:
    note = read_notes(path)[row]
    assert note.state is not None
    with closing(CopyFile(path)) as file:
        file.save({save_as or row: note._replace(state=change(note.state))})
