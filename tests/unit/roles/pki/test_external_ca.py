# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An environment with certificates of your own has no CA on the control node, and rotate_ca.yml says what to do instead."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest
import yaml

ROLES = pathlib.Path(__file__).resolve().parents[4] / "roles"
NAME = "Refuse the next step of the CA"


@pytest.mark.slow
@pytest.mark.parametrize("variables", [{"sso_ca_to": "trust"}, {"sso_ca_to": "trust", "sso_ca_undo": True}])
def test_the_ca_of_others_is_not_rotated(tmp_path: pathlib.Path, variables: dict[str, object]) -> None:
    task = next(each for each in yaml.safe_load((ROLES / "server/tasks/ca_step.yml").read_text(encoding="utf-8")) if each["name"] == NAME)
    certificate = {"authorities": ["aa"], "issuer": "aa"}
    server_info = {"server": {"name": "m1", "certificate": certificate}, "environment": {"master": "m1"}, "servers": [{"name": "m1"}]}
    play = {
        "hosts": "all",
        "gather_facts": False,
        "vars": {"__sso_info": server_info, "sso_certificate_source": "files", "sso_pki_dir": str(tmp_path), "sso_control_dir": str(tmp_path), **variables},
        "vars_files": [str(ROLES / path) for path in ("server/defaults/main.yml", "server/vars/main.yml", "pki/vars/main.yml")],
        "tasks": [task],
    }
    (tmp_path / "play.json").write_text(json.dumps([play]))
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": {}}}, "sso_master": {"hosts": {"m1": {}}}}))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "you manage the CA; to replace it, follow docs/operations/certificates.md" in done.stdout, done.stdout
