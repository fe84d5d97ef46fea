# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The members of a cluster reach each other and the quorum device at an address that need not be the one for Ansible."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest

VARIABLES = pathlib.Path(__file__).resolve().parents[4] / "roles/cluster/vars/main.yml"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("devices", "address"),
    [
        ({"q1": {"ansible_host": "192.0.2.9", "sso_cluster_link_address": "fd77::9"}}, "fd77::9"),
        ({"q1": {"ansible_host": "192.0.2.9"}}, "192.0.2.9"),
        ({"q1": {}}, "q1"),
        ({}, ""),
    ],
)
def test_the_quorum_device_has_an_address_for_the_members(tmp_path: pathlib.Path, devices: dict[str, t.Any], address: str) -> None:
    groups = {"sso_cluster": {"hosts": {"c1": {}}}, "sso_quorum_device": {"hosts": devices}}
    (tmp_path / "hosts.json").write_text(json.dumps(groups))
    check = {"ansible.builtin.assert": {"that": f"_sso_quorum_device_address == '{address}'"}}
    play = {"hosts": "c1", "gather_facts": False, "vars_files": [str(VARIABLES)], "tasks": [check]}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
