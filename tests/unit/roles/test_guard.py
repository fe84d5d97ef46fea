# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No playbook succeeds at nothing. These tests run ansible-playbook with the sample inventory, and with an ssh that reaches no host."""

from __future__ import annotations

import dataclasses
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest
import yaml

pytestmark = pytest.mark.slow
PROJECT = pathlib.Path(__file__).resolve().parents[3]
PLAYBOOKS = sorted(path.stem for path in PROJECT.glob("playbooks/*.yml"))
VALUES = {
    **dict.fromkeys(("sso_new_master", "sso_new_server", "sso_removed_server", "sso_restore_host"), "m2"),
    **dict.fromkeys(("sso_apply", "sso_test", "sso_original_files", "sso_recover_snapshot", "sso_recover_dump", "sso_recover_secret"), "tasks.yml"),
    **dict.fromkeys(("sso_application", "sso_prefix", "sso_program"), "billing"),
    "sso_ca_to": "trust",
    "sso_entry": "billing/main",
    "sso_lost_members": "c1,c2",
    "sso_principal": "certificate:web1",
    "sso_removed_client": "web1",
    "sso_rotate": "no",
}
OTHER_HOSTS = {"mail": {"hosts": {"mail1": {"ansible_connection": "not_installed"}}}}


def required_variables(playbook: str) -> list[list[str]]:
    """For each command in the playbook's first comment, the variables that are not in brackets."""
    commands = re.findall(rf"(?m)^# ansible-playbook holdfast.sso.{playbook} ([^[\n]*)", (PROJECT / f"playbooks/{playbook}.yml").read_text())
    assert commands, f"begin {playbook}.yml with a comment that has its command"
    return [re.findall(r"-e (\w+)=", each) for each in commands]


def options_for(variables: list[str]) -> str:
    return " ".join(f"-e {name}={VALUES[name]}" for name in variables)


def command_for(playbook: str) -> str:
    return f"holdfast.sso.{playbook} {options_for(required_variables(playbook)[0])}"


@dataclasses.dataclass(frozen=True)
class ControlNode:
    home: pathlib.Path

    def run(self, command: str, version: str = "") -> tuple[int, str]:
        """With `version`, Ansible reports that version as its own."""
        start = ["-c", f"import ansible.release as r; r.__version__ = {version!r}; from ansible.cli.playbook import main; main()"]
        settings = {"HOME": str(self.home), "ANSIBLE_SSH_EXECUTABLE": f"{self.home}/ssh", "HOLDFAST_RUNNER": "false"}
        done = subprocess.run(
            [sys.executable, *(start if version else ["-m", "ansible", "playbook"]), *command.split()],
            cwd=self.home, env=os.environ | settings, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
        )  # fmt: skip
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    def refusal(self, command: str, expected_code: int = 2, version: str = "") -> str:
        code, printed = self.run(command, version)
        assert (code, self.has_connected) == (expected_code, False), printed
        return printed

    @property
    def has_connected(self) -> bool:
        return (self.home / "ssh.called").exists()

    def write(self, name: str, content: object) -> None:
        (self.home / name).write_text(json.dumps(content))


@pytest.fixture
def node(tmp_path: pathlib.Path) -> ControlNode:
    shutil.copytree(PROJECT / "inventories/standby", tmp_path / "env")
    hosts = tmp_path / "env/hosts.yml"
    hosts.write_text(hosts.read_text().replace("192.0.2.", "127.0.0."))
    (tmp_path / "ssh").write_text('#!/bin/sh\ntouch "$0.called"\necho "No route to host" >&2\nexit 255\n')
    (tmp_path / "ssh").chmod(0o755)
    made = ControlNode(tmp_path)
    made.write("env/others.yml", OTHER_HOSTS | {"sso_clients": {"hosts": {"web1": {}}}})
    made.write("foreign.yml", OTHER_HOSTS)
    made.write("empty.yml", {"all": {"hosts": {}}})
    made.write("tasks.yml", [{"ansible.builtin.debug": {}}])
    return made


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_playbook_begins_with_the_guard_for_its_own_needs(playbook: str) -> None:
    first = yaml.safe_load((PROJECT / f"playbooks/{playbook}.yml").read_text())[0]
    assert first["ansible.builtin.import_playbook"] in ("guard/main.yml", "control_node.yml")
    assert first["vars"]["_sso_playbook"] == playbook


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_empty_inventory_is_refused(node: ControlNode, playbook: str) -> None:
    assert f"Ansible has found no host in {node.home}/empty.yml" in node.refusal(f"{command_for(playbook)} -i empty.yml")


