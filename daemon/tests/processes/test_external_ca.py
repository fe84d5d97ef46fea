"""Servers and programs with certificates from a company's issuing CA, and with different file layouts on each host."""

from __future__ import annotations

import signal
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

import pytest
from cryptography import x509
from databases import create_schema
from external_ca import IssuedCertificate, issue, issue_for_name, write
from pki import Authority
from servers import Fleet, Server
from waiting import wait_for

from ssod.core.crypto.x509 import public_key_hash

ROOT = issue("Corp Root", ca=True)
ISSUING = issue("Corp Issuing CA", ROOT, ca=True)
# The additional certificates in server.pem, and the content of ca.pem.
LAYOUTS = {"m1": ([ISSUING], [ROOT]), "m2": ([], [ROOT, ISSUING]), "s1": ([ISSUING], [ISSUING])}


def install(
    server: Server, own: IssuedCertificate, sent: Sequence[IssuedCertificate], trusted: Sequence[IssuedCertificate]
) -> None:
    for old, new in zip(server.files, write(server.root / "company", own, sent), strict=True):
        new.replace(old)
    server.ca.write_bytes(b"".join(each.pem for each in trusted))


@pytest.fixture
def fleet(tmp_path: Path, authority: Authority) -> Iterator[Fleet]:
    url = f"sqlite:///{tmp_path}/sso.db"
    create_schema(url)
    made = Fleet(tmp_path, authority, url)
    made.add("m1", "m2", "s1", refresh=1)
    for server in made.servers:
        names = [x509.DNSName(f"{server.name}.corp.example"), x509.DNSName(server.name.upper())]
        install(server, issue(server.name, ISSUING, names=names), *LAYOUTS[server.name])
        with (tmp_path / "server-keys").open("a") as keys:
            keys.write(f"{public_key_hash(x509.load_pem_x509_certificate(server.files[0].read_bytes()))} {server.name}\n")
        files = f'certificate = "{server.files[0]}"\nkey = "{server.files[1]}"\nca = "{server.ca}"'
        server.configure("tls", f'{files}\nserver_keys = "{keys.name}"')
    try:
        made.make_ready()
        yield made
    finally:
        made.stop()


def test_servers_and_programs_work_with_an_issuing_ca(fleet: Fleet, tmp_path: Path) -> None:
    """The keyring reaches all servers, each standby can take over, and revoked certificates are refused everywhere."""
    m1, m2, s1 = fleet.servers
    assert [server.status()["unfit"] for server in (m1, m2)] == [[], []]
    m2.ok("POST", "/v1/master/activate", {})
    for server in fleet.servers:
        wait_for(lambda server=server: server.status()["master"] == "m2" and server.status()["can_encrypt"], "it follows m2")
    program = write(tmp_path / "program", issue_for_name("job", ISSUING), [ISSUING])
    asked: Callable[[Server], int] = lambda server: server.call("GET", "/v1/health", files=program)[0]  # noqa: E731
    # The program uses the CA file of m1, which contains only the root.
    assert m1.exchange("GET", "/v1/health", files=program)[0].status == 200
    assert m2.exchange("GET", "/v1/health", files=program, ca=m1.ca)[0].status == 200
    revoked = m2.ok("DELETE", "/v1/servers/s1")["revoked"]
    assert [each["key"] for each in revoked] == [s1.status()["certificate"]["key"]]
    for server in (m1, m2):
        wait_for(lambda server=server: server.call("GET", "/v1/health", files=s1.files)[0] == 403, f"{server.name} refuses s1")
        assert asked(server) == 200


def test_ca_that_expires_before_its_certificates_is_reported(fleet: Fleet) -> None:
    """The health sentence, the status and the metrics name the CA. A server whose CA has expired cannot be the master."""
    m1 = fleet["m1"]

    def renew(days: float) -> str:
        root = issue("Corp Root 2", ca=True, days=days)
        install(m1, issue_for_name("m1", root), [], [root])
        m1.send(signal.SIGHUP)
        wait_for(lambda: m1.status()["certificate"]["issuer"] in m1.status()["certificate"]["authorities"], "it has an issuer")
        wait_for(lambda: "Corp Root 2" in str(m1.status()["certificate"]["expiring_authority"]), "it is read")
        return str(m1.status()["sentence"])

    assert "the CA Corp Root 2 of its certificate expires in 2 days" in renew(2.5)
    assert m1.status()["certificate"]["days_left"] == 2
    metrics = m1.exchange("GET", "/metrics")[1].decode()
    assert "\nssod_certificate_days_left 2.0\n" in metrics
    assert '\nssod_certificate_info{expiring_authority="Corp Root 2"} 1.0\n' in metrics
    assert "the CA Corp Root 2 of its certificate HAS EXPIRED" in renew(-1)
    assert "the CA Corp Root 2 of its certificate expired at" in m1.status()["unfit"][0]
