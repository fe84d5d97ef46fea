"""A file is replaced in one step, and no link of another user is followed."""

from __future__ import annotations

import os
import struct
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from ssod.deliveries import old_files
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.files import Permissions, PresentFile, resolve_permissions
from ssod.deliveries.jobs import Prepare, Replace, Restore, Written
from ssod.deliveries.offers import Offer
from ssod.deliveries.plan import Delivery, Plan
from ssod.deliveries.runner import JobRunner
from ssod.deliveries.writer import FileWriter


def write(dest: Path, content: bytes = b"new", mode: str = "0600", owner: str = str(os.getuid())) -> bool:
    writer = FileWriter(Delivery("name", (), str(dest), owner=owner, mode=mode), str(dest.parent))
    if is_changed := writer.prepare(content)[1] != "none":
        writer.stage(writer.encode(content))
        writer.commit()
    return is_changed


def test_other_permissions_are_a_change_that_can_be_taken_back(tmp_path: Path) -> None:
    write(file := tmp_path / "file", mode="0640")
    delivery = Delivery("file", (), str(file), owner=str(os.getuid()), mode="0600")
    runner, offers = JobRunner(Plan("", str(tmp_path), str(tmp_path), (delivery,))), {"file": Offer("", b"new", {}, {})}
    compared = runner.run(Prepare(offers, needs_copies=True), "")
    assert isinstance(compared, dict)
    assert (compared["file"].difference, file.stat().st_mode & 0o777) == ("permissions", 0o640)
    for job, mode in ((Replace(offers), 0o600), (Restore({"file": compared["file"].old_copy}), 0o640)):
        runner.run(job, "")
        assert (file.stat().st_mode & 0o777, file.read_bytes()) == (mode, b"new")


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


@pytest.mark.parametrize("is_link", [False, True])
def test_old_file_comes_back_as_it_was(tmp_path: Path, is_link: bool) -> None:
    dest, plan = tmp_path / "file", Plan("", str(tmp_path), str(tmp_path), ())
    (tmp_path / "real").write_bytes(b"old")
    (tmp_path / "real").chmod(0o644)
    dest.symlink_to("real") if is_link else (tmp_path / "real").rename(dest)
    writer = FileWriter(Delivery("name", (), str(dest), owner=str(os.getuid())), "")
    present, _ = writer.prepare(b"new")
    assert present is not None
    copy = old_files.keep_copy(plan, str(dest), present)
    write(dest)
    writer.restore(old_files.read_copy(copy))
    assert (dest.is_symlink(), dest.read_bytes(), dest.stat().st_mode & 0o777) == (is_link, b"old", 0o644)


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


def test_error_before_the_renames_leaves_only_the_old_files(tmp_path: Path) -> None:
    write(tmp_path / "file", b"old")
    deliveries = tuple(Delivery(name, (), str(tmp_path / name), owner=str(os.getuid())) for name in ("file", "missing/file"))
    job = Replace({each.name: Offer("", b"new", {}, {}) for each in deliveries})
    written = JobRunner(Plan("", "", "", deliveries)).run(job, "")
    assert isinstance(written, Written) and list(written.problems) == ["missing/file"]
    assert [path.read_bytes() for path in tmp_path.iterdir()] == [b"old"]


@pytest.mark.slow
@pytest.mark.needs("root")
def test_old_content_comes_back_on_a_full_disk_but_not_into_a_file_with_other_readers(tmp_path: Path) -> None:
    subprocess.run(["/bin/mount", "-t", "tmpfs", "-o", "size=8k", "full", tmp_path], check=True)
    try:
        write(file := tmp_path / "file", b"wrong and longer")
        (tmp_path / "log").write_bytes(bytes(4096))
        writer = FileWriter(Delivery("name", (), str(file)), "")
        with pytest.raises(DeliveryError, match="No space left"):
            writer.restore(PresentFile(b"old", Permissions(4711, 0, 0o600), {}))
        assert file.read_bytes() == b"wrong and longer"
        writer.restore(PresentFile(b"old", Permissions(0, 0, 0o600), {}))
        assert (file.read_bytes(), sorted(os.listdir(tmp_path))) == (b"old", ["file", "log"])
    finally:
        subprocess.run(["/bin/umount", tmp_path], check=True)


