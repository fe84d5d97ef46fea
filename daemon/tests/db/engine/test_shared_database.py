"""Environments that share a PostgreSQL database keep to their own schemas."""

from __future__ import annotations

import select
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import quote

import psycopg
import pytest
from postgres import SUPERUSER, Postgres
from sqlalchemy import create_engine, make_url, text
from sqlalchemy.exc import DBAPIError
from waiting import LIMIT

from ssod.db.change_listener import PostgresChangeListener
from ssod.db.changes import Change, announce_changes
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.migrations import is_pending, migrate, upgrade, upgrade_in_transaction
from ssod.errors import DatabaseSchemaRefused, DatabaseUnavailable


class SharedDatabase:
    """A database with the empty schemas `production`, `staging` and `public`, and a second role that may use all their tables."""

    def __init__(self, postgres: Postgres) -> None:
        self._postgres = postgres
        self._url = postgres.url()
        self.name = str(make_url(self._url).database)
        self.other = f"other_{self.name}"
        self.execute(f"CREATE SCHEMA production; CREATE SCHEMA staging; CREATE ROLE {self.other} LOGIN IN ROLE {SUPERUSER}")

    def execute(self, statement: str) -> None:
        self._postgres.execute(statement, self.name)

    def url(self, path: str | None = None, role: str = SUPERUSER) -> str:
        options = "" if path is None else "&options=" + quote(f"-csearch_path={path}")
        return self._url.replace(f"//{SUPERUSER}@", f"//{role}@") + options

    def url_with(self, where: str, path: str) -> str:
        """The URL of a second environment, whose search_path is set in this place."""
        if where == "url":
            return self.url(path)
        self.execute(f"ALTER {f'ROLE {self.other}' if where == 'role' else f'DATABASE {self.name}'} SET search_path = {path}")
        return self.url(role=self.other)

    def install_released(self, path: str | None = None) -> None:
        """Create the tables as version 0.1.0 did: with the search_path as it is."""
        engine = create_engine(self.url(path))
        upgrade(engine)
        engine.dispose()

    def session(self) -> psycopg.Connection[Any]:
        return psycopg.connect(self._url.replace("+psycopg", ""), autocommit=True)


@pytest.fixture
def shared(postgres: Postgres) -> SharedDatabase:
    return SharedDatabase(postgres)


@contextmanager
def open_database(url: str, *, restored: bool = False) -> Iterator[Database]:
    database = Database(create_database_engine(url, restored=restored))
    try:
        yield database
    finally:
        database.dispose()


def schema_in_use(url: str, *, restored: bool = False) -> str:
    question = text("SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = 'environment'::regclass")
    with open_database(url, restored=restored) as database, database.read_only_connection() as connection:
        return str(connection.execute(question).scalar_one())


@pytest.mark.parametrize("where", ["url", "role", "database"])
@pytest.mark.parametrize(("first", "path"), [("production", "staging"), (None, "staging"), (None, "staging,public")])
def test_second_environment_gets_its_own_tables(shared: SharedDatabase, where: str, first: str | None, path: str) -> None:
    shared.install_released(first)
    url = shared.url_with(where, path)
    assert is_pending(url)
    assert migrate(url)
    assert not migrate(url)
    assert schema_in_use(url) == "staging"
    assert schema_in_use(shared.url(first or "public")) == (first or "public")


def test_role_gets_the_schema_with_its_name(shared: SharedDatabase) -> None:
    shared.install_released()
    shared.execute(f"CREATE SCHEMA {shared.other}")
    assert migrate(shared.url(role=shared.other))
    assert schema_in_use(shared.url(role=shared.other)) == shared.other


def test_name_of_a_schema_can_need_quotes(shared: SharedDatabase) -> None:
    shared.install_released()
    shared.execute('CREATE SCHEMA "Test, 2"')
    url = shared.url('"Test,\\ 2",public')
    assert migrate(url)
    assert schema_in_use(url) == '"Test, 2"'


@pytest.mark.parametrize("where", ["url", "role", "database"])
@pytest.mark.parametrize("path", ["missing", "missing,public"])
def test_missing_schema_is_refused(shared: SharedDatabase, where: str, path: str) -> None:
    shared.install_released()
    url = shared.url_with(where, path)
    with pytest.raises(DBAPIError, match="the schema missing, which does not exist"):
        migrate(url)
    with open_database(url) as database, pytest.raises(DatabaseUnavailable, match="the schema missing") as refused:
        database.read_schema_version()
    assert "create the schema" in str(refused.value.next_step)


