# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""issue_certificate.yml works with an admin key that ansible-vault has encrypted, takes no lock, and prints no key."""

from __future__ import annotations

import json
import subprocess
import sys
import tomllib

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import World
from ansible_collections.holdfast.sso.tests.unit.support.local_hosts import make_host

VAULT = VaultLib([("default", VaultSecret(b"a password"))])


@pytest.mark.slow
def test_a_program_gets_a_certificate_with_an_encrypted_admin_key(running: World) -> None:
    bob, m1 = running.bob, running.root / "m1"
    key, ca_key = bob.key, running.alice.state.issuer.key
    host = make_host(m1, running.hosts["m1"].directory) | {"ansible_host": "192.0.2.1", "sso_address": "{{ ansible_facts.eth1.ipv4.address }}:7443"}
    bob.write("admin.key", VAULT.encrypt(bob.key_file.read_bytes()))
    bob.write("password", "a password")
    bob.write("hosts.json", json.dumps({"sso_servers": {"hosts": {"m1": host}}}))
    command = [sys.executable, "-m", "ansible", "playbook", "holdfast.sso.issue_certificate", "-i", "hosts.json", "--vault-password-file", "password"]
    command += ["-e", json.dumps(bob.variables), "-e", "sso_program=billing.example.com", "--diff", "-vvv"]
    done = subprocess.run(command, cwd=bob.folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    files = [bob.folder / "programs/billing.example.com" / name for name in ("client.key", "client.pem", "ca.pem", "client.toml")]
    assert tomllib.loads(files[3].read_text())["servers"] == [{"name": "m1", "address": "192.0.2.1:7443"}]
    assert ([each.read_text() for each in m1.glob("etc/ssod/admin/program-*")], list(m1.glob("run/*"))) == ([files[1].read_text()], [])
    printed = " ".join(done.stdout.split())
    assert [file for file in files if f"{file}" not in printed] == []
    assert "ssoctl application users APP --add certificate:billing.example.com" in printed
    secret = [line for each in (ca_key, VAULT.decrypt(files[0].read_bytes()).decode()) for line in each.splitlines() if "-----" not in line]
    assert len(secret) == 6
    assert [line for line in (*secret, key.key.hex(), key.passphrase) if line in done.stdout + done.stderr] == []
    files[3].write_text("# my own")
    done = subprocess.run(command, cwd=bob.folder, capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "NOT KNOWN whether its key is revoked" in " ".join(done.stdout.split())
    assert files[3].read_text() == "# my own"
