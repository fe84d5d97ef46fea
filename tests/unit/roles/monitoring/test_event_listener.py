# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Alertmanager reaches the event listener at sso_event_address, which need not be the address for Ansible."""

from __future__ import annotations

import getpass
import json
import os
import pathlib
import subprocess
import sys

import pytest
import yaml
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import World
from ansible_collections.holdfast.sso.tests.unit.support.local_hosts import make_host
from cryptography import x509


@pytest.mark.needs("root")
def test_the_certificate_of_the_listener_has_its_address(tmp_path: pathlib.Path, running: World) -> None:
    server = make_host(tmp_path / "m1", running.hosts["m1"].directory)
    host = {"sso_event_address": "192.0.2.5", "sso_certificate_names": "events.example.com"}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_event_listener": {"hosts": {"control": host}}, "sso_servers": {"hosts": {"m1": server}}}))
    include = {"ansible.builtin.include_role": {"name": "holdfast.sso.monitoring", "tasks_from": "listener"}}
    local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "control", "gather_facts": False, "vars": local, "tasks": [include]}]))
    variables = {"sso_control_dir": str(running.bob.folder), "sso_event_directory": f"{tmp_path}/events", "sso_event_user": getpass.getuser()}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "-e", json.dumps(variables)]
    done = subprocess.run(command, cwd=tmp_path, env=os.environ | {"HOME": str(tmp_path)}, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    certificate = x509.load_pem_x509_certificate((tmp_path / "events/tls/server.pem").read_bytes())
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    assert [str(name.value) for name in names] == ["control", "events.example.com", "192.0.2.5"]


def test_no_message_decides_what_the_playbook_may_do() -> None:
    """Every holder of a certificate of the CA can send a message."""
    (ruleset,) = yaml.safe_load((pathlib.Path(__file__).parents[4] / "extensions/eda/rulebooks/promote_lost_master.yml").read_text(encoding="utf-8"))
    for rule in ruleset["rules"]:
        options = rule["action"]["run_playbook"]["extra_vars"]
        assert options["sso_event_mode"] == "{{ sso_event_mode }}"
        assert "event." not in str(options)
