# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Reads X.509 certificates with the version of cryptography in Debian 12 or later."""

from __future__ import annotations

import datetime
import hashlib
import re
import typing as t

try:
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes
    from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
except ImportError:  # the module that imports this file reports the missing package
    x509 = None  # type: ignore[assignment]

PEM_CERTIFICATE_PATTERN = re.compile(rb"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)


def load_certificates(pem: bytes) -> list[x509.Certificate]:
    """All certificates of a PEM file, in their order. Raises ValueError if one cannot be read."""
    return [x509.load_pem_x509_certificate(block + b"\n") for block in PEM_CERTIFICATE_PATTERN.findall(pem)]


def certificate_expiry(certificate: x509.Certificate) -> datetime.datetime:
    """When the certificate expires, in UTC."""
    if hasattr(certificate, "not_valid_after_utc"):
        return certificate.not_valid_after_utc
    return certificate.not_valid_after.replace(tzinfo=datetime.timezone.utc)


def certificate_valid_from(certificate: x509.Certificate) -> datetime.datetime:
    """When the certificate becomes valid, in UTC."""
    if hasattr(certificate, "not_valid_before_utc"):
        return certificate.not_valid_before_utc
    return certificate.not_valid_before.replace(tzinfo=datetime.timezone.utc)


def public_key_der(key: t.Any) -> bytes:
    """A public key as DER, for comparisons."""
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def certificate_key_hash(certificate: x509.Certificate) -> str:
    """The SHA-256 of the public key in hex, by which ssod knows and revokes a certificate."""
    return hashlib.sha256(public_key_der(certificate.public_key())).hexdigest()


def common_name(name: x509.Name) -> str:
    """The common name of a subject or an issuer, or the whole name if there is none."""
    attributes = name.get_attributes_for_oid(x509.NameOID.COMMON_NAME)
    return str(attributes[0].value) if attributes else name.rfc4514_string()


def is_issued_by(certificate: x509.Certificate, authority: x509.Certificate) -> bool:
    """Whether this authority has issued the certificate, by its name and key."""
    if certificate.issuer != authority.subject:
        return False
    key: t.Any = authority.public_key()
    for scheme in _signature_schemes(key, certificate):
        try:
            key.verify(certificate.signature, certificate.tbs_certificate_bytes, *scheme)
        except (InvalidSignature, TypeError):
            continue
        return True
    return False


def _signature_schemes(key: t.Any, certificate: x509.Certificate) -> list[tuple[t.Any, ...]]:
    """The methods with which a key of this type may have signed the certificate, as arguments for the key's `verify`."""
    if isinstance(key, ec.EllipticCurvePublicKey):
        return [(ec.ECDSA(algorithm),)] if (algorithm := certificate.signature_hash_algorithm) else []
    if not isinstance(key, rsa.RSAPublicKey):  # Ed25519 and Ed448
        return [()]
    try:
        return [(getattr(certificate, "signature_algorithm_parameters", None) or padding.PKCS1v15(), certificate.signature_hash_algorithm)]
    except UnsupportedAlgorithm:  # cryptography in Debian 12 can verify RSA-PSS, but cannot read which hash was used
        return [(padding.PSS(padding.MGF1(each), padding.PSS.AUTO), each) for each in (hashes.SHA256(), hashes.SHA384(), hashes.SHA512())]


def find_x509_extension(certificate: x509.Certificate, kind: t.Any) -> t.Any:
    """The value of an extension, or None."""
    try:
        return certificate.extensions.get_extension_for_class(kind).value
    except x509.ExtensionNotFound:
        return None


def first_dns_name(certificate: x509.Certificate) -> str:
    """The name by which ssod knows the owner of a certificate, in lower case. Empty if there is none."""
    names = find_x509_extension(certificate, x509.SubjectAlternativeName)
    return str(next(iter(names.get_values_for_type(x509.DNSName) if names else ()), "")).lower()
