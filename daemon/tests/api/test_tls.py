"""Certificates of a company's PKI: which ones servers accept, the errors for all others, and the reported expiry date."""

from __future__ import annotations

import asyncio
import re
import ssl
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ed25519, rsa
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, PrivateFormat
from external_ca import CLIENT, SERVER, IssuedCertificate, issue, issue_for_name, write

from ssod.common.ports import PeerFailed
from ssod.config import TlsConfig
from ssod.db.records import ServerRecord
from ssod.errors import ConfigurationRefused
from ssod.node.peer_client import PeerClient
from ssod.system.tls import (
    create_client_tls_context,
    create_server_tls_context,
    find_tls_client_problem,
    find_tls_server_problem,
    read_tls_identity,
)

ROOT = issue("Corp Root", ca=True)
ISSUING = issue("Corp Issuing CA", ROOT, ca=True)
Install = Callable[..., TlsConfig]


@pytest.fixture
def install(tmp_path: Path) -> Install:
    """Writes the files of one server."""

    def install(own: IssuedCertificate, sent: Sequence[IssuedCertificate], authorities: Sequence[IssuedCertificate]) -> TlsConfig:
        directory = tmp_path / str(len(list(tmp_path.iterdir())))
        certificate, key = write(directory, own, sent)
        ca = directory / "ca.pem"
        ca.write_bytes(b"".join(each.pem for each in authorities))
        return TlsConfig(str(certificate), str(key), str(ca))

    return install


def handshake(client_files: TlsConfig, server_files: TlsConfig, name: str) -> None:
    """Raises ssl.SSLError if one side refuses the other."""
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = create_client_tls_context(client_files).wrap_bio(to_client, to_server, server_hostname=name)
    server = create_server_tls_context(server_files).wrap_bio(to_server, to_client, server_side=True)
    for side in (client, server, client, server):
        with suppress(ssl.SSLWantReadError):
            side.do_handshake()


# The additional certificates in server.pem, and the content of ca.pem.
LAYOUTS = {
    "chain sent, root trusted": ([ISSUING], [ROOT]),
    "chain and root sent, root trusted": ([ISSUING, ROOT], [ROOT]),
    "both trusted": ([], [ROOT, ISSUING]),
    "both trusted, and both sent": ([ISSUING, ROOT], [ISSUING, ROOT]),
    "only the issuing CA trusted": ([], [ISSUING]),
    "several roots": ([ISSUING], [issue("Another Root", ca=True), ROOT]),
}


@pytest.mark.parametrize("layout", LAYOUTS)
def test_certificate_from_an_intermediate_ca_is_accepted(install: Install, layout: str) -> None:
    """It does not matter which file contains which CA. The status names the CA in ca.pem that confirms the certificate."""
    sent, trusted = LAYOUTS[layout]
    files = install(issue_for_name("m1", ISSUING), sent, trusted)
    assert find_tls_server_problem(files, "m1") is None
    shown = read_tls_identity(files)
    assert shown.issuer in shown.authorities
    assert len(shown.authorities) == len(trusted)


@pytest.mark.parametrize("one", LAYOUTS)
@pytest.mark.parametrize("other", LAYOUTS)
def test_servers_with_different_file_layouts_accept_each_other(install: Install, one: str, other: str) -> None:
    first, second = install(issue_for_name("m1", ISSUING), *LAYOUTS[one]), install(issue_for_name("m2", ISSUING), *LAYOUTS[other])
    handshake(first, second, "m2")


def test_expiry_of_a_cross_signed_ca_depends_on_the_trusted_root(install: Install) -> None:
    """An old root, which expires soon, has also signed the key of the new root."""
    old, new = issue("Old Root", ca=True, days=6), issue("New Root", ca=True, days=4000)
    crossed = issue("New Root", old, ca=True, key=new.key, days=5)
    own = issue_for_name("m1", new)
    for sent, trusted, authority in (([crossed], [old], "New Root"), ([crossed], [new], None), ([crossed], [old, new], None)):
        files = install(own, sent, trusted)
        assert find_tls_server_problem(files, "m1") is None
        handshake(files, files, "m1")
        assert read_tls_identity(files).expiry.ca_name == authority


@pytest.mark.parametrize(
    ("root_days", "issuing_days", "own_days", "authority"),
    [(400, 300, 200, None), (400, 3, 200, "Corp Issuing CA"), (3, 300, 200, "Corp Root"), (200.5, 300, 200, None)],
)
def test_earliest_expiry_in_the_certificate_chain_is_reported(
    install: Install, root_days: float, issuing_days: float, own_days: float, authority: str | None
) -> None:
    root = issue("Corp Root", ca=True, days=root_days)
    issuing = issue("Corp Issuing CA", root, ca=True, days=issuing_days)
    files = install(issue_for_name("m1", issuing, days=own_days), [issuing], [root])
    shown = read_tls_identity(files)
    expected = datetime.now(UTC) + timedelta(days=min(root_days, issuing_days, own_days))
    assert abs(shown.expiry.at - expected) < timedelta(minutes=5)
    assert shown.expiry.ca_name == authority
    # Revocations are stored until this time.
    assert abs(shown.expires_at - datetime.now(UTC) - timedelta(days=own_days)) < timedelta(minutes=5)


