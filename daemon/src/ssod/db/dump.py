"""Writes all that an SSO database has into a SQLite file, even if tables are missing or rows break their constraints."""

import os
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from tempfile import TemporaryDirectory

from sqlalchemy import Column, Connection, MetaData, Table, insert, inspect
from sqlalchemy.exc import IntegrityError, NoResultFound, OperationalError

from ssod.db import schema as t
from ssod.db.clock import as_utc
from ssod.db.copy import copy_database, read_in_batches
from ssod.db.engine import create_database_engine
from ssod.errors import DatabaseSchemaRefused, RestoreRefused
from ssod.system.disk import sync_name, sync_path


def find_tables(connection: Connection) -> list[str]:
    """Our tables that exist, each after those to which it refers."""
    existing = set(inspect(connection).get_table_names())
    return [name for name in ("alembic_version", *(table.name for table in t.metadata.sorted_tables)) if name in existing]


def write_dump(source: Connection, file: Path) -> None:
    """The file is a complete SSO database if the source is sound. Otherwise, it has the same rows in tables without constraints.
    It is on the disk when this returns. Raises OSError.
    """
    with TemporaryDirectory(prefix=".dump-", dir=file.parent) as directory:
        rows, complete = Path(directory, "rows"), Path(directory, "complete")
        result, engines = rows, [create_database_engine(f"sqlite:///{each}") for each in (rows, complete)]
        try:
            with engines[0].begin() as target:
                for name in find_tables(source):
                    _copy_table(source, target, name)
            with suppress(IntegrityError, OperationalError, NoResultFound, DatabaseSchemaRefused, RestoreRefused):
                copy_database(*engines)
                result = complete
        finally:
            for engine in engines:
                engine.dispose()  # this also moves the journal into the file
        result.chmod(0o600)
        sync_path(result)
        os.replace(result, file)
    sync_name(file)


def _copy_table(source: Connection, target: Connection, name: str) -> None:
    found = Table(name, MetaData(), autoload_with=source, resolve_fks=False)
    copy = Table(name, MetaData(), *(Column(each.name, each.type.as_generic()) for each in found.columns))
    copy.create(target)
    for rows in read_in_batches(source, found):
        values = [
            {key: as_utc(value) if isinstance(value, datetime) else value for key, value in row._mapping.items()} for row in rows
        ]
        target.execute(insert(copy), values)