def test_url_without_a_schema_does_not_get_the_tables_of_a_named_one(shared: SharedDatabase) -> None:
    shared.install_released("production")
    with pytest.raises(DBAPIError, match=r"in the schema production.*options=-csearch_path%3DSCHEMA"):
        migrate(shared.url())
    assert migrate(shared.url("public"))


def test_changed_setting_does_not_start_an_empty_environment(shared: SharedDatabase) -> None:
    shared.install_released()
    shared.execute(f"ALTER DATABASE {shared.name} SET search_path = staging")
    with pytest.raises(DBAPIError, match="has an SSO database in the schema public"):
        migrate(shared.url())


@pytest.mark.parametrize(
    ("path", "later", "schema"),
    [
        ("production,public", "SELECT", "production"),
        ("missing,public", "SELECT", "public"),
        ("missing,public", "CREATE SCHEMA missing", "public"),
        (None, f"CREATE SCHEMA {SUPERUSER}", "public"),
        (None, "ALTER DATABASE {} SET search_path = staging, public", "public"),
        (None, "ALTER DATABASE {} SET search_path = pg_catalog", "public"),
        (None, "ALTER SCHEMA public RENAME TO moved; CREATE SCHEMA public", "moved"),
    ],
)
def test_released_environment_keeps_its_tables(shared: SharedDatabase, path: str | None, later: str, schema: str) -> None:
    shared.install_released(path)
    shared.execute(later.format(shared.name))
    assert not migrate(shared.url(path))
    assert schema_in_use(shared.url(path)) == schema


def test_restored_copy_needs_a_search_path_only_with_several_environments(shared: SharedDatabase) -> None:
    migrate(shared.url("production"))
    assert schema_in_use(shared.url(), restored=True) == "production"
    assert is_pending(shared.url("staging"), restored=True)
    migrate(shared.url("staging"))
    with pytest.raises(DatabaseUnavailable, match="production, staging"):
        schema_in_use(shared.url(), restored=True)


def test_migrations_of_another_program_are_left_alone(shared: SharedDatabase) -> None:
    shared.execute("CREATE TABLE alembic_version (version_num varchar(32) PRIMARY KEY)")
    with pytest.raises(DatabaseSchemaRefused, match="another program"):
        migrate(shared.url())
    assert migrate(shared.url("staging,public"))
    with shared.session() as session:
        assert session.execute("SELECT * FROM public.alembic_version").fetchall() == []


def test_migration_blocks_only_its_own_environment(shared: SharedDatabase) -> None:
    with open_database(shared.url("staging")) as staging, staging.transaction() as migrating:
        upgrade_in_transaction(migrating)
        assert migrate(shared.url("production"))
        with open_database(shared.url("staging")) as again, again.engine.connect() as second:
            second.execute(text("SET lock_timeout = 1"))
            with pytest.raises(DBAPIError, match=r"(?s)lock timeout.*pg_advisory"):
                upgrade_in_transaction(second)


def test_server_hears_only_its_own_environment_and_changes_without_an_origin(shared: SharedDatabase) -> None:
    theirs, ours, last = Change("config", "app", "theirs"), Change("config", "app", "ours"), Change("sso")
    with (
        open_database(shared.url("production")) as production,
        open_database(shared.url("staging")) as staging,
        closing(PostgresChangeListener(production)) as line,
        shared.session() as by_hand,
    ):
        with staging.transaction() as connection:
            announce_changes(connection, theirs, ours)
            announce_changes(connection, theirs, Change("environment"))
        by_hand.execute("""NOTIFY ssod, '["role","","old"]'""")
        with production.transaction() as connection:
            announce_changes(connection, ours, last)
        heard: list[Change] = []
        while last not in heard:
            assert select.select([line.descriptor()], [], [], LIMIT)[0]
            heard += line.receive()
    assert heard == [Change("role", "", "old"), ours, last]


def test_recovery_moves_the_only_environment_to_public(shared: SharedDatabase) -> None:
    move = (Path(__file__).parents[4] / "roles/recovery/files/move-to-public.sql").read_text()
    migrate(shared.url("production"))
    shared.execute(move)
    shared.execute(move)
    assert schema_in_use(shared.url("public")) == "public"
    shared.execute("DELETE FROM public.server")  # its trigger must find the tables too
    migrate(shared.url("staging"))
    with pytest.raises(psycopg.Error, match="several environments"):
        shared.execute(move)