@pytest.mark.parametrize(
    ("playbook", "missing", "given"),
    [(playbook, name, [each for each in names if each != name]) for playbook in PLAYBOOKS for names in required_variables(playbook) for name in names],
)
def test_missing_variable_is_named(node: ControlNode, playbook: str, missing: str, given: list[str]) -> None:
    assert missing in node.refusal(f"holdfast.sso.{playbook} -i env {options_for(given)}").partition("FAILED!")[2]


@pytest.mark.parametrize(
    ("playbook", "options", "cause"),
    [
        ("promote_master", "", "No inventory was named"),
        ("promote_master", "--limit localhost", "No inventory was named"),
        ("promote_master", "-i evn", "evn does not exist"),
        ("promote_master", "-i env/hosts.yml", "name the folder"),
        ("promote_master", "-i env --limit db1", "--limit leaves out every host of sso_servers"),
        ("promote_master", "-i env --limit mail1,localhost", "--limit leaves out every host of sso_servers"),
        ("site", "-i foreign.yml", "with a second -i"),
        ("status", "-i env/groups.yml", "name the folder"),
        ("add_server", "-i env --limit !m2", "--limit leaves out sso_new_server"),
        ("change_password", "-i env --limit m1", "--limit leaves out the control node"),
        ("drill", "-i env -e sso_drill_host=bd1", "sso_drill_host is bd1"),
        ("event_listener", "-i env", "no host is in group sso_event_listener"),
        ("rebuild_cluster", "-i env", "no host is in group sso_cluster"),
        ("remove_cluster_master", "-i env", "no host is in group sso_cluster"),
    ],
)
def test_likely_cause_is_named(node: ControlNode, playbook: str, options: str, cause: str) -> None:
    assert cause in node.refusal(f"{command_for(playbook)} {options}")


def test_misspelt_variable_is_named_with_the_choices(node: ControlNode) -> None:
    assert "but sso_newmaster is: set sso_new_master to one of m2, m1, s1, s2" in node.refusal("holdfast.sso.promote_master -i env -e sso_newmaster=m2")


@pytest.mark.parametrize(
    ("options", "cause"), [("--limit m1", "No inventory was named"), ("-i env --tags master", "have no tags"), ("-i env --skip-tags untagged", "have no tags")]
)
def test_run_without_any_task_is_refused(node: ControlNode, options: str, cause: str) -> None:
    assert cause in node.refusal(f"holdfast.sso.status {options}", expected_code=4)


# status only reports. The sample inventory has no host for the others.
@pytest.mark.parametrize("playbook", sorted(set(PLAYBOOKS) - {"status", "event_listener", "rebuild_cluster", "remove_cluster_master"}))
def test_complete_command_passes_the_guard_and_fails_if_no_host_answers(node: ControlNode, playbook: str) -> None:
    code, printed = node.run(f"{command_for(playbook)} -i env")
    assert code in (2, 4) and node.has_connected, printed
    assert "mail1" not in printed


@pytest.mark.parametrize("host", ["db1", "sso_standbys", "sso_servers[0]", "localhost"])
def test_chosen_host_may_be_a_pattern(node: ControlNode, host: str) -> None:
    node.write("own.yml", [{"import_playbook": f"{PROJECT}/playbooks/guard/main.yml", "vars": {"_sso_playbook": "drill", "sso_drill_host": host}}])
    code, printed = node.run("own.yml -i env")
    assert code == 0, printed


def test_required_variable_may_be_in_the_inventory_and_use_the_default_of_a_role(node: ControlNode) -> None:
    node.write("env/group_vars/sso_servers.yml", {"sso_original_files": ["{{ sso_control_dir }}/applications.xml"]})
    _code, printed = node.run("holdfast.sso.import_original -i env")
    assert node.has_connected, printed


def test_required_variable_may_be_one_of_the_chosen_host(node: ControlNode) -> None:
    node.write("env/own.yml", {"all": {"hosts": {"m2": {"sso_original_files": ["applications.xml"]}}}})
    _code, printed = node.run("holdfast.sso.import_original -i env -e sso_store_host=m2")
    assert node.has_connected, printed


