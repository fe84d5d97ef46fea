"""Asks the host's name service for users and groups. They are in /etc/passwd, or in a directory such as LDAP that may take seconds
to answer.

Every function blocks, but lets other threads run. The functions call the C library, because Python's own modules do not suffice:
os.getgrouplist blocks all threads until the directory has answered, and pwd and grp cannot distinguish a missing user from a
directory that is down.
"""

import ctypes
import os
from typing import Any, NamedTuple

_libc = ctypes.CDLL(None)
# Enough for most entries; a group with many members needs more (bytes).
_INITIAL_NSS_BUFFER_BYTES = 4096
_MAX_NSS_BUFFER_BYTES = 64 << 20
_ERANGE = 34


class _PasswdStruct(ctypes.Structure):
    _fields_ = (
        ("name", ctypes.c_char_p),
        ("password", ctypes.c_char_p),
        ("uid", ctypes.c_uint32),
        ("gid", ctypes.c_uint32),
        ("comment", ctypes.c_char_p),
        ("home", ctypes.c_char_p),
        ("shell", ctypes.c_char_p),
    )


class _UnixGroupStruct(ctypes.Structure):
    _fields_ = (
        ("name", ctypes.c_char_p),
        ("password", ctypes.c_char_p),
        ("gid", ctypes.c_uint32),
        ("members", ctypes.c_void_p),
    )


class UnixUser(NamedTuple):
    name: str
    gid: int


def get_unix_user(uid: int) -> UnixUser | None:
    """None if the user does not exist. Raises OSError if the name service fails."""
    entry = _look_up_nss_entry(_libc.getpwuid_r, _PasswdStruct(), ctypes.c_uint32(uid))
    return UnixUser(*entry) if entry is not None else None


def get_unix_group_name(gid: int) -> str | None:
    """None if the group does not exist. Raises OSError if the name service fails."""
    entry = _look_up_nss_entry(_libc.getgrgid_r, _UnixGroupStruct(), ctypes.c_uint32(gid))
    return entry[0] if entry is not None else None


def get_unix_group_id(name: str) -> int | None:
    """None if the group does not exist. Raises OSError if the name service fails."""
    entry = _look_up_nss_entry(_libc.getgrnam_r, _UnixGroupStruct(), os.fsencode(name))
    return entry[1] if entry is not None else None


def get_user_group_ids(user: str, gid: int) -> frozenset[int]:
    """The groups that list the user as a member, and `gid`. Groups of a directory that is down are missing."""
    capacity = 64
    while True:
        count, groups = ctypes.c_int(capacity), (ctypes.c_uint32 * capacity)()
        if _libc.getgrouplist(os.fsencode(user), ctypes.c_uint32(gid), groups, ctypes.byref(count)) >= 0:
            return frozenset(groups[: count.value])
        capacity = max(count.value, 2 * capacity)


def _look_up_nss_entry(function: Any, entry: Any, key: ctypes.c_uint32 | bytes) -> tuple[str, int] | None:
    """The name and the group of the entry."""
    size, result = _INITIAL_NSS_BUFFER_BYTES, ctypes.c_void_p()
    while True:
        buffer = ctypes.create_string_buffer(size)
        failed = function(key, ctypes.byref(entry), buffer, ctypes.c_size_t(size), ctypes.byref(result))
        if failed != _ERANGE or size >= _MAX_NSS_BUFFER_BYTES:
            break
        size *= 4
    if failed:
        raise OSError(failed, os.strerror(failed))
    return (os.fsdecode(entry.name), entry.gid) if result.value is not None else None
