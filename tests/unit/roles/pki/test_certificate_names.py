# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A certificate has the address at which others reach the host, also if Ansible reaches it at another one."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest

SERVER = {"sso_certificate_directory": "/etc/ssod/tls", "sso_certificate_takes_crl": False}
POSTGRESQL = {"sso_certificate_directory": "/etc/postgresql/tls", "sso_certificate_takes_crl": True}
HOSTS: dict[str, dict[str, t.Any]] = {
    "m1": {**SERVER, "ansible_host": "192.0.2.1"},
    "m2": {**SERVER, "ansible_host": "192.0.2.2", "sso_address": "198.51.100.2:7443"},
    "m3": {**SERVER, "ansible_host": "2001:db8::3", "sso_address": "[2001:db8:1::3]:7443"},
    "db1": {**POSTGRESQL, "ansible_host": "192.0.2.9", "sso_database_host": "db.example.com"},
}


@pytest.mark.slow
def test_a_certificate_needs_the_address_for_others_and_not_the_one_for_ssh(tmp_path: pathlib.Path) -> None:
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": HOSTS}, "sso_monitoring": {"hosts": {"m1": {}}}}))
    content = "{{ {'names': _sso_certificate_names, 'reached_at': _sso_own_files.requirements.reached_at} | to_json }}"
    copy = {"ansible.builtin.copy": {"content": content, "dest": f"{tmp_path}/{{{{ inventory_hostname }}}}.json"}}
    play = {
        "hosts": "all",
        "connection": "local",
        "gather_facts": False,
        "vars": {"ansible_python_interpreter": sys.executable, "sso_certificate_names": []},
        "tasks": [{"ansible.builtin.import_role": {"name": "holdfast.sso.pki", "tasks_from": "preflight"}}, copy],
    }
    (tmp_path / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", str(tmp_path / "hosts.json"), str(tmp_path / "play.json")]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    found = {name: json.loads((tmp_path / f"{name}.json").read_text()) for name in HOSTS}
    assert {name: each["names"] for name, each in found.items()} == {
        "m1": ["DNS:m1", "192.0.2.1"],
        "m2": ["DNS:m2", "198.51.100.2"],
        "m3": ["DNS:m3", "[2001:db8:1::3]"],
        "db1": ["DNS:db1", "db.example.com"],
    }
    assert [each["reached_at"] for each in found.values()] == [["192.0.2.1"], ["198.51.100.2"], ["[2001:db8:1::3]"], ["db.example.com"]]
