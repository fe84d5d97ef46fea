"""A file is replaced in one step, and no link of another user is followed."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

import pytest

from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.plan import Delivery
from ssod.deliveries.writer import FileWriter


def write(dest: Path, content: bytes = b"new", mode: str = "0600", owner: str = str(os.getuid())) -> bool:
    return FileWriter(Delivery("name", (), str(dest), owner=owner, mode=mode), str(dest.parent)).write(content, lambda: None)


def test_other_permissions_are_corrected_and_count_as_no_change(tmp_path: Path) -> None:
    assert write(tmp_path / "file")
    assert not write(tmp_path / "file", mode="0640")
    assert [(path.name, path.stat().st_mode & 0o777, path.read_bytes()) for path in tmp_path.iterdir()] == [("file", 0o640, b"new")]


@pytest.mark.parametrize("make_link", [os.symlink, os.link, lambda _target, name: os.mkfifo(name)])
def test_link_in_place_of_the_file_is_replaced_and_its_target_stays(
    tmp_path: Path, make_link: Callable[[Path, Path], None]
) -> None:
    target = tmp_path / "shadow"
    target.write_bytes(b"new")
    target.chmod(0o400)
    make_link(target, tmp_path / "file")
    write(tmp_path / "file", mode="0644")
    assert target.stat().st_mode & 0o777 == 0o400
    assert (tmp_path / "file").lstat().st_mode == 0o100644


def test_link_to_a_directory_is_followed_only_if_nobody_else_can_change_it(tmp_path: Path) -> None:
    (tmp_path / "real").mkdir()
    (tmp_path / "link").symlink_to(tmp_path / "real")
    write(tmp_path / "link/file", b"old")
    tmp_path.chmod(0o777)
    with pytest.raises(DeliveryError, match="a link that another user can change"):
        write(tmp_path / "link/file")
    assert (tmp_path / "real/file").read_bytes() == b"old"


@pytest.mark.slow
@pytest.mark.needs("root")
def test_link_in_the_directory_of_another_user_is_refused(tmp_path: Path) -> None:
    (tmp_path / "real").mkdir()
    (tmp_path / "link").symlink_to("real")
    os.chown(tmp_path, 65534, 65534)
    with pytest.raises(DeliveryError, match="a link that another user can change"):
        write(tmp_path / "link/file")


def test_error_before_the_rename_leaves_only_the_old_file(tmp_path: Path) -> None:
    def fill_disk() -> None:
        raise OSError(28, "No space left on device")

    write(tmp_path / "file", b"old")
    with pytest.raises(DeliveryError, match="No space left"):
        FileWriter(Delivery("name", (), str(tmp_path / "file"), owner=str(os.getuid())), "").write(b"new", fill_disk)
    assert [path.read_bytes() for path in tmp_path.iterdir()] == [b"old"]


def test_missing_directory_and_unknown_owner_are_named(tmp_path: Path) -> None:
    with pytest.raises(DeliveryError, match="create its directory"):
        write(tmp_path / "missing/file")
    with pytest.raises(DeliveryError, match="no user nobody-at-all"):
        write(tmp_path / "file", owner="nobody-at-all")
