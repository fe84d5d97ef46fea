"""Behind a real PgBouncer, a connection behaves like a direct one, or it is refused with the setting to change."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing

import pytest
from pgbouncer import running_pgbouncer
from pki import Authority
from postgres import Postgres, running_postgres
from sqlalchemy import func, select, text
from waiting import wait_for

from ssod.db.change_listener import open_change_listener
from ssod.db.changes import CHANGE_NOTIFY_CHANNEL, Change, encode_change
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.errors import DatabaseUnavailable

pytestmark = [pytest.mark.slow, pytest.mark.needs("postgres", "pgbouncer")]

Opener = Callable[..., Database]
TIMEOUTS = text(
    "SELECT setting FROM pg_settings WHERE name ~ '^(statement|lock|idle_in_transaction_session)_timeout' ORDER BY name"
)


@pytest.fixture
def cluster(authority: Authority) -> Iterator[Postgres]:
    with running_postgres(authority) as made:
        yield made


@pytest.fixture
def open_pooled(cluster: Postgres, authority: Authority) -> Iterator[Opener]:
    """Starts PgBouncer with these settings, and returns the database behind it."""
    ca = authority.write(cluster.directory / "ca.pem")
    with ExitStack() as stack:

        def start(*, no_timeouts: bool = False, query: str = "", **settings: object) -> Database:
            port = stack.enter_context(running_pgbouncer(cluster, **settings))
            url = f"postgresql+psycopg://ssod@127.0.0.1:{port}/postgres?sslmode=verify-full&sslrootcert={ca}{query}"
            database = Database(create_database_engine(url, no_timeouts=no_timeouts))
            stack.callback(database.dispose)
            return database

        yield start


@pytest.mark.parametrize(("no_timeouts", "expected"), [(False, ["3000", "4000", "5000"]), (True, ["0", "0", "0"])])
def test_session_has_the_time_limits_of_ssod(
    cluster: Postgres, open_pooled: Opener, no_timeouts: bool, expected: list[str]
) -> None:
    cluster.execute("ALTER ROLE ssod SET statement_timeout = '1h'")
    with open_pooled(no_timeouts=no_timeouts).transaction() as connection:
        assert connection.execute(TIMEOUTS).scalars().all() == expected


def test_listener_receives_notifications_in_session_mode(cluster: Postgres, open_pooled: Opener) -> None:
    with closing(open_change_listener(open_pooled())) as listener:
        cluster.execute(f"NOTIFY {CHANGE_NOTIFY_CHANNEL}, '{encode_change(Change('role'))}'")
        wait_for(listener.receive, "the change arrives")


def test_database_that_was_read_only_when_pgbouncer_started_is_seen_as_writable(cluster: Postgres, open_pooled: Opener) -> None:
    def set_read_only(value: str) -> None:
        cluster.execute(f"ALTER SYSTEM SET default_transaction_read_only = {value}")
        cluster.execute("SELECT pg_reload_conf()")
        wait_for(lambda: cluster.value("SHOW default_transaction_read_only") == value, "PostgreSQL has reloaded")

    set_read_only("on")
    database = open_pooled()
    database.fetch_all(select(1))
    assert database.read_only
    set_read_only("off")
    database.fetch_all(select(1))
    database.replace_connections()
    database.fetch_all(select(1))
    assert not database.read_only


def reconnect(cluster: Postgres, database: Database) -> None:
    """End the sessions of PgBouncer, so that the next one has the present settings of the role."""
    database.replace_connections()
    others = "FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
    cluster.execute(f"SELECT pg_terminate_backend(pid, 60000) {others}")


def test_database_that_has_become_read_only_takes_no_write(cluster: Postgres, open_pooled: Opener) -> None:
    database = open_pooled()
    database.fetch_all(select(1))
    cluster.execute("ALTER ROLE ssod SET default_transaction_read_only = on")
    reconnect(cluster, database)
    with pytest.raises(DatabaseUnavailable, match="read-only"), database.transaction() as connection:
        connection.execute(text("CREATE TABLE written ()"))


def test_session_has_the_present_schema_of_the_role(cluster: Postgres, open_pooled: Opener) -> None:
    """PostgreSQL 18 tells PgBouncer 1.26 the search_path of the first login."""
    database = open_pooled()
    assert database.fetch_all(select(func.current_schema())) == [("public",)]
    cluster.execute("CREATE SCHEMA staging; ALTER ROLE ssod SET search_path = staging")
    reconnect(cluster, database)
    assert database.fetch_all(select(func.current_schema())) == [("staging",)]


def test_session_has_the_schema_that_the_url_names(cluster: Postgres, open_pooled: Opener) -> None:
    cluster.execute("CREATE SCHEMA staging; CREATE SCHEMA production; ALTER ROLE ssod SET search_path = production")
    database = open_pooled(query="&options=-csearch_path%3Dstaging")
    assert database.fetch_all(select(func.current_schema())) == [("staging",)]


def test_transaction_mode_is_refused_at_the_second_connection(open_pooled: Opener) -> None:
    database = open_pooled(pool_mode="transaction")
    with database.engine.connect(), pytest.raises(DatabaseUnavailable, match="set pool_mode = session"):
        database.fetch_all(select(1))


def test_transaction_mode_is_refused_if_the_pooler_resets_each_session(open_pooled: Opener) -> None:
    with pytest.raises(DatabaseUnavailable, match="set pool_mode = session"):
        open_pooled(pool_mode="transaction", server_reset_query_always=1).fetch_all(select(1))


def test_listener_refuses_transaction_mode_even_if_each_connection_got_an_unused_session(open_pooled: Opener) -> None:
    database = open_pooled(pool_mode="transaction")
    with database.transaction() as busy:
        busy.execute(select(1))
        database.fetch_all(select(1))
    with pytest.raises(DatabaseUnavailable, match="set pool_mode = session"):
        open_change_listener(database)
