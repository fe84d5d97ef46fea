# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""issue_certificate.yml works without a connection, with a CA key that ansible-vault has encrypted, and prints no key."""

from __future__ import annotations

import datetime
import pathlib
import socket
import subprocess
import sys
import tomllib

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

VAULT = VaultLib([("default", VaultSecret(b"a password"))])


@pytest.mark.slow
def test_a_program_gets_a_certificate_from_an_encrypted_ca(tmp_path: pathlib.Path) -> None:
    key = ca.generate_private_key_pem()
    (tmp_path / "pki").mkdir()
    (tmp_path / "pki/ca.key").write_bytes(VAULT.encrypt(key))
    (tmp_path / "pki/ca.pem").write_bytes(ca.create_ca_certificate(key, "e", 3650, datetime.datetime.now(datetime.UTC)))
    (tmp_path / "password").write_text("a password")
    (tmp_path / "hosts.yml").write_text("sso_servers: {hosts: {m1: {ansible_host: 192.0.2.1, sso_address: '{{ ansible_facts.eth1.ipv4.address }}:7443'}}}")
    command = [sys.executable, "-m", "ansible", "playbook", "holdfast.sso.issue_certificate", "-i", "hosts.yml", "--vault-password-file", "password"]
    options = ["-e", f"sso_control_dir={tmp_path}", "-e", "sso_program=billing.example.com", "--diff", "-vvv"]
    done = subprocess.run([*command, *options], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    files = [tmp_path / "programs/billing.example.com" / name for name in ("client.key", "client.pem", "ca.pem", "client.toml")]
    assert tomllib.loads(files[3].read_text())["servers"] == [{"name": "m1", "address": "192.0.2.1:7443"}]
    printed = " ".join(done.stdout.split())
    assert [file for file in files if f"{file}" not in printed] == []
    assert "ssoctl application users APP --add certificate:billing.example.com" in printed
    secret = [line for each in (key, VAULT.decrypt(files[0].read_bytes())) for line in each.decode().splitlines() if "-----" not in line]
    assert len(secret) == 6
    assert [line for line in secret if line in done.stdout + done.stderr] == []
    files[3].write_text("# my own")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        options += ["-e", f"sso_lookup_servers=127.0.0.1:{closed.getsockname()[1]}"]
        done = subprocess.run([*command, *options], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "NOT KNOWN whether its key is revoked" in " ".join(done.stdout.split())
    assert files[3].read_text() == "# my own"
