"""Identifies the systemd unit that requests a credential.

systemd writes the names of the unit and the credential into the address of its socket (systemd.exec(5), LoadCredential=). Any
program can use such an address. So also ask the kernel about the process that connected: it must belong to root, and be in the
unit's own control group. systemd fetches credentials in a child process, which is already in this group, and later becomes the
unit's program.
"""

import errno
import os
import re
import socket
import struct
from pathlib import Path
from typing import NamedTuple

from ssod.errors import Forbidden, MalformedRequest
from ssod.system.peer_process import get_process_start_time

# A random number in hexadecimal digits, without leading zeros.
_SYSTEMD_PEER_ADDRESS_PATTERN = re.compile(rb"\x00[0-9a-f]{1,16}/unit/([\x21-\x2e\x30-\x7e]{1,255})/([\x21-\x2e\x30-\x7e]{1,255})")
_PEERCRED_STRUCT = struct.Struct("3i")
# This socket option returns a file descriptor of the process that connected. Unlike a process id, the descriptor never refers to
# another process. Linux has the option since 6.5, and Python has no name for it yet.
_SO_PEERPIDFD = 77
_PIDFD_STRUCT = struct.Struct("i")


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


def unit_from_cgroup(control_groups: str) -> str | None:
    """The unit in the text of /proc/PID/cgroup: the first part below the slices. None if there is no unit."""
    for line in control_groups.splitlines():
        number, _, rest = line.partition(":")
        controllers, _, path = rest.partition(":")
        if (number, controllers) != ("0", "") and controllers != "name=systemd":
            continue
        below = next((part for part in path.split("/") if part and not part.endswith(".slice")), None)
        if below is not None:
            return below.removeprefix("_")  # systemd adds "_" to names that have a special meaning for the kernel
    return None


def identify_unit_peer(connection: socket.socket, since: float = float("inf")) -> UnitPeer:
    """Identify the process that connected. `since` is when the connection was accepted, by CLOCK_BOOTTIME. Raises Forbidden if the
    kernel does not identify the process.
    """
    pid, uid, _ = _PEERCRED_STRUCT.unpack(connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _PEERCRED_STRUCT.size))
    try:
        # A process in another PID namespace has no process id here, and belongs to no unit of this host.
        unit = unit_from_cgroup(Path(f"/proc/{pid}/cgroup").read_text("utf-8", "surrogateescape")) if pid > 0 else None
    except OSError as error:
        raise Forbidden(
            f"the control group of a process that asked cannot be read: {error.strerror}",
            next_step="ssod needs to see /proc/PID/cgroup: no hidepid= for /proc, no ProtectProc= in its unit",
        ) from None
    # The control group that was just read may belong to a later process with the same process id.
    return UnitPeer(uid, unit if unit is not None and _pid_still_belongs_to_peer(connection, pid, since) else None)


def _pid_still_belongs_to_peer(connection: socket.socket, pid: int, since: float) -> bool:
    """Whether the process id still belongs to the process that connected."""
    try:
        (descriptor,) = _PIDFD_STRUCT.unpack(connection.getsockopt(socket.SOL_SOCKET, _SO_PEERPIDFD, _PIDFD_STRUCT.size))
    except OSError as error:
        if error.errno != errno.ENOPROTOOPT:
            return False  # Linux 6.5 to 6.15 have no descriptor for a process that has ended
        # On older kernels, compare start times: a later process with the same id also started later.
        started = get_process_start_time(pid)
        return started is not None and started <= since
    try:
        lines = Path(f"/proc/self/fdinfo/{descriptor}").read_text("ascii").splitlines()
        return not any(line.split() == ["Pid:", "-1"] for line in lines)
    finally:
        os.close(descriptor)
