# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A Prometheus that somebody else runs on the host is not replaced, however it was installed."""

from __future__ import annotations

import json
import pathlib
import re
import socket
import subprocess
import sys

import pytest

# The files and directories of each host, and what the role finds there. A name that ends with a slash is a directory.
HOSTS = {
    "clean": ([], ""),
    "ours": (["it.service.d/holdfast.conf", "it.service.d/override.conf"], ""),
    "unit": (["it.service"], "it.service"),
    "settings": (["it.service.d/override.conf"], "it.service.d/override.conf"),
}


@pytest.mark.slow
def test_a_prometheus_of_others_is_refused(tmp_path: pathlib.Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listening, socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        taken, free = listening.getsockname()[1], silent.getsockname()[1]
        hosts = {name: {"port": free} for name in HOSTS} | {"container": {"port": taken}}
        for name, (files, _found) in HOSTS.items():
            for file in files:
                (tmp_path / name / file).parent.mkdir(parents=True, exist_ok=True)
                (tmp_path / name / file).touch()
        (tmp_path / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
        include = {"ansible.builtin.include_role": {"name": "holdfast.sso.monitoring", "tasks_from": "preflight"}}
        (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [include]}]))
        unit = {"dropin": f"{tmp_path}/{{{{ inventory_hostname }}}}/it.service.d/holdfast.conf", "port": "{{ port }}"}
        variables = {"_sso_monitoring_units": {"holdfast-test": unit}, "sso_monitoring_listen": "127.0.0.1"}
        variables |= {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
        command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", "-e", json.dumps(variables)]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    wanted = {name: f"{tmp_path}/{name}/{found}" for name, (_files, found) in HOSTS.items() if found} | {"container": f"port {taken} is in use"}
    refused = re.findall(r'fatal: \[(\w+)\].*\n(?: .*\n)*? .*set sso_monitoring_install to false.*Found there: (.*?)"', done.stdout)
    assert dict(refused) == wanted, done.stdout
