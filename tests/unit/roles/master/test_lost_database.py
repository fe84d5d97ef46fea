# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Playbooks that need to know the master say so if the SSO database is lost."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest
import yaml

ROLE = pathlib.Path(__file__).resolve().parents[4] / "roles/master"


@pytest.mark.slow
def test_a_lost_database_is_named_before_the_master_is_looked_for(tmp_path: pathlib.Path) -> None:
    server_info = {"server": {"name": "m1"}, "environment": None, "database": {"reachable": False, "detail": "connection refused"}}
    tasks = yaml.safe_load((ROLE / "tasks/activate.yml").read_text(encoding="utf-8"))
    files = [str(ROLE / path) for path in ("defaults/main.yml", "vars/main.yml")]
    # The first task has read this from the server.
    play = {"hosts": "all", "gather_facts": False, "vars_files": files, "tasks": tasks[1:]}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": {"__sso_look": server_info, "__sso_environment": server_info}}}}))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "m1 cannot reach the SSO database, which names the master (connection refused)" in " ".join(done.stdout.split()), done.stdout
