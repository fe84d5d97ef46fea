"""Certificates as external CAs create them: with intermediate CAs, with any names and usages, or with very few of them."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

Key = ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey | ed25519.Ed25519PrivateKey
SERVER, CLIENT = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH


class IssuedCertificate(NamedTuple):
    certificate: x509.Certificate
    key: Key

    @property
    def pem(self) -> bytes:
        return self.certificate.public_bytes(Encoding.PEM)


class Profile(NamedTuple):
    """`days` and `begins` count from now. `ends` replaces `days`. `bare` omits key usage and key identifiers. `extension` is an
    additional extension with any content.
    """

    ca: bool = False
    names: Sequence[x509.GeneralName] = ()
    usages: Sequence[x509.ObjectIdentifier] = ()
    days: float = 300
    ends: datetime | None = None
    begins: float = -10
    bare: bool = False
    extension: x509.ExtensionType | None = None


def issue(subject: str, issuer: IssuedCertificate | None = None, *, key: Key | None = None, **options: Any) -> IssuedCertificate:
    """With `issuer` None, the certificate is self-signed. `options` are the fields of Profile."""
    profile = Profile(**options)
    key = key or ec.generate_private_key(ec.SECP256R1())
    now, signing = datetime.now(UTC), issuer.key if issuer is not None else key
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, subject)] if subject else [])
    builder = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(issuer.certificate.subject if issuer is not None else name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now + timedelta(days=profile.begins))
        .not_valid_after(profile.ends or now + timedelta(days=profile.days))
    )
    if profile.ca:
        builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=not profile.bare)
    if profile.ca and not profile.bare:
        builder = builder.add_extension(x509.KeyUsage(False, False, False, False, False, True, True, False, False), critical=True)
    if not profile.bare:
        builder = builder.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        builder = builder.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signing.public_key()), critical=False)
    if profile.names:
        builder = builder.add_extension(x509.SubjectAlternativeName(profile.names), critical=not subject)
    if profile.usages:
        builder = builder.add_extension(x509.ExtendedKeyUsage(profile.usages), critical=False)
    if profile.extension is not None:
        builder = builder.add_extension(profile.extension, critical=False)
    return IssuedCertificate(
        builder.sign(signing, None if isinstance(signing, ed25519.Ed25519PrivateKey) else hashes.SHA256()), key
    )


def issue_for_name(name: str, issuer: IssuedCertificate, **more: Any) -> IssuedCertificate:
    """A certificate for a DNS name."""
    return issue(name, issuer, names=[x509.DNSName(name)], **more)


def write(directory: Path, own: IssuedCertificate, sent: Sequence[IssuedCertificate] = ()) -> tuple[Path, Path]:
    """Write the files (certificate, key). The first contains the certificate and those that are sent with it, like
    `fullchain.pem`.
    """
    directory.mkdir(exist_ok=True)
    certificate, key = directory / "own.pem", directory / "own.key"
    certificate.write_bytes(b"".join(each.pem for each in (own, *sent)))
    key.write_bytes(own.key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    key.chmod(0o600)
    return certificate, key
