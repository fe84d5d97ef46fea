# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The environment's CA: the certificates that it issues, how long they are valid, when a host needs a new one, and the revocation list."""

from __future__ import annotations

import datetime
import ipaddress
import pathlib
import ssl

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import (
    certificate_expiry,
    certificate_valid_from,
    common_name,
    find_x509_extension,
    is_issued_by,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding

NOW = datetime.datetime(2026, 11, 29, 13, 0, tzinfo=datetime.UTC)
DAY = datetime.timedelta(days=1)


def make_ca(days: int = 3650, environment: str = "prod") -> ca.CertificateAuthority:
    key = ca.generate_private_key_pem()
    return ca.load_ca(ca.create_ca_certificate(key, environment, days, NOW), key)


def signing_request(key: ec.EllipticCurvePrivateKey | None = None) -> bytes:
    builder = x509.CertificateSigningRequestBuilder().subject_name(x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "another name")]))
    return builder.sign(key or ec.generate_private_key(ec.SECP256R1()), hashes.SHA256()).public_bytes(Encoding.PEM)


def certificate_spec(days: int | None = 397, *names: str) -> ca.CertificateSpec:
    return ca.CertificateSpec("m1", ca.subject_alternative_names(["DNS:m1", *names]), days)


def names(*written: str) -> list[str]:
    return [str(name.value) for name in ca.subject_alternative_names(["DNS:m1", *written])][1:]


def test_two_cas_of_one_environment_have_different_names_and_keys() -> None:
    one, other = make_ca(), make_ca()
    assert one.certificate.subject != other.certificate.subject
    assert one.identifier != other.identifier
    assert find_x509_extension(one.certificate, x509.AuthorityKeyIdentifier) == one.identifier


@pytest.mark.parametrize("environment", ["p" * 200, "ü" * 60, "🚢" * 30])
def test_ca_shortens_a_long_environment_name(environment: str) -> None:
    name = make_ca(environment=environment).name
    assert len(name.encode()) <= 64
    assert name.startswith("Holdfast " + environment[0])


def test_new_certificates_are_valid_on_hosts_with_a_slow_clock() -> None:
    issuer = make_ca()
    issued = ca.issue_certificate(issuer, signing_request(), certificate_spec(), NOW)
    revoked = x509.load_pem_x509_crl(ca.update_crl(issuer, None, [], NOW) or b"")
    for begins in (certificate_valid_from(issuer.certificate), certificate_valid_from(issued), revoked.last_update_utc):
        assert begins <= NOW - datetime.timedelta(hours=12)


def test_ca_ignores_the_name_in_a_signing_request() -> None:
    issuer = make_ca()
    issued = ca.issue_certificate(issuer, signing_request(), certificate_spec(397, "192.0.2.1"), NOW)
    assert is_issued_by(issued, issuer.certificate)
    assert common_name(issued.subject) == "m1"
    alternatives = find_x509_extension(issued, x509.SubjectAlternativeName)
    assert alternatives.get_values_for_type(x509.DNSName) == ["m1"]
    assert alternatives.get_values_for_type(x509.IPAddress) == [ipaddress.ip_address("192.0.2.1")]


def test_no_certificate_outlives_its_ca() -> None:
    issuer = make_ca(days=100)
    assert certificate_expiry(ca.issue_certificate(issuer, signing_request(), certificate_spec(397), NOW)) == issuer.expires_at


def test_an_expired_ca_issues_nothing() -> None:
    with pytest.raises(ca.CaError, match="expired"):
        ca.issue_certificate(make_ca(days=10), signing_request(), certificate_spec(), NOW + 11 * DAY)


@pytest.mark.parametrize(
    ("days", "later", "words"), [(3650, 0, None), (397, 0, None), (396, 0, "in 396 days"), (30, 0, "rotate_ca"), (30, 31, "expired on 2026-12-29")]
)
def test_warning_appears_if_the_ca_expires_before_new_certificates(days: int, later: int, words: str | None) -> None:
    warning = ca.ca_expiry_warning(make_ca(days).certificate, 397, NOW + later * DAY)
    assert (warning is None) == (words is None)
    assert (words or "") in (warning or "")


def test_certificate_is_renewed_only_if_necessary() -> None:
    issuer, csr = make_ca(), signing_request()
    issued = ca.issue_certificate(issuer, csr, certificate_spec(), NOW)

    def is_due(**changes: object) -> bool:
        arguments = {"current": issued, "authority": issuer.certificate, "request": csr, "spec": certificate_spec(), "renew_days": 30, "now": NOW} | changes
        return ca.certificate_needs_renewal(**arguments)  # type: ignore[arg-type]

    assert not is_due()
    assert is_due(current=None)
    assert is_due(request=signing_request())
    assert is_due(spec=certificate_spec(397, "192.0.2.9"))
    assert is_due(authority=make_ca().certificate)
    assert not is_due(now=NOW + 366 * DAY)
    assert is_due(now=NOW + 368 * DAY)
    assert is_due(renew_days=398)


def test_certificate_that_expires_with_its_ca_is_not_renewed() -> None:
    issuer, csr = make_ca(days=20), signing_request()
    issued = ca.issue_certificate(issuer, csr, certificate_spec(), NOW)
    for later in (0, 10, 21):  # also when both have expired, because then only a new CA helps
        assert not ca.certificate_needs_renewal(issued, issuer.certificate, csr, certificate_spec(), 30, NOW + later * DAY)


