# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which backups the control node has."""

from __future__ import annotations

import hashlib
import json
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import list_backups


def write_backup(path: pathlib.Path, **changes: t.Any) -> None:
    path.write_text(path.name)
    about = {"key_ids": ["k1"], "made_at": "2026", "sha256": hashlib.sha256(path.read_bytes()).hexdigest(), "protection": "passphrase"} | changes
    pathlib.Path(f"{path}.about.json").write_text(json.dumps(about))


def test_a_missing_directory_has_no_backups(tmp_path: pathlib.Path) -> None:
    assert list_backups([str(tmp_path / "missing")], "k1") == []


def test_the_complete_backups_of_a_secret_are_listed_with_the_newest_last(tmp_path: pathlib.Path) -> None:
    write_backup(tmp_path / "a.age", made_at="2027", key_ids=["k1", "k2"])
    write_backup(tmp_path / "other.age", key_ids=["k0"])
    for name in ("b", "deleted", "damaged"):
        write_backup(tmp_path / f"{name}.age")
    (tmp_path / "deleted.age").unlink()
    (tmp_path / "damaged.age.about.json").write_text("{")
    assert [each["path"] for each in list_backups([str(tmp_path)], "k1")] == [str(tmp_path / "b.age"), str(tmp_path / "a.age")]


def test_of_two_copies_the_one_in_the_first_directory_is_used(tmp_path: pathlib.Path) -> None:
    directories = [tmp_path / "own", tmp_path / "of the servers"]
    for each in directories:
        each.mkdir()
        write_backup(each / "a.age")
    assert list_backups(list(map(str, directories)), "k1")[-1]["path"] == str(tmp_path / "own/a.age")
