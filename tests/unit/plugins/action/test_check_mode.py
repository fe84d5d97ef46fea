# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""In check mode, the actions report their changes and write nothing on the control node."""

from __future__ import annotations

import datetime
import json
import pathlib
import subprocess
import sys

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

pytestmark = pytest.mark.medium


def test_check_mode_writes_no_passphrase_no_ca_and_no_revocation(tmp_path: pathlib.Path) -> None:
    pki, key = tmp_path / "pki", ca.generate_private_key_pem()
    pki.mkdir()
    (pki / "ca.key").write_bytes(key)
    (pki / "ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 100, datetime.datetime.now(datetime.UTC)))
    tasks = [
        {"holdfast.sso._passphrase": {"path": "pki/passphrase", "encrypted_like": "pki/ca.key"}},
        {"ansible.builtin.import_role": {"name": "holdfast.sso.pki", "tasks_from": "ca", "rolespec_validate": False}, "vars": {"sso_pki_dir": "pki/next"}},
        {
            "ansible.builtin.import_role": {"name": "holdfast.sso.pki", "tasks_from": "crl", "rolespec_validate": False},
            "vars": {"sso_pki_dir": "pki", "_sso_revoked_certificates": [{"serial": "1f", "revoked_at": "2026-01-02T03:04:05Z"}]},
        },
    ]
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    command = [sys.executable, "-m", "ansible", "playbook", "--check", "-i", "localhost,", "play.json"]
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    assert "changed=3" in result.stdout
    assert sorted(path.name for path in pki.iterdir()) == ["ca.key", "ca.pem"]
