# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""If backup_environment.yml cannot back up the master secret, it leaves no dump behind, and names the reason."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest
import yaml

pytestmark = pytest.mark.medium

PLAYBOOK = pathlib.Path(__file__).resolve().parents[4] / "playbooks/backup_environment.yml"


def test_a_dump_without_a_backup_is_removed(tmp_path: pathlib.Path) -> None:
    plays = yaml.safe_load(PLAYBOOK.read_text(encoding="utf-8"))
    play = next(each for each in plays if each["name"] == "Back up the master secret")
    play["tasks"][0]["block"] = [{"ansible.builtin.fail": {"msg": "the master is lost"}}]
    dump = tmp_path / "20261223T120000Z.part/database.dump"
    dump.parent.mkdir()
    dump.touch()
    (tmp_path / "play.json").write_text(json.dumps([{**play, "become": False}]))
    dumped = {"__sso_dump": {"directory": str(dump.parent)}}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": {}, "m2": {}}}, "_sso_dumped": {"hosts": {"db1": dumped}}}))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 2, done.stdout
    assert not dump.parent.exists(), done.stdout
    failure, _banner, report = done.stdout.partition("Report that no dump was kept")
    assert "the master is lost" in failure
    assert "the master is lost" not in report and report.count("the failure above says why") == 1
