# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Certificates of companies' CAs, which may have limits that only OpenSSL checks in full."""

from __future__ import annotations

import datetime
import ipaddress
import re
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._pki.own_files import read_checked_files
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

pytestmark = pytest.mark.needs("openssl")

NOW = datetime.datetime.now(datetime.UTC)
DAY = datetime.timedelta(days=1)
COMPANY = x509.NameConstraints([x509.DNSName("corp.example.com"), x509.IPAddress(ipaddress.ip_network("192.0.2.0/24"))], None)


def issue_certificate(name: str, by: tuple[t.Any, t.Any] | None, *extensions: t.Any) -> tuple[t.Any, t.Any]:
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
    issuer = by[0].subject if by else subject
    builder = x509.CertificateBuilder(issuer, subject, key.public_key(), x509.random_serial_number(), NOW - DAY, NOW + 30 * DAY)
    for extension in extensions:
        builder = builder.add_extension(extension, critical=not isinstance(extension, x509.SubjectAlternativeName))
    return builder.sign(by[1] if by else key, hashes.SHA256()), key


@pytest.mark.parametrize(
    ("name", "address", "length", "error"),
    [
        ("m1.corp.example.com", "192.0.2.1", None, ""),
        ("m1.example.org", "192.0.2.1", None, "permitted subtree violation (its CA may certify only"),
        ("m1.corp.example.com", "198.51.100.1", None, "permitted subtree violation (its CA may certify only"),
        ("m1.corp.example.com", "192.0.2.1", 0, "path length constraint exceeded"),
    ],
)
def test_the_limits_of_a_ca_are_checked(name: str, address: str, length: int | None, error: str) -> None:
    root = issue_certificate("Corp Root", None, x509.BasicConstraints(ca=True, path_length=length))
    issuing = issue_certificate("Corp Issuing CA", root, x509.BasicConstraints(ca=True, path_length=None), COMPANY)
    names = x509.SubjectAlternativeName([x509.DNSName(name), x509.IPAddress(ipaddress.ip_address(address))])
    own = issue_certificate(name, issuing, names)
    files = {
        "/tls/sso.pem": own[0].public_bytes(Encoding.PEM) + issuing[0].public_bytes(Encoding.PEM),
        "/tls/sso.key": own[1].private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()),
        "/tls/ca.pem": root[0].public_bytes(Encoding.PEM),
    }
    paths = {"certificate": "/tls/sso.pem", "key": "/tls/sso.key", "ca": "/tls/ca.pem"}
    requirements = {"server_name": name, "database_login": name, "reached_at": [address], "usages": ["serverAuth", "clientAuth"]}
    if error:
        with pytest.raises(SsodError, match=re.escape(f"OpenSSL refuses /tls/sso.pem: {error}")):
            read_checked_files(paths, requirements, files.__getitem__)
    else:
        assert [each.content for each in read_checked_files(paths, requirements, files.__getitem__)] == list(files.values())
