"""Deletes the data of an application in parts. Each part is a short transaction, so that other requests need not wait long.

First, a mark in the application's row says which data will be deleted. From then on, nobody can read this data or add to it. The
mark stays until all of the data is deleted, so an interrupted deletion can be continued.
"""

from typing import NamedTuple

from sqlalchemy import Connection, Table, delete, exists, select, update

from ssod.db import schema as t
from ssod.db.changes import Change, announce_changes
from ssod.db.records import ALL_DATA_MARKER, Application
from ssod.schemas.applications import ChangeKind

# One transaction deletes or changes at most this many configurations or mappings.
DELETION_BATCH_ROWS = 2000

# Values belong to configurations or mappings, their *owners*. For each kind of owner: its table, the table of its values, and the
# column with the owner's name.
_VALUE_OWNER_TABLES: tuple[tuple[ChangeKind, Table, Table, str], ...] = (
    ("config", t.config, t.config_value, "name"),
    ("mapping", t.mapping, t.mapping_value, "principal"),
)


class DeletionCursor(NamedTuple):
    """How far a deletion has come: the last configuration or mapping, and the index of its table in _VALUE_OWNER_TABLES."""

    table: int
    owner: str


DELETION_START_CURSOR = DeletionCursor(0, "")


def has_more_data_rows_than(connection: Connection, application: str, batch_size: int) -> bool:
    return any(
        connection.execute(
            select(owners.c[key]).where(owners.c.application == application).order_by(owners.c[key]).offset(batch_size).limit(1)
        ).first()
        for _, owners, _, key in _VALUE_OWNER_TABLES
    )


def delete_marked_data_batch(
    connection: Connection, application: Application, after: DeletionCursor, batch_size: int
) -> DeletionCursor | None:
    """Delete the next part of the marked data. Returns the place to continue after, or None after the last part."""
    kind, owners, values, key = _VALUE_OWNER_TABLES[after.table]
    owner_range = (owners.c.application == application.name) & (owners.c[key] > after.owner)
    names = list(connection.execute(select(owners.c[key]).where(owner_range).order_by(owners.c[key]).limit(batch_size)).scalars())
    if not names:
        return (
            DeletionCursor(after.table + 1, "")
            if after.table + 1 < len(_VALUE_OWNER_TABLES)
            else _restart_cursor_if_rows_remain(connection, application)
        )
    value_range = (values.c.application == application.name) & (values.c[key] > after.owner) & (values.c[key] <= names[-1])
    owner_range &= owners.c[key] <= names[-1]
    if ALL_DATA_MARKER in application.deleting:
        connection.execute(delete(values).where(value_range))
        connection.execute(delete(owners).where(owner_range))
    else:
        value_range &= values.c.field.in_(application.deleting)
        same_owner = (values.c.application == owners.c.application) & (values.c[key] == owners.c[key])
        affected = exists().where(same_owner, values.c.field.in_(application.deleting))
        # Each configuration or mapping that loses a value gets a new version, so that servers read it again.
        connection.execute(update(owners).where(owner_range, affected).values(version=owners.c.version + 1))
        connection.execute(delete(values).where(value_range))
    announce_changes(connection, Change(kind, application.name))
    return DeletionCursor(after.table, names[-1])


def _restart_cursor_if_rows_remain(connection: Connection, application: Application) -> DeletionCursor | None:
    # PostgreSQL's first search after a deletion is slow, because it still reads the deleted rows. So search once here. Then the
    # next step, which locks the environment, is fast.
    return (
        DELETION_START_CURSOR
        if ALL_DATA_MARKER in application.deleting and has_more_data_rows_than(connection, application.name, 0)
        else None
    )
