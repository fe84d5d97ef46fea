"""The enrolled servers in the database, with their reports."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from concurrently import run_concurrently
from databases import create_schema
from db_connect import connect_with_long_timeouts
from postgres import Postgres
from sqlalchemy import select, update
from waiting import wait_for

from ssod.db import schema as t
from ssod.db.database import Database
from ssod.db.records import ServerReport
from ssod.db.servers import ServerRepository
from ssod.db.signing.rows import NewSignature, store_signatures
from ssod.db.signing.tables import SERVERS
from ssod.errors import ServerNotFound

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
REPORT = ServerReport(True, "ab" * 16, None, 3, "0.1.0")


@pytest.fixture
def servers(database: Database) -> ServerRepository:
    return ServerRepository(database)


def test_a_server_is_enrolled_changed_and_removed(servers: ServerRepository) -> None:
    """Enrolling a server again changes the given values, but keeps the server's last report."""
    assert servers.enrol("s1", "10.0.0.1:7443", False, NOW).attached is None
    servers.store_report("s1", REPORT, NOW)
    changed = servers.enrol("s1", "10.0.0.2:7443", True, NOW + timedelta(days=1))
    assert (changed.address, changed.may_become_master, changed.attached, changed.last_seen) == ("10.0.0.2:7443", True, True, NOW)
    assert servers.all() == (changed,)
    servers.remove("s1", NOW)
    assert servers.all() == ()


def test_report_without_the_end_of_the_audit_log_keeps_the_stored_one(servers: ServerRepository) -> None:
    """A server that has just started has not read its log yet."""
    servers.enrol("s1", "10.0.0.1:7443", False, NOW)
    servers.store_report("s1", REPORT._replace(audit_sequence=2**40, audit_head="c" * 64), NOW)
    servers.store_report("s1", REPORT, NOW + timedelta(days=1))
    (server,) = servers.all()
    assert (server.audit_sequence, server.audit_head, server.last_seen) == (2**40, "c" * 64, NOW + timedelta(days=1))


def test_report_of_an_unknown_server_is_ignored(servers: ServerRepository) -> None:
    """It does not create a row."""
    servers.store_report("stranger", REPORT, NOW)
    assert servers.all() == ()


def test_removing_an_unknown_server_fails(servers: ServerRepository) -> None:
    """The error contains the name."""
    with pytest.raises(ServerNotFound, match="s9"):
        servers.remove("s9", NOW)


def test_server_enrolled_many_times_at_once_is_stored_once(open_database: Callable[[], Database]) -> None:
    """The slower callers get no error about the database."""
    outcomes = run_concurrently(
        [partial(ServerRepository(open_database()).enrol, "s1", f"10.0.0.{n}:7443", False, NOW) for n in range(8)]
    )
    assert {getattr(each, "problem", "enrolled") for each in outcomes} <= {"enrolled", "version-conflict"}
    assert [server.name for server in ServerRepository(open_database()).all()] == ["s1"]


def test_server_gets_its_signature_while_it_writes_a_report(postgres: Postgres) -> None:
    create_schema(url := postgres.url())
    database = Database(connect_with_long_timeouts(url))
    ServerRepository(database).enrol("s1", "10.0.0.1:7443", False, NOW)

    def sign() -> None:
        with database.transaction() as connection:
            store_signatures(connection, SERVERS, [NewSignature({"name": "s1", "signature": None}, b"new")])

    with ThreadPoolExecutor(1) as pool, database.transaction() as report:
        report.execute(update(t.server).values(last_seen=NOW))
        signing = pool.submit(sign)
        wait_for(lambda: postgres.value("SELECT count(*) FROM pg_locks WHERE NOT granted"), "the signature waits for the report")
        report.commit()
    signing.result()
    assert database.fetch_all(select(t.server.c.signature)) == [(b"new",)]
    database.dispose()
