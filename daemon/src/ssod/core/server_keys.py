"""Decides whether a certificate is that of ssod itself. Its name does not tell: PostgreSQL on the same host has the same name.

The database must have no part in this decision, because a server without the keyring cannot verify any row.
"""

import re
from collections.abc import Mapping
from typing import Protocol

# The name of a server by the SHA-256 of its public key, in hex.
ServerKeys = Mapping[str, str]

_LINE_PATTERN = re.compile(r"([0-9a-f]{64}) (\S+)")


class PresentedCertificate(Protocol):
    @property
    def key(self) -> str:
        """The SHA-256 of the public key, in hex."""

    @property
    def has_ssod_mark(self) -> bool: ...


def parse_server_keys(text: str) -> ServerKeys:
    """Raises ValueError."""
    keys = {}
    for number, line in enumerate(text.splitlines(), 1):
        if match := _LINE_PATTERN.fullmatch(line.strip()):
            keys[match[1]] = match[2]
        elif line.strip() and not line.startswith("#"):
            raise ValueError(f"line {number} is not the SHA-256 of a key, a space and a name")
    return keys


def ssod_certificate_problem(certificate: PresentedCertificate, listed: ServerKeys | None) -> str | None:
    """Why this is not a certificate of ssod, or None. `listed` is None on a server without a list of keys.

    With a list, the mark does not count, because a company's CA may give it to anybody who asks.
    """
    if listed is not None:
        return None if certificate.key in listed else "its key is not in the list of the servers' keys"
    return None if certificate.has_ssod_mark else "it was not issued for ssod"
