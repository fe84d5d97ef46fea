"""Copies an SSO database into a new one, for example from SQLite to PostgreSQL."""

from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Any

from sqlalchemy import Connection, Engine, Row, Table, delete, func, insert, select

from ssod.db import schema as t
from ssod.db.clock import as_utc
from ssod.db.migrations import upgrade_in_transaction
from ssod.db.schema_version import read_stored_schema_version
from ssod.db.snapshot_notes import put_checkpoint, put_mark, read_notes
from ssod.errors import DatabaseSchemaRefused, RestoreRefused

COPY_BATCH_ROWS = 1000
COPY_BATCH_BYTES = 8 << 20

# First copy the tables to which others refer. `environment` is last, because a trigger changes it when servers are inserted. Leave
# out `tolerance`, because the migrations fill it, and `snapshot_place`, because its places say nothing about a copy.
TABLES_IN_COPY_ORDER = [
    *(table for table in t.metadata.sorted_tables if table not in (t.environment, t.tolerance, t.snapshot_place)),
    t.environment,
]


def copy_database(source: Engine, target: Engine) -> None:
    """Create the tables in `target`, and copy all rows, in one transaction. Call this only if no ssod uses `source`, because this
    also updates the schema of `source`.

    Raises DatabaseSchemaRefused if `source` is not an SSO database, or if its schema is newer than that of this ssod. Raises
    RestoreRefused if `target` has an SSO database already, or cannot store an entry.
    """
    migrate_dump(source)
    with source.connect() as old, target.begin() as new:
        if read_stored_schema_version(new).revision is not None:
            raise RestoreRefused("there is an SSO database at this URL already", next_step="name a new, empty database")
        copy_rows(old, new)


def copy_rows(old: Connection, new: Connection) -> None:
    """Create the tables in `new`, which has none, and copy all rows from a database with the present schema."""
    upgrade_in_transaction(new)
    new.execute(delete(t.environment))  # the first migration has created this row
    for table in TABLES_IN_COPY_ORDER:
        for rows in read_in_batches(old, table):
            new.execute(insert(table), [_row_values_for_copy(table, row) for row in rows])
    if (checkpoint := read_notes(old).checkpoint) is not None:
        put_checkpoint(new, checkpoint)
    put_mark(new, "restored")


def read_in_batches(connection: Connection, table: Table) -> Iterator[Sequence[Row[Any]]]:
    """All rows of a table, with little memory. Values can be large, and an old version has all values of its entry."""
    queries, small = [(select(table), COPY_BATCH_ROWS)], COPY_BATCH_BYTES // COPY_BATCH_ROWS
    if (large := table.c.get("envelope", table.c.get("content"))) is not None:
        size = func.coalesce(func.length(large), 0)
        queries = [(select(table).where(size <= small), COPY_BATCH_ROWS)]
        if (largest := connection.scalar(select(func.max(size))) or 0) > small:
            queries.append((select(table).where(size > small), max(1, COPY_BATCH_BYTES // largest)))
    for query, count in queries:
        yield from connection.execute(query, execution_options={"yield_per": count}).partitions()


def migrate_dump(source: Engine) -> None:
    """Bring a dump to the present schema. Raises DatabaseSchemaRefused."""
    with source.begin() as old:
        if read_stored_schema_version(old).revision is None:
            raise DatabaseSchemaRefused("the file is not an SSO database", next_step="name a file of `ssoctl database dump`")
        upgrade_in_transaction(old, stopped=True)
        version = read_stored_schema_version(old)
        if version.revision != t.REVISION:  # this version of ssod can use the newer database, but does not know all columns
            raise DatabaseSchemaRefused(
                f"the file has schema {version.revision}, and this ssod can copy only {t.REVISION}",
                next_step=f"use the ssoctl of ssod {version.version}",
            )


def _row_values_for_copy(table: Table, row: Row[Any]) -> dict[str, Any]:
    if any(isinstance(value, str) and "\0" in value for value in row):
        key = "/".join(str(row._mapping[column.name]) for column in table.primary_key)
        raise RestoreRefused(
            f"{table.name} {key} contains a NUL character, which PostgreSQL cannot store",
            next_step="change this entry on the old server, and make another dump",
        )
    return {name: as_utc(value) if isinstance(value, datetime) else value for name, value in row._mapping.items()}
