# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""In a run with several vault passwords, no action guesses which one protects a new secret file."""

from __future__ import annotations

import datetime
import json
import os
import pathlib
import subprocess
import sys

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

pytestmark = pytest.mark.slow
TASKS = {
    "passphrase": {"holdfast.sso._passphrase": {"path": "passphrase", "encrypted_like": "pki/ca.key"}},
    "billing/client.key": {"holdfast.sso._program_certificate": {"program": "billing", "directory": ".", "pki_dir": "pki", "days": 90, "renew_days": 30}},
    "pki/ca-new.key": {
        "block": [
            {"ansible.builtin.copy": {"content": "issue", "dest": "pki/rollover"}, "check_mode": False, "connection": "local"},
            {"ansible.builtin.import_role": {"name": "holdfast.sso.pki", "tasks_from": "ca", "rolespec_validate": False}, "vars": {"sso_pki_dir": "pki"}},
        ]
    },
}
BOTH_VAULT_IDS = ("--vault-id", "dev@dev", "--vault-id", "prod@prod")
PROD_VAULT_ID = VaultLib([("prod", VaultSecret(b"password of prod"))])


@pytest.fixture
def folder(tmp_path: pathlib.Path) -> pathlib.Path:
    """Two passwords, and a CA whose key is not encrypted."""
    key = ca.generate_private_key_pem()
    (tmp_path / "pki").mkdir()
    (tmp_path / "pki/ca.key").write_bytes(key)
    (tmp_path / "pki/ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 3650, datetime.datetime.now(datetime.UTC)))
    for name in ("dev", "prod"):
        (tmp_path / name).write_text(f"password of {name}")
    return tmp_path


def run(folder: pathlib.Path, *options: str, **environment: str) -> str:
    play = {"hosts": "localhost", "gather_facts": False, "ignore_errors": True, "tasks": list(TASKS.values())}
    (folder / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "localhost,", "play.json", *options]
    result = subprocess.run(command, cwd=folder, env=os.environ | environment, capture_output=True, text=True, check=True)
    return " ".join(result.stdout.split())


def opens_with_prod_password(folder: pathlib.Path) -> list[str]:
    return [name for name in TASKS if PROD_VAULT_ID.decrypt((folder / name).read_bytes())]


@pytest.mark.parametrize("mode", [[], ["--check"]], ids=["run", "check"])
def test_several_passwords_are_refused(folder: pathlib.Path, mode: list[str]) -> None:
    output = run(folder, *BOTH_VAULT_IDS, *mode)
    for name in TASKS:
        assert f"{name} cannot be encrypted with ansible-vault: this run has several vault passwords, with the ids dev, prod" in output
        assert not (folder / name).exists()


def test_chosen_password_is_used(folder: pathlib.Path) -> None:
    run(folder, *BOTH_VAULT_IDS, ANSIBLE_VAULT_ENCRYPT_IDENTITY="prod")
    assert opens_with_prod_password(folder) == list(TASKS)


def test_password_of_the_ca_is_used(folder: pathlib.Path) -> None:
    (folder / "pki/ca.key").write_bytes(PROD_VAULT_ID.encrypt((folder / "pki/ca.key").read_bytes()))
    run(folder, *BOTH_VAULT_IDS)
    assert opens_with_prod_password(folder) == list(TASKS)


def test_one_password_that_is_given_twice_is_used(folder: pathlib.Path) -> None:
    run(folder, "--vault-password-file", "prod", ANSIBLE_VAULT_PASSWORD_FILE="prod")
    assert opens_with_prod_password(folder) == list(TASKS)
