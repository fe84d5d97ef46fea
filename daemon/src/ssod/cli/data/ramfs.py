"""Creates files that exist only in memory, for the program that `ssoctl exec` starts. The program inherits them, and other programs
cannot find them by a path.

The files are in a ramfs, a file system that is never swapped to a disk. It is not mounted anywhere, and exists only while a process
has it open. Root may create a ramfs directly. Other users may do this only in a new user namespace, which a helper process enters
for them.
"""

import ctypes
import os
import socket
from collections.abc import Mapping
from contextlib import suppress
from typing import NoReturn

from ssod.cli.common.errors import UsageError

_libc = ctypes.CDLL(None, use_errno=True)

_CLONE_NEWNS = 0x00020000
_CLONE_NEWUSER = 0x10000000
# The numbers of three system calls. They are the same on every architecture of Debian.
_SYS_FSOPEN, _SYS_FSCONFIG, _SYS_FSMOUNT = 430, 431, 432
_FSOPEN_CLOEXEC = 1
_FSCONFIG_SET_STRING, _FSCONFIG_CMD_CREATE = 1, 6
_NOSUID_NODEV_NOEXEC = 0x2 | 0x4 | 0x8


def create_ramfs(files: Mapping[str, bytes]) -> int:
    """Return a descriptor of a directory with these files. An executed program inherits it. Raises UsageError."""
    try:
        directory = _create_empty_ramfs()
        for name, content in files.items():
            with open(os.open(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o400, dir_fd=directory), "wb") as file:
                file.write(content)
        os.chmod(f"/proc/self/fd/{directory}", 0o500)
    except OSError as error:
        raise UsageError(
            f"this host does not let you create files in memory: {error.strerror}",
            next_step="leave out --files, to get the values as variables",
        ) from None
    os.set_inheritable(directory, True)
    return directory


def _create_empty_ramfs() -> int:
    """A helper process creates the directory, because a process cannot leave a user namespace."""
    ours, theirs = socket.socketpair()
    with ours, theirs:
        helper = os.fork()
        if helper == 0:
            _run_ramfs_helper(theirs)
        theirs.close()
        try:
            message, descriptors, _unused, _unused = socket.recv_fds(ours, 16, 1)
        finally:
            os.waitpid(helper, 0)
    if not descriptors:
        number = int(message or b"0")
        raise OSError(number, os.strerror(number) if number else "the helper ended")
    return descriptors[0]


def _run_ramfs_helper(channel: socket.socket) -> NoReturn:
    try:
        try:
            directory = _mount_detached_ramfs()
        except PermissionError:
            _enter_user_mount_namespaces()
            directory = _mount_detached_ramfs()
        socket.send_fds(channel, [b"0"], [directory])
    except OSError as error:
        with suppress(OSError):
            channel.send(b"%d" % (error.errno or 0))
    finally:
        os._exit(0)


def _enter_user_mount_namespaces() -> None:
    """Enter new namespaces, in which this user keeps its uid and may mount."""
    user, group = os.geteuid(), os.getegid()
    _check_errno(_libc.unshare(_CLONE_NEWUSER | _CLONE_NEWNS))
    for name, text in (("setgroups", "deny"), ("uid_map", f"{user} {user} 1"), ("gid_map", f"{group} {group} 1")):
        with open(f"/proc/self/{name}", "w") as file:
            file.write(text)


def _mount_detached_ramfs() -> int:
    filesystem = _check_errno(_libc.syscall(_SYS_FSOPEN, b"ramfs", _FSOPEN_CLOEXEC))
    _check_errno(_libc.syscall(_SYS_FSCONFIG, filesystem, _FSCONFIG_SET_STRING, b"mode", b"0700", 0))
    _check_errno(_libc.syscall(_SYS_FSCONFIG, filesystem, _FSCONFIG_CMD_CREATE, None, None, 0))
    return _check_errno(_libc.syscall(_SYS_FSMOUNT, filesystem, _FSOPEN_CLOEXEC, _NOSUID_NODEV_NOEXEC))


def _check_errno(result: int) -> int:
    if result < 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))
    return result
