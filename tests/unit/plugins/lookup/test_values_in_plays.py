# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real plays with the lookups, on a real server. Ansible gives every value back unchanged."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._store.variable_import import find_variables
from databases import create_schema
from pki import Authority
from servers import OWN_GROUP, Fleet

ROOT = pathlib.Path(__file__).resolve().parents[4]
TEXTS = ['{"a": true}', "[1,2]", "True", "012345", "", "{{ 1 + 1 }}", "{% raw %}", "{# x #}", '["{{ 1 + 1 }}"]', "#jinja2:x\n", "a\n\n", "ü\\n"]
DATA = [{"a": ["{{ 1 + 1 }}", None, 1.5], "b": "[1]"}, ["x", False], {80: "{{ 1 + 1 }}"}, True]
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[pathlib.Path]:
    root = tmp_path_factory.mktemp("project")
    (root / "ansible_collections/holdfast").mkdir(parents=True)
    (root / "ansible_collections/holdfast/sso").symlink_to(ROOT)
    found = find_variables({"web1": {f"v{number}": each for number, each in enumerate([*TEXTS, *DATA])}}, "v", [], "app", "main")
    create_schema(f"sqlite:///{root}/sso.db")
    fleet = Fleet(root, Authority(), f"sqlite:///{root}/sso.db")
    try:
        fleet.add("m1")
        fleet.make_ready()
        fields = [{"name": name, "masked": True} for name in found.configs["main"]]
        fleet["m1"].ok("PUT", "/v1/applications/app", {"enabled": True, "users": [OWN_GROUP, "certificate:client"], "fields": fields})
        fleet["m1"].ok("PUT", "/v1/applications/app/config/main", {"properties": found.configs["main"]})
        fleet.authority.issue(root, "client", ssod=False)
        fleet.authority.write(root / "ca.pem")
        address = fleet["m1"].address
        web = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "sso_lookup_certificate": f"{root}/"}
        (root / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": {"sso_address": address}}}, "web": {"hosts": {"web1": web}}}))
        (root / "group_vars").mkdir()
        (root / "group_vars/web.yml").write_text("\n".join(found.lines.values()))
        yield root
    finally:
        fleet.stop()


def test_values_reach_files_unchanged(project: pathlib.Path, tmp_path: pathlib.Path) -> None:
    names = [f"v{number}" for number in range(len(TEXTS) + len(DATA))]
    texts, data = names[: len(TEXTS)], names[len(TEXTS) :]
    (tmp_path / "all.j2").write_text("|".join(f"{{{{ {name} }}}}" for name in [*texts, "hostvars.web1.v0"]) + "|")
    tasks = [
        {"template": {"src": f"{tmp_path}/all.j2", "dest": f"{tmp_path}/all"}},
        {"set_fact": {"seen": {name: f"{{{{ {name} }}}}" for name in names}}},
        {"copy": {"content": "{{ v0 }}", "dest": f"{tmp_path}/v0"}},
        {"copy": {"content": "= {{ seen | to_json }}", "dest": f"{tmp_path}/seen"}},
        {"assert": {"that": "item['3'] == '012345'"}, "with_holdfast.sso.config": ["app/main"]},
        {"assert": {"that": [f"{data[2]}[80] is string"]}},
    ]
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "web1", "gather_facts": False, "tasks": tasks}]))
    environment = os.environ | {"ANSIBLE_COLLECTIONS_PATH": str(project), "LC_ALL": "C.UTF-8"}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", project / "hosts.json", tmp_path / "play.yml"]
    done = subprocess.run(command, env=environment, cwd=tmp_path, input="", capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "does not support" not in done.stderr, done.stdout + done.stderr
    assert (tmp_path / "all").read_text().split("|") == [*TEXTS, TEXTS[0], ""]
    assert (tmp_path / "v0").read_text() == TEXTS[0]
    assert list(json.loads((tmp_path / "seen").read_text()[2:]).values()) == json.loads(json.dumps([*TEXTS, *DATA]))
