# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Before an upgrade, each value is named that this release would refuse. The scenario `upgrade` shows it with the real previous release."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.upgrade import list_staying, make_program
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.host import is_lenient

# What the program uses of the ssod on the host. It has no rules for templates.
EARLIER_SSOD = {
    "client.py": "class Problem(Exception): pass",
    "deliveries/follower.py": "def is_refusal(error): return error.args == ('gone',)",
    "remote.py": """
import types
from ssod.client import Problem
def read_client_config(path): return path
class RemoteClient:
    def __init__(self, config): pass
    def get_config(self, application, name):
        if name != "db":
            raise Problem("gone" if name == "gone" else "canary")
        return types.SimpleNamespace(properties={"pin": "0123456", "password": "canary$1"})
""",
}


def entry(dest: str, template: str = "") -> dict[str, t.Any]:
    return {"name": dest, "dest": dest, "credential": "", "template": [template]}


def run_on_host(root: pathlib.Path, *entries: dict[str, t.Any]) -> t.Any:
    for name, text in EARLIER_SSOD.items():
        (root / "ssod" / name).parent.mkdir(parents=True, exist_ok=True)
        (root / "ssod" / name).write_text(text)
    program = make_program(entries)
    done = subprocess.run([sys.executable, "-ESB", "-"], cwd=root, input=program, capture_output=True, text=True, check=True)
    assert [text for text in ("canary", "0123456", "of-the-vault") if text in program + done.stdout + done.stderr] == []
    return json.loads(done.stdout)


def test_each_misread_value_is_named_with_its_escape_and_never_printed(tmp_path: pathlib.Path) -> None:
    found = run_on_host(
        tmp_path,
        entry("/etc/gone", "@sso(app/gone/pin) @sso(app/db/missing)"),
        entry("/etc/a.yml", "# of-the-vault\na:\n  @sso(app/db/pin)\nb: @sso(app/db/pin)\n"),
        entry("/etc/a.env", 'A="@sso(app/db/password|json)"\nB=@sso(app/db/password|env)\n'),
    )
    places = ["/etc/a.yml: the value of app/db/pin does not fit into line 3", "line 4", "/etc/a.env: the value of app/db/password"]
    for misfit, place, escape in zip(found["misfits"], places, ["|json", "|json", "|env"], strict=True):
        assert place in misfit and escape in misfit
    assert found["problem"] == ""


def test_check_knows_the_format_and_the_block_of_each_placeholder(tmp_path: pathlib.Path) -> None:
    script = "cat <<'END'\n@sso(app/db/password|xml)\nEND\ncat <<END\n@sso(app/db/password|xml)\nEND\n"
    found = run_on_host(tmp_path, entry("/etc/a.sh", script), entry("/srv/compose.yaml", 'A: "@sso(app/db/password|json)"\n'))  # Compose keeps $1
    assert [each.split(": a symbol")[0] for each in found["misfits"]] == ["/etc/a.sh: the value of app/db/password does not fit into line 5"]


def test_value_that_cannot_be_read_does_not_count_as_fine(tmp_path: pathlib.Path) -> None:
    assert run_on_host(tmp_path, entry("/etc/a.yml", "a: @sso(app/down/pin)")) == {"misfits": [], "problem": "Problem"}


def test_list_is_checked_as_the_run_would_leave_it() -> None:
    installed = [entry(name, "old") for name in ("corrected", "removed", "of a task")]
    document = {"deliveries": installed, "from_tasks": ["of a task"]}
    assert list_staying(document, None) == installed
    assert list_staying(document, [entry("corrected", "new"), entry("added", "new")]) == [entry("corrected", "new"), installed[2]]


@pytest.mark.parametrize(
    ("build", "expected"), [("/opt/ssod/0.5.0+3f9a-py3.11", True), ("0.4.0+3f9a", True), ("0.6.0+3f9a", False), ("0.50.0", False), ("", False)]
)
def test_only_earlier_releases_are_checked(build: str, expected: bool) -> None:
    assert is_lenient(builds=[build]) == expected
