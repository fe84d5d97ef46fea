"""Reads when this host's certificate ends.

It parses the DER itself: `cryptography` would add 9 MB to the service, which must stay below 60 MB.
"""

import base64
import re
from datetime import UTC, datetime
from pathlib import Path

from ssod.core.durations import format_unix_time

WARNING_SECONDS = 30 * 86_400
_NEXT_STEP = "Next: run renew_certificates.yml"
_CLOSED_CONNECTION = re.compile("connection to ssod was lost: (?!no answer)|Connection reset|Broken pipe")
_PEM = re.compile(rb"-----BEGIN CERTIFICATE-----(.*?)-----END CERTIFICATE-----", re.DOTALL)
_VERSION_TAG, _UTC_TIME_TAG = 0xA0, 0x17


def _split_der(data: bytes) -> list[tuple[int, bytes]]:
    """Split DER data into its elements, and return the tag and the content of each."""
    elements = []
    while data:
        start = 2 + (data[1] & 0x7F if data[1] & 0x80 else 0)
        end = start + (int.from_bytes(data[2:start]) if data[1] & 0x80 else data[1])
        elements.append((data[0], data[start:end]))
        data = data[end:]
    return elements


def _read_not_after(der: bytes) -> float:
    """Return when a certificate in DER expires, in seconds since 1970.

    RFC 5280, section 4.1: the validity follows the serial number, the algorithm and the issuer.
    """
    fields = [content for tag, content in _split_der(_split_der(_split_der(der)[0][1])[0][1]) if tag != _VERSION_TAG]
    tag, text = _split_der(fields[3])[1]
    century = (b"19" if text >= b"50" else b"20") if tag == _UTC_TIME_TAG else b""
    return datetime.strptime((century + text).decode(), "%Y%m%d%H%M%SZ").replace(tzinfo=UTC).timestamp()


def read_expiry(path: str) -> float | None:
    """Return the earliest expiry of the certificates in a PEM file, in seconds since 1970, or None if the file cannot be read."""
    try:
        return min(_read_not_after(base64.b64decode(each)) for each in _PEM.findall(Path(path).read_bytes()))
    except (OSError, ValueError, IndexError):
        return None


def describe_expiry(expiry: float | None, now: float) -> str:
    """Return a warning that this host's certificate has expired or expires soon, or "" while there is enough time."""
    if expiry is None or expiry - now > WARNING_SECONDS:
        return ""
    verb = "has expired" if expiry <= now else "expires"
    return f"this host's certificate {verb} at {format_unix_time(expiry)}. {_NEXT_STEP}"


def explain_outage(reason: str, expiry: float | None, now: float) -> str:
    """Return why no server answers, and name this host's certificate if that is the likely cause.

    A server closes the connection if it does not accept the certificate, which looks like a fault of the server.
    """
    if reason and expiry is not None and expiry <= now:
        return describe_expiry(expiry, now)
    if _CLOSED_CONNECTION.search(reason):
        return f"{reason}. If the servers run, this host may have missed a change of the CA. Next: run site.yml"
    return reason