def test_missing_directory_and_unknown_owner_are_named(tmp_path: Path) -> None:
    with pytest.raises(DeliveryError, match="create its directory"):
        write(tmp_path / "missing/file")
    with pytest.raises(DeliveryError, match="no user nobody-at-all"):
        write(tmp_path / "file", owner="nobody-at-all")


def acl(*, group: int, mask: int) -> bytes:
    """The owner may read and write, and the user 4711 may read."""
    entries = [(0x01, 6, -1), (0x02, 4, 4711), (0x04, group, -1), (0x10, mask, -1), (0x20, 0, -1)]
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *each) for each in entries)


def test_acl_outlasts_a_change_and_a_stricter_mode_limits_it(tmp_path: Path) -> None:
    write(file := tmp_path / "file", b"old")
    os.setxattr(file, "system.posix_acl_access", acl(group=0, mask=4))
    for mode, expected in (("0600", acl(group=0, mask=4)), ("0640", acl(group=4, mask=4)), ("0600", acl(group=0, mask=0))):
        write(file, os.urandom(8), mode)
        inode = file.stat().st_ino
        assert (write(file, file.read_bytes(), mode), file.stat().st_ino) == (False, inode)
        assert os.getxattr(file, "system.posix_acl_access") == expected


def test_only_a_new_file_gets_the_default_acl_of_its_directory(tmp_path: Path) -> None:
    write(tmp_path / "present", b"old", "0640")
    os.setxattr(tmp_path, "system.posix_acl_default", acl(group=4, mask=4))
    for name in ("present", "new"):
        write(tmp_path / name, b"new", "0640")
    assert ["system.posix_acl_access" in os.listxattr(tmp_path / name) for name in ("present", "new")] == [False, True]


@pytest.mark.parametrize(("directory_mode", "keeps_acl"), [(0o700, True), (0o770, False)])
def test_file_with_a_second_name_gets_no_further_reader(tmp_path: Path, directory_mode: int, keeps_acl: bool) -> None:
    for name in ("with", "without"):
        write(tmp_path / name, b"old", "0640")
        os.link(tmp_path / name, tmp_path / f"{name}.backup")
    os.setxattr(tmp_path / "with", "system.posix_acl_access", acl(group=4, mask=4))
    os.setxattr(tmp_path, "system.posix_acl_default", acl(group=4, mask=4))
    tmp_path.chmod(directory_mode)
    for name, has_acl in (("with", keeps_acl), ("without", False)):
        write(tmp_path / name, b"new", "0640")
        assert ("system.posix_acl_access" in os.listxattr(tmp_path / name)) is has_acl


def test_host_need_not_know_an_owner_and_a_group_that_are_numbers() -> None:
    assert resolve_permissions(Delivery("name", (), "/file", owner="54321", group="54322", mode="0600")) == (54321, 54322, 0o600)


@pytest.mark.slow
@pytest.mark.needs("root")
def test_label_outlasts_a_change_and_the_acl_of_a_planted_file_does_not(tmp_path: Path) -> None:
    write(file := tmp_path / "file", b"old")
    os.setxattr(file, "security.selinux", label := b"system_u:object_r:ipsec_key_file_t:s0\0")
    write(file)
    assert os.getxattr(file, "security.selinux") == label
    os.setxattr(file, "system.posix_acl_access", acl(group=0, mask=4))
    os.chown(file, 4711, 4711)
    write(file, b"newer")
    assert "system.posix_acl_access" not in os.listxattr(file)
