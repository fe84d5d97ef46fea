# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The preflight's faults and the ssod.toml of servers with unusual variables."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys

import pytest
import yaml
from ansible_collections.holdfast.sso.plugins.action._role_variables import ROLES_DIR, load_variable_specs, variables_with_default


@pytest.fixture(scope="module")
def output_dir(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """A directory with a file for each server: its faults, and its ssod.toml."""
    tmp_path = tmp_path_factory.mktemp("written")
    empty = dict.fromkeys(load_variable_specs().keys() - variables_with_default())
    defaults = {name: value for role in ("common", "server") for name, value in yaml.safe_load((ROLES_DIR / role / "defaults/main.yml").read_bytes()).items()}
    url = "postgresql+psycopg://ssod@db:5432/sso?sslmode=verify-full&password=pw"
    inventory = {
        "all": {"vars": defaults},
        "sso_servers": {"hosts": {"unset": {}, "empty": empty, "password": {"sso_database_engine": "external", "sso_database_url": url}}},
        "sso_database": {"hosts": {"db1": {}}},
    }
    (tmp_path / "hosts.json").write_text(json.dumps(inventory))
    task = {"holdfast.sso._survey": {"scope": "platform", "test_ports": False}}
    content = "{{ [_sso_host.errors, _sso_host.server_errors] | flatten | join('\n') }}\n{{ lookup('ansible.builtin.template', '%s') }}" % (
        ROLES_DIR / "server/templates/ssod.toml.j2"
    )
    play = {
        "hosts": "sso_servers",
        "gather_facts": False,
        "vars_files": [str(ROLES_DIR / "server/vars/main.yml")],
        "tasks": [task, {"ansible.builtin.copy": {"content": content, "dest": f"{tmp_path}/{{{{ inventory_hostname }}}}"}}],
    }
    (tmp_path / "play.json").write_text(json.dumps([play]))
    variables = {"ansible_python_interpreter": sys.executable}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", "-c", "local", "play.json", "-e", json.dumps(variables)]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout
    return tmp_path


@pytest.mark.slow
def test_an_empty_variable_of_a_server_is_not_set(output_dir: pathlib.Path) -> None:
    """In YAML, `sso_event_webhook:` without a value is null. For a variable without a default, that means the same as no variable."""
    expected = (output_dir / "unset").read_text()
    assert "ssod@db1:5432" in expected
    assert (output_dir / "empty").read_text() == expected.replace("unset", "empty")


@pytest.mark.slow
def test_a_password_in_the_query_of_the_databases_url_is_accepted(output_dir: pathlib.Path) -> None:
    """An earlier version accepted such a URL, so `ssoctl check` and ssod only warn about it."""
    assert "sso_database_url holds a password" not in (output_dir / "password").read_text()
    assert "password=pw" in (output_dir / "password").read_text()
