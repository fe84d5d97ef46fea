"""Reads and replaces a file in a directory that another user may control. It follows no link that such a user could have made."""

import errno
import grp
import hashlib
import os
import pwd
import re
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import PurePath
from typing import NamedTuple

from ssod.deliveries.attributes import NO_ACL, Attributes, read_attributes, read_mode, write_attributes
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.plan import Delivery

MAX_LINKS = 40
# The highest id of a user or a group.
MAX_ID = (1 << 32) - 2
# No delivered file is this large. The limit stops a user from filling the memory of the service.
MAX_COMPARED_BYTES = 64 << 20
_OPEN_DIRECTORY = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC
_CREATE_FILE = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC


class Permissions(NamedTuple):
    uid: int
    gid: int
    mode: int


class PresentFile(NamedTuple):
    """The content of a symbolic link is the path that it names."""

    content: bytes
    permissions: Permissions
    attributes: Attributes
    is_link: bool = False


def resolve_permissions(delivery: Delivery) -> Permissions:
    """Without a group, the file gets the primary group of its owner. Raises DeliveryError."""
    numbers = [int(each) for each in (delivery.owner, delivery.group) if each and each.isdecimal() and int(each) <= MAX_ID]
    if len(numbers) > 1:  # the host need not know the user of a container
        return Permissions(numbers[0], numbers[1], int(delivery.mode, 8))
    try:
        user = pwd.getpwuid(int(delivery.owner)) if delivery.owner.isdecimal() else pwd.getpwnam(delivery.owner)
    except KeyError:
        raise DeliveryError(f"this host has no user {delivery.owner}. Next: create the user, or correct `owner`") from None
    try:
        group = delivery.group or str(user.pw_gid)
        return Permissions(user.pw_uid, int(group) if group.isdecimal() else grp.getgrnam(group).gr_gid, int(delivery.mode, 8))
    except KeyError:
        raise DeliveryError(f"this host has no group {delivery.group}. Next: create the group, or correct `group`") from None


def read_stamp(path: str) -> str:
    """A text that changes with the content and the permissions of a file. Empty if there is no file."""
    try:
        status = os.lstat(path)
    except OSError:
        return ""
    return f"{status.st_size}-{status.st_mtime_ns}-{status.st_uid}-{status.st_gid}-{status.st_mode:o}"


def is_in_memory(path: str) -> bool:
    """Whether a boot erases this path, which need not exist."""
    real, kind = PurePath(os.path.realpath(os.path.dirname(path))), ""
    with open("/proc/self/mounts", encoding="utf-8", errors="surrogateescape") as mounts:
        longest = 0
        for _unused, escaped, each, *_rest in (line.split(" ") for line in mounts):
            point = re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), escaped)
            if len(point) >= longest and real.is_relative_to(point):
                longest, kind = len(point), each
    return kind in ("tmpfs", "ramfs")


