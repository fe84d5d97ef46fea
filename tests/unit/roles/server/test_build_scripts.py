# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The scripts that switch between the builds in /opt/ssod and remove old ones."""

from __future__ import annotations

import os
import pathlib
import shutil
import subprocess

import jinja2
import pytest

TEMPLATES = pathlib.Path(__file__).parents[4] / "roles/server/templates"
OLDER, NEWER = "0.2.0+ffffffffffff-py3.13", "0.2.0+000000000000-py3.13"


def write_program(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def run(template: str, root: pathlib.Path, **variables: object) -> None:
    script = jinja2.Template((TEMPLATES / template).read_text()).render(_sso_root=root, ansible_check_mode=False, **variables)
    subprocess.run(["sh", "-c", script], env=os.environ | {"PATH": f"{root}/tools:{os.environ['PATH']}"}, check=True)


@pytest.mark.parametrize(("before", "after"), [(OLDER, NEWER), (NEWER, OLDER)], ids=["upgrade", "going back"])
def test_current_build_can_read_the_configuration_after_each_step_of_a_switch(tmp_path: pathlib.Path, before: str, after: str) -> None:
    config = tmp_path / "ssod.toml"
    write_program(tmp_path / OLDER / "bin/ssoctl", f'grep -qF {OLDER} "$2"')
    write_program(tmp_path / NEWER / "bin/ssoctl", "true")
    write_program(tmp_path / "tools/mv", f'{shutil.which("mv")} "$@" && {tmp_path}/current/bin/ssoctl check {config}')
    (tmp_path / "current").symlink_to(tmp_path / before)
    config.write_text(before)
    config.with_name("ssod.toml.next").write_text(after)
    paths = {"_sso_home": tmp_path / after, "_sso_config": config, "_sso_ssoctl": "current/bin/ssoctl", "_sso_ssoctl_links": [tmp_path / "ssoctl"]}
    run("switch.sh.j2", tmp_path, _sso_files=[{"dest": str(config)}], **paths)
    assert [(tmp_path / "current").resolve().name, config.read_text(), (tmp_path / "previous").resolve().name] == [after, after, before]


def test_only_old_builds_are_removed(tmp_path: pathlib.Path) -> None:
    kept = [OLDER, NEWER, "0.1.0.saved", "plugins", f"{OLDER}.copy"]
    for name in [*kept, "0.1.0", "0.2.0+0123456789ab-py3.11", "0.3.0rc1+0123456789ab-py3.13"]:
        (tmp_path / name).mkdir()
    (tmp_path / "current").symlink_to(tmp_path / NEWER)
    (tmp_path / "previous").symlink_to(tmp_path / OLDER)
    run("prune.sh.j2", tmp_path)
    assert {path.name for path in tmp_path.iterdir()} == {*kept, "current", "previous"}
