# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Debian's packages start a cluster with a single node on each host. Check mode must not take these for the environment's cluster."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest

VARIABLES = pathlib.Path(__file__).resolve().parents[4] / "roles/cluster_master/vars/main.yml"


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "is_formed"), [({"c1": "node1", "c2": "node1"}, False), ({"c1": "c1", "c2": "c2"}, True), ({"c1": "n1"}, True)])
def test_hosts_with_a_cluster_each_are_not_one_cluster(tmp_path: pathlib.Path, nodes: dict[str, str], is_formed: bool) -> None:
    """A member that is missing from `nodes` did not answer."""
    hosts = {name: {"__sso_cluster": {"rc": 0, "stdout": f'<node name="{node}" online="true"/>', "stdout_lines": [node]}} for name, node in nodes.items()}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_cluster": {"hosts": {"c1": {}, "c2": {}} | hosts}}))
    check = {"ansible.builtin.assert": {"that": f"_sso_is_formed == {is_formed}"}}
    play = {"hosts": "c1", "gather_facts": False, "vars_files": [str(VARIABLES)], "tasks": [check]}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "--check", "-i", "hosts.json", "play.json"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
