"""Small disks for tests that fill or freeze them. They need root."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from needs import find_program


def _run(*command: str) -> None:
    subprocess.run(command, check=True, capture_output=True)


@contextmanager
def small_disk(place: Path, size: str = "512k") -> Iterator[Path]:
    place.mkdir()
    _run("mount", "-t", "tmpfs", "-o", f"size={size}", "none", str(place))
    try:
        yield place
    finally:
        _run("umount", "--lazy", str(place))


def fill_disk(disk: Path) -> Path:
    """Fill the disk completely. Returns the file that uses the space."""
    filler = disk / "filler"
    with suppress(OSError), filler.open("ab", buffering=0) as file:
        while True:
            file.write(bytes(4096))
    return filler


@contextmanager
def ext4_disk(place: Path) -> Iterator[Path]:
    """A disk that can be frozen."""
    place.mkdir()
    image = place.with_suffix(".image")
    _run("truncate", "-s", "64M", str(image))
    _run(str(find_program("mkfs.ext4")), "-q", str(image))
    _run("mount", "-o", "loop", str(image), str(place))
    try:
        yield place
    finally:
        _run("umount", "--lazy", str(place))
        image.unlink()


@contextmanager
def after_power_cut(disk: Path) -> Iterator[Path]:
    """A second disk with only what the kernel has written to this `ext4_disk`."""
    place = disk.with_name(f"{disk.name}-after")
    place.mkdir()
    _run("cp", str(disk.with_suffix(".image")), str(place / "image"))
    _run("mount", "-o", "loop", str(place / "image"), str(place))
    try:
        yield place
    finally:
        _run("umount", "--lazy", str(place))


@contextmanager
def frozen(disk: Path) -> Iterator[None]:
    """Freeze the disk, as a snapshot of a virtual machine does. Writes then wait."""
    _run("fsfreeze", "--freeze", str(disk))
    try:
        yield
    finally:
        _run("fsfreeze", "--unfreeze", str(disk))
