# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only the files that a configuration of rclone names go to the hosts, and no remote may accept any SFTP server."""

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
        {"holdfast.sso._rclone_files": {"config": "rclone.conf", "may_lack_files": True}, "register": "found"},
        {"ansible.builtin.copy": {"content": "{{ found | to_json }}", "dest": str(tmp_path / "found")}},
    ]
    play = {"hosts": "localhost", "gather_facts": False, "vars": {"ansible_python_interpreter": sys.executable}, "tasks": tasks}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    for words in (["vault", "encrypt", "rclone.conf"], ["playbook", "-vvv", "play.json"]):
        command = [sys.executable, "-m", "ansible", *words, "--vault-password-file=password"]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True)
    found, output = json.loads((tmp_path / "found").read_text()), " ".join((done.stdout + done.stderr).split())
    assert (found["names"], found["paths"]) == (["by-hand", "ca.pem", "key", "lost"], [f"{files}/ca.pem", f"{files}/key"])
    assert re.findall(r"(\w+) in \S+ names a file that no role copies", output) == ["known_hosts_file", "service_account_file"]
    assert "canary" not in output


def test_missing_file_and_remotes_that_accept_any_sftp_server_are_refused(tmp_path: pathlib.Path) -> None:
    remotes = {
        "plain": "type = sftp\r\npass = canary",
        "commented": "type=sftp\n# known_hosts_file = /etc/ssh/ssh_known_hosts",
        "empty": "known_hosts_file =\ntype = sftp",
        "wrapped": "type = crypt\nremote = :sftp,host=canary:folder",
        "checked": "type = sftp\nknown_hosts_file = ${RCLONE_CONFIG_DIR}/rclone.d/lost",
        "bucket": "type = s3",
    }
    (tmp_path / "rclone.conf").write_text("".join(f"[{name}]\n{settings}\n" for name, settings in remotes.items()))
    play = {"hosts": "localhost", "gather_facts": False, "tasks": [{"holdfast.sso._rclone_files": {"config": "rclone.conf"}}]}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    done = subprocess.run([sys.executable, "-m", "ansible", "playbook", "--check", "play.json"], cwd=tmp_path, capture_output=True, text=True, check=False)
    output = " ".join((done.stdout + done.stderr).split())
    assert (done.returncode, set(re.findall(r"the remote (\w+) in \S+ would accept any", output))) == (2, {"plain", "commented", "empty", "wrapped"})
    assert f"names {tmp_path}/rclone.d/lost, which is missing" in output
    assert "canary" not in output
