"""Reads from the kernel the user, the groups and the systemd unit of the process at the other end of a unix socket.

The process id alone does not identify this process, because a later process may get the same id.
"""

import ctypes
import errno
import os
import select
import socket
import struct
from array import array
from pathlib import Path

_PEERCRED_STRUCT = struct.Struct("3i")
# This socket option returns a file descriptor of the process that connected. Unlike a process id, the descriptor never refers to
# another process. Linux has the option since 6.5, and Python has no name for it yet.
_SO_PEERPIDFD = 77
_PIDFD_STRUCT = struct.Struct("i")
# Linux has this socket option since 4.13. Python has no name for it yet.
_SO_PEERGROUPS = 59
# The largest size that Python's getsockopt accepts (bytes): 256 groups. A user in a large directory may have more.
_INITIAL_PEER_GROUPS_BYTES = 1024
_MAX_PEER_GROUPS_BYTES = 4 << 16  # the kernel's limit: 65,536 groups

_TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
# The index of the start time in /proc/PID/stat, counted from the field after the program's name.
_PROC_STAT_START_TIME_INDEX = 19


def get_process_start_time(pid: int) -> float | None:
    """The start time in seconds of CLOCK_BOOTTIME, exact to 0.01. None if the process does not exist, or is not visible."""
    try:
        status = Path(f"/proc/{pid}/stat").read_bytes() if pid > 0 else b""
    except OSError:
        return None
    # The program's name may contain spaces and brackets.
    fields = status.rpartition(b")")[2].split()
    return int(fields[_PROC_STAT_START_TIME_INDEX]) / _TICKS_PER_SECOND if len(fields) > _PROC_STAT_START_TIME_INDEX else None


def get_peer_credentials(connection: socket.socket) -> tuple[int, int, int]:
    """The process id, user id and group id of the process when it connected."""
    return _PEERCRED_STRUCT.unpack(connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _PEERCRED_STRUCT.size))


def get_peer_groups(connection: socket.socket) -> frozenset[int]:
    """The supplementary groups of the process when it connected. Empty if the kernel does not report them."""
    try:
        groups = connection.getsockopt(socket.SOL_SOCKET, _SO_PEERGROUPS, _INITIAL_PEER_GROUPS_BYTES)
    except OSError as error:
        if error.errno != errno.ERANGE:
            return frozenset()
        groups = _get_peer_groups_via_libc(connection.fileno())
    return frozenset(array("I", groups))


def _get_peer_groups_via_libc(descriptor: int) -> bytes:
    size, groups = ctypes.c_uint32(_MAX_PEER_GROUPS_BYTES), ctypes.create_string_buffer(_MAX_PEER_GROUPS_BYTES)
    failed = ctypes.CDLL(None).getsockopt(descriptor, socket.SOL_SOCKET, _SO_PEERGROUPS, groups, ctypes.byref(size))
    return b"" if failed else groups.raw[: size.value]


def unit_from_cgroup(control_groups: str) -> str | None:
    """The unit in the text of /proc/PID/cgroup: the first part below the slices. None if there is no unit."""
    for line in control_groups.splitlines():
        number, _unused, rest = line.partition(":")
        controllers, _unused, path = rest.partition(":")
        if (number, controllers) != ("0", "") and controllers != "name=systemd":
            continue
        below = next((part for part in path.split("/") if part and not part.endswith(".slice")), None)
        if below is not None:
            return below.removeprefix("_")  # systemd adds "_" to names that have a special meaning for the kernel
    return None


def get_peer_unit(connection: socket.socket, pid: int, since: float) -> str | None:
    """The system unit of the process that connected, or None. `since` is when the connection was accepted, by CLOCK_BOOTTIME.
    Raises OSError if the control group of the process cannot be read.
    """
    if pid <= 0:  # a process in another PID namespace has no process id here, and belongs to no unit of this host
        return None
    with open(f"/proc/{pid}/cgroup", "rb", buffering=0) as file:
        unit = unit_from_cgroup(file.read().decode("utf-8", "surrogateescape"))
    # The control group that was just read may belong to a later process with the same process id.
    return unit if unit is not None and _pid_still_belongs_to_peer(connection, pid, since) else None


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
        ended = select.poll()
        ended.register(descriptor, select.POLLIN)
        return not ended.poll(0)
    finally:
        os.close(descriptor)
