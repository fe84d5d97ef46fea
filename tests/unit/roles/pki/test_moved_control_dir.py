# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Earlier releases have left a note in the default folder if the CA is in sso_control_dir. A run that finds the note stops."""

from __future__ import annotations

import datetime
import json
import os
import pathlib
import subprocess
import sys

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

pytestmark = pytest.mark.slow
PROJECT = pathlib.Path(__file__).parents[4]
DEFAULT = "home/.config/holdfast/prod"
MOVED = ("-e", "sso_control_dir=shared")


def make_ca(folder: pathlib.Path) -> None:
    key = ca.generate_private_key_pem()
    (folder / "pki").mkdir(parents=True)
    (folder / "pki/ca.key").write_bytes(key)
    (folder / "pki/ca.pem").write_bytes(ca.create_ca_certificate(key, "prod", 3650, datetime.datetime.now(datetime.UTC)))


def run(place: pathlib.Path, tasks: str, *options: str) -> tuple[int, str]:
    """Run tasks of the role pki for a host without certificates."""
    host = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "sso_environment": "prod"}
    (place / "hosts.json").write_text(json.dumps({"new": {"hosts": {"m1": host | {"sso_certificate_directory": f"{place}/tls"}}}, "sso_servers": {}}))
    role = {"ansible.builtin.include_role": {"name": "holdfast.sso.pki", "tasks_from": tasks}}
    (place / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [role]}]))
    environment = os.environ | {"HOME": f"{place}/home", "ANSIBLE_COLLECTIONS_PATH": str(PROJECT / "collections"), "ANSIBLE_REMOTE_TMP": f"{place}/tmp"}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", *options]
    done = subprocess.run(command, cwd=place, env=environment, capture_output=True, text=True, check=False)
    return done.returncode, " ".join(done.stdout.split())


def test_run_without_sso_control_dir_says_where_the_files_are(tmp_path: pathlib.Path) -> None:
    make_ca(tmp_path / "shared")
    (tmp_path / DEFAULT / "pki").mkdir(parents=True)
    (tmp_path / DEFAULT / "pki/ca.pem").write_text(f"This is no certificate. The CA of this environment is in {tmp_path}/shared/pki\nThis file stops\n")
    code, printed = run(tmp_path, "main")
    assert code == 2
    assert f"were moved to {tmp_path}/shared. Next: set sso_control_dir" in printed
    assert run(tmp_path, "main", "--check", *MOVED)[0] == 0


def test_run_with_sso_control_dir_writes_nothing_to_the_default_folder(tmp_path: pathlib.Path) -> None:
    assert run(tmp_path, "ca", *MOVED)[0] == 0
    assert ((tmp_path / "shared/pki/ca.pem").exists(), (tmp_path / DEFAULT).exists()) == (True, False)
