"""A log file notices that its disk is full, and uses its reserved space for as long as that lasts."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from disks import fill_disk, small_disk

from ssod.audit.reserved_file import RESERVE_RELEASE_STEP_BYTES, LogFileWithReserve

LINE = b"x" * 199 + b"\n"


def test_a_disk_with_space_is_no_problem(tmp_path: Path) -> None:
    """The file contains only appended lines. The reserved space is beside it."""
    file = LogFileWithReserve(str(tmp_path / "lines"))
    file.append(LINE)
    assert [file.find_write_error(), file.find_write_error()] == [None, None]
    assert (tmp_path / "lines").read_bytes() == LINE
    assert sorted(path.name for path in tmp_path.iterdir()) == ["lines", "lines.reserve"]
    file.close()


@pytest.mark.needs("root")
def test_lines_go_to_the_reserved_space_when_the_disk_is_full(tmp_path: Path) -> None:
    """Hundreds of complete lines are written after the disk is full, and then the file refuses. When there is space again, it
    works.
    """
    with small_disk(tmp_path / "disk") as disk:
        file = LogFileWithReserve(str(disk / "lines"), reserve=2 * RESERVE_RELEASE_STEP_BYTES)
        file.append(LINE)
        assert file.find_write_error() is None
        filler = fill_disk(disk)
        assert "No space left" in str(file.find_write_error())
        assert not file.may_next_write_fail
        with pytest.raises(OSError, match="No space left"):
            for _ in range(5000):
                file.append(LINE * 3)
        assert "No space left" in str(file.find_write_error())
        assert file.may_next_write_fail
        content = (disk / "lines").read_bytes()
        assert content == LINE * (len(content) // len(LINE))
        assert len(content) > 2 * RESERVE_RELEASE_STEP_BYTES - 3 * len(LINE)
        filler.unlink()
        assert file.find_write_error() is None
        assert (disk / "lines.reserve").stat().st_size == 2 * RESERVE_RELEASE_STEP_BYTES
        assert not file.may_next_write_fail
        file.append(LINE)
        file.close()


def test_write_error_is_reported_until_a_line_is_written(tmp_path: Path) -> None:
    """A disk that caused an error once is not trusted only because it has free space."""
    file = LogFileWithReserve(str(tmp_path / "lines"))
    os.close(file._descriptor)
    with pytest.raises(OSError, match="Bad file descriptor"):
        file.append(LINE)
    assert "Bad file descriptor" in str(file.find_write_error())
    file._descriptor = file._open()
    file.append(LINE)
    assert file.find_write_error() is None
    file.close()


def test_rotated_files_are_synced_and_closed(tmp_path: Path) -> None:
    """New lines go into the new file. The old one is closed when its lines are on the disk."""
    file = LogFileWithReserve(str(tmp_path / "lines"))
    file.append(LINE)
    for name in ("lines.1", "lines.2"):
        (tmp_path / "lines").rename(tmp_path / name)
        file.reopen()
        assert file.is_empty()
    left = list(file._rotated_descriptors)
    file.sync()
    file.sync()
    for descriptor in left:
        with pytest.raises(OSError, match="Bad file descriptor"):
            os.fstat(descriptor)
    file.append(LINE * 2)
    assert [(tmp_path / name).read_bytes() for name in ("lines.1", "lines.2", "lines")] == [LINE, b"", LINE * 2]
    file.close()
