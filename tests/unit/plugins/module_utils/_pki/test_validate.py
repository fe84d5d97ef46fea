# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""External certificates, in the formats that people really use. Usable ones are accepted, and every fault gets its own message."""

from __future__ import annotations

import datetime
import ipaddress
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pki import validate
from ansible_collections.holdfast.sso.plugins.module_utils._pki.certificates import is_issued_by
from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, NoEncryption, PrivateFormat, pkcs12

NOW = datetime.datetime(2026, 11, 29, tzinfo=datetime.UTC)
DAY = datetime.timedelta(days=1)
OIDS = x509.ExtendedKeyUsageOID
NAMES = [x509.DNSName("m1"), x509.DNSName("m1.example.com"), x509.IPAddress(ipaddress.ip_address("2001:db8::1"))]


class KeyAndCertificate(t.NamedTuple):
    certificate: x509.Certificate
    key: t.Any

    @property
    def pem(self) -> bytes:
        return self.certificate.public_bytes(Encoding.PEM)

    def key_as(self, encoding: Encoding = Encoding.PEM, encryption: t.Any = None) -> bytes:
        return self.key.private_bytes(encoding, PrivateFormat.PKCS8, encryption or NoEncryption())


def make_certificate(
    name: str, by: KeyAndCertificate | None = None, days: int = 300, names: t.Any = None, usages: t.Any = None, key: t.Any = None
) -> KeyAndCertificate:
    key = key or ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    issuer = by.certificate.subject if by else subject
    builder = x509.CertificateBuilder(issuer, subject, key.public_key(), x509.random_serial_number(), NOW - 10 * DAY, NOW + days * DAY)
    builder = builder.add_extension(x509.BasicConstraints(ca=names is None, path_length=None), critical=True)
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    if usages:
        builder = builder.add_extension(x509.ExtendedKeyUsage(usages), critical=False)
    return KeyAndCertificate(builder.sign(by.key if by else key, hashes.SHA256()), key)


ROOT = make_certificate("Corp Root", key=rsa.generate_private_key(65537, 2048))
ISSUING = make_certificate("Corp Issuing CA", ROOT)
LEAF = make_certificate("m1", ISSUING, names=NAMES, usages=[OIDS.SERVER_AUTH, OIDS.CLIENT_AUTH])
OTHER = make_certificate("m1", ISSUING, names=NAMES)
CHAIN = LEAF.pem + ISSUING.pem
REQUIREMENTS = validate.CertificateRequirements("m1", "m1", ["m1.example.com"], ["serverAuth", "clientAuth"])


def validate_files(
    certificate: bytes = CHAIN, key: bytes | None = None, ca: bytes = ROOT.pem, requirements: validate.CertificateRequirements = REQUIREMENTS, later: int = 0
) -> list[str]:
    files = [validate.PemFile(f"/tls/{name}", content) for name, content in {"sso.pem": certificate, "sso.key": key or LEAF.key_as(), "ca.pem": ca}.items()]
    return validate.certificate_errors(*files, requirements, NOW + later * DAY)


VALID_CASES = {
    "a chain": {},
    "the issuing CA in the CA's file": {"certificate": LEAF.pem, "ca": ISSUING.pem + ROOT.pem},
    "several CAs": {"ca": make_certificate("Old Root", days=-1).pem + ROOT.pem + make_certificate("Next Root").pem},
    "the root in both": {"certificate": CHAIN + ROOT.pem},
    "lines of Windows": {"certificate": CHAIN.replace(b"\n", b"\r\n"), "ca": ROOT.pem.replace(b"\n", b"\r\n")},
    "words before the certificate": {"certificate": b"subject=CN = m1\n" + CHAIN},
    "the server's name in another place and case": {"requirements": validate.CertificateRequirements("M1.example.com", None, [], [])},
    "an address in another spelling": {"requirements": validate.CertificateRequirements("m1", "m1", ["[2001:DB8:0::1]"], [])},
}


@pytest.mark.parametrize("case", VALID_CASES)
def test_usable_external_certificates_are_accepted(case: str) -> None:
    assert validate_files(**VALID_CASES[case]) == []