class Destination:
    """A name in an open directory. Its methods raise OSError."""

    def __init__(self, directory: int, name: str) -> None:
        self._directory = directory
        self._name = name
        # Hidden, and without the suffix of the file, so that `include *.conf` does not read it.
        self._staged = f".holdfast-{hashlib.sha256(name.encode()).hexdigest()[:16]}"

    def read(self) -> PresentFile | None:
        """None unless it is a regular file or a symbolic link."""
        try:
            descriptor = os.open(self._name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC, dir_fd=self._directory)
        except OSError as error:
            if error.errno == errno.ELOOP:
                return self._read_link()
            if error.errno in (errno.ENOENT, errno.ENXIO):
                return None
            raise
        try:
            status = os.fstat(descriptor)
            if not stat.S_ISREG(status.st_mode):
                return None
            content = os.read(descriptor, min(status.st_size, MAX_COMPARED_BYTES))
            # Whoever may write to the directory could plant a link to another file, whose ACL lets him read.
            parent = os.fstat(self._directory)
            is_closed = parent.st_uid == os.geteuid() and not parent.st_mode & (stat.S_IWGRP | stat.S_IWOTH)
            attributes = read_attributes(descriptor) if status.st_nlink == 1 or is_closed else NO_ACL
            return PresentFile(
                content, Permissions(status.st_uid, status.st_gid, read_mode(status.st_mode, attributes)), attributes
            )
        finally:
            os.close(descriptor)

    def _read_link(self) -> PresentFile | None:
        """A restored link belongs to root. In a sticky directory, the kernel would then trust what another user has planted."""
        link = os.lstat(self._name, dir_fd=self._directory)
        if link.st_uid != os.geteuid() and os.fstat(self._directory).st_mode & stat.S_ISVTX:
            return None
        target = os.readlink(self._name, dir_fd=self._directory)
        return PresentFile(os.fsencode(target), Permissions(link.st_uid, link.st_gid, 0), {}, is_link=True)

    def stage(self, file: PresentFile) -> None:
        """Write the new file under another name."""
        self.discard()
        if file.is_link:
            os.symlink(file.content, self._staged, dir_fd=self._directory)
            return
        with os.fdopen(os.open(self._staged, _CREATE_FILE, 0o600, dir_fd=self._directory), "wb") as stream:
            os.fchown(stream.fileno(), file.permissions.uid, file.permissions.gid)
            write_attributes(stream.fileno(), file.permissions.mode, file.attributes)
            stream.write(file.content)
            stream.flush()
            os.fsync(stream.fileno())

    def overwrite(self, file: PresentFile) -> bool:
        """Write into the blocks of the present file. False if other people could read that one. This is not atomic."""
        descriptor = os.open(self._name, os.O_WRONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC, dir_fd=self._directory)
        with os.fdopen(descriptor, "wb") as stream:
            status = os.fstat(descriptor)
            if not stat.S_ISREG(status.st_mode) or status.st_nlink != 1 or file.is_link:
                return False
            if (status.st_uid, status.st_gid, read_mode(status.st_mode, read_attributes(descriptor))) != file.permissions:
                return False
            os.posix_fallocate(descriptor, 0, len(file.content) or 1)
            stream.write(file.content)
            stream.truncate()
            os.fsync(descriptor)
        return True

    def commit(self) -> None:
        os.rename(self._staged, self._name, src_dir_fd=self._directory, dst_dir_fd=self._directory)

    def discard(self) -> None:
        with suppress(FileNotFoundError):
            os.unlink(self._staged, dir_fd=self._directory)

    def remove(self) -> None:
        with suppress(FileNotFoundError):
            os.unlink(self._name, dir_fd=self._directory)

    def sync(self) -> None:
        os.fsync(self._directory)


@contextmanager
def open_destination(path: str) -> Iterator[Destination]:
    """Raises DeliveryError, OSError."""
    names, links = list(PurePath(path).parent.parts), 0
    directory = os.open("/", _OPEN_DIRECTORY)
    try:
        while names:
            name = names.pop(0)
            status = os.lstat(name, dir_fd=directory)
            if not stat.S_ISLNK(status.st_mode):
                parent, directory = directory, os.open(name, _OPEN_DIRECTORY, dir_fd=directory)
                os.close(parent)
            elif (links := links + 1) <= MAX_LINKS and _is_trusted_link(status, os.fstat(directory)):
                names[:0] = PurePath(os.readlink(name, dir_fd=directory)).parts
            else:
                raise DeliveryError(f"{name} in {path} is a link that another user can change. Next: use the real path as `dest`")
        yield Destination(directory, PurePath(path).name)
    finally:
        os.close(directory)


def _is_trusted_link(link: os.stat_result, directory: os.stat_result) -> bool:
    return {link.st_uid, directory.st_uid} <= {0, os.geteuid()} and not directory.st_mode & (stat.S_IWGRP | stat.S_IWOTH)
