# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only the files that a configuration of rclone names go to the hosts, and a file that a recovery would lack gives a warning."""

from __future__ import annotations

import json
import pathlib
import re
import subprocess
import sys

import pytest

pytestmark = pytest.mark.medium

CONFIG = """[files]
type = sftp
key_file = ${RCLONE_CONFIG_DIR}/rclone.d/key\r
pubkey_file=$RCLONE_CONFIG_DIR/rclone.d/lost
known_hosts_file = /etc/ssod/rclone.d/by-hand
key_file_pass = /canary
# key_file = ${RCLONE_CONFIG_DIR}/rclone.d/old
[cloud]
service_account_file = ${RCLONE_CONFIG_DIR}/rclone.d/../canary
"""


def test_files_of_an_encrypted_configuration_are_listed(tmp_path: pathlib.Path) -> None:
    (files := tmp_path / "rclone.d").mkdir()
    for path in (files / "key", files / "old", files / "ca.pem", tmp_path / "canary", tmp_path / "password"):
        path.write_text("text")
    (tmp_path / "rclone.conf").write_text(CONFIG)
    tasks = [
        {"holdfast.sso._rclone_files": {"config": "rclone.conf"}, "register": "found"},
        {"ansible.builtin.copy": {"content": "{{ found | to_json }}", "dest": str(tmp_path / "found")}},
    ]
    play = {"hosts": "localhost", "gather_facts": False, "vars": {"ansible_python_interpreter": sys.executable}, "tasks": tasks}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    for words in (["vault", "encrypt", "rclone.conf"], ["playbook", "-vvv", "play.json"]):
        command = [sys.executable, "-m", "ansible", *words, "--vault-password-file=password"]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    found, output = json.loads((tmp_path / "found").read_text()), " ".join((done.stdout + done.stderr).split())
    assert (found["names"], found["paths"]) == (["by-hand", "ca.pem", "key", "lost"], [f"{files}/ca.pem", f"{files}/key"])
    assert f"names {files}/lost, which is missing" in output
    assert re.findall(r"(\w+) in \S+ names a file that no role copies", output) == ["known_hosts_file", "service_account_file"]
    assert "canary" not in output
