"""Reads when this host's certificate ends."""

import re
from pathlib import Path

from cryptography import x509

from ssod.core.durations import format_unix_time

WARNING_SECONDS = 30 * 86_400
_NEXT_STEP = "Next: run renew_certificates.yml"
_CLOSED_CONNECTION = re.compile("connection to ssod was lost: (?!no answer)|Connection reset|Broken pipe")


def read_expiry(path: str) -> float | None:
    """Return the earliest expiry of the certificates in a PEM file, in seconds since 1970, or None if the file cannot be read."""
    try:
        return min(each.not_valid_after_utc for each in x509.load_pem_x509_certificates(Path(path).read_bytes())).timestamp()
    except (OSError, ValueError, x509.InvalidVersion):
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
