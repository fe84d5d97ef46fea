"""Settings that PostgreSQL's administrators make for a database or a role do not change how ssod works."""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial

import pytest
from alembic import command
from alembic.config import Config
from concurrently import run_concurrently
from config_rows import put_config
from keys import make_keyring, secret
from postgres import Postgres
from sqlalchemy import text

from ssod.applications.config_repository import ConfigRepository
from ssod.applications.repository import ApplicationRepository
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.entry_writer import WriteOptions
from ssod.db.mastership import MastershipRepository
from ssod.db.migrations import is_pending, migrate
from ssod.db.records import Application, ConfigRecord, MasterKeyRecord
from ssod.errors import DatabaseSchemaRefused, DatabaseUnavailable
from ssod.schemas.applications import Field
from ssod.secret.repository import SecretRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
KEY = secret(1).id

SETTINGS = [
    "default_transaction_isolation = 'repeatable read'",
    "default_transaction_isolation = 'serializable'",
    "search_path = ''",
    "search_path = 'elsewhere'",
    "idle_in_transaction_session_timeout = '1ms'",
    "statement_timeout = '1ms'",
    "lock_timeout = '1ms'",
]


@pytest.mark.parametrize("setting", SETTINGS)
def test_postgresql_settings_do_not_disturb_writers_or_the_master(postgres: Postgres, setting: str) -> None:
    """Each writer and the master change the environment's row or wait for it, and none of them fails."""
    url = postgres.url()
    migrate(url)
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET {setting}")
    database = Database(create_database_engine(url))
    database.use_keyring(make_keyring(1))
    applications = ApplicationRepository(database)
    MastershipRepository(database).activate_master("m1", 0, None)
    SecretRepository(database).add_first_secret("m1", 1, MasterKeyRecord(KEY, b"canary", NOW))
    applications.put(Application("app", "", "", True, (), (), (Field("host"),), 0), None)

    def write(name: str) -> None:
        for version in range(5):
            put_config(ConfigRepository(database), ConfigRecord("app", name, 0, NOW, {"host": b"e"}), KEY, WriteOptions(version))

    def confirm() -> None:
        for _ in range(5):
            assert MastershipRepository(database).confirm_mastership("m1", 1) is not None

    calls: list[Callable[[], None]] = [confirm, partial(write, "a"), partial(write, "b")]
    assert run_concurrently(calls) == [None, None, None]
    database.dispose()


@pytest.mark.since_postgresql(17)
@pytest.mark.parametrize("no_timeouts", [False, True], ids=["a server or a migration", "a restore"])
def test_transaction_timeout_of_the_database_ends_no_transaction(postgres: Postgres, no_timeouts: bool) -> None:
    """A snapshot and a migration are each one transaction, however large the database is."""
    url = postgres.url()
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET transaction_timeout = '2s'")
    database = Database(create_database_engine(url, no_timeouts=no_timeouts))
    with database.consistent_read() as connection:
        assert connection.scalar(text("SELECT 'done' FROM pg_sleep(2.5)")) == "done"
    database.dispose()


@pytest.mark.parametrize("setting", ["timezone = 'Europe/Berlin'", "datestyle = 'German'"])
def test_times_are_read_in_utc_whatever_the_database_prefers(postgres: Postgres, setting: str) -> None:
    """PostgreSQL takes the time zone of its host by default, and the status would show local times as UTC."""
    url = postgres.url()
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET {setting}")
    engine = create_database_engine(url)
    with engine.connect() as connection:
        found = connection.execute(text("SELECT TIMESTAMPTZ '2026-07-01 12:00:00+00'")).scalar_one()
    assert found.isoformat() == "2026-07-01T12:00:00+00:00"
    engine.dispose()


