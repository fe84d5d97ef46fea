# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action tls_files returns certificates and public keys, and never a private key."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.ownership import parse_host_files
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca


@pytest.mark.needs("openssl")
@pytest.mark.parametrize("pipelining", [True, False])
def test_files_are_returned_without_the_private_key_and_without_the_text_of_a_login_script(tmp_path: pathlib.Path, pipelining: bool) -> None:
    key = ca.generate_private_key_pem()
    (tmp_path / "server.key").write_bytes(key)
    (tmp_path / "it's a.pem").write_text("certificate\n")
    (tmp_path / "shell").write_text('#!/bin/sh\necho "== 644 root root /welcome"\nexec /bin/sh "$@"\n')
    (tmp_path / "shell").chmod(0o755)
    paths = [str(tmp_path / name) for name in ("server.key", "missing.pem", "it's a.pem")]
    tasks = [
        {"holdfast.sso._tls_files": {"paths": paths}, "register": "found", "vars": {"ansible_shell_executable": str(tmp_path / "shell")}},
        {"ansible.builtin.copy": {"content": "{{ found.stdout }}", "dest": str(tmp_path / "found")}},
    ]
    play = {"hosts": "localhost", "gather_facts": False, "vars": {"ansible_pipelining": pipelining}, "tasks": tasks}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    done = subprocess.run([sys.executable, "-m", "ansible", "playbook", "-vvv", "play.json"], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    files = parse_host_files((tmp_path / "found").read_text())
    assert list(files) == [paths[0], paths[2]]
    assert files[paths[0]].content.startswith(b"-----BEGIN PUBLIC KEY-----")
    assert files[paths[2]].content == b"certificate"
    assert key.decode().splitlines()[1] not in done.stdout + done.stderr
