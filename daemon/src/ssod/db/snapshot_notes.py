"""Stores the checkpoint of the last snapshot, the marks of a restore or repair, and the time of the last recovery, as rows of
the table `snapshot_place`.

Their `kind` is not that of a place, so every version of ssod skips them when it reads the places.
"""

import secrets
from collections.abc import Iterable, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from typing import NamedTuple

import msgspec
from sqlalchemy import Connection, delete, insert, select

from ssod.core.snapshot_loss import Checkpoint, Mark
from ssod.core.snapshots import parse_snapshot_name
from ssod.db import schema as t
from ssod.errors import MSGSPEC_DECODE_ERRORS

NOTE_KIND = "note"
_CHECKPOINT, _RECOVERED = "checkpoint", "recovered"
_PLACE = t.snapshot_place.c


class Notes(NamedTuple):
    """Each mark has a random text, so that the master removes only the mark that a snapshot has seen."""

    checkpoint: Checkpoint | None
    marks: dict[str, str]
    recovered_at: datetime | None = None


def read_notes(connection: Connection) -> Notes:
    return parse_notes(connection.execute(select(_PLACE.name, _PLACE.kind, _PLACE.snapshot, _PLACE.error)))


def parse_notes(rows: Iterable[tuple[str, str, str | None, str | None]]) -> Notes:
    """Each row has `name`, `kind`, `snapshot` and `error`. Without a checkpoint, the places still say how new the database is."""
    notes, saved = {}, []
    for name, kind, snapshot, text in rows:
        if kind == NOTE_KIND:
            notes[name] = str(text)
        elif parsed := parse_snapshot_name(str(snapshot)):
            saved.append(parsed)
    checkpoint = Checkpoint(str(max(saved)), max(0, int(max(saved).taken_at.timestamp()))) if saved else None
    with suppress(KeyError, *MSGSPEC_DECODE_ERRORS):
        checkpoint = msgspec.json.decode(notes.pop(_CHECKPOINT), type=Checkpoint)
    recovered_at = None
    with suppress(KeyError, ValueError):
        recovered_at = datetime.fromisoformat(notes.pop(_RECOVERED))
    return Notes(checkpoint, notes, recovered_at)


def put_recovery(connection: Connection, at: datetime) -> None:
    _put_note(connection, _RECOVERED, at.astimezone(UTC).isoformat())


def put_checkpoint(connection: Connection, checkpoint: Checkpoint) -> None:
    _put_note(connection, _CHECKPOINT, msgspec.json.encode(checkpoint).decode())


def put_mark(connection: Connection, mark: Mark) -> None:
    _put_note(connection, mark, secrets.token_hex(8))


def remove_marks(connection: Connection, marks: Mapping[str, str]) -> None:
    for name, text in marks.items():
        connection.execute(delete(t.snapshot_place).filter_by(name=name, kind=NOTE_KIND, error=text))


def _put_note(connection: Connection, name: str, text: str) -> None:
    connection.execute(delete(t.snapshot_place).filter_by(name=name))
    connection.execute(insert(t.snapshot_place).values(name=name, kind=NOTE_KIND, error=text))
