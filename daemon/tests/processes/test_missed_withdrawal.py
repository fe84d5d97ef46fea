"""A server was off while a right was withdrawn. It starts with a database from before that, and the master's host is dead."""

from __future__ import annotations

import select
import socket
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import pytest
from cryptography import x509
from postgres import Postgres
from servers import FIELDS, OWN_GROUP, OWN_USER, Fleet, Server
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


def database_name(url: str) -> str:
    return url.partition("@/")[2].partition("?")[0]


def revoke(server: Server, name: str, certificate: Path) -> None:
    key = public_key_hash(x509.load_pem_x509_certificate(certificate.read_bytes()))
    server.ok("PUT", f"/v1/revocations/{key}", {"name": name, "serial": "1", "expires_at": "2100-01-01T00:00:00Z"})


def wait_for_decision(server: Server, path: str, files: tuple[Path, Path] | None = None) -> int:
    """The first status that is not 503."""
    return wait_for(lambda: (status := server.call("GET", path, files=files)[0]) != 503 and status, f"{server.name} has the rights")


@pytest.fixture
def site(fleet: Callable[..., Fleet], postgres: Postgres, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Site]:
    url = postgres.url()
    m1, m2, s1 = fleet("m1", "m2", "s1", url=url).servers
    database, user = database_name(url), m1.authority.issue(tmp_path, "program")
    m2.ok("PUT", APPLICATION, {"enabled": True, "users": ["certificate:program"], "fields": FIELDS})
    m2.ok("PUT", CONFIG, {"properties": {"password": "secret"}})
    assert m2.call("GET", f"{CONFIG}?reveal=true", files=user)[0] == 200
    m2.wait_for_copy_of_a_value()
    m2.stop()
    postgres.dump(database, tmp_path / "dump")
    if getattr(request, "param", "user") == "user":
        s1.ok("PUT", APPLICATION, {"enabled": True, "users": ["user:another"], "fields": FIELDS})
    else:
        revoke(s1, "program", user[0])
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
    assert wait_for_decision(site.standby, f"{CONFIG}?reveal=true", site.former_user) == 403


def test_server_without_a_copy_serves_if_nobody_answers_and_keeps_asking(site: Site) -> None:
    site.standby.config.write_text(f"{site.standby.config.read_text()}[offline]\nmax_age = 0\n")
    site.witness.stop()
    site.standby.start()
    assert site.read_as_former_user() == 200
    site.witness.config.write_text(f"{site.witness.config.read_text()}[offline]\nmax_age = 0\n")
    site.witness.start()
    wait_for(lambda: site.read_as_former_user() == 403, "the standby has learnt of the withdrawal")


def test_stored_administrator_is_told_to_try_again_while_the_server_waits(fleet: Callable[..., Fleet]) -> None:
    m1, m2 = fleet("m1", "m2").servers
    m1.ok("PUT", "/v1/roles/sso_administrator", {"members": [OWN_USER]})
    m2.stop()
    m1.stop()
    m2.configure("access", 'sso_administrators = ["user:another"]')
    with socket.create_server(("127.0.0.1", m1.port)):
        assert wait_for_decision(m2.start(), "/v1/roles") == 200


def test_plain_server_refuses_the_first_request_of_a_revoked_administrator(
    fleet: Callable[..., Fleet], postgres: Postgres, tmp_path: Path
) -> None:
    url, administrators = postgres.url(), f'sso_administrators = ["{OWN_GROUP}", "certificate:former"]'
    m1, m2, s1 = fleet("m1", "m2", "s1", url=url, prepare=lambda each: each.configure("access", administrators)).servers
    former = m1.authority.issue(tmp_path, "former")
    assert s1.call("GET", "/v1/roles", files=former)[0] == 200
    s1.stop()
    postgres.dump(database_name(url), tmp_path / "dump")
    revoke(m2, "former", former[0])
    m1.stop()
    postgres.put_back(database_name(url), tmp_path / "dump")
    with socket.create_server(("127.0.0.1", m1.port)):
        assert wait_for_decision(s1.start(), "/v1/roles", former) == 403


def test_starting_standby_gives_no_keyring_to_a_removed_one(
    fleet: Callable[..., Fleet], postgres: Postgres, tmp_path: Path
) -> None:
    url = postgres.url()
    m1, m2, m3, s1 = fleet("m1", "m2", "m3", "s1", url=url).servers
    pull = {"digest": "", "held_key_ids": [], "wants_secrets": True, "call_back": False}
    wait_for(lambda: m2.call("POST", "/v1/peer/ledger", pull, files=m3.files)[1].get("keyring"), "m2 knows m3")
    m2.stop()
    m3.stop()
    postgres.dump(database_name(url), tmp_path / "dump")
    s1.ok("DELETE", "/v1/servers/m3")
    m1.stop()
    postgres.put_back(database_name(url), tmp_path / "dump")

    def is_refused() -> bool:
        status, answer = m2.call("POST", "/v1/peer/ledger", pull, files=m3.files)
        assert not answer.get("keyring")
        return status == 403

    with socket.create_server(("127.0.0.1", m1.port)):
        m2.start()
        wait_for(is_refused, "m2 has learnt of the removal")


def test_standby_that_the_restored_database_lacks_refuses_the_former_user(
    fleet: Callable[..., Fleet], postgres: Postgres, tmp_path: Path
) -> None:
    url = postgres.url()
    servers = fleet("m1", url=url)
    m1, user = servers["m1"], servers.authority.issue(tmp_path, "program")
    m1.ok("PUT", APPLICATION, {"enabled": True, "users": ["certificate:program"], "fields": FIELDS})
    m1.ok("PUT", CONFIG, {"properties": {"password": "secret"}})
    postgres.dump(database_name(url), tmp_path / "dump")
    servers.add("m2")
    m2 = servers["m2"].start()
    m2.enrol(through=m1)
    m2.wait_for_copy_of_a_value()
    m2.stop()
    m1.ok("PUT", APPLICATION, {"enabled": True, "users": ["user:another"], "fields": FIELDS})
    postgres.put_back(database_name(url), tmp_path / "dump")
    wait_for(lambda: m1.call("GET", "/v1/peer/keyring", files=m2.files)[0] == 403, "m2 is no longer enrolled")
    m2.start_until_ready()
    assert m2.call("GET", f"{CONFIG}?reveal=true", files=user)[0] == 403
    assert m2.ok("GET", f"{CONFIG}?reveal=true")["properties"] == {"password": "secret"}
