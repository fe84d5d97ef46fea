# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which directories the module gives to the user of ssod, and which it leaves alone."""

from __future__ import annotations

import os
import pathlib
import subprocess
import tempfile
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.rig import Outcome, run_module

pytestmark = [pytest.mark.slow, pytest.mark.needs("root")]
USER = "nobody"


@pytest.fixture
def parent() -> t.Iterator[pathlib.Path]:
    """Other users may not enter tmp_path."""
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o755)
        yield pathlib.Path(directory)


def prepare(parent: pathlib.Path, name: str, check: bool = False) -> Outcome:
    return run_module("snapshot_directories", check=check, paths=[str(parent / name)], user=USER, fstab=str(parent / "fstab"))


def test_a_missing_directory_is_predicted_then_made_once(parent: pathlib.Path) -> None:
    assert prepare(parent, "place", check=True).changed
    assert not (parent / "place").exists()
    assert prepare(parent, "place").changed
    assert ((parent / "place").owner(), (parent / "place").stat().st_mode & 0o777) == (USER, 0o700)
    again = prepare(parent, "place")
    assert not again.changed
    assert "warnings" not in again


def test_two_paths_to_one_directory_are_refused_before_any_change(parent: pathlib.Path) -> None:
    (parent / "link").symlink_to("place")
    outcome = run_module("snapshot_directories", paths=[str(parent / "place"), str(parent / "link")], user=USER, fstab=str(parent / "fstab"))
    assert (outcome.failed, (parent / "place").exists()) == (True, False)
    assert f"{parent}/link is the same directory as {parent}/place" in outcome.output


def test_a_new_file_system_is_taken(parent: pathlib.Path) -> None:
    (parent / "place/lost+found").mkdir(parents=True)
    assert prepare(parent, "place").changed
    assert (parent / "place").owner() == USER


def test_a_directory_with_other_content_keeps_its_owner(parent: pathlib.Path) -> None:
    (parent / "place/photos").mkdir(parents=True)
    outcome = prepare(parent, "place")
    assert (outcome.changed, (parent / "place").owner()) == (False, "root")
    assert "other content" in outcome.output


def test_an_empty_directory_of_another_user_keeps_its_owner(parent: pathlib.Path) -> None:
    """On a shared file system, two servers whose users have different ids would take it from each other in every run."""
    (parent / "place").mkdir()
    os.chown(parent / "place", 4242, 4242)
    assert not prepare(parent, "place").changed
    assert (parent / "place").stat().st_uid == 4242


@pytest.mark.parametrize("name", ["theirs/link", "theirs/new"])
def test_nothing_is_given_away_through_a_directory_of_another_user(parent: pathlib.Path, name: str) -> None:
    for each in ("theirs", "sbin"):
        (parent / each).mkdir()
    os.chown(parent / "theirs", 4242, 4242)
    (parent / "theirs/link").symlink_to(parent / "sbin")
    assert "another user could" in prepare(parent, name).output
    assert ((parent / "sbin").owner(), (parent / "theirs/new").exists()) == ("root", False)


def test_no_directory_is_made_below_a_missing_one(parent: pathlib.Path) -> None:
    assert f"{parent}/nas does not exist" in prepare(parent, "nas/place").output
    assert not (parent / "nas").exists()


@pytest.mark.parametrize("name", ["my nas", "my nas/place"])
def test_a_mount_point_without_its_file_system_is_left_alone(parent: pathlib.Path, name: str) -> None:
    (parent / "my nas").mkdir()
    (parent / "fstab").write_text(f"# a comment\n/dev/vda / ext4 defaults 0 1\nnas:/backup {parent}/my\\040nas nfs defaults 0 0\n")
    assert f"{parent}/my nas is not mounted" in prepare(parent, name).output
    assert ((parent / "my nas").owner(), list((parent / "my nas").iterdir())) == ("root", [])


@pytest.mark.parametrize("linked_to", ["systemd/system", "former"])
def test_the_mount_point_of_an_enabled_unit_is_left_alone(parent: pathlib.Path, linked_to: str) -> None:
    point, units = parent / "my-nas", parent / "systemd/system"
    units.mkdir(parents=True)
    name = subprocess.check_output(["systemd-escape", "--path", "--suffix=mount", point], text=True).strip()
    (units / name).touch()
    (units / "remote-fs.target.wants").mkdir()
    (units / "remote-fs.target.wants" / name).symlink_to(parent / linked_to / name)
    assert f"{point} is not mounted" in prepare(parent, point.name).output
    assert not point.exists()
    (units / name).unlink()
    (units / name).symlink_to("/dev/null")
    assert prepare(parent, point.name).changed


def test_a_file_in_its_place_is_reported(parent: pathlib.Path) -> None:
    (parent / "place").touch()
    outcome = prepare(parent, "place")
    assert not outcome.changed
    assert "Not a directory" in outcome.output