def test_ca_is_reported_if_its_certificates_expire_at_the_same_time(install: Install) -> None:
    """No certificate of the environment's CA is valid for longer than the CA. So the CA must be replaced first."""
    root = issue("Production CA", ca=True, days=20)
    files = install(issue_for_name("m1", root, ends=root.certificate.not_valid_after_utc), [], [root])
    assert read_tls_identity(files).expiry.ca_name == "Production CA"


def with_validity(**what: float) -> Callable[[], tuple[IssuedCertificate, IssuedCertificate]]:
    def make() -> tuple[IssuedCertificate, IssuedCertificate]:
        root = issue("Corp Root", ca=True, days=what.get("root", 100), begins=what.get("root_begins", -10))
        return issue_for_name("m1", root, days=what.get("own", 100), begins=what.get("own_begins", -10)), root

    return make


def with_extensions(*names: x509.GeneralName, **more: Any) -> Callable[[], tuple[IssuedCertificate, IssuedCertificate]]:
    return lambda: (issue("m1", ROOT, names=names, **more), ROOT)


M1 = x509.DNSName("m1")


@pytest.mark.parametrize(
    ("make", "says"),
    [
        pytest.param(with_extensions(), "has no DNS name as subject alternative name: issue one with DNS:m1", id="no name"),
        pytest.param(with_extensions(x509.IPAddress(ip_address("192.0.2.1"))), "has no DNS name", id="IP address"),
        pytest.param(with_extensions(x509.RFC822Name("m1@example.com")), "has no DNS name", id="e-mail"),
        pytest.param(with_extensions(x509.UniformResourceIdentifier("https://m1")), "has no DNS name", id="URI"),
        pytest.param(with_extensions(x509.DNSName("m2"), x509.DNSName("m3")), "is for m2, m3, not for m1", id="others"),
        pytest.param(with_extensions(x509.DNSName("*.example.com")), r"is for \*\.example\.com, not for m1", id="wildcard"),
        pytest.param(
            with_extensions(M1, usages=[CLIENT]), "others refuse its certificate: .* allow serverAuth", id="only clientAuth"
        ),
        pytest.param(with_validity(own=-1), "its certificate expired at ", id="expired"),
        pytest.param(with_validity(root=-1), "the CA Corp Root of its certificate expired at ", id="CA expired"),
        pytest.param(with_validity(own_begins=1), "its certificate is not valid before .*: check the clock", id="not yet valid"),
        pytest.param(lambda: (issue_for_name("m1", ISSUING), ROOT), "was not issued by the CA of this environment", id="no chain"),
    ],
)
def test_certificate_that_others_would_refuse_is_reported_with_the_reason(
    install: Install, make: Callable[[], tuple[IssuedCertificate, IssuedCertificate]], says: str
) -> None:
    own, trusted = make()
    problem = find_tls_server_problem(install(own, [], [trusted]), "m1")
    assert problem is not None
    assert re.search(says, problem), problem


def test_certificate_issued_by_another_server_is_refused(install: Install) -> None:
    """The issuing server is not a CA."""
    other = issue_for_name("m2", ROOT)
    assert "invalid CA certificate" in (find_tls_server_problem(install(issue_for_name("m1", other), [other], [ROOT]), "m1") or "")


@pytest.mark.parametrize(
    "make",
    [
        pytest.param(with_extensions(x509.DNSName("alias"), M1), id="second name"),
        pytest.param(with_extensions(x509.DNSName("M1")), id="upper case"),
        pytest.param(with_extensions(M1, usages=[SERVER, CLIENT]), id="both usages"),
        pytest.param(with_extensions(M1, usages=[SERVER]), id="only serverAuth"),
        pytest.param(with_extensions(M1, key=rsa.generate_private_key(65537, 2048)), id="RSA"),
        pytest.param(with_extensions(M1, key=ed25519.Ed25519PrivateKey.generate()), id="Ed25519"),
        pytest.param(lambda: (issue("", ROOT, names=[M1]), ROOT), id="no subject"),
        pytest.param(lambda: (issue("Zürich ☃", ROOT, names=[M1]), ROOT), id="non-ASCII subject"),
    ],
)
def test_unusual_but_valid_certificates_are_accepted(
    install: Install, make: Callable[[], tuple[IssuedCertificate, IssuedCertificate]]
) -> None:
    own, trusted = make()
    assert find_tls_server_problem(install(own, [], [trusted]), "m1") is None


