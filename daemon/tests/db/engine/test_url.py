"""The URL of PostgreSQL may have every form of libpq, and those of SQLAlchemy."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from pki import Authority
from postgres import Postgres, free_port, running_postgres
from sqlalchemy import text

from ssod.config import parse_postgres_url
from ssod.db.engine import create_database_engine
from ssod.errors import ConfigurationRefused


@pytest.fixture(scope="module")
def cluster(authority: Authority) -> Iterator[Postgres]:
    with running_postgres(authority) as made:
        yield made


def port_of_session(url: str) -> int:
    engine = create_database_engine(url)
    try:
        with engine.connect() as connection:
            return int(connection.scalar(text("SELECT inet_server_port()")))
    finally:
        engine.dispose()


@pytest.mark.needs("postgres")
@pytest.mark.parametrize(
    "url",
    [
        "postgresql+psycopg://ssod@/postgres?host=127.0.0.2,127.0.0.1&port={port}",
        "postgresql+psycopg://ssod@127.0.0.1:{closed},127.0.0.1:{port}/postgres",
        "postgresql+psycopg://ssod@/postgres?host=127.0.0.1:{closed}&host=127.0.0.1:{port}",
        "postgresql://ssod@[::1]:{closed},127.0.0.1:{port}/postgres",
        "postgres://?user=ssod&dbname=postgres&hostaddr=127.0.0.1&port={port}",
    ],
)
def test_each_form_reaches_the_database(cluster: Postgres, url: str) -> None:
    assert port_of_session(url.format(port=cluster.port, closed=free_port())) == cluster.port


@pytest.mark.needs("postgres")
@pytest.mark.parametrize(
    ("query", "variable", "value"), [("", "PGPORT", ""), ("", "PGSERVICE", "sso"), ("?service=sso", "PGPORT", "1")]
)
def test_port_may_come_from_outside_the_url(
    cluster: Postgres, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, query: str, variable: str, value: str
) -> None:
    (tmp_path / "services").write_text(f"[sso]\nport={cluster.port}\n")
    monkeypatch.setenv("PGSERVICEFILE", str(tmp_path / "services"))
    monkeypatch.setenv(variable, value or str(cluster.port))
    assert port_of_session(f"postgresql://ssod@127.0.0.1/postgres{query}") == cluster.port


@pytest.fixture
def services(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("PGSERVICEFILE", str(tmp_path / "services"))
    return tmp_path / "services"


@pytest.mark.needs("postgres")
def test_primary_is_found_among_the_hosts_of_a_service(cluster: Postgres, authority: Authority, services: Path) -> None:
    with running_postgres(authority, of=cluster) as standby:
        services.write_text(f"[sso]\nhost=127.0.0.1,127.0.0.1\nport={standby.port},{cluster.port}\n")
        assert port_of_session("postgresql://ssod@/postgres?service=sso") == cluster.port


@pytest.mark.needs("postgres")
def test_service_may_name_the_schema(cluster: Postgres, services: Path) -> None:
    """Otherwise, the environment would use the tables of another one."""
    cluster.execute("CREATE SCHEMA staging")
    services.write_text(f"[sso]\nhost=127.0.0.1\nport={cluster.port}\noptions=-csearch_path=staging\n")
    engine = create_database_engine("postgresql://ssod@/postgres?service=sso")
    with engine.connect() as connection:
        assert connection.scalar(text("SELECT current_schema()")) == "staging"
    engine.dispose()


def test_unknown_service_is_refused(services: Path) -> None:
    services.write_text("[other]\n")
    with pytest.raises(ConfigurationRefused) as refused:
        create_database_engine("postgresql:///?service=sso")
    assert refused.value.conditions[0] == 'database.url: definition of service "sso" not found'


@pytest.mark.parametrize(
    ("rest", "expected"),
    [
        ("db:5432?sslpassword=can@ry", {"host": "db", "port": "5432", "sslpassword": "can@ry"}),
        ("sso@project.iam@db/sso", {"user": "sso@project.iam", "host": "db", "dbname": "sso"}),
        ("db?options=-c search_path=a&options=-c+role%3Db", {"host": "db", "options": "-c search_path=a -c role=b"}),
        ("?host=a&host=b:6432", {"host": "a,b", "port": ",6432"}),
        ("?host=::1&port=6432", {"host": "::1", "port": "6432"}),
        ("%2Frun%2Fpostgresql/z%C3%BCrich", {"host": "/run/postgresql", "dbname": "zürich"}),
        ("db?sslmode=verify-full&sslmode=disable", {"host": "db", "sslmode": "disable"}),
    ],
)
def test_url_gives_these_parameters(rest: str, expected: dict[str, str]) -> None:
    assert parse_postgres_url(f"postgresql+psycopg://{rest}") == expected


@pytest.mark.parametrize(
    ("rest", "reason"),
    [
        ("/sso?host=a,b,c&port=1,2", "one port for all hosts"),
        ("db:65536/sso", "up to 65535"),
        ("ssod:canary/x@db/sso", "a port is a number"),
        ("ssod:1?canary=x@db/sso", "libpq cannot read it"),
        ("ssod:canary%zz@db/sso", "libpq cannot read it"),
        ("ssod:canary%ff@db/sso", "libpq cannot read it"),
        ("[canary/sso", "libpq cannot read it"),
    ],
)
def test_refusal_says_why_and_does_not_quote_the_url(rest: str, reason: str) -> None:
    with pytest.raises(ValueError, match=reason) as refused:
        parse_postgres_url(f"postgresql://{rest}")
    assert "canary" not in str(refused.value)
