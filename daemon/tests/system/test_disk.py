"""A file is replaced in one step, with the mode that the caller names."""

import stat
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from ssod.system.disk import write_atomically


@pytest.mark.parametrize("sync", [True, False])
def test_file_is_private_unless_a_mode_is_given(tmp_path: Path, sync: bool) -> None:
    write_atomically(tmp_path / "private", b"one", sync=sync)
    write_atomically(tmp_path / "public", [b"t", b"wo"], mode=0o644, sync=sync)
    found = {each.name: (each.read_bytes(), stat.S_IMODE(each.stat().st_mode)) for each in tmp_path.iterdir()}
    assert found == {"private": (b"one", 0o600), "public": (b"two", 0o644)}


def test_link_is_replaced_and_not_followed(tmp_path: Path) -> None:
    (other := tmp_path / "other").write_bytes(b"old")
    (link := tmp_path / "link").symlink_to(other)
    write_atomically(link, b"new")
    assert (other.read_bytes(), link.read_bytes(), link.is_symlink()) == (b"old", b"new", False)


def test_failed_write_leaves_only_the_old_file(tmp_path: Path) -> None:
    def fail_halfway() -> Iterator[bytes]:
        yield b"new"
        raise OSError("the disk is full")

    (file := tmp_path / "file").write_bytes(b"old")
    with pytest.raises(OSError, match="the disk is full"):
        write_atomically(file, fail_halfway())
    assert (list(tmp_path.iterdir()), file.read_bytes()) == ([file], b"old")


def test_next_write_removes_what_a_killed_process_has_left(tmp_path: Path) -> None:
    killed = "import os, pathlib, ssod.system.disk as d; d.write_atomically(pathlib.Path('state'), map(os._exit, [9]))"
    assert subprocess.run([sys.executable, "-c", killed], cwd=tmp_path, check=False).returncode == 9
    assert list(tmp_path.iterdir())
    write_atomically(tmp_path / "state", b"whole")
    assert {file.name: file.read_bytes() for file in tmp_path.iterdir()} == {"state": b"whole"}
