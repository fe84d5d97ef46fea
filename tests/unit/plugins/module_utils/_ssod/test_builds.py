# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Installs builds of ssod, switches between them, and removes old ones."""

import os
import pathlib
import subprocess
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import builds, layout

OLDER, NEWER = "0.2.0+ffffffffffff-py3.13", "0.2.0+000000000000-py3.13"
INSTALLED = {
    "builds": {NEWER: "ab"},
    "current": NEWER,
    "accounts": {"ssod": ["ssod"], "root": ["sso-admins"]},
    "files": {path: {"permissions": layout.DIRECTORIES.get(path)} for path in (*layout.DIRECTORIES, *layout.PARENT_DIRECTORIES)},
}


@pytest.mark.parametrize(
    ("found", "operator", "due"),
    [
        pytest.param({}, "root", [], id="nothing"),
        pytest.param({"accounts": {"ssod": ["ssod"], "root": []}}, "root", ["accounts"], id="the operator is no administrator"),
        pytest.param({"accounts": {"ssod": ["users"], "root": ["sso-admins"]}}, "root", ["accounts"], id="another primary group"),
        pytest.param({"files": INSTALLED["files"] | {layout.STATE: {"permissions": "0755 ssod ssod"}}}, "root", ["directories"], id="an open directory"),
        pytest.param({"builds": {NEWER: ""}}, "root", ["build"], id="an interrupted installation"),
        pytest.param({"current": ""}, "root", ["switch"], id="a new server"),
        pytest.param({"current": OLDER}, "root", [], id="a server switches at its restart"),
        pytest.param({"current": OLDER, "lacks_python": True}, "root", ["switch"], id="the Python of the old build is gone"),
        pytest.param({"lacks_python": True}, "root", ["build"], id="the Python of this build is gone"),
        pytest.param({"current": OLDER}, None, ["switch"], id="a client switches at once"),
        pytest.param({"builds": {NEWER: "ab", OLDER: "1", "plugins": ""}}, None, [], id="the previous build stays"),
        pytest.param({"builds": {NEWER: "ab", OLDER: "1", "0.1.0": "2"}}, None, ["old builds"], id="an older one goes"),
    ],
)
def test_only_what_differs_is_due(found: dict[str, t.Any], operator: str | None, due: list[str]) -> None:
    assert builds.differences(INSTALLED | found, {"build": {"directory": NEWER, "sha256": "ab"}, "operator": operator}) == due


def write_program(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


@pytest.mark.parametrize(("before", "after"), [(OLDER, NEWER), (NEWER, OLDER)], ids=["upgrade", "going back"])
def test_current_build_can_read_the_configuration_after_each_step_of_a_switch(
    tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch, before: str, after: str
) -> None:
    config, replace = tmp_path / "ssod.toml", os.replace

    def replace_and_check(source: str, target: str) -> None:
        replace(source, target)
        subprocess.run([tmp_path / "current/bin/ssoctl", "check", config], check=True)

    write_program(tmp_path / OLDER / "bin/ssoctl", f'grep -qF {OLDER} "$2"')
    write_program(tmp_path / NEWER / "bin/ssoctl", "true")
    (tmp_path / "current").symlink_to(tmp_path / before)
    config.write_text(before)
    config.with_name("ssod.toml.next").write_text(after)
    monkeypatch.setattr(os, "replace", replace_and_check)
    builds.switch(builds.Installation(str(tmp_path / after), links=[str(tmp_path / "ssoctl")]), [str(config)])
    assert [(tmp_path / "current").resolve().name, config.read_text(), (tmp_path / "previous").resolve().name] == [after, after, before]
    assert (tmp_path / "ssoctl").resolve() == tmp_path / after / "bin/ssoctl"


def test_only_old_builds_are_removed(tmp_path: pathlib.Path) -> None:
    kept = [OLDER, NEWER, "0.1.0.saved", "plugins", f"{OLDER}.copy"]
    for name in [*kept, "0.1.0", "0.2.0+0123456789ab-py3.11", "0.3.0rc1+0123456789ab-py3.13"]:
        (tmp_path / name).mkdir()
    (tmp_path / "current").symlink_to(tmp_path / NEWER)
    (tmp_path / "previous").symlink_to(tmp_path / OLDER)
    assert OLDER in builds.remove_old_builds(str(tmp_path), check_mode=True, new=str(tmp_path / "0.3.0"))
    assert builds.remove_old_builds(str(tmp_path), check_mode=True) == builds.remove_old_builds(str(tmp_path), check_mode=False)
    assert {path.name for path in tmp_path.iterdir()} == {*kept, "current", "previous"}
