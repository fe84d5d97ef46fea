"""A log file with reserved space, so that lines can still be written when the disk is full."""

import errno
import os
import threading
from contextlib import suppress

# The size of the reserved space (bytes). It is enough for about 60,000 lines, so that somebody has time to notice that the disk is
# full.
AUDIT_DISK_RESERVE_BYTES = 16 * 1024 * 1024
# Release this much of the reserved space at a time (bytes). If the disk has less free space than this, it counts as full.
RESERVE_RELEASE_STEP_BYTES = 65536
_DISK_FULL_ERRNOS = frozenset({errno.ENOSPC, errno.EDQUOT})


class LogFileWithReserve:
    """Appends lines to a file. A line is never divided between two files when logrotate moves the file.

    The reserved space is the file FILE.reserve. When the disk is full, this file gets smaller, and the log uses the space. So ssod
    can still log requests, and need not refuse them.
    """

    def __init__(self, path: str, reserve: int = AUDIT_DISK_RESERVE_BYTES) -> None:
        self._path = path
        self._descriptor = self._open()
        # Files that logrotate has moved. Their last lines may not be on the disk yet.
        self._rotated_descriptors: list[int] = []
        self._lock = threading.Lock()
        self._size = reserve
        self._reserve: int | None = None
        self._last_error: OSError | None = None
        with suppress(OSError):  # if ssod cannot create files here, there is no reserved space
            self._reserve = os.open(f"{path}.reserve", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
            self._refill_reserve()

    def _open(self) -> int:
        return os.open(self._path, os.O_WRONLY | os.O_APPEND | os.O_CREAT | os.O_CLOEXEC, 0o640)

    def reopen(self) -> None:
        """Call this after logrotate has moved the file."""
        new = self._open()
        with self._lock:
            self._rotated_descriptors.append(self._descriptor)
            self._descriptor = new
        self._last_error = None

    def is_empty(self) -> bool:
        return os.fstat(self._descriptor).st_size == 0

    @property
    def is_deleted(self) -> bool:
        """Whether somebody has deleted the file. Lines that are written to it are then lost."""
        file = os.fstat(self._descriptor)
        if file.st_nlink > 0:
            return False
        try:
            return not os.path.samestat(file, os.stat(self._path))  # some file systems always report 0 as st_nlink
        except FileNotFoundError:
            return True

    def append(self, content: bytes) -> None:
        """Append the whole content, or raise OSError and leave the file as it was."""
        written = 0
        try:
            while written < len(content):
                written += self._write(content[written:])
        except OSError as error:
            self._last_error = error
            if written:
                self.truncate_by(written)
            raise
        self._last_error = None

    def truncate_by(self, size: int) -> None:
        os.ftruncate(self._descriptor, os.fstat(self._descriptor).st_size - size)

    def sync(self) -> None:
        """Make sure that everything appended so far is on the disk. Blocks. Raises OSError."""
        with self._lock:
            descriptors = [*self._rotated_descriptors, os.dup(self._descriptor)]
            self._rotated_descriptors = []
        try:
            for descriptor in descriptors:
                os.fdatasync(descriptor)
        finally:
            for descriptor in descriptors:
                os.close(descriptor)

    def _write(self, content: bytes) -> int:
        """Write as much as possible. If the disk is full, release reserved space first."""
        while True:
            try:
                return os.write(self._descriptor, content)
            except OSError as error:
                if error.errno not in _DISK_FULL_ERRNOS or not self._shrink_reserve():
                    raise

    def find_write_error(self) -> OSError | None:
        """Why no lines can be written, now or soon. None means that there is no problem, and the reserved space is complete."""
        if self._last_error is None or self._last_error.errno in _DISK_FULL_ERRNOS:
            space_error = self._refill_reserve()
            if space_error is None or space_error.errno not in _DISK_FULL_ERRNOS:
                self._last_error = space_error
            return space_error
        return self._last_error

    @property
    def may_next_write_fail(self) -> bool:
        """Whether the next line may fail, because the last one has failed, or because there is no space left."""
        return self._last_error is not None or (self._reserved_bytes() == 0 and self._is_disk_full())

    def _refill_reserve(self) -> OSError | None:
        """Why there is too little free space. If there is enough, refill the reserved space."""
        if self._reserve is None:
            return OSError(errno.ENOSPC, os.strerror(errno.ENOSPC)) if self._is_disk_full() else None
        reserved = self._reserved_bytes()
        if reserved == self._size and self._last_error is None and self._free_bytes() >= RESERVE_RELEASE_STEP_BYTES:
            os.ftruncate(self._reserve, reserved)  # test the disk: this changes nothing, but blocks if the disk does not answer
            return None
        try:
            os.posix_fallocate(self._reserve, 0, self._size + RESERVE_RELEASE_STEP_BYTES)
            reserved = self._size
        except OSError as error:
            return error
        finally:
            os.ftruncate(self._reserve, reserved)
        return None

    def _is_disk_full(self) -> bool:
        return self._free_bytes() == 0

    def _free_bytes(self) -> int:
        disk = os.fstatvfs(self._descriptor)
        return disk.f_bavail * disk.f_frsize

    def _reserved_bytes(self) -> int:
        return os.fstat(self._reserve).st_size if self._reserve is not None else 0

    def _shrink_reserve(self) -> bool:
        """Release a part of the reserved space for the log. Returns False if nothing is left."""
        reserved = self._reserved_bytes()
        if self._reserve is not None and reserved > 0:
            os.ftruncate(self._reserve, max(0, reserved - RESERVE_RELEASE_STEP_BYTES))
        return reserved > 0

    def close(self) -> None:
        for descriptor in (*self._rotated_descriptors, self._descriptor):
            os.close(descriptor)
        if self._reserve is not None:
            os.close(self._reserve)
