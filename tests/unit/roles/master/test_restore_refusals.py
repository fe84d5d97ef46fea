# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""In an incident, restore_secret.yml names the real reason why it cannot restore."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest
import yaml

ROLE = pathlib.Path(__file__).resolve().parents[4] / "roles/master"
NO_DATABASE = {"server": {"name": "m1"}, "environment": None, "database": {"reachable": False, "detail": "connection refused"}}
NO_BACKUP = {"server": {"name": "m1"}, "environment": {"current_key_id": "k1"}, "database": {"reachable": True}}
LOST = "m1 cannot reach the SSO database, which decides whether a backup fits (connection refused)"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("host", "server_info", "reason"),
    [
        ("m1", NO_DATABASE, LOST),
        ("m1", NO_BACKUP, "there is no backup of k1 in"),
        ("m1", {"failed": True, "msg": "no socket"}, "ssod does not answer on m1"),
        ("m9", NO_BACKUP, "sso_restore_host is m9: name a server"),
        (None, NO_BACKUP, "sso_restore_host is not set: name a server"),
    ],
)
def test_the_reason_against_a_restore_is_named(tmp_path: pathlib.Path, host: str | None, server_info: dict[str, t.Any], reason: str) -> None:
    tasks = yaml.safe_load((ROLE / "tasks/restore.yml").read_text(encoding="utf-8"))
    (tmp_path / "passphrase").touch()
    variables = {"__sso_info": server_info, "sso_control_dir": str(tmp_path), "sso_backup_dir": str(tmp_path), "_sso_restore_file": ""}
    variables |= {"_sso_restore_protection": "passphrase"} | ({"sso_restore_host": host} if host else {})
    files = [str(ROLE / path) for path in ("defaults/main.yml", "vars/main.yml")]
    refuse = next(task for task in tasks if task["name"].startswith("Refuse a restore"))
    play = {"hosts": "all", "gather_facts": False, "vars_files": files, "tasks": [refuse]}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": {}}}}))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "-e", json.dumps(variables)]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 2, done.stdout
    assert [reason in each for each in json.loads(done.stdout.partition('"reasons": ')[2].partition("]")[0] + "]")] == [True]
