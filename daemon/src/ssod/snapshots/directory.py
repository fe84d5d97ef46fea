"""A directory as a place for snapshots. It leaves room on the disk for everything else."""

import errno
import os
import secrets
import shutil
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import IO

from ssod.core.limits import format_byte_size
from ssod.core.snapshots import SnapshotName, find_snapshots

# No snapshot is written that would leave less free space than this share of the disk, or than MAX_RESERVED_BYTES.
RESERVED_SHARE = 0.1
MAX_RESERVED_BYTES = 1 << 30
# In a directory that several servers share, an unfinished file counts as abandoned after this time (seconds).
ABANDONED_AFTER = 3600.0
_DRAFT_PATTERN = ".holdfast-????????.part"


class Directory:
    """`is_own` marks a server's own directory. Only this ssod writes to it, and it removes old snapshots there to make room."""

    def __init__(self, path: Path, *, is_own: bool = False) -> None:
        self.path = path
        self._is_own = is_own

    def list_files(self) -> list[tuple[str, int]]:
        if self._is_own and not self.path.exists():
            return []
        files = []
        for path in self.path.iterdir():
            with suppress(FileNotFoundError):  # it has expired in the meantime
                files.append((path.name, path.stat().st_size))
        return files

    @contextmanager
    def open(self, name: str) -> Iterator[IO[bytes]]:
        with (self.path / name).open("rb") as file:
            with suppress(OSError):  # read the disk, not the copy in memory. A pipe has no such copy
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            yield file

    def put(self, source: IO[bytes], name: SnapshotName) -> None:
        if (str(name), name.size) in self.list_files():
            return
        with self.draft(name.series, name.size) as draft:
            shutil.copyfileobj(source, draft)
            self.publish(draft, name)

    def delete(self, names: Iterable[str]) -> None:
        for name in names:
            (self.path / name).unlink(missing_ok=True)

    @contextmanager
    def draft(self, series: str, size: int | None = None) -> Iterator[IO[bytes]]:
        """A new file that is removed at the end, unless it was published. Without `size`, expect that of the newest snapshot."""
        if self._is_own:
            self.path.mkdir(0o700, exist_ok=True)
        for abandoned in self.path.glob(_DRAFT_PATTERN):
            with suppress(OSError):  # some places forbid deleting
                if self._is_own or time.time() - abandoned.stat().st_mtime > ABANDONED_AFTER:
                    abandoned.unlink()
        if self._is_own:
            self._make_room(series, size)
        self.check_room(size or 0)
        path = self.path / f".holdfast-{secrets.token_hex(4)}.part"
        try:
            with path.open("xb+") as file:
                yield file
        finally:
            with suppress(OSError):  # do not hide the first error
                path.unlink()

    def publish(self, draft: IO[bytes], name: SnapshotName) -> None:
        draft.flush()
        os.fsync(draft.fileno())
        os.rename(draft.name, self.path / str(name))
        descriptor = os.open(self.path, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)

    def check_room(self, size: int) -> None:
        """Raises OSError if so many more bytes would leave too little free space."""
        free, reserved = self._space()
        if free - size < reserved:
            raise OSError(errno.ENOSPC, f"the disk is nearly full, and snapshots leave {format_byte_size(reserved)} free")

    def _space(self) -> tuple[int, int]:
        usage = shutil.disk_usage(self.path)
        return usage.free, min(int(usage.total * RESERVED_SHARE), MAX_RESERVED_BYTES)

    def _make_room(self, series: str, size: int | None) -> None:
        """Remove the oldest snapshots until all take at most half of the space that is left for them. The newest one stays."""
        names = [name for name, is_complete in find_snapshots(self.list_files()).items() if is_complete and name.series == series]
        free, reserved = self._space()
        used = sum(name.size for name in names)
        allowed = (free + used - reserved) // 2 - (size or (names[-1].size if names else 0))
        for name in names[:-1]:
            if used <= allowed:
                break
            self.delete([str(name)])
            used -= name.size
