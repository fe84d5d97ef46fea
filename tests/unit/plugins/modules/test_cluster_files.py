# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module that installs the programs of a member of the cluster."""

from __future__ import annotations

import pathlib

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.rig import run_module

pytestmark = pytest.mark.needs("root")


def test_check_mode_predicts_the_run_and_the_second_run_changes_nothing(tmp_path: pathlib.Path) -> None:
    agent, old = tmp_path / "a/b/agent", tmp_path / "old"
    old.write_text("")
    options = {"directories": [str(agent.parent)], "files": [{"path": str(agent), "content": "exit 0\n", "mode": "0755"}], "absent": [str(old)]}
    predicted = run_module("_cluster_files", check=True, **options)
    assert (predicted.changed, list(tmp_path.iterdir())) == (True, [old])
    assert run_module("_cluster_files", **options)["diff"] == predicted["diff"]
    assert (agent.read_text(), agent.stat().st_mode & 0o777, old.exists()) == ("exit 0\n", 0o755, False)
    assert not run_module("_cluster_files", **options).changed
    agent.chmod(0o644)
    assert run_module("_cluster_files", **options).changed


def test_program_that_does_not_work_is_not_installed_and_neither_is_the_agent_that_needs_it(tmp_path: pathlib.Path) -> None:
    tool = tmp_path / "tool"
    tool.write_text("old")
    files = [{"path": str(tool), "content": "echo broken; exit 1", "validate": "sh %s"}, {"path": str(tmp_path / "agent"), "content": "new"}]
    outcome = run_module("_cluster_files", files=files)
    assert outcome.failed and "does not work: broken" in outcome["msg"]
    assert (tool.read_text(), list(tmp_path.iterdir())) == ("old", [tool])
