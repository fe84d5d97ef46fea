# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Our playbooks and roles in a team's own playbook, with its tags, its strategy and its `-e`. No test connects to a host."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import typing as t

import pytest

pytestmark = pytest.mark.medium

PROJECT = pathlib.Path(__file__).resolve().parents[3]
INVENTORY = "[sso_servers]\nm1\nm2\n[sso_cluster]\nm1\nm2\n[sso_database]\nm1\n[sso_clients]\nweb1\n"


def run(folder: pathlib.Path, plays: list[dict[str, t.Any]], *arguments: str, **settings: str) -> tuple[int, str]:
    (folder / "hosts").write_text(INVENTORY)
    (folder / "own.json").write_text(json.dumps(plays))
    environment = os.environ | {"HOME": str(folder), "ANSIBLE_SSH_EXECUTABLE": "/bin/false"} | settings
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts", "own.json", *arguments]
    done = subprocess.run(command, cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


def play(*tasks: dict[str, t.Any], **keywords: t.Any) -> dict[str, t.Any]:
    return {"hosts": "m1", "gather_facts": False, "tasks": tasks, **keywords}


@pytest.mark.slow
def test_no_task_of_our_playbooks_runs_under_another_tag(tmp_path: pathlib.Path) -> None:
    imports = [{"import_playbook": f"holdfast.sso.{path.stem}", "tags": "sso"} for path in PROJECT.glob("playbooks/*.yml")]
    code, printed = run(tmp_path, [*imports, play({"debug": {}}, tags="web")], "--tags", "web")
    assert (code, [line.split()[1] for line in printed.splitlines() if line.startswith("TASK")]) == (0, ["[debug]"]), printed


@pytest.mark.parametrize("topology", ["standby_promotion", "database_cluster"])
def test_site_can_be_skipped_by_a_condition(tmp_path: pathlib.Path, topology: str) -> None:
    """A restore and a rebuild do that. Ansible evaluates `hosts`, `loop` and `delegate_to` before the condition."""
    code, printed = run(tmp_path, [{"import_playbook": "holdfast.sso.site", "when": "false"}], "-e", f"sso_topology={topology}")
    assert (code, "ok: " in printed) == (0, False), printed


@pytest.mark.slow
def test_our_roles_do_nothing_under_another_tag(tmp_path: pathlib.Path) -> None:
    roles = [f"holdfast.sso.{path.parts[-3]}" for path in PROJECT.glob("roles/*/tasks/main.yml") if path.parts[-3] != "password"]
    code, printed = run(tmp_path, [play(roles=roles, tags="sso", vars={"sso_database_address": "192.0.2.40/24"})], "--tags", "web")
    assert (code, printed.count("TASK [")) == (0, printed.count("Validating arguments")), printed


@pytest.mark.slow
@pytest.mark.parametrize(("keywords", "cause"), [({"serial": 1}, "without `serial`"), ({"strategy": "free"}, "add `strategy: linear`")])
def test_role_refuses_in_its_survey_if_the_hosts_do_not_run_together(tmp_path: pathlib.Path, keywords: dict[str, t.Any], cause: str) -> None:
    code, printed = run(tmp_path, [play(hosts="sso_servers", roles=["holdfast.sso.server"], **keywords)])
    assert code == 2 and cause in printed and "Survey the hosts" in printed.rpartition("TASK [")[2], printed


@pytest.mark.parametrize("failing", [{"holdfast.sso._refuse": {"reasons": "it cannot work"}}, {"holdfast.sso._last_lines": {"shows_outcome": True}}])
def test_refusal_repeats_the_warnings_of_its_run(tmp_path: pathlib.Path, failing: dict[str, t.Any]) -> None:
    outcome = {"set_fact": {"__sso_outcome": {"heading": "refused", "errors": ["it cannot work"]}}}
    warning = {"holdfast.sso._refuse": {"reasons": [], "warnings": ["share the colleague's new key"]}}
    code, printed = run(tmp_path, [play(outcome, warning, failing)])
    assert (code, printed.partition("it cannot work")[0].count("TASK [")) == (2, 3), printed
    assert printed.rpartition("TASK [")[2].count("WARNING: share the colleague's new key") == 1, printed


@pytest.mark.parametrize("shows_ok_hosts", ["true", "false"])
def test_report_is_shown_once(tmp_path: pathlib.Path, shows_ok_hosts: str) -> None:
    code, printed = run(tmp_path, [play({"holdfast.sso._report": {"msg": "master m1\nepoch 7"}})], ANSIBLE_DISPLAY_OK_HOSTS=shows_ok_hosts)
    assert (code, [line.strip(' "') for line in printed.splitlines() if "epoch 7" in line]) == (0, ["epoch 7"]), printed
