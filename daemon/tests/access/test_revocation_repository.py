"""The known and the revoked certificates in the database."""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from concurrently import run_concurrently

from ssod.access.repository import AccessRepository
from ssod.access.revocation_repository import CertificateRepository
from ssod.db.database import Database
from ssod.db.records import Certificate, Revocation
from ssod.db.servers import ServerRepository
from ssod.errors import InvalidValue, LastCertificateOfServer

NOW = datetime(2026, 1, 2, 3, 4, 5, tzinfo=UTC)
LATER = NOW + timedelta(days=400)
FIRST = Certificate("s1", "a" * 64, "1", LATER)
RENEWED = FIRST._replace(serial="2", expires_at=LATER + timedelta(days=400))
REPLACED = Certificate("s1", "b" * 64, "3", LATER)


class World:
    def __init__(self, database: Database) -> None:
        self.certificates = CertificateRepository(database)
        self.servers = ServerRepository(database)
        self.standing = AccessRepository(database)
        self.servers.enrol("s1", "s1:1", False, NOW)

    def revocations(self) -> list[tuple[str, str]]:
        return [(each.key[0], each.serial) for each in self.standing.read_policy().revoked]


@pytest.fixture
def world(database: Database) -> World:
    return World(database)


def test_removing_a_server_revokes_its_certificates(world: World) -> None:
    """This happens in the same transaction, for all certificates that the server has ever used. The list contains their dates."""
    for certificate in (FIRST, RENEWED, FIRST):
        world.certificates.record(certificate, NOW)
    assert world.revocations() == []
    world.servers.remove("s1", NOW)
    assert world.standing.read_policy().revoked == (Revocation(*FIRST, revoked_at=NOW), Revocation(*RENEWED, revoked_at=NOW))


def test_new_server_may_have_the_name_of_a_removed_one(world: World) -> None:
    """It has another key. If it is removed too, the certificates of both are refused, each from its own date on."""
    world.certificates.record(FIRST, NOW)
    world.servers.remove("s1", NOW)
    world.servers.enrol("s1", "s1:1", False, NOW)
    world.certificates.record(REPLACED, NOW)
    assert world.revocations() == [("a", "1")]
    world.servers.remove("s1", NOW + timedelta(days=1))
    assert [(each.key[0], each.revoked_at) for each in world.standing.read_policy().revoked] == [
        ("a", NOW),
        ("b", NOW + timedelta(days=1)),
    ]


def test_renewed_certificate_is_refused_if_its_key_is_revoked(world: World) -> None:
    world.certificates.record(FIRST, NOW)
    world.servers.remove("s1", NOW)
    world.servers.enrol("s1", "s1:1", False, NOW)
    world.certificates.record(RENEWED, NOW + timedelta(hours=1))
    assert world.revocations() == [("a", "1"), ("a", "2")]


def test_certificates_are_recorded_only_for_enrolled_servers(world: World) -> None:
    world.certificates.record(FIRST._replace(name="stranger"), NOW)
    world.servers.enrol("stranger", "stranger:1", False, NOW)
    world.servers.remove("stranger", NOW)  # this would revoke a recorded certificate
    world.certificates.revoke(Certificate("job", "c" * 64, "9", LATER), NOW)
    assert world.revocations() == [("c", "9")]


def test_revocation_outlasts_its_certificate(world: World) -> None:
    """Another certificate with the same key may be valid for longer."""
    world.certificates.record(FIRST._replace(expires_at=NOW), NOW)
    world.servers.remove("s1", NOW)
    world.servers.enrol("s1", "s1:1", False, NOW)
    world.certificates.record(REPLACED, NOW + timedelta(days=1))
    assert world.revocations() == [("a", "1")]


def test_key_of_a_server_is_revoked_although_its_known_certificates_have_expired(world: World) -> None:
    """The server may have got a later certificate while its ssod was down. One row for the key is enough."""
    world.certificates.record(FIRST._replace(expires_at=NOW), NOW)
    world.certificates.record(RENEWED._replace(expires_at=NOW + timedelta(days=1)), NOW)
    world.servers.remove("s1", NOW + timedelta(days=2))
    assert world.revocations() == [("a", "2")]


def test_certificate_stays_known_when_clock_of_another_server_is_ahead(world: World) -> None:
    """That server deletes expired certificates. By the database's clock, this one is still valid, so PostgreSQL must learn its
    serial number.
    """
    today = datetime.now(UTC)
    world.certificates.record(FIRST._replace(expires_at=today + timedelta(days=1)), today)
    world.certificates.record(RENEWED._replace(expires_at=today + timedelta(days=9)), today)
    world.servers.remove("s1", today + timedelta(days=2))
    assert world.revocations() == [("a", "1"), ("a", "2")]


def test_revoked_certificate_of_a_program_can_be_restored(world: World) -> None:
    job = Certificate("job", "c" * 64, "9", LATER)
    for moment in (NOW, LATER - timedelta(days=1)):
        world.certificates.revoke(job, moment)
    assert world.standing.read_policy().revoked == (Revocation(*job, revoked_at=NOW),)
    world.certificates.cancel_revocation(job.name, job.key, {})
    assert world.revocations() == []


def test_last_certificate_of_an_enrolled_server_cannot_be_revoked(world: World) -> None:
    """Otherwise an enrolled server would be locked out. If it has another certificate, the old one can be revoked."""
    world.certificates.record(FIRST, NOW)
    world.certificates.record(Certificate("s1", "e" * 64, "8", NOW - timedelta(days=1)), NOW)  # an expired one does not help
    with pytest.raises(LastCertificateOfServer, match="s1"):
        world.certificates.revoke(FIRST, NOW)
    with pytest.raises(LastCertificateOfServer, match="s1"):
        world.certificates.revoke(Certificate("another", FIRST.key, "7", LATER), NOW)
    assert world.revocations() == []
    world.certificates.record(REPLACED, NOW)
    world.certificates.revoke(FIRST, NOW)
    assert world.revocations() == [("a", "1")]


def test_certificate_recorded_many_times_at_once_is_stored_once(open_database: Callable[[], Database], world: World) -> None:
    notes = [partial(CertificateRepository(open_database()).record, FIRST, NOW) for _ in range(6)]
    outcomes = run_concurrently(notes)
    assert outcomes == [None] * 6
    world.servers.remove("s1", NOW)
    assert world.revocations() == [("a", "1")]


def test_new_key_of_a_client_revokes_only_its_own_earlier_keys(world: World) -> None:
    old, renewed, new = (each._replace(name="web1") for each in (FIRST, RENEWED, REPLACED))
    for certificate in (old, renewed, Certificate("web2", "c" * 64, "4", LATER)):
        world.certificates.replace_client_key(certificate, NOW)
    assert world.revocations() == []
    for _repeated in range(2):
        world.certificates.replace_client_key(new, NOW)
    assert world.revocations() == [("a", "1"), ("a", "2")]
    assert world.certificates.list_client_certificates("web1") == [new]


def test_enrolled_server_is_no_client(world: World) -> None:
    world.certificates.record(FIRST, NOW)
    with pytest.raises(InvalidValue, match="s1 is an enrolled server"):
        world.certificates.replace_client_key(REPLACED, NOW)
    with pytest.raises(InvalidValue, match="s1 is an enrolled server"):
        world.certificates.list_client_certificates("s1")
    assert world.revocations() == []
