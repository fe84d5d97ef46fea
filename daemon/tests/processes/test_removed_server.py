"""The certificate of a removed server is refused at once and everywhere: for servers, for clients, and on open connections."""

from __future__ import annotations

import hashlib
import http.client
import json
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from databases import create_schema
from pki import Authority
from postgres import Postgres
from servers import IDENTITY, Fleet, Server
from waiting import NOTIFIED, wait_for

PROPAGATION_SECONDS = 1.0
CONFIG = "/v1/applications/app/config/db"


@pytest.fixture
def fleet(tmp_path: Path, authority: Authority, postgres: Postgres) -> Iterator[Fleet]:
    """The master, a standby and two plain servers on PostgreSQL, which notify each other of changes."""
    url = postgres.url()
    create_schema(url)
    made = Fleet(tmp_path, authority, url)
    made.add("m1", "m2", "s1", "s2", administrators=["certificate:s2", "certificate:boss"])
    try:
        made.make_ready()
        yield made
    finally:
        made.stop()


def key_fingerprint(certificate: x509.Certificate) -> str:
    return hashlib.sha256(certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest()


def processes(servers: list[Server]) -> list[int]:
    return [server.process.pid for server in servers if server.process is not None and server.process.poll() is None]


def send_request(connection: http.client.HTTPConnection, path: str = "/v1/health") -> tuple[int, str]:
    connection.request("GET", path)
    response = connection.getresponse()
    return response.status, str(json.loads(response.read()).get("type", ""))


def refused(server: Server, files: Any, path: str = "/v1/health") -> bool:
    status, document = server.call("GET", path, files=files)
    return status == 403 and str(document["type"]).endswith(":certificate-revoked")


def test_a_removed_server_is_refused_everywhere_within_a_second(fleet: Fleet) -> None:
    """All other servers refuse every request, on new and on open connections. The removed server itself also reports its
    removal.
    """
    m1, others, s2 = fleet["m1"], [fleet["m1"], fleet["m2"], fleet["s1"]], fleet["s2"]
    before = processes(others)
    held = [server.connection(s2.files) for server in others]
    assert [send_request(connection)[0] for connection in held] == [200] * 3
    assert m1.call("GET", "/v1/peer/keyring", files=s2.files)[0] == 200
    (revocation,) = m1.ok("DELETE", "/v1/servers/s2")["revoked"]
    assert (revocation["name"], revocation["key"]) == ("s2", s2.status()["certificate"]["key"])
    serial = x509.load_pem_x509_certificate(s2.files[0].read_bytes()).serial_number
    assert revocation["serial"] == f"{serial:x}"
    for server in others:
        wait_for(lambda server=server: refused(server, s2.files), f"{server.name} refuses s2", NOTIFIED, target=PROPAGATION_SECONDS)
        assert refused(server, s2.files, "/v1/peer/keyring")
        assert refused(server, s2.files, "/v1/servers"), "the role that its certificate has counts no more"
        assert server.ok("GET", "/v1/revocations")["revocations"] == [revocation]
    for connection in held:
        with pytest.raises((http.client.HTTPException, ConnectionError)):
            send_request(connection)
    wait_for(lambda: s2.status()["certificate"]["revoked"], "s2 knows", NOTIFIED, target=PROPAGATION_SECONDS)
    assert s2.status()["sentence"].startswith("REMOVED: this server's certificate has been revoked since 2")
    assert [server.name for server in (*others, s2) if server.status()["removed"]] == ["s2"]
    assert "ssod_certificate_revoked 1.0" in s2.exchange("GET", "/metrics")[1].decode()
    # The other servers do not answer it, and so it does not consider itself able to encrypt.
    wait_for(lambda: not s2.status()["can_encrypt"], "s2 is detached", target=5)
    assert processes(others) == before
    assert all(server.status()["can_encrypt"] for server in others)


def served_by(server: Server, ciphertext: str) -> list[int]:
    """The status of a read of a value, of a decryption, and of a backup of the secret."""
    requests = [
        ("GET", f"{CONFIG}?reveal=true", None),
        ("POST", "/v1/decrypt", {"application": "app", "context": "context", "ciphertext": ciphertext}),
        ("POST", "/v1/secret/backup", {"recipients": [str(IDENTITY.to_public())]}),
    ]
    return [server.call(*each)[0] for each in requests]


@pytest.mark.parametrize("has_new_key", [False, True])
def test_removed_standby_gives_no_value_also_after_a_restart(fleet: Fleet, has_new_key: bool) -> None:
    """With `has_new_key`, its certificate is renewed afterwards, so that no revocation names its key."""
    m1, m2 = fleet["m1"], fleet["m2"]
    m1.ok("PUT", CONFIG, {"properties": {"password": "p"}})
    ciphertext = m1.encrypt(b"text")
    assert served_by(m2, ciphertext) == [200] * 3
    m1.ok("DELETE", "/v1/servers/m2")
    wait_for(lambda: m2.status()["removed"], "m2 knows of its removal")
    assert served_by(m2, ciphertext) == [503] * 3
    m2.stop()
    if has_new_key:
        fleet.authority.issue(m2.root, "m2")
    m2.start_until_ready()
    assert (served_by(m2, ciphertext), m2.status()["can_decrypt"]) == ([503] * 3, False)
    assert "m2 was removed" in m2.refused("GET", f"{CONFIG}?reveal=true")["detail"]


def test_server_without_the_database_learns_of_its_removal_from_the_others_and_keeps_it(fleet: Fleet, postgres: Postgres) -> None:
    m1, m2 = fleet["m1"], fleet["m2"]
    m1.ok("PUT", CONFIG, {"properties": {"password": "p"}})
    ciphertext = m1.encrypt(b"text")
    m2.wait_for_copy_of_a_value()
    m2.stop()
    (revocation,) = m1.ok("DELETE", "/v1/servers/m2")["revoked"]
    with_database = m2.config.read_text()
    m2.config.write_text(with_database.replace(f"host={postgres.directory}", f"host={m2.root}"))
    m2.start()
    wait_for(lambda: m2.status()["removed"], "m2 knows of its removal")
    assert served_by(m2, ciphertext) == [503] * 3
    fleet.stop()
    assert m2.start().status()["removed"]

    m2.stop()
    m1.start_until_ready().ok("DELETE", f"/v1/revocations/{revocation['key']}")
    m2.enrol(through=m1)
    m2.config.write_text(with_database)
    m2.start()
    wait_for(lambda: served_by(m2, ciphertext) == [200] * 3, "m2 serves again after the removal was undone")


def test_status_says_if_the_backup_is_on_a_removed_server(fleet: Fleet) -> None:
    m1 = fleet["m1"]
    backup = m1.ok("POST", "/v1/secret/backup", {"recipients": [str(IDENTITY.to_public())]})["backup"]
    m1.ok("POST", "/v1/secret/backup/verify", {"backup": backup, "identity": str(IDENTITY), "place": "m2:/backup.age"})
    assert m1.ok("GET", "/v1/status")["environment"]["backup_place"] == "m2:/backup.age"
    m1.ok("DELETE", "/v1/servers/m2")
    assert "m2 was removed since" in m1.ok("GET", "/v1/status")["environment"]["backup_place"]


def test_server_that_was_removed_while_off_is_refused_when_it_starts(fleet: Fleet) -> None:
    """The server was off when it was removed. When it comes back, it learns of its removal."""
    m1, m2, s2 = fleet["m1"], fleet["m2"], fleet["s2"]
    s2.stop()
    m1.ok("DELETE", "/v1/servers/s2")
    s2.start()
    wait_for(lambda: s2.status()["sentence"].startswith("REMOVED"), "s2 says so", target=10)
    assert s2.status()["removed"]
    assert s2.status()["key_id"] is None, "it was given no keyring"
    assert refused(m2, s2.files)


def test_server_with_a_new_key_can_replace_a_removed_one(fleet: Fleet, tmp_path: Path) -> None:
    m1, s2 = fleet["m1"], fleet["s2"]
    old = tuple(file.rename(tmp_path / f"old-{file.name}") for file in s2.files)
    m1.ok("DELETE", "/v1/servers/s2")
    s2.stop()
    fleet.authority.issue(s2.root, "s2")
    s2.start()
    s2.enrol(through=m1)
    wait_for(lambda: s2.status()["can_encrypt"], "the new s2 is attached", target=5)
    assert s2.status()["sentence"].startswith("attached")
    assert m1.call("GET", "/v1/health", files=s2.files)[0] == 200
    assert refused(m1, old)


def test_revoked_certificates_stay_refused_without_the_database(fleet: Fleet, postgres: Postgres) -> None:
    """A server that starts without the database has the revocations in its ledger."""
    m1, m2, s1, s2 = (fleet[name] for name in ("m1", "m2", "s1", "s2"))
    boss = fleet.authority.issue(fleet.root, "boss")
    m1.ok("DELETE", "/v1/servers/s2")
    wait_for(lambda: refused(s1, s2.files), "s1 refuses s2", NOTIFIED, target=PROPAGATION_SECONDS)
    assert m2.call("GET", "/v1/revocations", files=boss)[0] == 200
    wait_for(lambda: m2.ok("GET", "/v1/status")["local_copy"]["works"], "m2 has its local copy")
    postgres.stop()
    try:
        assert refused(s1, s2.files)
        m2.stop()
        m2.start()
        wait_for(lambda: m2.call("GET", "/v1/revocations", files=boss)[0] == 200, "m2 serves from its local copy")
        assert refused(m2, s2.files)
    finally:
        postgres.start()
    wait_for(lambda: m2.ok("GET", "/v1/status")["database"]["reachable"], "m2 has read the database")
    assert refused(m2, s2.files)


def test_revocation_of_a_program_certificate_can_be_undone(fleet: Fleet) -> None:
    m1, s1 = fleet["m1"], fleet["s1"]
    boss = fleet.authority.issue(fleet.root, "boss")
    shown = x509.load_pem_x509_certificate(boss[0].read_bytes())
    key = key_fingerprint(shown)
    body = {"name": "boss", "serial": f"{shown.serial_number:x}", "expires_at": f"{shown.not_valid_after_utc:%Y-%m-%dT%H:%M:%SZ}"}
    m1.ok("PUT", f"/v1/revocations/{key}", body)
    wait_for(lambda: refused(s1, boss), "s1 refuses it", NOTIFIED, target=PROPAGATION_SECONDS)
    s1.ok("DELETE", f"/v1/revocations/{key}")
    wait_for(lambda: m1.call("GET", "/v1/servers", files=boss)[0] == 200, "m1 lets it in", NOTIFIED, target=PROPAGATION_SECONDS)
    assert s1.refused("DELETE", f"/v1/revocations/{key}")["type"] == "revocation-not-found"
    own = m1.status()["certificate"]["key"]
    assert m1.refused("PUT", f"/v1/revocations/{own}", body)["type"] == "last-certificate"
    assert m1.refused("PUT", f"/v1/revocations/{'g' * 64}", body)["type"] == "invalid-value"


def test_revocation_of_an_expired_certificate_locks_out_a_later_one_with_its_key(fleet: Fleet) -> None:
    m1, s1 = fleet["m1"], fleet["s1"]
    boss = fleet.authority.issue(fleet.root, "boss", days=3000)
    key = key_fingerprint(x509.load_pem_x509_certificate(boss[0].read_bytes()))
    assert s1.call("GET", "/v1/servers", files=boss)[0] == 200
    m1.ok("PUT", f"/v1/revocations/{key}", {"name": "boss", "serial": "1f", "expires_at": "2020-01-01T00:00:00Z"})
    m1.ok("DELETE", "/v1/servers/s2")  # this also deletes the rows of expired certificates
    for server in (m1, s1):
        server.stop()
        (server.root / "ledger.json").unlink()
    for server in (m1, s1):
        server.start()
        wait_for(lambda server=server: refused(server, boss), f"{server.name} refuses it")


def test_servers_reject_a_master_with_a_revoked_certificate(fleet: Fleet) -> None:
    """A removed standby uses the master's address and has a certificate with the master's name. No server accepts a keyring from
    it.
    """
    m1, s1 = fleet["m1"], fleet["s1"]
    stolen = m1.files
    renewed = fleet.authority.issue(fleet.root, "m1")
    key = key_fingerprint(x509.load_pem_x509_certificate(stolen[0].read_bytes()))
    # The master now uses another key, and its previous one is revoked.
    old = [file.read_bytes() for file in stolen]
    for file, new in zip(stolen, renewed, strict=True):
        file.write_bytes(new.read_bytes())
    m1.send(1)
    wait_for(lambda: m1.status()["certificate"]["key"] != key, "m1 shows its new certificate", target=5)
    body = {"name": "m1", "serial": "1", "expires_at": "2100-01-01T00:00:00Z"}
    wait_for(lambda: m1.call("PUT", f"/v1/revocations/{key}", body)[0] == 200, "the old one is revoked", target=5)
    wait_for(lambda: s1.status()["can_encrypt"], "s1 believes the new one", target=5)
    # Now the thief uses the master's address.
    for file, content in zip(stolen, old, strict=True):
        file.write_bytes(content)
    m1.stop(signal.SIGKILL)  # otherwise s1 would keep its connection. After an orderly stop, it would also encrypt for 10 s
    m1.start()
    wait_for(lambda: "not trusted" in s1.ok("POST", "/v1/refresh", {})["server"]["sentence"], "s1 does not believe it", target=10)
    assert not s1.status()["can_encrypt"]
