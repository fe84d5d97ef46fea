"""The migrations create exactly the schema that the code uses, and only once."""

from __future__ import annotations

import sqlite3
import subprocess
import sys
import uuid
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing
from functools import partial
from pathlib import Path

import pytest
from alembic.autogenerate import compare_metadata
from alembic.runtime.migration import MigrationContext
from concurrently import run_concurrently
from postgres import Postgres
from sqlalchemy import text, update
from waiting import wait_for

from ssod import __version__
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.environment import EnvironmentRepository
from ssod.db.migrations import OLDEST_TOLERATED, is_pending, migrate, upgrade
from ssod.db.schema import REVISION, metadata, tolerance
from ssod.db.schema_version import SchemaVersion, find_schema_incompatibility
from ssod.errors import DatabaseSchemaRefused


def test_empty_database_is_migrated_only_once(empty_url: str) -> None:
    """The first migration changes the database, and the second finds nothing to do. `pending` reports this in advance."""
    assert is_pending(empty_url)
    assert migrate(empty_url)
    assert not is_pending(empty_url)
    assert not migrate(empty_url)


@pytest.mark.medium
def test_migration_loads_alembic_before_its_transaction(empty_url: str) -> None:
    """On a busy host, that takes longer than a transaction may idle."""
    program = """if True:
        import sys
        from sqlalchemy import Engine, event
        from ssod.db.migrations import migrate
        event.listen(Engine, "begin", lambda _: print("alembic.command" in sys.modules))
        migrate(sys.argv[1])
    """
    loaded = subprocess.run([sys.executable, "-c", program, empty_url], capture_output=True, text=True, check=True).stdout.split()
    assert loaded[-1] == "True"


def test_simultaneous_migrations_change_the_database_only_once(empty_url: str) -> None:
    """One of four simultaneous migrations creates the tables, and the others find them."""
    outcomes = run_concurrently([partial(migrate, empty_url)] * 4)
    assert sorted(map(str, outcomes)) == ["False", "False", "False", "True"]


def test_migration_waits_while_another_process_writes_the_sqlite_file(tmp_path: Path) -> None:
    """The change to WAL mode waits too, which SQLite does not do by itself. This happens when several servers start at the same
    time.
    """
    with ThreadPoolExecutor(1) as pool, closing(sqlite3.connect(tmp_path / "sso.db", isolation_level=None)) as first:
        first.execute("BEGIN IMMEDIATE")
        migrating = pool.submit(migrate, f"sqlite:///{tmp_path}/sso.db")
        assert not wait([migrating], timeout=0.5).done, migrating.exception()
        first.execute("COMMIT")
        assert migrating.result()


def test_migration_gives_way_to_a_request_that_locks_tables_in_another_order(postgres: Postgres) -> None:
    """An export reads `config`, and then `application`."""
    engine = create_database_engine(url := postgres.scratch_url())
    upgrade(engine, "0011")
    with ThreadPoolExecutor(1) as pool:
        with engine.begin() as export:
            export.execute(text("SELECT * FROM config"))
            migration = pool.submit(migrate, url)
            waiting = text("SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = 'config'::regclass")
            wait_for(lambda: export.scalar(waiting), "the migration waits for the export")
            export.execute(text("SELECT * FROM application"))
        assert migration.result()
    engine.dispose()


def test_database_reports_its_schema_version(empty_url: str) -> None:
    """An empty database has no revision. A migrated one has the code's revision, the oldest compatible version, and the version
    that migrated it.
    """
    database = Database(create_database_engine(empty_url))
    try:
        assert database.read_schema_version() == SchemaVersion(None)
        migrate(empty_url)
        assert database.read_schema_version() == SchemaVersion(REVISION, OLDEST_TOLERATED, __version__)
    finally:
        database.dispose()


def write_version(url: str, revision: str, oldest: str) -> None:
    """Change the database as a newer ssod would, as far as an older version can notice it."""
    engine = create_database_engine(url)
    try:
        with engine.begin() as connection:
            connection.execute(text("UPDATE alembic_version SET version_num = :to"), {"to": revision})
            connection.execute(update(tolerance).values(oldest=oldest, version="99.1"))
    finally:
        engine.dispose()


def test_compatible_newer_schema_is_left_unchanged(url: str) -> None:
    """An older ssod finds nothing to do, and the newer version's entries stay."""
    write_version(url, "9999", REVISION)
    assert not is_pending(url)
    assert not migrate(url)
    database = Database(create_database_engine(url))
    try:
        assert database.read_schema_version() == SchemaVersion("9999", REVISION, "99.1")
    finally:
        database.dispose()


def test_incompatible_newer_schema_is_refused(url: str) -> None:
    """The error contains both versions and the next step. A check in advance reports it too."""
    write_version(url, "9999", "9998")
    for act in (is_pending, migrate):
        with pytest.raises(DatabaseSchemaRefused, match=rf"by ssod 99\.1.* schema 9998, and this is ssod {__version__}") as refused:
            act(url)
        assert "install ssod 99.1" in (refused.value.next_step or "")


def test_migration_is_refused_if_running_servers_would_fail(empty_url: str) -> None:
    """The running servers have the schema of the database or an older one. With `--stopped`, which says that no server runs, the
    migration succeeds.
    """
    before = f"{int(OLDEST_TOLERATED) - 1:04}"
    engine = create_database_engine(empty_url)
    try:
        upgrade(engine, before)
    finally:
        engine.dispose()
    for act in (is_pending, migrate):
        with pytest.raises(DatabaseSchemaRefused, match="would fail") as refused:
            act(empty_url)
        assert "--stopped" in (refused.value.next_step or "")
    assert is_pending(empty_url, stopped=True)
    assert migrate(empty_url, stopped=True)


@pytest.mark.parametrize(
    ("found", "works"),
    [
        (SchemaVersion(None), False),
        (SchemaVersion("0004"), False),
        (SchemaVersion("0005"), True),
        (SchemaVersion("0006"), False),
        (SchemaVersion("0006", "0006", "2"), False),
        (SchemaVersion("0006", "0005", "2"), True),
        (SchemaVersion("0006", "0004", "2"), True),
    ],
)
def test_ssod_refuses_an_incompatible_schema(found: SchemaVersion, works: bool) -> None:
    """This version uses schema 0005. A newer schema must say explicitly that it is compatible."""
    assert (find_schema_incompatibility(found, version="1", revision="0005") is None) is works


def test_migrations_create_the_schema_that_the_code_uses(database: Database) -> None:
    """Alembic finds no difference between the migrated database and db/schema.py."""
    with database.engine.connect() as connection:
        context = MigrationContext.configure(connection, opts={"compare_type": True, "compare_server_default": True})
        assert compare_metadata(context, metadata) == []


def test_a_new_environment_is_empty_and_has_an_id_of_its_own(database: Database) -> None:
    """There is one row with a random id, no master, epoch 0 and no secret."""
    environment = EnvironmentRepository(database).read()
    assert uuid.UUID(environment.id).version == 4
    assert (environment.master, environment.epoch, environment.current_key_id, environment.keys) == (None, 0, None, ())
    assert (environment.backup, environment.earlier_master_confirmed) == (None, None)