PKCS12 = pkcs12.serialize_key_and_certificates(b"m1", LEAF.key, LEAF.certificate, None, BestAvailableEncryption(b"x"))
INVALID_CASES = {
    "DER": ({"certificate": LEAF.certificate.public_bytes(Encoding.DER)}, ["sso.pem is DER: convert it with openssl x509"]),
    "a key in DER": ({"key": LEAF.key_as(Encoding.DER)}, ["sso.key is DER: convert it with openssl pkey"]),
    "PKCS#12": ({"certificate": PKCS12, "key": PKCS12}, ["sso.pem is PKCS#12", "sso.key is PKCS#12"]),
    "a byte-order mark": ({"certificate": b"\xef\xbb\xbf" + CHAIN}, ["sso.pem is saved as UTF-8 with a byte-order mark"]),
    "UTF-16": ({"ca": ROOT.pem.decode().encode("utf-16")}, ["ca.pem is saved as UTF-16"]),
    "a vaulted key on a host": ({"key": b"$ANSIBLE_VAULT;1.1;AES256\n3132"}, ["sso.key is encrypted with ansible-vault"]),
    "an empty file": ({"ca": b"\n"}, ["ca.pem is empty"]),
    "two files joined without a line break": ({"certificate": LEAF.pem.strip() + ISSUING.pem}, ["sso.pem is not PEM as OpenSSL reads it"]),
    "line breaks written as text": ({"certificate": CHAIN.replace(b"\n", rb"\n")}, ["sso.pem is not PEM as OpenSSL reads it"]),
    "an indented key": ({"key": LEAF.key_as().replace(b"-----BEGIN", b"  -----BEGIN")}, ["sso.key is not PEM as OpenSSL reads it"]),
    "a file that is cut off": ({"ca": ROOT.pem[:300]}, ["ca.pem is not PEM as OpenSSL reads it"]),
    "an old name of the form": ({"ca": ROOT.pem.replace(b"CERTIFICATE", b"X509 CERTIFICATE")}, ["ca.pem has a certificate in an unusual form"]),
    "something else": ({"ca": b"<html>"}, ["ca.pem has no certificate in PEM"]),
    "the two files exchanged": (
        {"certificate": LEAF.key_as(), "key": LEAF.pem},
        ["sso.pem has a private key in it", "sso.key has a certificate and no private key"],
    ),
    "a key with a passphrase": ({"key": LEAF.key_as(encryption=BestAvailableEncryption(b"x"))}, ["sso.key is protected with a passphrase"]),
    "another key": ({"key": OTHER.key_as()}, ["sso.key is not the key of /tls/sso.pem"]),
    "the chain in the wrong order": ({"certificate": ISSUING.pem + LEAF.pem}, ["does not begin with the host's certificate"]),
    "no issuing CA": ({"certificate": LEAF.pem}, ["the chain is incomplete: m1 is issued by Corp Issuing CA"]),
    "only the issuing CA": ({"ca": ISSUING.pem}, ["the chain is incomplete: Corp Issuing CA is issued by Corp Root"]),
    "another CA": ({"certificate": CHAIN + ROOT.pem, "ca": make_certificate("Another Root").pem}, ["ca.pem does not have the CA Corp Root"]),
    "all of it expired": (
        {"later": 301},
        ["certificate m1 in /tls/sso.pem expired on 2027-09-25", "certificate Corp Issuing CA", "the CA Corp Root in /tls/ca.pem"],
    ),
    "not valid yet": ({"later": -11}, ["m1 in /tls/sso.pem is not valid before 2026-11-19", "Corp Issuing CA"]),
    "another name": (
        {"requirements": validate.CertificateRequirements("m2", "m2", ["192.0.2.1"], [])},
        ["sso.pem is for m1, m1.example.com, and the other servers know this host as m2", "the common name in /tls/sso.pem is m1", "not for 192.0.2.1"],
    ),
}


@pytest.mark.parametrize("case", INVALID_CASES)
def test_each_certificate_error_has_its_own_message(case: str) -> None:
    changes, words = INVALID_CASES[case]
    errors = validate_files(**changes)
    assert len(errors) == len(words), errors
    assert [word for word, error in zip(words, errors, strict=True) if word not in error] == []


def test_server_only_certificate_is_refused_for_a_client() -> None:
    leaf = make_certificate("m1", ROOT, names=NAMES, usages=[OIDS.SERVER_AUTH])
    assert ["clientAuth" in error for error in validate_files(leaf.pem, leaf.key_as())] == [True]
    assert validate_files(leaf.pem, leaf.key_as(), requirements=validate.CertificateRequirements(None, None, ["m1"], ["serverAuth"])) == []


