"""The first read of a value needs a single query. A connection that was lost meanwhile causes no error."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path

import pytest
from config_rows import put_config
from databases import create_schema
from keys import make_keyring, secret
from postgres import Postgres

from ssod.applications.config_repository import ConfigRepository
from ssod.applications.repository import ApplicationRepository
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.entry_writer import WriteOptions
from ssod.db.environment import EnvironmentRepository
from ssod.db.mastership import MastershipRepository
from ssod.db.records import Application, ConfigRecord, MasterKeyRecord
from ssod.db.servers import ServerRepository
from ssod.mappings.repository import MappingRepository
from ssod.node.ha.repository import SyncRepository
from ssod.schemas.applications import Field
from ssod.secret.repository import SecretRepository

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
KEY = secret(1).id
FIELDS = tuple(Field(f"f{number}") for number in range(10))


@pytest.fixture
def database(postgres: Postgres) -> Iterator[Database]:
    """A database with a configuration of ten fields. PostgreSQL logs every statement."""
    url = postgres.url()
    create_schema(url)
    name = url.partition("@/")[2].partition("?")[0]
    postgres.execute(f"ALTER DATABASE {name} SET log_statement = 'all'")
    made = Database(create_database_engine(url))
    made.use_keyring(make_keyring(1))
    applications = ApplicationRepository(made)
    MastershipRepository(made).activate_master("m1", 0, None)
    SecretRepository(made).add_first_secret("m1", 1, MasterKeyRecord(KEY, b"canary", NOW))
    applications.put(Application("app", "", "", True, (), (), FIELDS, 0), None)
    put_config(
        ConfigRepository(made), ConfigRecord("app", "in", 0, NOW, {field.name: b"e" for field in FIELDS}), KEY, WriteOptions(0)
    )
    yield made
    made.dispose()


def statements(log: Path, act: Callable[[], object]) -> list[str]:
    """The statements that PostgreSQL got during the call."""
    before = log.stat().st_size
    act()
    lines = log.read_bytes()[before:].decode().splitlines()
    return [line for line in lines if "statement: " in line or "execute " in line]


def test_reading_a_configuration_takes_one_query(database: Database, postgres: Postgres) -> None:
    """The query returns all fields. The connection was used before."""
    repository = ConfigRepository(database)
    log = postgres.directory / "log"
    assert len(statements(log, lambda: repository.get_config("app", "in"))) == 1
    assert len(repository.get_config("app", "in").record.envelopes) == len(FIELDS)


def test_reading_credentials_takes_one_query(database: Database, postgres: Postgres) -> None:
    """This holds no matter which of the caller's principals has credentials."""
    repository = MappingRepository(database)
    assert len(statements(postgres.directory / "log", lambda: repository.find_first_by_position("app", ["user:u", "group:g"]))) == 1


def test_regular_check_of_the_environment_takes_four_queries(database: Database, postgres: Postgres) -> None:
    """Each server reads this every few seconds: the environment with its next key, its keys, their backup, and the revocations with
    the signed records. A fifth query reads the servers, if the list has changed.
    """
    log, environment = postgres.directory / "log", EnvironmentRepository(database)
    ServerRepository(database).enrol("m1", "m1:1", True, NOW)

    def selects(roster: str | None) -> list[str]:
        # without the check whether the connection still works
        return [each for each in statements(log, lambda: SyncRepository(database).read_with_servers(roster)) if "SELECT" in each]

    assert len(selects(None)) == 5
    known = selects(environment.read().roster)
    assert len(known) == 4
    assert not any("FROM server" in each for each in known)


def test_read_is_repeated_if_its_connection_was_closed(database: Database, postgres: Postgres) -> None:
    """The connection is not tested in advance. The second attempt uses another one."""
    repository = ConfigRepository(database)
    repository.get_config("app", "in")
    postgres.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'ssod'")
    assert len(repository.get_config("app", "in").record.envelopes) == len(FIELDS)
