# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible resolves the old names of renamed filters through meta/runtime.yml."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys

import pytest
import yaml

pytestmark = pytest.mark.medium

ROOT = pathlib.Path(__file__).resolve().parents[4]
# For each old name, a call and a fact about its result.
ASSERTIONS = {
    "addition_faults": "'sso_new_server is not set' in ('' | holdfast.sso.addition_faults({}, {}))[0]",
    "ca_goes_on": "'issue' | holdfast.sso.ca_goes_on(step='trust')",
    "ca_step_faults": "'sso_certificate_source is files' in ('trust' | holdfast.sso.ca_step_faults({}, {}, {}, source='files'))[0]",
    "environment_faults": "'no host is in group sso_servers' in ({} | holdfast.sso.environment_faults)[0]",
    "fence_faults": "'same fence parameters' in ({'c1': ['fence_redfish', {}], 'c2': ['fence_redfish', {}]} | holdfast.sso.fence_faults)[0]",
    "fence_question": "'action=status' in {} | holdfast.sso.fence_question('c1')",
    "lost_master": "'sso_event_mode is maybe' in ({} | holdfast.sso.lost_master({}, mode='maybe')).refusals[0]",
    "master_acts": "{'master_confirmed_seconds': 1} | holdfast.sso.master_acts",
    "promotion_faults": "'sso_new_master is m9' in ('m9' | holdfast.sso.promotion_faults(groups={}, look={}))[0]",
    "recovery_faults": "'sso_recover_dump' in ('' | holdfast.sso.recovery_faults('', {}))[0]",
    "removal_faults": "'sso_removed_server is not set' in ('' | holdfast.sso.removal_faults({}, {}))[0]",
}


def test_old_filter_names_work_without_a_warning(tmp_path: pathlib.Path) -> None:
    assert ASSERTIONS.keys() == yaml.safe_load((ROOT / "meta/runtime.yml").read_text())["plugin_routing"]["filter"].keys()
    collection = tmp_path / "ansible_collections/holdfast/sso"
    collection.parent.mkdir(parents=True)
    collection.symlink_to(ROOT)
    play = {"hosts": "localhost", "connection": "local", "gather_facts": False, "tasks": [{"ansible.builtin.assert": {"that": list(ASSERTIONS.values())}}]}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    environment.update(ANSIBLE_COLLECTIONS_PATH=str(tmp_path), HOME=str(tmp_path))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "localhost,", "play.yml"]
    result = subprocess.run(command, env=environment, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    output = result.stdout + result.stderr
    assert result.returncode == 0, output
    assert "All assertions passed" in output
    assert "WARNING" not in output
