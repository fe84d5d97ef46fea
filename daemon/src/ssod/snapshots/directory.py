"""A directory as a place for snapshots. It leaves room on the disk for everything else."""

import errno
import os
import re
import secrets
import shutil
import sys
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import IO

from ssod.core.limits import format_byte_size
from ssod.core.snapshots import Order, SnapshotName, find_snapshots, is_in_future, select_for_room
from ssod.snapshots.file import HEAD_BYTES, About, order_by_abouts, read_heads
from ssod.system.disk import sync_name, sync_path

# No snapshot is written that would leave less free space than this share of the disk, or than MAX_RESERVED_BYTES.
RESERVED_SHARE = 0.1
MAX_RESERVED_BYTES = 1 << 30
PACKAGED_UNIT_DIRECTORIES = (Path("/usr/local/lib/systemd/system"), Path("/usr/lib/systemd/system"))


def require_mounted(path: Path, etc: Path = Path("/etc")) -> None:
    """Raises OSError if the file system for `path` is not mounted. Snapshots would then stay on the host's own disk."""
    mounted, real = _read_mount_points(Path("/proc/self/mounts")) | {Path("/")}, path.resolve()
    units = etc / "systemd/system"
    masked = {_mount_point_of(unit) for unit in units.glob("*.mount") if os.path.realpath(unit) == os.devnull}
    points = mounted | (_read_mount_points(etc / "fstab") - masked) | _read_enabled_mount_units(units)
    points |= {each.resolve() for each in (path, *path.parents) if each in points}  # any other one may be a mount that hangs
    if (point := next(each for each in (real, *real.parents) if each in points)) not in mounted:
        raise OSError(errno.ENODEV, f"{point} is not mounted")


def _read_mount_points(table: Path) -> set[Path]:
    rows: list[list[bytes]] = []
    with suppress(FileNotFoundError, PermissionError):
        rows = [line.split() for line in table.read_bytes().splitlines()]
    points = (row[1] for row in rows if len(row) > 1 and not row[0].startswith(b"#"))
    return {Path(os.fsdecode(re.sub(rb"\\([0-3][0-7]{2})", lambda match: bytes([int(match[1], 8)]), each))) for each in points}


def _read_enabled_mount_units(units: Path) -> set[Path]:
    links = (link for kind in ("wants", "requires", "upholds") for link in units.glob(f"*.{kind}/*.*mount"))
    return {_mount_point_of(link) for link in links if _is_enabled(link, units)}


def _mount_point_of(unit: Path) -> Path:
    """A unit's name is its escaped mount point."""
    name = os.fsencode(unit.stem).replace(b"-", b"/")
    return Path("/", os.fsdecode(re.sub(rb"\\x([0-9a-f]{2})", lambda match: bytes([int(match[1], 16)]), name)))


def _is_enabled(link: Path, units: Path) -> bool:
    """systemd finds the unit by its name, even if the link dangles. The file may be readable only for root. /dev/null masks it."""
    files = (link, *(each / link.name for each in (units, *PACKAGED_UNIT_DIRECTORIES)))
    return any(map(os.path.exists, files)) and os.path.realpath(units / link.name) != os.devnull


