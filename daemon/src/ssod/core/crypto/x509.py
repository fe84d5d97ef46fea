"""Reads the key, the serial number, the purpose and the end of a certificate."""

import base64
import hashlib
import re
from contextlib import suppress
from datetime import datetime

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

# The environment's CA puts this organizational unit into the subject of ssod's certificates, and of no others.
SSOD_MARK = "Holdfast ssod"
_PEM_CERTIFICATE = re.compile(rb"""-----BEGIN[\s\\]+(?:TRUSTED |X509 )?CERTIFICATE-----([A-Za-z0-9+/=\s\\&#;,"']+)-----END""")
# Inside JSON and XML, line ends are escaped. Some programs also escape a slash, a plus sign or an equals sign in JSON.
_ESCAPE = re.compile(rb"\\+(?:u00([0-9A-Fa-f]{2})|[nrt])?|&#(?:1[03]|x0?[AaDd]);")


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


def first_certificate_end(text: bytes) -> datetime | None:
    """When the first of the PEM certificates in a text expires. Other content, and a damaged certificate, do not count."""
    ends = []
    for body in _PEM_CERTIFICATE.findall(text):
        with suppress(ValueError, x509.InvalidVersion):
            der = base64.b64decode(_ESCAPE.sub(lambda match: bytes.fromhex((match[1] or b"").decode()), body))
            ends.append(x509.load_der_x509_certificate(_first_der_element(der)).not_valid_after_utc)
    return min(ends, default=None)


def _first_der_element(der: bytes) -> bytes:
    """In a TRUSTED CERTIFICATE, OpenSSL's settings follow it. A certificate is too long for the short form of a length."""
    start = 2 + int.from_bytes(der[1:2]) % 128
    return der[: start + int.from_bytes(der[2:start])]
