# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which files configure ssod and its sealing, and when an old key may go."""

import hashlib
import tomllib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import config, layout, sealing

WANTED = {"config": "text", "unit": "text", "sealing": "text", "logrotate": "text"}
FILE = {"permissions": "0644 root root", "sha256": hashlib.sha256(b"text").hexdigest()}
FILES = dict.fromkeys((layout.UNIT, layout.SEALING_DROPIN, layout.LOGROTATE), FILE) | {layout.CONFIG: FILE | {"permissions": "0640 root ssod"}}


def list_written(wanted: dict[str, t.Any], files: dict[str, t.Any] = FILES) -> list[str]:
    return [each.path for each in config.differences({"files": files}, WANTED | wanted)]


def test_only_a_file_with_other_content_or_permissions_is_written() -> None:
    assert list_written({}) == []
    assert list_written({"config": "other"}) == list_written({}, FILES | {layout.CONFIG: FILE}) == [layout.CONFIG]


def test_new_version_gets_its_own_files_so_that_the_old_one_still_starts() -> None:
    assert list_written({"installation": {"is_current": False}}) == [f"{layout.CONFIG}.next", f"{layout.UNIT}.next"]


@pytest.mark.parametrize("line", ["", "may_become_master = false\n"])
def test_standby_keeps_its_other_settings(line: str) -> None:
    text = f'[server]\nname = "s1"\n{line}\n[sealing]\nprovider = "none"\n\n[audit]\njournal = "all"\n'
    assert tomllib.loads(config.as_standby(text, '[sealing]\nprovider = "file"\n')) == {
        "server": {"name": "s1", "may_become_master": True},
        "sealing": {"provider": "file"},
        "audit": {"journal": "all"},
    }


def test_key_is_made_once_and_freed_from_secure_boot_in_an_upgrade() -> None:
    wanted, found = {"provider": "systemd-creds", "with_key": "auto"}, {"files": FILES | {"/etc/ssod/sealing-key.cred": {}}}
    assert sealing.differences({"files": FILES}, wanted) == sealing.differences(found, wanted | {"with_key": "host"}) == ["key"]
    assert sealing.differences(found, wanted) == []
    assert sealing.differences(found, wanted | {"installation": {"version_before": "0.5.0+ab"}}) == ["unbind"]


@pytest.mark.parametrize(
    ("status", "key_id", "may_go"),
    [
        pytest.param({}, "k1", True, id="sealed with the new key"),
        pytest.param({"sealed_under": "old"}, "k1", False, id="still sealed with the old key"),
        pytest.param({"key": "old", "sealed_under": "old"}, "k1", False, id="not restarted"),
        pytest.param({"problem": "the disk is full"}, "k1", False, id="sealing has failed"),
        pytest.param({"sealed_under": None}, "k1", False, id="not sealed yet"),
        pytest.param({"sealed_under": None}, None, True, id="nothing to seal"),
        pytest.param({"key": None, "sealed_under": None}, "k1", True, id="a plain server"),
    ],
)
def test_old_key_stays_while_the_sealed_copy_needs_it(status: dict[str, t.Any], key_id: str | None, may_go: bool) -> None:
    assert sealing.is_sealed_under({"key_id": key_id, "sealing": {"problem": None, "key": "new", "sealed_under": "new"} | status}, "new") == may_go


def test_token_of_the_sealed_copy_cannot_be_replaced_and_needs_a_pin() -> None:
    found = {"files": {}, "sealing": {"is_sealed_by_token": True, "token_lines": ['token = "a"', 'key = "k"'], "has_pin_file": True}}
    assert sealing.token_errors(found, 'module = "other.so"\ntoken = "a"\nkey = "k"\n') == []
    assert "under another token or key" in sealing.token_errors(found, 'token = "b"\nkey = "k"\n')[0]
    assert "has no PIN" in sealing.token_errors(found | {"sealing": found["sealing"] | {"has_pin_file": False}}, "")[0]
