"""Updates the schema of the SSO database, with Alembic. `ssoctl database migrate` does this, never ssod itself.

Alembic is imported only if there is something to update, because this is rare, and the import takes time.
"""

from __future__ import annotations

from importlib import import_module
from importlib.resources import files
from typing import TYPE_CHECKING

from sqlalchemy import Connection, Engine, delete, insert, inspect, text

from ssod import __version__
from ssod.db.engine import create_database_engine
from ssod.db.engine.silence import SilenceLimit
from ssod.db.schema import REVISION, master_key, tolerance
from ssod.db.schema_version import SchemaVersion, find_schema_incompatibility, read_stored_schema_version
from ssod.errors import DatabaseSchemaRefused

if TYPE_CHECKING:
    from alembic.config import Config

# The number of a lock in PostgreSQL, so that two servers do not update the schema at the same time. Any number would do.
_ADVISORY_LOCK = 0x686F6C64
# Each environment in the database has its own lock.
_LOCK = text("SELECT pg_advisory_xact_lock(:key, oid::int) FROM pg_namespace WHERE nspname = current_schema()")

# An older ssod can use the present schema if its own schema.REVISION is at least this revision. `migrate` stores this revision in
# the database, so that an older ssod can read it. Later migrations only add to the schema (CONTRIBUTING.md). An ssod with "0001" is
# too old, because it does not fill all columns that "0002" requires.
OLDEST_TOLERATED = "0002"
# One statement may change a large table, and gets this long (seconds).
MIGRATION_SILENCE_LIMIT = 900.0


def _config(connection: Connection | None = None) -> Config:
    from alembic.config import Config

    config = Config()
    config.set_main_option("script_location", str(files(__package__)))
    config.attributes["connection"] = connection
    return config


def is_pending(url: str, password_file: str | None = None, *, stopped: bool = False, restored: bool = False) -> bool:
    """Whether `migrate` would change the schema. Raises the same errors as `migrate`."""
    engine = create_database_engine(url, password_file, restored=restored)
    try:
        with SilenceLimit(engine, MIGRATION_SILENCE_LIMIT).enforced(), engine.connect() as connection:
            return _needs_upgrade(connection, read_stored_schema_version(connection), stopped)
    finally:
        engine.dispose()


def migrate(url: str, password_file: str | None = None, *, stopped: bool = False, restored: bool = False) -> bool:
    """Update the schema for this version of ssod, in one transaction. Returns whether anything changed.

    If the schema is newer than this version of ssod, change nothing. Raises DatabaseSchemaRefused if this version cannot use the
    newer schema. Also raises it if older servers could not use the updated schema, unless the caller says that all of them are
    `stopped`.
    """
    engine = create_database_engine(url, password_file, restored=restored)
    try:
        with SilenceLimit(engine, MIGRATION_SILENCE_LIMIT).enforced():
            return upgrade(engine, stopped=stopped)
    finally:
        engine.dispose()


def upgrade(engine: Engine, target: str = "head", *, stopped: bool = False) -> bool:
    with engine.connect() as connection:
        is_behind = read_stored_schema_version(connection).is_behind
    if is_behind:  # on a busy host, this takes longer than a transaction may idle
        import_module("alembic.command")
    with engine.begin() as connection:
        return upgrade_in_transaction(connection, target, stopped=stopped)


def upgrade_in_transaction(connection: Connection, target: str = "head", *, stopped: bool = False) -> bool:
    """Like `migrate`, but in a transaction of the caller."""
    if connection.dialect.name == "postgresql":
        connection.execute(_LOCK, {"key": _ADVISORY_LOCK})
        # Remove the time limit for statements, because a change of a large table may take minutes. Keep the limit for locks,
        # because the SSO servers may have to wait while this transaction waits for a lock.
        connection.execute(text("SET LOCAL statement_timeout = 0"))
    stored = read_stored_schema_version(connection)
    if stored.revision == target or (target == "head" and not _needs_upgrade(connection, stored, stopped)):
        return False
    from alembic import command

    command.upgrade(_config(connection), target)
    if target in ("head", REVISION):
        connection.execute(delete(tolerance))
        connection.execute(insert(tolerance).values(one=1, oldest=OLDEST_TOLERATED, version=__version__))
    return True


def _needs_upgrade(connection: Connection, stored: SchemaVersion, stopped: bool) -> bool:
    inspector = inspect(connection)
    if inspector.has_table("alembic_version") and not inspector.has_table(master_key.name):
        raise DatabaseSchemaRefused(
            "the database has a table alembic_version, but no SSO database: another program seems to use it",
            next_step="give Holdfast its own database or schema (docs/reference/configuration.md)",
        )
    if not stored.is_behind:
        refused = find_schema_incompatibility(stored)
        if refused is not None:
            raise refused
        return False
    if stored.revision is None and connection.dialect.name == "postgresql":
        encoding = connection.execute(text("SHOW server_encoding")).scalar_one()
        if encoding != "UTF8":
            raise DatabaseSchemaRefused(
                f"the new SSO database has the encoding {encoding}, which cannot store every text",
                next_step="create it again: CREATE DATABASE ... ENCODING 'UTF8' LOCALE 'C' TEMPLATE template0",
            )
    if stored.revision is not None and stored.revision < OLDEST_TOLERATED and not stopped:
        raise DatabaseSchemaRefused(
            f"the SSO database has schema {stored.revision}, and ssod {__version__} would bring it to {REVISION}, on which no ssod"
            f" works that is older than schema {OLDEST_TOLERATED}: the servers that run now would fail",
            next_step="upgrade by way of the release between; "
            "or stop ssod everywhere and use --stopped (docs/operations/upgrade.md)",
        )
    return True