def test_ca_without_key_usage_is_accepted(install: Install) -> None:
    """Python 3.13 refuses it by default, and older versions accept it."""
    root = issue("Old-fashioned CA", ca=True, bare=True)
    files = install(issue("m1", root, names=[M1], bare=True), [], [root])
    assert find_tls_server_problem(files, "m1") is None
    handshake(files, files, "m1")


@pytest.mark.parametrize(
    ("make", "says"),
    [
        (
            lambda: issue("s1", ROOT, names=[x509.DNSName("s1")], usages=[SERVER]),
            "purpose; it must allow clientAuth",
        ),
        (lambda: issue_for_name("s1", issue("Another Root", ca=True)), "unable to get local issuer certificate"),
    ],
)
def test_server_reports_why_others_refuse_its_certificate(
    install: Install, make: Callable[[], IssuedCertificate], says: str
) -> None:
    """The other servers only close the connection, so the server must find the reason itself."""
    mine, master = install(make(), [], [ROOT]), install(issue_for_name("m1", ROOT), [], [ROOT])

    async def scenario() -> None:
        async def answer(_reader: asyncio.StreamReader, _writer: asyncio.StreamWriter) -> None:
            raise AssertionError("it was let in")

        server = await asyncio.start_server(answer, "127.0.0.1", 0, ssl=create_server_tls_context(master))

        async def own_problem() -> str | None:
            return find_tls_client_problem(mine, "s1")

        peers = PeerClient(lambda: create_client_tls_context(mine), certificate_problem=own_problem)
        address = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        try:
            with pytest.raises(PeerFailed, match=f"cannot be reached: others refuse its certificate: .*{says}"):
                await peers.fetch_keyring(ServerRecord("m1", address, True, None, None, None, None, None, None), None, 0.0)
        finally:
            await peers.close()
            server.close()

    asyncio.run(scenario())


def test_renewed_certificate_is_checked_again(install: Install) -> None:
    files = install(issue("m1", ROOT, names=[M1], usages=[CLIENT]), [], [ROOT])
    assert "serverAuth" in (find_tls_server_problem(files, "m1") or "")
    write(Path(files.certificate).parent, issue_for_name("m1", ROOT))
    assert find_tls_server_problem(files, "m1") is None


def test_byte_order_mark_in_tls_files_is_ignored(install: Install) -> None:
    """Some editors write one at the beginning of UTF-8 files."""
    files = install(issue_for_name("m1", ROOT), [], [ROOT])
    for path in (files.certificate, files.key, files.ca):
        Path(path).write_bytes(b"\xef\xbb\xbf" + Path(path).read_bytes())
    assert find_tls_server_problem(files, "m1") is None


def encrypted_key(own: IssuedCertificate) -> bytes:
    return own.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, BestAvailableEncryption(b"secret"))


@pytest.mark.parametrize(
    ("part", "change", "says"),
    [
        ("certificate", lambda own: own.certificate.public_bytes(Encoding.DER), "is DER or PKCS#12, and not PEM"),
        ("certificate", lambda own: own.pem.decode().encode("utf-16"), "is text in UTF-16"),
        ("certificate", lambda own: own.pem.decode().encode("utf-16-le"), "is text in UTF-16"),
        ("certificate", lambda own: own.pem.replace(b"\n", b"\n  "), "has spaces before some of its lines"),
        ("certificate", lambda own: own.pem.replace(b"\n", b"\r"), "has lost line breaks"),
        ("certificate", lambda own: own.pem.rstrip() + own.pem, "has lost line breaks"),
        ("certificate", lambda own: b"$ANSIBLE_VAULT;1.1;AES256\n3132\n", "is encrypted with ansible-vault"),
        ("certificate", lambda _: b"", "is not PEM"),
        ("certificate", encrypted_key, "has no line -----BEGIN CERTIFICATE-----"),
        ("certificate", lambda _: ROOT.pem, "own.key is not the key of the first certificate in "),
        ("ca", lambda _: ROOT.certificate.public_bytes(Encoding.DER), "is DER or PKCS#12, and not PEM"),
        ("key", encrypted_key, "is protected by a passphrase"),
        ("key", lambda own: own.pem, "has no line -----BEGIN PRIVATE KEY-----"),
        ("key", None, "No such file or directory"),
    ],
)
def test_unusable_tls_file_is_reported_with_its_path_and_the_cause(
    install: Install, part: str, change: Callable[[IssuedCertificate], bytes] | None, says: str
) -> None:
    own = issue_for_name("m1", ROOT)
    files = install(own, [], [ROOT])
    path = Path(getattr(files, part))
    path.unlink()
    if change is not None:
        path.write_bytes(change(own))
    with pytest.raises(ConfigurationRefused) as refused:
        create_server_tls_context(files)
    assert says in refused.value.detail
    assert str(path) in refused.value.detail
