# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A drill in check mode could prove nothing."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest


@pytest.mark.slow
def test_a_drill_refuses_check_mode_and_says_what_to_do(tmp_path: pathlib.Path) -> None:
    drill = {"ansible.builtin.include_role": {"name": "holdfast.sso.recovery", "tasks_from": "drill"}}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [drill]}]))
    variables = {"ansible_connection": "local", "sso_environment": "test", "sso_control_dir": str(tmp_path)}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": variables}}}))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "--check"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 2, done.stdout
    assert done.stdout.count("run it without --check") == 1, done.stdout