def test_a_signature_of_a_windows_ca_is_verified_on_debian_12() -> None:
    """A Windows CA can sign with RSA-PSS. Debian 12's version of `cryptography` does not report the hash of such a signature."""

    class AsOnDebian12:
        def __getattr__(self, name: str) -> t.Any:
            if name == "signature_algorithm_parameters":
                raise AttributeError(name)
            if name == "signature_hash_algorithm":
                raise UnsupportedAlgorithm("Signature algorithm OID: 1.2.840.113549.1.1.10 not recognized")
            return getattr(certificate, name)

    scheme = padding.PSS(padding.MGF1(hashes.SHA512()), padding.PSS.DIGEST_LENGTH)
    builder = x509.CertificateBuilder(ROOT.certificate.subject, ISSUING.certificate.subject, LEAF.key.public_key(), 1, NOW, NOW + DAY)
    certificate = builder.sign(ROOT.key, hashes.SHA512(), rsa_padding=scheme)
    assert is_issued_by(t.cast("x509.Certificate", AsOnDebian12()), ROOT.certificate)
    assert not is_issued_by(t.cast("x509.Certificate", AsOnDebian12()), make_certificate("Corp Root", key=rsa.generate_private_key(65537, 2048)).certificate)


# A certificate and its root, from `openssl x509 -req -sha1`. Python's cryptography refuses to make one.
SIGNED_WITH_SHA1 = b"""\
-----BEGIN CERTIFICATE-----
MIIBGjCBwgIUUXSL+5uMt0bUnK/p4zpx/U9D060wCQYHKoZIzj0EATATMREwDwYD
VQQDDAhPbGQgUm9vdDAgFw0yNjEyMjMyMzE5MjVaGA8yMTI1MDcxNzIzMTkyNVow
DTELMAkGA1UEAwwCbTEwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAARw/S4hWPvI
yeaHG6V4q3AXn3EC2yD/tMKqAVuIyud2D5T1zz5U/W2FCYFsezoAY7VIVVtakZ/K
ziySKh10s9WYMAkGByqGSM49BAEDSAAwRQIhAPupGfzXEJmtUJxTqh57OblCKotJ
3UuK3XBo81yZeLDEAiAbU1bXnfuXdxTIKDk7tfa589O9Oxme4Cx9yX08JMzHPQ==
-----END CERTIFICATE-----
-----BEGIN CERTIFICATE-----
MIIBfDCCASOgAwIBAgIULLc053Wh95cm7PzWxxP95I6HlLMwCgYIKoZIzj0EAwIw
EzERMA8GA1UEAwwIT2xkIFJvb3QwIBcNMjYxMjIzMjMxOTI1WhgPMjEyNjExMjky
MzE5MjVaMBMxETAPBgNVBAMMCE9sZCBSb290MFkwEwYHKoZIzj0CAQYIKoZIzj0D
AQcDQgAEcP0uIVj7yMnmhxuleKtwF59xAtsg/7TCqgFbiMrndg+U9c8+VP1thQmB
bHs6AGO1SFVbWpGfys4skioddLPVmKNTMFEwHQYDVR0OBBYEFL7ph6oM6o9ZeCiO
JyOqJIo5MxWgMB8GA1UdIwQYMBaAFL7ph6oM6o9ZeCiOJyOqJIo5MxWgMA8GA1Ud
EwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgHhUpYfmP67ncC3oyhN9DXqAT
o7SjR5aKYBqw7LqKnbACIFVOEr572NhOoWf77qzeceiTnjDnEhtv270hsz2KOsvy
-----END CERTIFICATE-----
"""


def test_weak_keys_and_signatures_are_refused() -> None:
    assert "the certificate m1 is signed with SHA-1" in " ".join(validate_files(SIGNED_WITH_SHA1, ca=SIGNED_WITH_SHA1))
    short = make_certificate("m1", ISSUING, names=NAMES, key=rsa.generate_private_key(65537, 1024))
    assert ["the RSA key of m1 has 1024 bits" in error for error in validate_files(short.pem + ISSUING.pem, short.key_as())] == [True]


def test_messages_never_contain_a_private_key() -> None:
    """The repr of a `File` must not contain the key either, because a traceback could print the repr."""
    lines = [line for leaf in (LEAF, OTHER) for line in leaf.key_as().decode().splitlines()[1:-1]]
    output = repr(validate.PemFile("x", LEAF.key_as())) + " ".join(error for changes, _unused in INVALID_CASES.values() for error in validate_files(**changes))
    assert [line for line in lines if line in output] == []
