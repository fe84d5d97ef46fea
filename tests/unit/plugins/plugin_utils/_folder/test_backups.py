# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which backups and shares the control node has."""

from __future__ import annotations

import hashlib
import json
import pathlib
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import find_backup, find_shares_recipient, list_backups


def write_backup(path: pathlib.Path, **changes: t.Any) -> str:
    path.write_text(path.name)
    about = {"key_ids": ["k1"], "made_at": "2026", "sha256": hashlib.sha256(path.read_bytes()).hexdigest(), "protection": "passphrase"} | changes
    pathlib.Path(f"{path}.about.json").write_text(json.dumps(about))
    return about["sha256"]


def test_a_missing_directory_has_no_backups(tmp_path: pathlib.Path) -> None:
    assert list_backups(str(tmp_path / "missing"), "k1") == []


def test_the_complete_backups_of_a_secret_are_listed_with_the_newest_last(tmp_path: pathlib.Path) -> None:
    write_backup(tmp_path / "a.age", made_at="2027", key_ids=["k1", "k2"])
    write_backup(tmp_path / "other.age", key_ids=["k0"])
    for name in ("b", "deleted", "damaged"):
        write_backup(tmp_path / f"{name}.age")
    (tmp_path / "deleted.age").unlink()
    (tmp_path / "damaged.age.about.json").write_text("{")
    assert [each["path"] for each in list_backups(str(tmp_path), "k1")] == [str(tmp_path / "b.age"), str(tmp_path / "a.age")]


def test_a_backup_counts_only_unaltered_and_with_the_wanted_protection(tmp_path: pathlib.Path) -> None:
    path = tmp_path / "a.age"
    sha256 = write_backup(path, protection="recipients", recipients=["age1a"])
    assert [find_backup(str(tmp_path), "k1", sha256, each) for each in (["age1a"], ["age1b"], [])] == [str(path), None, None]
    path.write_text("altered")
    assert find_backup(str(tmp_path), "k1", sha256, ["age1a"]) is None


def test_only_the_newest_shares_count_and_only_for_the_same_holders_and_threshold(tmp_path: pathlib.Path) -> None:
    holders = {"alice": "age1a", "bob": "age1b"}
    for name, made_at, threshold in (("a", "2027", 2), ("b", "2026", 2), ("c", "2028", 3)):
        (tmp_path / f"escrow-{name}.json").write_text(json.dumps({"holders": holders, "threshold": threshold, "made_at": made_at, "recipient": name}))
    assert find_shares_recipient(str(tmp_path), {"holders": holders, "threshold": "3"}) == "c"
    assert find_shares_recipient(str(tmp_path), {"holders": holders, "threshold": 2}) is None
    assert find_shares_recipient(str(tmp_path), {"holders": holders | {"bob": "age1c"}, "threshold": 3}) is None
