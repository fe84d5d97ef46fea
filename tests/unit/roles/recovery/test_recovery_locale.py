# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A recovery makes a database in UTF-8 with the collation C, whatever the defaults of PostgreSQL are."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest

ROLES = pathlib.Path(__file__).resolve().parents[4] / "roles"
CLUSTER = {"version": "15", "name": "main", "data_directory": "/data", "port": "5432"}
UTF8 = "CREATE DATABASE sso_recovery OWNER ssod TEMPLATE template0 ENCODING 'UTF8'"


@pytest.mark.slow
def test_the_recovered_database_has_the_collation_c(tmp_path: pathlib.Path) -> None:
    # Before this, the role database has made an empty database named sso.
    hosts = {name: {"__sso_database_state": {"cluster": CLUSTER | {"version": name[2:]}, "databases": ["postgres", "sso"]}} for name in ("pg14", "pg15")}
    (tmp_path / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
    copy = {"ansible.builtin.copy": {"content": "{{ _sso_engine.restore }}", "dest": f"{tmp_path}/{{{{ inventory_hostname }}}}"}}
    play = {
        "hosts": "all",
        "connection": "local",
        "gather_facts": False,
        "vars": {"ansible_python_interpreter": sys.executable},
        "vars_files": [str(ROLES / f"{name}.yml") for name in ("database/vars/main", "recovery/vars/main", "recovery/vars/engines/postgresql")],
        "tasks": [copy],
    }
    (tmp_path / "play.json").write_text(json.dumps([play]))
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "play.json"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    assert f"{UTF8} LOCALE 'C'\"" in (tmp_path / "pg14").read_text()
    assert f"{UTF8} LOCALE 'C' LOCALE_PROVIDER libc\"" in (tmp_path / "pg15").read_text()
