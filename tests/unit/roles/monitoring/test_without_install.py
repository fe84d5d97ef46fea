# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""With sso_monitoring_install: false, the role works with the Prometheus that a host has."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest


@pytest.mark.slow
def test_a_host_without_the_user_of_prometheus_is_refused(tmp_path: pathlib.Path) -> None:
    include = {"ansible.builtin.include_role": {"name": "holdfast.sso.monitoring", "tasks_from": "preflight"}}
    (tmp_path / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [include]}]))
    variables = {"sso_monitoring_install": False, "_sso_monitoring_user": "holdfast-nobody", "ansible_python_interpreter": sys.executable}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "mon1,", "-c", "local", "play.json", "-e", json.dumps(variables)]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "mon1 has no user holdfast-nobody, which must read the key" in " ".join(done.stdout.split()), done.stdout