@pytest.mark.parametrize("encoding", ["LATIN1", "SQL_ASCII"])
def test_text_is_utf_8_whatever_the_database_prefers(postgres: Postgres, encoding: str) -> None:
    """By default, the driver uses the encoding of the database. With SQL_ASCII, it returns bytes."""
    url = postgres.url()
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET client_encoding = '{encoding}'")
    engine = create_database_engine(url)
    with engine.connect() as connection:
        assert connection.execute(text("SELECT :word"), {"word": "Zoë €"}).scalar_one() == "Zoë €"
    engine.dispose()


def test_new_database_must_have_utf_8(postgres: Postgres) -> None:
    """Otherwise, ssod would fail months later, at the first name with a character that the encoding lacks."""
    postgres.execute("CREATE DATABASE of_latin1 TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'")
    url = re.sub("@/[^?]+", "@/of_latin1", postgres.url())
    for act in (is_pending, migrate):
        with pytest.raises(DatabaseSchemaRefused, match="encoding LATIN1") as refused:
            act(url)
        assert "ENCODING 'UTF8'" in str(refused.value.next_step)


def test_session_that_a_pooler_shares_is_refused(postgres: Postgres) -> None:
    """ssod would miss changes in a shared session. A pooler gives a new connection the settings of an earlier one. The test
    simulates this with ALTER DATABASE.
    """
    url = postgres.url()
    database = Database(create_database_engine(url))
    database.read_schema_version()
    database.dispose()
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET holdfast.session = 'used'")
    with pytest.raises(DatabaseUnavailable, match="pool_mode = session"):
        database.read_schema_version()


@pytest.mark.parametrize(
    ("setting", "step"),
    [
        ("default_transaction_read_only = on", "set default_transaction_read_only = off"),
        ("role = 'pg_monitor'", "the owner of the database"),
    ],
)
def test_error_says_what_an_administrator_of_the_database_must_do(postgres: Postgres, setting: str, step: str) -> None:
    """The database runs, so the advice to bring it back would not help."""
    url = postgres.url()
    migrate(url)
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET {setting}")
    database = Database(create_database_engine(url))
    with pytest.raises(DatabaseUnavailable) as refused:
        MastershipRepository(database).activate_master("m1", 0, None)
    assert step in str(refused.value.next_step)
    database.dispose()


@pytest.mark.parametrize(("configured", "used"), [("off", "local"), ("remote_apply", "remote_apply")])
def test_commit_always_waits_for_the_disk(postgres: Postgres, configured: str, used: str) -> None:
    url = postgres.url()
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET synchronous_commit = {configured}")
    engine = create_database_engine(url)
    with engine.connect() as connection:
        assert connection.execute(text("SHOW synchronous_commit")).scalar_one() == used
    engine.dispose()


def test_idle_connection_has_no_time_limit(postgres: Postgres) -> None:
    """The connection that receives the changes may wait long for the next one."""
    url = postgres.url()
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET idle_session_timeout = '1min'")
    engine = create_database_engine(url)
    with engine.connect() as connection:
        assert connection.execute(text("SHOW idle_session_timeout")).scalar_one() == "0"
    engine.dispose()


def test_patient_connection_has_no_time_limit(postgres: Postgres) -> None:
    """Such a connection is for a database that no server uses yet."""
    url = postgres.url()
    postgres.execute(f"ALTER DATABASE {url.partition('@/')[2].partition('?')[0]} SET statement_timeout = '50ms'")
    engine = create_database_engine(url, no_timeouts=True)
    with engine.connect() as connection:
        assert connection.execute(text("SELECT pg_sleep(0.2)")).all()
    engine.dispose()


def test_migration_has_no_time_limit(postgres: Postgres, monkeypatch: pytest.MonkeyPatch) -> None:
    """Changing a large table may take minutes."""
    limits = []
    run = command.upgrade

    def watched(config: Config, target: str) -> None:
        limits.append(config.attributes["connection"].execute(text("SHOW statement_timeout")).scalar_one())
        run(config, target)

    monkeypatch.setattr(command, "upgrade", watched)
    assert migrate(postgres.url())
    assert limits == ["0"]
