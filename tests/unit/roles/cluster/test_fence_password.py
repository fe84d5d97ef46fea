# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible's most talkative settings do not show the password of a fence device."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys

import pytest

PASSWORD = "canary-of-the-fence-device"


@pytest.mark.slow
def test_failed_configuration_shows_its_cause_and_no_password(tmp_path: pathlib.Path) -> None:
    (tmp_path / "cibadmin").write_text("#!/bin/sh\nexit 102\n")
    (tmp_path / "cibadmin").chmod(0o755)
    variables = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    device = {"sso_fence_agent": "fence_redfish", "sso_fence_parameters": {"password": PASSWORD}}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_cluster": {"hosts": {"c1": {}, "c2": {}}, "vars": variables | device}}))
    task = {"include_role": {"name": "holdfast.sso.cluster", "tasks_from": "fencing"}}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    settings = {"ANSIBLE_DISPLAY_ARGS_TO_STDOUT": "1", "ANSIBLE_DISPLAY_SKIPPED_HOSTS": "0", "ANSIBLE_LOG_PATH": str(tmp_path / "log")}
    environment = os.environ | settings | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "-vvv", "--diff"]
    done = subprocess.run(command, cwd=tmp_path, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert "the cluster is not running on this host" in done.stdout
    assert PASSWORD not in done.stdout + done.stderr + (tmp_path / "log").read_text()