def test_condition_of_an_import_may_be_a_fact_of_the_playbooks_own_host(node: ControlNode) -> None:
    decide = {"hosts": "localhost", "gather_facts": False, "tasks": [{"set_fact": {"is_due": False}}]}
    node.write("own.yml", [decide, {"import_playbook": "holdfast.sso.change_password", "when": "is_due"}])
    code, printed = node.run("own.yml -i env")
    assert code == 0, printed


def test_condition_of_an_import_does_not_turn_the_strict_check_on(node: ControlNode) -> None:
    node.write("own.yml", [{"import_playbook": f"{PROJECT}/playbooks/guard/report.yml", "when": "inventory_hostname != groups.sso_servers[0]"}])
    code, printed = node.run("own.yml -i env")
    assert (code, node.has_connected) == (0, False), printed


def test_status_needs_only_clients(node: ControlNode) -> None:
    node.write("clients.yml", {"sso_clients": {"hosts": {"web1": {}}}})
    code, printed = node.run("holdfast.sso.status -i clients.yml")
    assert (code, node.has_connected) == (0, True), printed


def test_status_of_dead_hosts_fails_only_with_sso_strict(node: ControlNode) -> None:
    assert node.run("holdfast.sso.status -i env")[0] == 0
    node.write("env/group_vars/sso_servers.yml", {"sso_strict": True})
    code, printed = node.run("holdfast.sso.status -i env")
    assert (code, set(re.findall(r'"(\w+) does not answer: ', printed))) == (2, {"m1", "m2", "s1", "s2", "db1", "web1"}), printed


def test_strict_site_names_a_dead_client_and_the_hosts_that_it_has_not_seen(node: ControlNode) -> None:
    code, printed = node.run("holdfast.sso.site -i env --limit web1 -e sso_strict=true")
    assert code == 2 and "web1 does not answer" in printed and "a failure above: s1, s2, m1, m2, db1" in printed, printed


@pytest.mark.parametrize(("task", "expected_code"), [("ansible.builtin.fail", 2), ("ansible.builtin.ping", 4)])
def test_last_play_keeps_the_exit_code_of_an_earlier_failure(node: ControlNode, task: str, expected_code: int) -> None:
    earlier = {"hosts": "sso_servers", "gather_facts": False, "tasks": [{task: {}, "when": "inventory_hostname == 's1'"}]}
    node.write("own.yml", [earlier, {"import_playbook": f"{PROJECT}/playbooks/guard/report.yml"}])
    assert node.run("own.yml -i env")[0] == expected_code


def test_site_may_be_limited_to_a_client(node: ControlNode) -> None:
    code, printed = node.run("holdfast.sso.site -i env --limit web1")
    assert (code, node.has_connected) == (0, True), printed


@pytest.mark.parametrize("options", ["-i env --limit mail1", "-i foreign.yml --tags mail", "-i foreign.yml --skip-tags sso", "-i foreign.yml -e skip=true"])
def test_playbook_that_imports_site_may_leave_it_out(node: ControlNode, options: str) -> None:
    own = {"hosts": "mail", "gather_facts": False, "tags": "mail", "vars": {"ansible_connection": "local"}, "tasks": [{"debug": {"msg": "own work"}}]}
    node.write("own.yml", [{"import_playbook": "holdfast.sso.site", "tags": "sso", "when": "skip is not defined"}, own])
    code, printed = node.run(f"own.yml {options}")
    assert code == 0 and "own work" in printed, printed


@pytest.mark.parametrize("option", ["--syntax-check", "--list-hosts", "--list-tasks"])
def test_listing_needs_no_inventory(node: ControlNode, option: str) -> None:
    code, printed = node.run(" ".join([*(f"holdfast.sso.{each}" for each in PLAYBOOKS), option, "--limit m1"]))
    assert code == 0, printed


def test_old_ansible_is_refused_before_the_roles_are_read(node: ControlNode) -> None:
    code, printed = node.run("holdfast.sso.site --syntax-check", version="2.21.7")
    assert code != 0 and "ansible-core 2.22 on the control node, and this is ansible-core 2.21.7. To get them" in printed, printed


@pytest.mark.parametrize("lookup", ["config", "credential"])
def test_lookup_refuses_an_old_ansible(node: ControlNode, lookup: str) -> None:
    task = {"debug": {"msg": f"{{{{ lookup('holdfast.sso.{lookup}', 'billing/main', socket='{node.home}/ssod.sock') }}}}"}}
    node.write("own.yml", [{"hosts": "localhost", "gather_facts": False, "tasks": [task]}])
    assert "with ansible-core 2.21.7. To get them" in node.refusal("own.yml", version="2.21.7")