@pytest.mark.parametrize(("before", "after"), [(397, None), (None, 397), (397, 90)])
def test_other_validity_replaces_a_certificate_once(before: int | None, after: int | None) -> None:
    issuer, csr = make_ca(), signing_request()
    old, new = (ca.issue_certificate(issuer, csr, certificate_spec(days), NOW) for days in (before, after))
    assert certificate_expiry(new) == (NOW + after * DAY if after else issuer.expires_at)
    for now in (NOW - DAY / 2, NOW, NOW + DAY):
        assert [ca.certificate_needs_renewal(each, issuer.certificate, csr, certificate_spec(after), 30, now) for each in (old, new)] == [True, False]


@pytest.mark.parametrize(("days_left", "warns"), [(3650, False), (397, False), (396, True), (10, True), (-1, True)])
def test_certificate_for_the_life_of_its_ca_is_kept_while_the_ca_is_warned_of(days_left: int, warns: bool) -> None:
    issuer, csr = make_ca(), signing_request()
    issued, now = ca.issue_certificate(issuer, csr, certificate_spec(None), NOW), issuer.expires_at - days_left * DAY
    assert not ca.certificate_needs_renewal(issued, issuer.certificate, csr, certificate_spec(None), 30, now)
    assert (ca.ca_expiry_warning(issuer.certificate, None, now) is not None) == warns


def test_a_certificate_that_outlives_its_ca_is_replaced() -> None:
    key, csr = ca.generate_private_key_pem(), signing_request()
    long, short = (ca.load_ca(ca.create_ca_certificate(key, "prod", days, NOW), key) for days in (3650, 100))
    issued = ca.issue_certificate(long, csr, certificate_spec(), NOW)
    assert ca.certificate_needs_renewal(issued, short.certificate, csr, certificate_spec(), 30, NOW)


@pytest.mark.parametrize(
    ("written", "result"),
    [
        (["192.0.2.1"], ["192.0.2.1"]),
        (["IP:2001:DB8::1", "2001:db8:0::1"], ["2001:db8::1"]),
        (["[2001:db8::1]"], ["2001:db8::1"]),
        (["fe80::1%eth0", "[fe80::1%25eth0]"], ["fe80::1"]),
        (["Host.Example.COM.", "DNS:host.example.com"], ["host.example.com"]),
        (["dns:sso.example.com", " 10.0.0.1 "], ["sso.example.com", "10.0.0.1"]),
        (["müller.example"], ["xn--mller-kva.example"]),
        (["m1"], []),
        (["M1"], []),
        (["URI:https://sso.example.com/", "email:sso@example.com"], ["https://sso.example.com/", "sso@example.com"]),
    ],
)
def test_certificate_names_are_accepted_in_common_notations(written: list[str], result: list[str]) -> None:
    assert names(*written) == result


def test_server_name_keeps_its_upper_case_letters() -> None:
    assert [name.value for name in ca.subject_alternative_names(["DNS:M1.Example", "m1.example"])] == ["M1.Example", "m1.example"]


@pytest.mark.parametrize("written", ["IP:m1", "2001:db8::zz", "10.0.0.1:7443", "DNS:"])
def test_invalid_certificate_name_is_refused(written: str) -> None:
    with pytest.raises(ca.CaError, match="ansible_host or sso_certificate_names"):
        names(written)


def test_revocation_list_keeps_earlier_entries() -> None:
    issuer = make_ca()
    one, two = ca.Revocation(1, NOW), ca.Revocation(2, NOW)
    first = ca.update_crl(issuer, None, [one], NOW)
    assert ca.update_crl(issuer, first, [one], NOW) is None
    second = x509.load_pem_x509_crl(ca.update_crl(issuer, first, [two], NOW) or b"")
    assert {entry.serial_number for entry in second} == {1, 2}
    assert second.is_signature_valid(issuer.certificate.public_key())  # type: ignore[arg-type]
    assert second.next_update_utc is not None
    assert second.next_update_utc > issuer.expires_at
    assert second.extensions.get_extension_for_class(x509.AuthorityKeyIdentifier).value == issuer.identifier


def test_revocation_list_of_another_ca_is_ignored() -> None:
    old, new = make_ca(), make_ca()
    before = ca.update_crl(old, None, [ca.Revocation(1, NOW)], NOW)
    assert list(x509.load_pem_x509_crl(ca.update_crl(new, before, [], NOW) or b"")) == []


def test_ca_certificate_with_the_wrong_key_is_refused() -> None:
    one, other = ca.generate_private_key_pem(), ca.generate_private_key_pem()
    with pytest.raises(ca.CaError, match="does not match its certificate"):
        ca.load_ca(ca.create_ca_certificate(one, "prod", 10, NOW), other)


@pytest.mark.parametrize("name", ["10.0.0.5", "sso_master_1", "tag_Name_sso"])
def test_tls_accepts_a_server_by_its_name_in_the_inventory(tmp_path: pathlib.Path, name: str) -> None:
    now, authority_key, key = datetime.datetime.now(datetime.UTC), ca.generate_private_key_pem(), ca.generate_private_key_pem()
    authority = ca.load_ca(ca.create_ca_certificate(authority_key, "prod", 9, now), authority_key)
    issued = ca.issue_certificate(authority, ca.create_csr(key), ca.CertificateSpec(name, ca.subject_alternative_names([f"DNS:{name}"]), 9), now)
    (tmp_path / "server.pem").write_bytes(key + issued.public_bytes(Encoding.PEM))
    serving = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    serving.load_cert_chain(tmp_path / "server.pem")
    up, down = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = ssl.create_default_context(cadata=ca.certificate_to_pem(authority.certificate)).wrap_bio(down, up, server_hostname=name)
    for side in (client, serving.wrap_bio(up, down, server_side=True)):
        with pytest.raises(ssl.SSLWantReadError):
            side.do_handshake()
    client.do_handshake()
    assert client.getpeercert()["subjectAltName"][0] == ("DNS", name)
