"""Reads a certificate from a file, for `ssoctl servers revoke`."""

from pathlib import Path

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import read_file_or_stdin
from ssod.core.durations import format_timestamp

DER_CERTIFICATE_PREFIX = b"\x30\x82"  # every certificate in DER begins with these bytes; one in PEM is text


def read_certificate_to_revoke(file: Path) -> tuple[str, dict[str, str]]:
    """The SHA-256 of the public key, and the other data that the API needs."""
    from cryptography import x509  # slow to import, and most commands do not need it

    from ssod.core.crypto.x509 import certificate_serial_hex, public_key_hash

    try:
        content = read_file_or_stdin(file, "the certificate")
        load = x509.load_der_x509_certificate if content.startswith(DER_CERTIFICATE_PREFIX) else x509.load_pem_x509_certificate
        certificate = load(content)
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        name = names.get_values_for_type(x509.DNSName)[0]
    except (ValueError, x509.ExtensionNotFound, IndexError) as error:
        raise UsageError(f"{file} is not a certificate with a DNS name: {error}") from None
    return public_key_hash(certificate), {
        "name": name,
        "serial": certificate_serial_hex(certificate),
        "expires_at": format_timestamp(certificate.not_valid_after_utc),
    }
