"""A standby was off while a right was withdrawn. It starts with a database from before that, and the master's host is dead."""

from __future__ import annotations

import select
import socket
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
from cryptography import x509
from postgres import Postgres
from servers import FIELDS, Fleet, Server
from waiting import LIMIT, wait_for

from ssod.core.crypto.x509 import public_key_hash

APPLICATION = "/v1/applications/app"
CONFIG = f"{APPLICATION}/config/db"


class Site(NamedTuple):
    standby: Server
    witness: Server
    database: str
    former_user: tuple[Path, Path]
    master_socket: socket.socket

    def read_as_former_user(self) -> int:
        return self.standby.call("GET", f"{CONFIG}?reveal=true", files=self.former_user)[0]


def close_database(postgres: Postgres, name: str) -> None:
    postgres.execute(f"ALTER DATABASE {name} ALLOW_CONNECTIONS false")
    postgres.execute(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{name}'")  # noqa: S608  our own name


@pytest.fixture
def site(fleet: Callable[..., Fleet], postgres: Postgres, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Site]:
    url = postgres.url()
    m1, m2, s1 = fleet("m1", "m2", "s1", url=url).servers
    database, user = url.partition("@/")[2].partition("?")[0], m1.authority.issue(tmp_path, "program")
    m2.ok("PUT", APPLICATION, {"enabled": True, "users": ["certificate:program"], "fields": FIELDS})
    m2.ok("PUT", CONFIG, {"properties": {"password": "secret"}})
    assert m2.call("GET", f"{CONFIG}?reveal=true", files=user)[0] == 200
    m2.wait_for_copy_of_a_value()
    m2.stop()
    postgres.dump(database, tmp_path / "dump")
    if getattr(request, "param", "user") == "user":
        s1.ok("PUT", APPLICATION, {"enabled": True, "users": ["user:another"], "fields": FIELDS})
    else:
        key = public_key_hash(x509.load_pem_x509_certificate(user[0].read_bytes()))
        s1.ok("PUT", f"/v1/revocations/{key}", {"name": "program", "serial": "1", "expires_at": "2100-01-01T00:00:00Z"})
    m1.stop()
    postgres.put_back(database, tmp_path / "dump")
    with socket.create_server(("127.0.0.1", m1.port)) as silent:
        yield Site(m2, s1, database, user, silent)


@pytest.mark.parametrize("site", ["user", "certificate"], indirect=True)
def test_first_request_of_the_former_user_is_refused(site: Site) -> None:
    site.standby.start()
    assert site.read_as_former_user() == 403
    assert site.standby.ok("GET", f"{CONFIG}?reveal=true")["properties"] == {"password": "secret"}


def test_server_that_loses_the_database_while_it_waits_is_ready_with_its_copy(site: Site, postgres: Postgres) -> None:
    site.witness.stop()
    site.master_socket.close()  # so the only wait is for the witness
    with socket.create_server(("127.0.0.1", site.witness.port)) as silent:
        site.standby.start()
        assert select.select([silent], [], [], LIMIT)[0]
        close_database(postgres, site.database)
        wait_for(lambda: site.standby.count_starts() == 2, "the standby is ready")
        assert site.standby.ok("GET", f"{CONFIG}?reveal=true")["properties"] == {"password": "secret"}


def test_server_without_a_copy_asks_the_others_when_its_database_arrives(site: Site, postgres: Postgres) -> None:
    site.standby.config.write_text(f"{site.standby.config.read_text()}[offline]\nmax_age = 0\n")
    close_database(postgres, site.database)
    site.standby.start()
    assert site.read_as_former_user() == 503
    postgres.execute(f"ALTER DATABASE {site.database} ALLOW_CONNECTIONS true")
    assert wait_for(lambda: (status := site.read_as_former_user()) != 503 and status, "the database is back") == 403


def test_server_without_a_copy_serves_if_nobody_answers_and_keeps_asking(site: Site) -> None:
    site.standby.config.write_text(f"{site.standby.config.read_text()}[offline]\nmax_age = 0\n")
    site.witness.stop()
    site.standby.start()
    assert site.read_as_former_user() == 200
    site.witness.config.write_text(f"{site.witness.config.read_text()}[offline]\nmax_age = 0\n")
    site.witness.start()
    wait_for(lambda: site.read_as_former_user() == 403, "the standby has learnt of the withdrawal")
