"""Reads the key, the serial number and the purpose of a certificate."""

import hashlib

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

# The environment's CA puts this organizational unit into the subject of ssod's certificates, and of no others.
SSOD_MARK = "Holdfast ssod"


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


def has_ssod_mark(certificate: x509.Certificate) -> bool:
    try:
        return any(each.value == SSOD_MARK for each in certificate.subject.get_attributes_for_oid(NameOID.ORGANIZATIONAL_UNIT_NAME))
    except ValueError:  # the subject is not in its declared encoding
        return False


def certificate_serial_hex(certificate: x509.Certificate) -> str:
    return f"{certificate.serial_number:x}"