class Directory:
    def __init__(self, path: Path) -> None:
        self.path = path

    def list_files(self) -> list[tuple[str, int]]:
        files = []
        for path in self.path.iterdir():
            with suppress(OSError):  # it has expired in the meantime, or belongs to somebody else
                files.append((path.name, path.stat().st_size))
        return files

    @contextmanager
    def open(self, name: str) -> Iterator[IO[bytes]]:
        with (self.path / name).open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)  # read the disk, not the copy in memory
            yield file

    def read_abouts(self, names: Collection[SnapshotName]) -> dict[SnapshotName, About]:
        abouts = {}
        for name in names:
            with suppress(OSError, StopIteration), (self.path / str(name)).open("rb") as file:
                _unused, abouts[name] = next(read_heads(file.read(HEAD_BYTES)))
        return abouts

    def put(self, source: IO[bytes], name: SnapshotName) -> None:
        self.check_room(name.size)
        try:
            with (self.path / str(name)).open("wb") as file:
                shutil.copyfileobj(source, file)
                _sync(file)
        except OSError:
            with suppress(OSError):  # do not hide the first error
                self.delete(str(name))
            raise
        sync_path(self.path)

    def delete(self, name: str) -> None:
        (self.path / name).unlink(missing_ok=True)

    def check_room(self, size: int) -> None:
        """Raises OSError if so many more bytes would leave too little free space."""
        free, reserved = self._space()
        if free - size < reserved:
            raise OSError(errno.ENOSPC, f"the disk is nearly full, and snapshots leave {format_byte_size(reserved)} free")

    def _space(self) -> tuple[int, int]:
        usage = shutil.disk_usage(self.path)
        if not usage.total:  # some file systems, such as those of FUSE, do not know their size
            return sys.maxsize, 0
        return usage.free, min(int(usage.total * RESERVED_SHARE), MAX_RESERVED_BYTES)


class OwnDirectory(Directory):
    """The directory of a server. Only this ssod writes to it, one file at a time, and it removes old snapshots to make room."""

    def list_files(self) -> list[tuple[str, int]]:
        return super().list_files() if self.path.exists() else []

    def put(self, source: IO[bytes], name: SnapshotName) -> None:
        self._prepare(name.series, name.size)
        super().put(source, name)

    @contextmanager
    def draft(self, series: str, size: int | None = None) -> Iterator[IO[bytes]]:
        """A new file that is removed at the end, unless it was published. Without `size`, expect that of the newest snapshot."""
        for abandoned in self.path.glob(".*.part"):
            abandoned.unlink(missing_ok=True)
        self._prepare(series, size)
        self.check_room(size or 0)
        path = self.path / f".{secrets.token_hex(4)}.part"
        try:
            with path.open("xb+") as file:
                yield file
        finally:
            with suppress(OSError):  # do not hide the first error
                path.unlink()

    def publish(self, draft: IO[bytes], name: SnapshotName) -> None:
        _sync(draft)
        os.rename(draft.name, self.path / str(name))
        sync_path(self.path)

    def read_series(self, series: str) -> tuple[dict[SnapshotName, Order], dict[SnapshotName, About]]:
        """The complete snapshots, the oldest first, and their descriptions."""
        names = [name for name, is_complete in find_snapshots(self.list_files()).items() if is_complete and name.series == series]
        abouts = self.read_abouts(names)
        order = order_by_abouts(names, abouts, datetime.now(UTC))
        return order, {name: abouts[name] for name in order if name in abouts}

    def _prepare(self, series: str, size: int | None) -> None:
        """Remove the oldest snapshots until all take at most half of the space that is left for them. The newest one stays."""
        if not self.path.exists():
            self.path.mkdir(0o700, exist_ok=True)
            sync_name(self.path)
        now, (order, abouts) = datetime.now(UTC), self.read_series(series)
        # Without a counter, nobody knows how new a snapshot from the future is.
        order = {name: order[name] for name in order if (name in abouts and abouts[name].counter) or not is_in_future(name, now)}
        if not order:
            return
        newest = next((abouts[name] for name in reversed(order) if name in abouts), None)
        removable = select_for_room(
            order, newest.kept_snapshot if newest else None, is_expiry_paused=newest is not None and newest.expiry_paused
        )
        free, reserved = self._space()
        used, size = sum(name.size for name in order), size or next(reversed(order)).size
        if free + sum(name.size for name in removable) - reserved < size:
            return  # the new one would not fit anyway
        available = free + used - reserved
        for name in removable:
            if used + size <= available // 2:
                break
            self.delete(str(name))
            used -= name.size


def _sync(file: IO[bytes]) -> None:
    file.flush()
    os.fsync(file.fileno())
