"""Fixtures for the tests of the API: one ssod that they share and must not change, and all kinds of callers."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import psycopg
import pytest
from api_requests import CANARY, Files
from databases import create_schema
from pki import Authority
from postgres import SUPERUSER, Postgres
from servers import Fleet, Server


@pytest.fixture(scope="module")
def api_fleet(tmp_path_factory: pytest.TempPathFactory, authority: Authority, postgres: Postgres) -> Iterator[Fleet]:
    """The master `m1`. Its administrators are the tests' own group and `certificate:admin`. They may use both applications, `app`
    and `App`.
    """
    root = tmp_path_factory.mktemp("edge")
    url = postgres.url()
    create_schema(url)
    fleet = Fleet(root, authority, url)
    fleet.add("m1", administrators=["certificate:admin"])
    try:
        fleet.make_ready()
        m1 = fleet["m1"]
        m1.ok("PUT", "/v1/applications/app", {"enabled": True, "fields": [{"name": "host"}], "users": ["certificate:job"]})
        m1.ok("PUT", "/v1/applications/App", {"enabled": True, "users": ["certificate:other"]})
        m1.ok("PUT", "/v1/applications/app/config/in", {"properties": {"host": "h"}})
        yield fleet
    finally:
        fleet.stop()


@pytest.fixture
def m1(api_fleet: Fleet) -> Server:
    return api_fleet["m1"]


@pytest.fixture(scope="module")
def issued(api_fleet: Fleet) -> Callable[..., Files]:
    """Creates a certificate for a name, issued by the environment's CA."""
    known: dict[str, Files] = {}

    def issue(name: str) -> Files:
        if name not in known:
            directory = api_fleet.root / f"files-of-{name}"
            directory.mkdir()
            known[name] = api_fleet.authority.issue(directory, name)
        return known[name]

    return issue


@pytest.fixture(params=["unix", "tls"])
def admin_files(request: pytest.FixtureRequest, issued: Callable[..., Files]) -> Files | None:
    """The certificate of an SSO administrator on each interface. The unix socket needs none, so it is None there."""
    return issued("admin") if request.param == "tls" else None


class DatabaseDump:
    """The content of a database as text, without the rows that a server regularly writes about itself."""

    def __init__(self, url: str, postgres: Postgres) -> None:
        name = url.partition("@/")[2].partition("?")[0]
        self.connection = psycopg.connect(host=str(postgres.directory), dbname=name, user=SUPERUSER, autocommit=True)
        tables = self.connection.execute("SELECT table_name FROM information_schema.tables WHERE table_schema = 'public'")
        own = "{{{{last_seen,confirmed_at,confirmed_epoch,audit_sequence,audit_head}}}}"
        each = "SELECT '{0}', (to_jsonb(t) - 'OWN'::text[])::text FROM \"{0}\" t".replace("OWN", own)
        self._query = " UNION ALL ".join(
            each.format(table).replace("{{", "{").replace("}}", "}") for (table,) in tables if table != "takeover_standby"
        )
        self.last = self.read()

    def read(self) -> list[object]:
        return sorted(self.connection.execute(self._query).fetchall())  # type: ignore[call-overload]


@pytest.fixture(scope="module")
def dump(api_fleet: Fleet, postgres: Postgres) -> Iterator[DatabaseDump]:
    made = DatabaseDump(api_fleet.url, postgres)
    yield made
    made.connection.close()


@pytest.fixture
def no_side_effects(api_fleet: Fleet, dump: DatabaseDump) -> Iterator[None]:
    """A test fails if it changes the database, or if the log or the audit log contains the text CANARY."""
    m1 = api_fleet["m1"]
    read = {file: file.stat().st_size for file in (m1.log, m1.audit)}
    yield
    before, dump.last = dump.last, dump.read()
    assert dump.last == before
    for file, size in read.items():
        assert CANARY.encode() not in file.read_bytes()[size:]
