"""Identifies the systemd unit that requests a credential.

systemd writes the names of the unit and the credential into the address of its socket (systemd.exec(5), LoadCredential=). Any
program can use such an address. So also ask the kernel about the process that connected: it must belong to root, and be in the
unit's own control group. systemd fetches credentials in a child process, which is already in this group, and later becomes the
unit's program.
"""

import re
import socket
from typing import NamedTuple

from ssod.errors import Forbidden, MalformedRequest
from ssod.system.peer_process import get_peer_credentials, get_peer_unit

# A random number in hexadecimal digits, without leading zeros.
_SYSTEMD_PEER_ADDRESS_PATTERN = re.compile(rb"\x00[0-9a-f]{1,16}/unit/([\x21-\x2e\x30-\x7e]{1,255})/([\x21-\x2e\x30-\x7e]{1,255})")


class UnitCredentialRequest(NamedTuple):
    unit: str
    credential: str


class UnitPeer(NamedTuple):
    """The process that connected, as identified by the kernel. `unit` is None if it belongs to no unit."""

    uid: int
    unit: str | None

    @property
    def name(self) -> str:
        return f"unit:{self.unit}" if self.uid == 0 and self.unit else f"uid:{self.uid}"


def parse_systemd_peer_address(address: bytes | str) -> UnitCredentialRequest:
    """Parse systemd's address. Raises MalformedRequest for every other address."""
    parts = _SYSTEMD_PEER_ADDRESS_PATTERN.fullmatch(address) if isinstance(address, bytes) else None
    if parts is None:
        raise MalformedRequest("this is not how systemd asks for a credential", next_step="use LoadCredential= in a unit")
    return UnitCredentialRequest(parts[1].decode("ascii"), parts[2].decode("ascii"))


def identify_unit_peer(connection: socket.socket, since: float = float("inf")) -> UnitPeer:
    """Identify the process that connected. `since` is when the connection was accepted, by CLOCK_BOOTTIME. Raises Forbidden if the
    kernel does not identify the process.
    """
    pid, uid, _unused = get_peer_credentials(connection)
    try:
        return UnitPeer(uid, get_peer_unit(connection, pid, since))
    except OSError as error:
        raise Forbidden(
            f"the control group of a process that asked cannot be read: {error.strerror}",
            next_step="ssod needs to see /proc/PID/cgroup: no hidepid= for /proc, no ProtectProc= in its unit",
        ) from None
