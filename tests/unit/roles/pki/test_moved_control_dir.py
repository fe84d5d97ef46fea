# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""If the CA is in sso_control_dir, playbooks that look in the default folder stop, and make no second CA."""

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


def run(place: pathlib.Path, tasks: str, *options: str, collections: pathlib.Path = PROJECT / "collections") -> tuple[int, str]:
    """Run tasks of the role pki for a host without certificates."""
    host = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "sso_environment": "prod"}
    (place / "hosts.json").write_text(json.dumps({"new": {"hosts": {"m1": host | {"sso_certificate_directory": f"{place}/tls"}}}, "sso_servers": {}}))
    role = {"ansible.builtin.include_role": {"name": "holdfast.sso.pki", "tasks_from": tasks}}
    (place / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [role]}]))
    environment = os.environ | {"HOME": f"{place}/home", "ANSIBLE_COLLECTIONS_PATH": str(collections), "ANSIBLE_REMOTE_TMP": f"{place}/tmp"}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json", *options]
    done = subprocess.run(command, cwd=place, env=environment, capture_output=True, text=True, check=False)
    return done.returncode, " ".join(done.stdout.split())


def files(folder: pathlib.Path) -> dict[pathlib.Path, bytes]:
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_first_release_stops_after_the_folder_was_moved(tmp_path: pathlib.Path) -> None:
    old = tmp_path / "old/ansible_collections/holdfast/sso"
    old.mkdir(parents=True)
    subprocess.run(["tar", "-x"], cwd=old, input=subprocess.check_output(["git", "archive", "37b3534", "roles/pki"], cwd=PROJECT), check=True)
    make_ca(tmp_path / "shared")
    assert run(tmp_path, "control_node", *MOVED)[0] == 0
    before = files(tmp_path / DEFAULT)
    code, printed = run(tmp_path, "ca", *MOVED, collections=tmp_path / "old")
    assert (code, files(tmp_path / DEFAULT)) == (2, before)
    assert "No second CA is made" in printed


def test_run_that_makes_the_ca_leaves_the_note_and_the_next_changes_nothing(tmp_path: pathlib.Path) -> None:
    assert run(tmp_path, "authority", *MOVED)[0] == 0
    assert f"{tmp_path}/shared/pki" in (tmp_path / DEFAULT / "pki/ca.pem").read_text()
    assert "changed=0 unreachable=0 failed=0" in run(tmp_path, "authority", *MOVED)[1]


def test_run_without_sso_control_dir_says_where_the_files_are(tmp_path: pathlib.Path) -> None:
    make_ca(tmp_path / "shared")
    run(tmp_path, "control_node", *MOVED)
    code, printed = run(tmp_path, "authority")
    assert code == 2
    assert f"were moved to {tmp_path}/shared. Next: set sso_control_dir" in printed


def test_ca_in_the_default_folder_is_left_alone(tmp_path: pathlib.Path) -> None:
    make_ca(tmp_path / "shared")
    make_ca(tmp_path / DEFAULT)
    before = files(tmp_path / DEFAULT)
    assert (run(tmp_path, "control_node", *MOVED)[0], files(tmp_path / DEFAULT)) == (0, before)


def test_check_mode_announces_the_note_and_writes_nothing(tmp_path: pathlib.Path) -> None:
    make_ca(tmp_path / "shared")
    code, printed = run(tmp_path, "control_node", *MOVED, "--check")
    assert (code, (tmp_path / DEFAULT).exists()) == (0, False)
    assert "changed=1" in printed


def test_default_folder_that_cannot_be_made_is_no_error(tmp_path: pathlib.Path) -> None:
    make_ca(tmp_path / "shared")
    (tmp_path / "home").mkdir()
    (tmp_path / "home/.config").touch()
    code, printed = run(tmp_path, "control_node", *MOVED)
    assert code == 0, printed
