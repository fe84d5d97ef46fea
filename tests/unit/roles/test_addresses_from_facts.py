# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An inventory may take the addresses of its hosts from their facts. The first play of every playbook then reads these."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.local_hosts import make_host

FIRST_TASK = {"ansible.builtin.include_role": {"name": "holdfast.sso.pki", "tasks_from": "control_node"}}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("address", "reads_facts"),
    [("{{ ansible_facts.interfaces | first }}.example.com:7443", True), ("192.0.2.1:7443", False)],
)
def test_a_later_play_knows_an_address_that_is_made_from_facts(tmp_path: pathlib.Path, address: str, reads_facts: bool) -> None:
    host = make_host(tmp_path / "m1") | {"sso_address": address}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": host}}}))
    content = "{{ sso_address is defined }} {{ ansible_facts.fqdn is defined }}"
    use = {"ansible.builtin.copy": {"content": content, "dest": f"{tmp_path}/known"}}
    plays = [{"hosts": "all", "gather_facts": False, "tasks": [task]} for task in (FIRST_TASK, use)]
    (tmp_path / "play.json").write_text(json.dumps(plays))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "-e", f"sso_control_dir={tmp_path}"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    assert (tmp_path / "known").read_text() == f"True {reads_facts}"


@pytest.mark.slow
def test_any_variable_may_refer_to_facts_even_inside_a_list(tmp_path: pathlib.Path) -> None:
    host = make_host(tmp_path / "m1") | {"sso_snapshot_places": ["/mnt/{{ ansible_facts.system }}"]}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": host}}}))
    use = {"ansible.builtin.copy": {"content": "{{ sso_snapshot_places[0] }}", "dest": f"{tmp_path}/known"}}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task]} for task in (FIRST_TASK, use)]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "-e", f"sso_control_dir={tmp_path}"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    assert (tmp_path / "known").read_text() == "/mnt/Linux"


@pytest.mark.slow
def test_monitoring_reads_the_addresses_of_hosts_that_are_not_in_the_run(tmp_path: pathlib.Path) -> None:
    """With --limit, no earlier play has read their facts."""
    local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    server = {**local, "sso_address": "{{ ansible_facts.interfaces | first }}.example.com:7443"}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": server}}, "sso_monitoring": {"hosts": {"mon1": local}}}))
    include = {"ansible.builtin.include_role": {"name": "holdfast.sso.monitoring", "tasks_from": "preflight", "public": True}}
    targets = {"ansible.builtin.copy": {"content": "{{ hostvars.m1.sso_address }}", "dest": f"{tmp_path}/known"}}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "sso_monitoring", "gather_facts": False, "tasks": [include, targets]}]))
    variables = json.dumps({"sso_monitoring_install": False, "_sso_monitoring_user": "root"})
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "--limit", "mon1", "-e", variables]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    assert (tmp_path / "known").read_text().endswith(".example.com:7443")
