"""Snapshot files without content, and a disk of a chosen size that records what is synced."""

from __future__ import annotations

import hashlib
import os
import shutil
from datetime import UTC, datetime, timedelta
from io import BytesIO
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NamedTuple

import msgspec
import pytest

from ssod.core.snapshots import SnapshotName
from ssod.snapshots.file import FIRST_LINE_BYTES, SNAPSHOT_FORMAT, About

ENVIRONMENT_ID = "0123abcd-0000"
SERIES = "prod-0123abcd"
SIZE = 1000


class SnapshotFile(NamedTuple):
    name: SnapshotName
    content: bytes
    sha256: str

    def open(self) -> BytesIO:
        return BytesIO(self.content)

    def write_to(self, directory: Path) -> Path:
        directory.mkdir(exist_ok=True)
        (path := directory / str(self.name)).write_bytes(self.content)
        return path

    def damaged(self) -> SnapshotFile:
        return self._replace(content=self.content[:-1] + b"!")


def snapshot_of_day(day: int, series: str = SERIES, **about: Any) -> SnapshotFile:
    """A file of SIZE bytes with a correct checksum. Day 0 is the first of January 2020."""
    taken_at = datetime(2020, 1, 1, tzinfo=UTC) + timedelta(days=day)
    usual = About("prod", ENVIRONMENT_ID, taken_at.isoformat(), "m1", "0.2.0", "0014", "00", None, int(taken_at.timestamp()))
    rest = (msgspec.json.encode(msgspec.structs.replace(usual, **about)) + b"\n").ljust(SIZE - FIRST_LINE_BYTES, b".")
    sha256 = hashlib.sha256(rest).hexdigest()
    return SnapshotFile(
        SnapshotName(taken_at, series, SIZE), b"%s %016d %s\n%s" % (SNAPSHOT_FORMAT, SIZE, sha256.encode(), rest), sha256
    )


def names_in(directory: Path) -> set[str]:
    return {path.name for path in directory.iterdir()}


def names_of(*snapshots: SnapshotFile) -> set[str]:
    return {str(each.name) for each in snapshots}


class FakeDisk:
    """Replaces two calls to the operating system. The disk has `total` bytes, of which the files below `root` and `used_by_others`
    are taken.
    """

    def __init__(self, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.total, self.used_by_others = 1 << 40, 0
        self._root = root
        self._synced: dict[int, object] = {}
        monkeypatch.setattr(shutil, "disk_usage", self._usage)
        monkeypatch.setattr(os, "fsync", self._sync)

    def _usage(self, _path: Path) -> SimpleNamespace:
        used = self.used_by_others + sum(path.stat().st_size for path in self._root.rglob("*") if path.is_file())
        return SimpleNamespace(total=self.total, free=self.total - used)

    def _sync(self, descriptor: int) -> None:
        self._synced[os.fstat(descriptor).st_ino] = _read(Path(f"/proc/self/fd/{descriptor}"))

    def survives_power_cut(self, path: Path) -> bool:
        """Whether the present content of this file or directory was synced, and also its name."""
        names = self._synced.get(path.parent.stat().st_ino)
        return self._synced.get(path.stat().st_ino) == _read(path) and isinstance(names, set) and path.name in names


def _read(path: Path) -> object:
    return names_in(path) if path.is_dir() else path.read_bytes()
