# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules refuse names that YAML has changed into other numbers."""

from __future__ import annotations

import pathlib
import subprocess
import sys

import pytest

pytestmark = pytest.mark.medium

PLAY = """
- hosts: localhost
  gather_facts: false
  tasks:
    - holdfast.sso.application: {name: 0777, description: 12:30}
      ignore_errors: true
    - holdfast.sso.application_config: {application: 0777, name: 00123, properties: {port: x}}
      ignore_errors: true
    - holdfast.sso.credential_mapping: {application: 0777, principal: 'user:alice', external_id: A1}
      ignore_errors: true
    - holdfast.sso.history: {application: 0777, config: 00123, state: undeleted}
      ignore_errors: true  # the test reads each refusal
"""


def test_the_modules_refuse_names_that_yaml_has_changed(tmp_path: pathlib.Path) -> None:
    """Otherwise, application 0777 would be created as 511."""
    (tmp_path / "play.yml").write_text(PLAY)
    result = subprocess.run([sys.executable, "-m", "ansible", "playbook", "play.yml"], cwd=tmp_path, capture_output=True, text=True, check=False)
    refusals = [line for line in result.stdout.splitlines() if line.startswith("fatal")]
    named = [[name for name in ("name", "description", "application", "config") if f"{name} (" in line] for line in refusals]
    assert named == [["name", "description"], ["name", "application"], ["application"], ["application", "config"]]
