"""Real servers, and somebody who edits their database with plain SQL."""

from __future__ import annotations

import itertools
import signal
import sqlite3
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from functools import cache, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest
from actors import Program, audit_lines
from databases import SQLITE, create_schema
from pki import Authority
from postgres import Postgres
from psycopg.types.string import TextLoader
from servers import FIELDS, OWN_GROUP, Fleet, Server, back_up
from sqlalchemy import Connection, NullPool, create_engine, text
from waiting import LIMIT, wait_for

from ssod.db.schema import metadata

if TYPE_CHECKING:
    from row_edits import App

ENGINES = ["sqlite", pytest.param("postgresql", marks=pytest.mark.slow)]
PASSWORD = "password-4c1e"
# An envelope with a key id that no server has. Only the master can be sure that this secret does not exist.
UNKNOWN_SIGNATURE = b"\1" * 97
MARKER = "/v1/applications/marker"
Rows = list[tuple[str, dict[str, Any]]]


def _where(key: dict[str, Any]) -> str:
    return " AND ".join(f'"{column}" = :{column}' for column in key) or "1 = 1"


class Sql:
    """Statements in one transaction. Values are copied as the driver reads them, so they need no knowledge of ssod's formats."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    def run(self, statement: str, **values: Any) -> int:
        return self._connection.execute(text(statement), values).rowcount

    def value(self, question: str) -> Any:
        return self._connection.execute(text(question)).scalar_one()

    def select(self, table: str, **key: Any) -> Rows:
        found = self._connection.execute(text(f'SELECT * FROM "{table}" WHERE {_where(key)}'), key)  # noqa: S608  our own names
        return [(table, dict(row)) for row in found.mappings()]

    def insert(self, table: str, **row: Any) -> None:
        columns = ", ".join(f'"{column}"' for column in row)
        self.run(f'INSERT INTO "{table}" ({columns}) VALUES ({", ".join(f":{column}" for column in row)})', **row)  # noqa: S608

    def update(self, table: str, key: dict[str, Any], /, **new: Any) -> None:
        changes = ", ".join(f'"{column}" = :new_{column}' for column in new)
        values = key | {f"new_{column}": value for column, value in new.items()}
        assert self.run(f'UPDATE "{table}" SET {changes} WHERE {_where(key)}', **values), (table, key)  # noqa: S608

    def delete(self, table: str, **key: Any) -> None:
        assert self.run(f'DELETE FROM "{table}" WHERE {_where(key)}', **key), (table, key)  # noqa: S608

    def put_back(self, rows: Rows) -> None:
        """Insert the rows, or overwrite those with the same primary key."""
        assert rows
        for table, row in rows:
            key = {column: row[column] for column in PRIMARY_KEYS[table]}
            if self.select(table, **key):
                self.update(table, key, **row)
            else:
                self.insert(table, **row)


PRIMARY_KEYS = {table.name: table.primary_key.columns.keys() for table in metadata.sorted_tables}


class Scene:
    """The master m1 and the plain server s1."""

    def __init__(self, fleet: Fleet) -> None:
        self.fleet = fleet
        self.m1, self.s1 = fleet.servers
        self.applications: list[App] = []
        # The new names of callers.
        self.renamed: dict[str, str] = {}
        self._numbers = itertools.count()
        self.files_of = cache(lambda name: Program(self.m1, name).files)
        self.m1.ok("PUT", MARKER, {"enabled": True, "users": [OWN_GROUP], "fields": FIELDS})
        self.settle()

    def name(self, prefix: str) -> str:
        return f"{prefix}{next(self._numbers)}"

    def call(self, server: Server, caller: str, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        """A request with a certificate for the name `caller`."""
        return server.call(method, path, body, files=self.files_of(self.renamed.get(caller, caller)))

    def rows(self, table: str, **key: Any) -> Rows:
        with sql(self.fleet.url) as database:
            return database.select(table, **key)

    @contextmanager
    def editing(self) -> Iterator[Sql]:
        """Afterwards, no server answers from a copy of the earlier rows."""
        with sql(self.fleet.url) as database:
            yield database
            # A change that a server does not understand makes it read everything again.
            counter = f"PRAGMA user_version = {next(self._numbers) * 1_000_000}"
            database.run(counter if self.fleet.url.startswith(SQLITE) else "NOTIFY ssod, 'everything'")
        self.settle()

    def settle(self) -> None:
        """Wait until all running servers have applied all changes so far: they apply changes in order, and this makes one more for
        their copy of the rights, and one for their cache of values.
        """
        field = self.name("field")
        self.m1.ok(
            "PUT", MARKER, {"users": [OWN_GROUP], "fields": [*FIELDS, {"name": field, "masked": True}], "data_loss": "accept"}
        )
        self.m1.ok("PUT", f"{MARKER}/config/in", {"properties": {"host": field}})
        for server in self.fleet.servers:
            wait_for(partial(_knows_marker, server, field), f"{server.name} knows {field}")
            server.ok("POST", "/v1/refresh", {})

    def decide(self, choice: str) -> None:
        """End the holds that the edits have caused."""
        self.m1.ok("POST", "/v1/master/repair", {"newer_rows": choice})
        self.settle()

    def show_everywhere(self, read: Callable[[Server], bool]) -> None:
        for server in self.fleet.servers:
            wait_for(lambda server=server: read(server), f"{server.name} has read the row")

    def restart(self, servers: Sequence[Server] = ()) -> None:
        servers = servers or self.fleet.servers
        for server in servers:
            server.stop(signal.SIGKILL)
        for server in servers:
            server.start(wait=False)
        for server in servers:
            server.wait_until_ready()
        for server in servers:
            wait_for(lambda server=server: server.status()["can_encrypt"], f"{server.name} can encrypt")


def _knows_marker(server: Server, field: str) -> bool:
    grant = {"config": "in", "field": field}
    has_field = server.call("PUT", f"{MARKER}/unit-credentials/marker.service/id?dry_run=true", grant)[0] == 200
    status, config = server.call("GET", f"{MARKER}/config/in")
    return has_field and (status != 200 or config["properties"] == {"host": field})  # SSO may be disabled


def reported_rows(server: Server) -> dict[str, str]:
    """The cause for each row that the audit log reports."""
    server.status()
    return {line["subject"]: line["outcome"] for line in audit_lines(server, "reject row")}


def wait_for_report(server: Server, row: str) -> str:
    """The cause for a row that the server still uses. Only its next check reports such a row."""
    return wait_for(lambda: reported_rows(server).get(row), f"{server.name} reports {row}")


@contextmanager
def sql(url: str) -> Iterator[Sql]:
    engine = create_engine(url, poolclass=NullPool, connect_args={"timeout": LIMIT} if url.startswith(SQLITE) else {})
    with engine.begin() as connection:
        if engine.dialect.name == "postgresql":
            connection.connection.driver_connection.adapters.register_loader("json", TextLoader)
        yield Sql(connection)


@contextmanager
def running_scene(request: pytest.FixtureRequest, root: Path, authority: Authority, engine: str) -> Iterator[Scene]:
    url = request.getfixturevalue("postgres").url() if engine == "postgresql" else f"sqlite:///{root}/sso.db"
    create_schema(url)
    fleet = Fleet(root, authority, url)
    fleet.add("m1", "s1")
    try:
        fleet.make_ready()
        yield Scene(fleet)
    finally:
        fleet.stop()


def rotate(scene: Scene) -> None:
    """Switch to a new secret, and re-encrypt all values. Servers that are enrolled but do not run are left out."""
    m1, running = scene.m1, [server.name for server in scene.fleet.servers]
    m1.ok("POST", "/v1/secret/rotation/prepare", {})
    back_up(m1)
    without = [each["name"] for each in m1.ok("GET", "/v1/servers")["servers"] if each["signed"] and each["name"] not in running]
    m1.ok("POST", "/v1/secret/rotation/switch", {"without": without})
    last = None
    while last := m1.ok("POST", "/v1/secret/rotation/renew", {"after": last})["last"]:
        pass
    new = m1.status()["key_id"]
    wait_for(lambda: all(server.status()["key_id"] == new for server in scene.fleet.servers), "every server uses the new secret")


def database_name(url: str) -> str:
    return url.partition("@/")[2].partition("?")[0]


def copy_sqlite(source: str | Path, target: str | Path) -> None:
    with closing(sqlite3.connect(source, timeout=LIMIT)) as old, closing(sqlite3.connect(target, timeout=LIMIT)) as new:
        old.backup(new)


def copy_database(request: pytest.FixtureRequest, url: str, directory: Path) -> str:
    """Dump the database to the file `dump`, and return the URL of a copy."""
    dump = directory / "dump"
    if url.startswith(SQLITE):
        copy_sqlite(url.removeprefix(SQLITE), dump)
        return f"{SQLITE}{dump}"
    postgres: Postgres = request.getfixturevalue("postgres")
    postgres.dump(database_name(url), dump)
    return postgres.restored(dump)


def put_database_back(request: pytest.FixtureRequest, url: str, directory: Path) -> None:
    """Restore the dump of `copy_database` while the servers run."""
    if url.startswith(SQLITE):
        copy_sqlite(directory / "dump", url.removeprefix(SQLITE))
    else:
        request.getfixturevalue("postgres").put_back(database_name(url), directory / "dump")
