# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""People write sso_alertmanager_receiver by hand. A mistake in it is named, and its secrets are not."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest
import yaml

ROLE = pathlib.Path(__file__).resolve().parents[4] / "roles/monitoring"
SECRET = "https://hooks.example.com/canary"
NAMES = ("Configure Alertmanager", "Refuse a receiver that Alertmanager does not accept")


@pytest.mark.slow
@pytest.mark.needs("amtool")
@pytest.mark.parametrize(
    ("receiver", "fault"),
    [
        ({"name": "operators on call", "webhook_configs": [{"url": SECRET}]}, ""),
        ({"webhook_config": [{"url": SECRET}]}, "field webhook_config not found"),
        ({"webhook_configs": SECRET}, "cannot unmarshal !!str ******** into"),
    ],
)
def test_a_mistake_in_the_receiver_is_named(tmp_path: pathlib.Path, receiver: dict[str, t.Any], fault: str) -> None:
    tasks = [task for task in yaml.safe_load((ROLE / "tasks/run.yml").read_text(encoding="utf-8")) if task["name"] in NAMES]
    template = tasks[0]["ansible.builtin.template"]
    template.update(src=str(ROLE / "templates" / template["src"]))
    del template["owner"], template["group"]
    files = [str(ROLE / path) for path in ("defaults/main.yml", "vars/main.yml")]
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "vars_files": files, "tasks": tasks}]))
    variables = {"sso_monitoring_directory": str(tmp_path), "sso_alertmanager_receiver": receiver, "ansible_python_interpreter": sys.executable}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "mon1,", "-c", "local", "play.json", "-e", json.dumps(variables)]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    output = " ".join(done.stdout.split())
    assert done.returncode == (2 if fault else 0), output
    assert (f"does not accept sso_alertmanager_receiver: yaml: unmarshal errors: line 9: {fault}" in output) == bool(fault), output
    assert "canary" not in done.stdout + done.stderr
