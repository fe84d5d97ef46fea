"""Deletes the data of an application in parts. Each part is a short transaction, so that other requests need not wait long.

First, a mark in the application's row says which data will be deleted. From then on, nobody can read this data or add to it. The
mark stays until all of the data is deleted, so an interrupted deletion can be continued.
"""

from __future__ import annotations

from typing import NamedTuple

from sqlalchemy import Connection, Table, delete, exists, select, update

from ssod.db import schema as t
from ssod.db.changes import Change, Kind, announce
from ssod.db.records import EVERYTHING, Application

# One transaction deletes or changes at most this many configurations or mappings.
PART = 2000

# Values belong to configurations or mappings, their *owners*. For each kind of owner: its table, the table of its values, and the
# column with the owner's name.
_OWNERS: tuple[tuple[Kind, Table, Table, str], ...] = (
    ("config", t.config, t.config_value, "name"),
    ("mapping", t.mapping, t.mapping_value, "principal"),
)


class Place(NamedTuple):
    """How far a deletion has come: the last configuration or mapping, and the index of its table in _OWNERS."""

    table: int
    owner: str


BEGINNING = Place(0, "")


def has_more_than(connection: Connection, application: str, part: int) -> bool:
    return any(
        connection.execute(
            select(owners.c[key]).where(owners.c.application == application).order_by(owners.c[key]).offset(part).limit(1)
        ).first()
        for _, owners, _, key in _OWNERS
    )


def clear_part(connection: Connection, application: Application, after: Place, part: int) -> Place | None:
    """Delete the next part of the marked data. Returns the place to continue after, or None after the last part."""
    kind, owners, values, key = _OWNERS[after.table]
    here = (owners.c.application == application.name) & (owners.c[key] > after.owner)
    found = list(connection.execute(select(owners.c[key]).where(here).order_by(owners.c[key]).limit(part)).scalars())
    if not found:
        return Place(after.table + 1, "") if after.table + 1 < len(_OWNERS) else _what_is_left(connection, application)
    theirs = (values.c.application == application.name) & (values.c[key] > after.owner) & (values.c[key] <= found[-1])
    here &= owners.c[key] <= found[-1]
    if EVERYTHING in application.leaving:
        connection.execute(delete(values).where(theirs))
        connection.execute(delete(owners).where(here))
    else:
        theirs &= values.c.field.in_(application.leaving)
        its_own = (values.c.application == owners.c.application) & (values.c[key] == owners.c[key])
        losing = exists().where(its_own, values.c.field.in_(application.leaving))
        # Each configuration or mapping that loses a value gets a new version, so that servers read it again.
        connection.execute(update(owners).where(here, losing).values(version=owners.c.version + 1))
        connection.execute(delete(values).where(theirs))
    announce(connection, Change(kind, application.name))
    return Place(after.table, found[-1])


def _what_is_left(connection: Connection, application: Application) -> Place | None:
    # PostgreSQL's first search after a deletion is slow, because it still reads the deleted rows. So search once here. Then the
    # next step, which locks the environment, is fast.
    return BEGINNING if EVERYTHING in application.leaving and has_more_than(connection, application.name, 0) else None
