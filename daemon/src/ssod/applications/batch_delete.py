"""Moves the data of an application into the history, in parts. Each part is a short transaction, so that other requests need not
wait long.

First, a mark in the application's row says which data will be deleted. From then on, nobody can read this data or add to it. The
mark stays until all of the data is deleted, so an interrupted deletion can be continued.
"""

from collections.abc import Collection
from typing import NamedTuple

from sqlalchemy import Connection, bindparam, delete, func, select, update

from ssod.core.history import EntryKind
from ssod.db.changes import Change, announce_changes
from ssod.db.entries import ENTRY_TABLES, MAX_BATCH_BYTES, StoredEntry, name_column, read_entries, take_batch, value_table
from ssod.db.history import HistoryWriter
from ssod.db.records import ALL_DATA_MARKER

# One transaction deletes or changes at most this many configurations or mappings.
DELETION_BATCH_ROWS = 1000

_KINDS = list(ENTRY_TABLES)


class DeletionCursor(NamedTuple):
    """How far a deletion has come: the last configuration or mapping, and the index of its table in ENTRY_TABLES."""

    table: int
    owner: str


DELETION_START_CURSOR = DeletionCursor(0, "")


def _read_sizes(connection: Connection, kind: EntryKind, application: str, after: str, limit: int) -> dict[str, int]:
    """The next entries, each with the size of its values."""
    table, values = ENTRY_TABLES[kind].table, value_table(kind)
    name = name_column(table)
    size = select(func.sum(func.length(values.c.envelope))).where(values.c.application == application, name_column(values) == name)
    query = select(name, size.scalar_subquery()).where(table.c.application == application, name > after).order_by(name).limit(limit)
    return {name: size or 0 for name, size in connection.execute(query)}


def exceeds_one_batch(connection: Connection, application: str, batch_size: int) -> bool:
    sizes = (_read_sizes(connection, kind, application, "", batch_size + 1) for kind in _KINDS)
    return any(len(each) > batch_size or sum(each.values()) > MAX_BATCH_BYTES for each in sizes)


def delete_data_batch(
    history: HistoryWriter, deleting: Collection[str], after: DeletionCursor, batch_size: int
) -> DeletionCursor | None:
    """Delete the next part of the data in `deleting`. Returns the place to continue after, or None after the last part."""
    connection, application, kind = history.connection, history.application.name, _KINDS[after.table]
    names = take_batch(_read_sizes(connection, kind, application, after.owner, batch_size))
    if not names and after.table + 1 < len(_KINDS):
        return DeletionCursor(after.table + 1, "")
    if not names:
        # PostgreSQL's first search after a deletion is slow, because it still reads the deleted rows. So search once here. Then the
        # next step, which locks the environment, is fast.
        return DELETION_START_CURSOR if ALL_DATA_MARKER in deleting and exceeds_one_batch(connection, application, 0) else None
    connection.signer.skip_unseen()
    entries = read_entries(connection, kind, application, names, lock=True)
    if ALL_DATA_MARKER in deleting:
        history.delete_entries(kind, entries)
    else:
        _delete_fields(
            history, kind, {name: each for name, each in entries.items() if each.envelopes.keys() & set(deleting)}, deleting
        )
    return DeletionCursor(after.table, names[-1])


def delete_data_at_once(history: HistoryWriter, deleting: Collection[str], batch_size: int) -> None:
    """Use this if the data does not exceed one batch."""
    for table in range(len(_KINDS)):
        delete_data_batch(history, deleting, DeletionCursor(table, ""), batch_size)


def _delete_fields(history: HistoryWriter, kind: EntryKind, entries: dict[str, StoredEntry], fields: Collection[str]) -> None:
    """Each entry gets a new version. Its signature stays valid without these values."""
    if not entries:
        return
    connection, application, table, values = (
        history.connection,
        history.application.name,
        ENTRY_TABLES[kind].table,
        value_table(kind),
    )
    changes = [
        history.replacing(kind, name, "change", each, sorted(each.envelopes.keys() & set(fields))) for name, each in entries.items()
    ]
    numbers = history.record(kind, changes, trim=False)  # a rollback of the application may need the oldest version next
    versions = [{"of_name": name, "new": version} for name, version in zip(entries, numbers, strict=True)]
    same_entry = (table.c.application == application) & (name_column(table) == bindparam("of_name"))
    connection.execute(update(table).where(same_entry).values(version=bindparam("new")), versions)
    affected = (values.c.application == application) & name_column(values).in_(list(entries)) & values.c.field.in_(fields)
    connection.execute(delete(values).where(affected))
    announce_changes(connection, Change(kind, application))
