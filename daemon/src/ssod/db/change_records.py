"""Converts between the states of rows and the tables `latest_change` and `lost_change`, and numbers a transaction."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any, NamedTuple

import msgspec
from sqlalchemy import Connection, Table, text

from ssod.core.history import Author
from ssod.core.lost_rows import behind_error, held_error
from ssod.core.rights import RowId
from ssod.core.row_states import MAX_STAMP, ChangeNumber, Counts, Effect, RowState, lacks_changes
from ssod.db import schema as t
from ssod.db.signing.connection import SigningConnection
from ssod.db.signing.tables import SIGNED_TABLES

_IS_NAMED = {
    "postgresql": "{} = ANY(ARRAY(SELECT json_array_elements_text(CAST(:{} AS json))))",
    "sqlite": "{} IN (SELECT value FROM json_each(:{}))",
}
# The counts of some writers. Then, with the count -1, those of some applications that are held.
_STANDING_SQL = {
    dialect: text(
        f"SELECT id, commits FROM writer WHERE {is_named.format('id', 'writers')} UNION ALL SELECT application, -1"  # noqa: S608
        f" FROM lost_change WHERE status = 'open' AND {is_named.format('application', 'applications')} GROUP BY application"
    )
    for dialect, is_named in _IS_NAMED.items()
}
_ALL_COUNTS_SQL = text("SELECT id, commits FROM writer")


class RecordPlace(NamedTuple):
    """A place in the list of one writer's changes."""

    writer: str
    commit: int
    kind: str = ""
    key1: str = ""
    key2: str = ""

    @classmethod
    def of(cls, columns: Any) -> "RecordPlace":
        return cls(columns.writer, columns.commit_number, columns.kind, columns.key1, columns.key2)

    @property
    def row(self) -> RowId:
        return to_row_id(self.kind, self.key1, self.key2)


def list_first_places(done: Counts, counts: Counts) -> list[RecordPlace]:
    """For each writer with changes above `done`, the place before the first of them."""
    return [
        RecordPlace(writer, done.get(writer, 0) + 1) for writer, commit in sorted(counts.items()) if commit > done.get(writer, 0)
    ]


def to_pair(row: RowId) -> tuple[str, str]:
    return row.key[0], "".join(row.key[1:])


def to_row_id(kind: str, key1: str, key2: str) -> RowId:
    return RowId(kind, (key1, key2)[: len(SIGNED_TABLES[kind].key_columns)])


def state_to_columns(row: RowId, state: RowState, number: ChangeNumber) -> dict[str, Any]:
    key1, key2 = to_pair(row)
    return {
        "kind": row.table,
        "key1": key1,
        "key2": key2,
        "stamp": state.stamp,
        "effect": state.effect,
        "application": state.application,
        "writer": number.writer,
        "commit_number": number.commit,
        "version": state.version,
        "value_count": state.value_count,
        "caller": state.author.caller,
        "server": state.author.server,
    }


def state_from_columns(columns: Any) -> RowState:
    """The state has no row. An unknown effect counts as the one that allows least."""
    effect: Effect = columns.effect if columns.effect in {"whole", "disabled", "deleted"} else "partial"
    return RowState(
        stamp=max(0, min(columns.stamp, MAX_STAMP)),
        effect=effect,
        application=columns.application if columns.kind not in {"application", "config", "mapping"} else columns.key1,
        number=ChangeNumber(columns.writer, columns.commit_number),
        version=max(0, columns.version),
        value_count=columns.value_count,
        author=Author(columns.caller, columns.server),
    )


def read_counts(connection: Connection, writers: Collection[str] | None = None) -> dict[str, int]:
    """Of these writers, or of all."""
    if writers is None:
        return dict(connection.execute(_ALL_COUNTS_SQL).all())
    return _read_standing(connection, writers, ())[0] if writers else {}


def _read_standing(
    connection: Connection, writers: Collection[str], applications: Collection[str]
) -> tuple[dict[str, int], list[str]]:
    names = {
        "writers": msgspec.json.encode(list(writers)).decode(),
        "applications": msgspec.json.encode(list(applications)).decode(),
    }
    found = connection.execute(_STANDING_SQL[connection.dialect.name], names).all()
    return {name: count for name, count in found if count >= 0}, [name for name, count in found if count < 0]


def number_transaction(connection: SigningConnection, applications: Collection[str] = ()) -> ChangeNumber:
    """Return the number of this transaction, which changes these applications.

    Raises DatabaseRolledBack if one of them is held, or if the database lacks a number that this server has seen. Neither
    stops a transaction that only takes access away.
    """
    signer, numbers = connection.signer, connection.signer.state.numbers
    if signer.may_change_held and not signer.is_copying:
        return signer.number or number_hand_in(connection)
    seen, applications = {}, () if signer.may_change_held else set(applications) - signer.checked_applications
    if signer.number is None:
        last = numbers.take()
        seen, signer.number = numbers.seen_last | {last.writer: last.commit}, last._replace(commit=last.commit + 1)
    held: list[str] = []
    if applications or lacks_changes(signer.checked_counts, seen):
        counts, held = _read_standing(connection, seen, applications)
        if lacks_changes(counts, seen):
            signer.state.note_behind()
    if numbers.is_behind:
        raise behind_error()
    if held:
        raise held_error(held)
    signer.checked_applications.update(applications)
    return signer.number


def number_hand_in(connection: SigningConnection) -> ChangeNumber:
    """Like `number_transaction`, for a database that has gone back. It may lack the last numbers of this server's own writers."""
    signer, last = connection.signer, connection.signer.state.numbers.take()
    while not last.is_in(read_counts(connection, [last.writer])):
        last = signer.state.numbers.take()
    signer.number, signer.may_change_held = last._replace(commit=last.commit + 1), True
    return signer.number


def list_unsent_records(connection: SigningConnection) -> Iterator[tuple[Table, Mapping[str, Any]]]:
    """The rows that record what the transaction has signed or deleted since the last call. Raises like `number_transaction`."""
    signer = connection.signer
    if changes := signer.take_unsent():
        number = number_transaction(connection, {each.application for each in changes.values()})
        yield from ((t.latest_change, state_to_columns(row, each, number)) for row, each in changes.items())
    if signer.number is not None and not signer.is_number_sent:
        signer.is_number_sent = True
        yield t.writer, {"id": signer.number.writer, "commits": signer.number.commit}
