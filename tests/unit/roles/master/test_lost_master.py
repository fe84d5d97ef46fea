# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What answer_lost_master.yml asks people."""

from __future__ import annotations

import json
import pathlib
import re
import subprocess
import sys
import time

import pytest
import yaml

ROLE = pathlib.Path(__file__).resolve().parents[4] / "roles/master"


@pytest.mark.slow
def test_people_are_asked_once_for_each_loss(tmp_path: pathlib.Path) -> None:
    """The master can come back by itself and be lost again in the same epoch."""
    tasks = yaml.safe_load((ROLE / "tasks/answer_lost/ask.yml").read_text(encoding="utf-8"))
    known = {
        "sso_environment": "production",
        "sso_event_directory": str(tmp_path / "events"),
        "sso_event_notify": ["tee", "--append", str(tmp_path / "asked")],
        "sso_expected_epoch": 7,
        "_sso_environment_in_file": "production",
        "_sso_status": {"environment": {"master": "m1"}},
    }
    (tmp_path / "events").mkdir(mode=0o700)
    (tmp_path / "events/open-production-7.txt").write_text("the question about the first loss")
    earlier, later = time.time() - 60, time.time() + 60
    plays = [
        {
            "hosts": "localhost",
            "gather_facts": False,
            "vars": known | {"sso_new_master": standby, "__sso_loss": {"lost_at": lost_at}},
            "tasks": [task for task in tasks if task["name"] == "Store the promotion, and notify people"],
        }
        for standby, lost_at in (("repeated", earlier), ("second", later))
    ]
    (tmp_path / "templates").symlink_to(ROLE / "templates")
    (tmp_path / "play.json").write_text(json.dumps(plays))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "localhost,", "play.json"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    assert re.findall(r"(\w+) passed every check", (tmp_path / "asked").read_text()) == ["second"]
