"""Reads from the kernel the groups and the start time of the process at the other end of a unix socket.

The process id alone does not identify this process, because a later process may get the same id.
"""

import ctypes
import errno
import os
import socket
from array import array
from pathlib import Path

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
