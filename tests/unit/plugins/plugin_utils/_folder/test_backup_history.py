# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The history of the backups, from the files of the folder and of the servers."""

from __future__ import annotations

import base64
import hashlib
import json
import pathlib

import pyrage
import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import backup_history as history
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_history import Period, Source
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import extract_check, make_tester
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import snapshot_key_source
from hypothesis import given, settings
from hypothesis import strategies as st

CHECK = f"-> scrypt {'A' * 22} 1\n{'B' * 43}\n"


def write_backup(folder: pathlib.Path, day: int, *recipients: str, environment: str = "e1", name: str = "") -> pathlib.Path:
    content = f"age-encryption.org/v1\n{'' if recipients else CHECK}--- {day}".encode()
    sha256 = hashlib.sha256(content).hexdigest()
    about = {"environment_id": environment, "made_at": f"2027-01-{day:02d}", "sha256": sha256, "protection": "recipients" if recipients else "passphrase"}
    path = folder / (name or f"prod-0a0a0a0a-{sha256[:8]}.age")
    path.write_bytes(content)
    pathlib.Path(f"{path}.about.json").write_text(json.dumps(about | {"recipients": recipients}))
    return path


def shape(periods: list[Period]) -> list[tuple[str, tuple[str, ...], int]]:
    return [(each.since[-2:], each.recipients, len(each.backups)) for each in periods]


def test_history_has_only_the_playbooks_backups_of_this_environment(tmp_path: pathlib.Path) -> None:
    for day, recipients in enumerate([(), ("ann", "bob"), ("ann",), ("ann",)], 1):
        write_backup(tmp_path, day, *recipients)
    write_backup(tmp_path, 5, "officer", name="officers.age")
    write_backup(tmp_path, 6, "stranger", environment="e2")
    periods = history.merge_history(history.read_folder_sources(str(tmp_path)), "e1")
    assert (shape(periods), periods[0].check) == ([("01", (), 1), ("02", ("ann", "bob"), 1), ("03", ("ann",), 2)], CHECK)


@pytest.mark.parametrize(("is_new_period", "expected"), [(True, [("09", (), 1), ("01", (), 2)]), (False, [("09", (), 3)])])
def test_new_backups_are_the_newest_even_if_the_clock_was_set_back(tmp_path: pathlib.Path, is_new_period: bool, expected: object) -> None:
    write_backup(tmp_path, 9)
    before = history.format_history("e1", history.merge_history(history.read_folder_sources(str(tmp_path)), "e1"))
    write_backup(tmp_path, 1)
    write_backup(tmp_path, 2)
    after = history.add_new_backups(content=before, directory=str(tmp_path), is_new_period=is_new_period)
    on_servers = [source for text in (before, after) for source in history.parse_host_sources({history.PATH_ON_SERVERS: text.encode()})]
    merged = history.merge_history([*history.read_folder_sources(str(tmp_path)), *on_servers], "e1")
    assert (shape(merged), history.format_history("e1", merged)) == (expected, after)


def test_backup_on_the_master_counts_before_any_history_has_it(tmp_path: pathlib.Path) -> None:
    path = write_backup(tmp_path, 2)
    contents = {"/b/e.age": base64.encodebytes(path.read_bytes()[:110]), "/b/e.age.about.json": pathlib.Path(f"{path}.about.json").read_bytes()}
    merged = history.merge_history([Source("e1", [Period("2027-01-01", (), "older", ("b1",))]), *history.parse_host_sources(contents)], "e1")
    assert [each.check for each in merged] == ["older", CHECK]


JSON = st.recursive(st.none() | st.integers() | st.text(max_size=3), lambda inner: st.lists(inner, max_size=2), max_leaves=3)


@settings(derandomize=True, max_examples=100, database=None, deadline=None)
@given(st.dictionaries(st.sampled_from(["environment_id", "made_at", "protection", "sha256", "recipients", "periods"]), JSON) | JSON, st.binary(max_size=20))
def test_damaged_files_of_a_host_stop_no_run(document: object, backup: bytes) -> None:
    text = json.dumps(document).encode()
    sources = history.parse_host_sources({history.PATH_ON_SERVERS: text, "/b/e.age": backup, "/b/e.age.about.json": text})
    assert history.merge_history(sources, "e1") == []


@pytest.mark.medium
def test_check_of_a_real_backup_passes_only_its_passphrase() -> None:
    check = extract_check(pyrage.passphrase.encrypt(b"the keyring", "pässphrase of a test"))
    testers = [make_tester(content) for content in ("pässphrase of a test\r\n".encode("utf-16"), b"passphrase of a test\n")]
    assert [tester and tester(check) for tester in testers] == [True, False]


def test_promotion_makes_no_key_for_snapshots_that_may_be_retired(tmp_path: pathlib.Path) -> None:
    def makes_key(backup: pathlib.Path, recorded: str, *recipients: str, place: str = "m1:/b.age; /f on the control node") -> bool:
        chosen = {"file": str(backup), "openers": {"kind": "identity" if recipients else "passphrase"}}
        return bool(
            snapshot_key_source(backup=chosen, recipients=recipients, shares={}, directory=str(tmp_path), recorded={"sha256": recorded, "place": place})
        )

    older, newer = write_backup(tmp_path, 1), write_backup(tmp_path, 2)
    known = hashlib.sha256(newer.read_bytes()).hexdigest()
    assert (makes_key(newer, known), makes_key(newer, "unknown", place="m1:/by-hand.age")) == (True, True)
    assert (makes_key(older, known), makes_key(newer, "unknown")) == (False, False)
    for_ann = write_backup(tmp_path, 3, "ann")
    assert (makes_key(for_ann, known, "ann"), makes_key(for_ann, known, "ann", "bob")) == (True, False)
