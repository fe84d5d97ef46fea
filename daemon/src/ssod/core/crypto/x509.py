"""Reads the key, the serial number and the purpose of a certificate."""

import hashlib

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from cryptography.x509.oid import ExtendedKeyUsageOID


def public_key_hash(certificate: x509.Certificate) -> str:
    """The SHA-256 of the public key, in hex. The list of revoked certificates identifies each one by this hash."""
    return hashlib.sha256(certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)).hexdigest()


def is_client_only_certificate(certificate: x509.Certificate) -> bool:
    """Whether the certificate is for programs, and not for servers. False if its extensions cannot be read."""
    try:
        usages = certificate.extensions.get_extension_for_class(x509.ExtendedKeyUsage).value
    except (x509.ExtensionNotFound, x509.DuplicateExtension, x509.UnsupportedGeneralNameType, ValueError):
        return False
    return not {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE} & set(usages)


def certificate_serial_hex(certificate: x509.Certificate) -> str:
    return f"{certificate.serial_number:x}"
