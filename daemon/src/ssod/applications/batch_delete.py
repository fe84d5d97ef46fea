"""Moves the data of an application into the history, in parts. Each part is a short transaction, so that other requests need not
wait long.

First, a mark in the application's row says which data will be deleted. From then on, nobody can read this data or add to it. The
mark stays until all of the data is deleted, so an interrupted deletion can be continued.
"""

from collections.abc import Collection
from typing import NamedTuple

from sqlalchemy import Connection, func, select

from ssod.core.history import Author, EntryKind
from ssod.db.entries import ENTRY_TABLES, MAX_BATCH_BYTES, entries_per_transaction, name_column, take_batch, value_table
from ssod.db.entry_deletion import delete_entries, delete_fields
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.db.signing.connection import SigningConnection

# One transaction deletes or changes at most this many configurations or mappings, and fewer if they have many fields.
DELETION_BATCH_ROWS = entries_per_transaction(0)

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


def batch_size_for(application: Application, batch_size: int) -> int:
    return min(batch_size, entries_per_transaction(len(application.fields)))


def exceeds_one_batch(connection: Connection, application: Application, batch_size: int) -> bool:
    limit = batch_size_for(application, batch_size)
    sizes = (_read_sizes(connection, kind, application.name, "", limit + 1) for kind in _KINDS)
    return any(len(each) > limit or sum(each.values()) > MAX_BATCH_BYTES for each in sizes)


def delete_data_batch(
    connection: SigningConnection,
    application: Application,
    deleting: Collection[str],
    author: Author,
    after: DeletionCursor,
    batch_size: int,
) -> DeletionCursor | None:
    """Delete the next part of the data in `deleting`. Returns the place to continue after, or None after the last part."""
    kind = _KINDS[after.table]
    names = take_batch(_read_sizes(connection, kind, application.name, after.owner, batch_size_for(application, batch_size)))
    if not names and after.table + 1 < len(_KINDS):
        return DeletionCursor(after.table + 1, "")
    if not names:
        # PostgreSQL's first search after a deletion is slow, because it still reads the deleted rows. So search once here. Then the
        # next step, which locks the environment, is fast.
        return DELETION_START_CURSOR if ALL_DATA_MARKER in deleting and exceeds_one_batch(connection, application, 0) else None
    connection.signer.skip_unseen()
    if ALL_DATA_MARKER in deleting:
        delete_entries(connection, kind, application, dict.fromkeys(names), author)
    else:
        delete_fields(connection, kind, application, names, deleting, author)
    return DeletionCursor(after.table, names[-1])


def delete_data_at_once(
    connection: SigningConnection, application: Application, deleting: Collection[str], author: Author, batch_size: int
) -> None:
    """Use this if the data does not exceed one batch."""
    for table in range(len(_KINDS)):
        delete_data_batch(connection, application, deleting, author, DeletionCursor(table, ""), batch_size)
