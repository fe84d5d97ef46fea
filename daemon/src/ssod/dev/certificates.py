"""Makes a CA for development servers, and their certificates. The key of the CA is not kept."""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import NameOID

from ssod.core.crypto.x509 import SSOD_MARK
from ssod.system.disk import write_atomically

CA_NAME = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "Holdfast development CA")])
LIFETIME = timedelta(days=3650)


def write_certificates(directories: Mapping[str, Path]) -> None:
    """Write server.key, server.pem and ca.pem into the directory of each server's name. Raises OSError."""
    ca_key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)

    def sign(subject: x509.Name, key: ec.EllipticCurvePrivateKey, *extensions: x509.ExtensionType) -> bytes:
        period = now - timedelta(days=1), now + LIFETIME
        builder = x509.CertificateBuilder(CA_NAME, subject, key.public_key(), x509.random_serial_number(), *period)
        identifiers = (
            x509.SubjectKeyIdentifier.from_public_key(key.public_key()),
            x509.AuthorityKeyIdentifier.from_issuer_public_key(ca_key.public_key()),
        )
        for extension in (*extensions, *identifiers):
            builder = builder.add_extension(extension, critical=isinstance(extension, x509.BasicConstraints | x509.KeyUsage))
        return builder.sign(ca_key, SHA256()).public_bytes(Encoding.PEM)

    signs_certificates = x509.KeyUsage(*[False] * 5, key_cert_sign=True, crl_sign=True, encipher_only=False, decipher_only=False)  # type: ignore[misc]
    ca = sign(CA_NAME, ca_key, x509.BasicConstraints(ca=True, path_length=0), signs_certificates)
    for name, directory in directories.items():
        key = ec.generate_private_key(ec.SECP256R1())
        attributes = {NameOID.ORGANIZATIONAL_UNIT_NAME: SSOD_MARK, NameOID.COMMON_NAME: name}
        subject = x509.Name([x509.NameAttribute(*each) for each in attributes.items()])
        names = x509.SubjectAlternativeName([x509.DNSName(name), x509.IPAddress(ip_address("127.0.0.1"))])
        write_atomically(directory / "server.key", key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        write_atomically(directory / "server.pem", sign(subject, key, names))
        write_atomically(directory / "ca.pem", ca)
