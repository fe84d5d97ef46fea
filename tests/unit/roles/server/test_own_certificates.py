# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""With your own CA, every server learns the keys of ssod, and no other service gets such a key."""

from __future__ import annotations

import datetime
import json
import pathlib
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

pytestmark = pytest.mark.slow

NOW = datetime.datetime.now(datetime.UTC)
LOCAL = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}


def run(directory: pathlib.Path, inventory: dict[str, t.Any], play: dict[str, t.Any], *arguments: str) -> tuple[int, str]:
    (directory / "hosts.json").write_text(json.dumps(inventory))
    (directory / "play.json").write_text(json.dumps([{"gather_facts": False, **play}]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", *arguments]
    done = subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def test_a_run_on_one_server_reaches_all_that_answer(tmp_path: pathlib.Path) -> None:
    for name in ("m1", "s1"):
        (tmp_path / name / "tls").mkdir(parents=True)
        (tmp_path / name / "tls/server.pem").write_bytes(ca.create_ca_certificate(ca.generate_private_key_pem(), name, 1, NOW))
    dead_ssh = tmp_path / "ssh"
    dead_ssh.write_text("#!/bin/sh\nexit 255\n")
    dead_ssh.chmod(0o755)
    inventory = {"sso_servers": {"hosts": {"m1": LOCAL, "s1": LOCAL, "down": {"ansible_ssh_executable": str(dead_ssh)}}}}
    role = {"name": "holdfast.sso.server", "tasks_from": "server_keys"}
    play = {"hosts": "s1", "any_errors_fatal": True, "tasks": [{"ansible.builtin.import_role": role}]}
    variables = json.dumps({"sso_certificate_source": "files", "_sso_etc": f"{tmp_path}/{{{{ item }}}}"})

    code, output = run(tmp_path, inventory, play, "-e", variables)
    assert code == 0 and "down did not get the list of keys" in output, output
    for name in ("m1", "s1"):
        assert [line.split()[1] for line in (tmp_path / name / "tls/server-keys").read_text().splitlines()[1:]] == ["m1", "s1"]
    code, output = run(tmp_path, inventory, play, "-e", variables)
    assert code == 0 and "changed=0" in output, output
