# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real plays show what Ansible prints. It hides Holdfast's secrets, and nothing else. The values stay usable."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
import sys
import typing as t

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig

pytestmark = pytest.mark.medium

ROOT = pathlib.Path(__file__).resolve().parents[3]
STORED = {
    "host": "gateway.example.com",
    "password": "secret-of-lookup",
    "pin": "x711",
    "digit": "1",
    "flag": "true",
    "json": '{"logins": ["secret-in-json"]}',
    "yaml": "80: secret-in-yaml\n",
    "file": "a: [\n",
}
LINE = """vault_user: "{{ lookup('holdfast.sso.config', 'billing/main', field='user') }}"\n"""


def play(directory: pathlib.Path, tasks: list[dict[str, t.Any]], *arguments: str, prefix: t.Sequence[str] = ()) -> tuple[int, str]:
    """Run the tasks on the local host web1. Returns the exit code and the output."""
    (directory / "ansible_collections/holdfast").mkdir(parents=True)
    (directory / "ansible_collections/holdfast/sso").symlink_to(ROOT)
    (directory / "play.yml").write_text(json.dumps([{"hosts": "web1", "connection": "local", "gather_facts": False, "tasks": tasks}]))
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("ANSIBLE_", "SSOD_"))}
    environment |= {"ANSIBLE_COLLECTIONS_PATH": str(directory), "ANSIBLE_PYTHON_INTERPRETER": sys.executable}
    environment |= {"HOME": str(directory), "ANSIBLE_REMOTE_TMP": str(directory)}
    command = [*prefix, sys.executable, "-m", "ansible", "playbook", "-i", "web1,", "play.yml", *arguments]
    done = subprocess.run(command, env=environment, cwd=directory, input="", capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


def test_secrets_are_hidden_in_later_tasks_and_other_values_are_not(rig: Rig, tmp_path: pathlib.Path) -> None:
    rig.ssod.generate()
    rig.ssod.put_application("payroll", body={"description": "", "fields": [{"name": name, "masked": name != "host"} for name in STORED]})
    rig.ssod.put_config("payroll", "gateway", {"properties": STORED}, dry_run=False)
    rig.ssod.put_config("payroll", "changed", {"properties": {"password": "secret-of-change"}}, dry_run=False)
    mapping = {"external_id": "A4711", "position": 0, "disabled_by_administrator": None, "credentials": {"password": "secret-of-alice"}}
    rig.ssod.put_mapping("payroll", "user:alice", mapping, dry_run=False)
    (tmp_path / "on-host").touch(mode=0o600)
    (tmp_path / "on-host").write_text("secret-of-backup\n")
    secrets = ["x711", "secret-in-json", "secret-in-yaml", *(f"secret-of-{each}" for each in ("lookup", "alice", "bob", "module", "change", "backup"))]
    public = ["gateway.example.com", "other.example.com", "A4711", "payroll", "logins", "web1", "true"]
    socket = {"socket": rig.socket_path}
    payroll = {**socket, "application": "payroll"}
    properties = {"host": "other.example.com", "password": "secret-of-module", "digit": 1, "pin": "payroll"}
    lookups = "{{ [lookup('holdfast.sso.config', 'payroll/gateway'), lookup('holdfast.sso.credential', 'payroll')] | to_json }}"
    tasks = [
        {"copy": {"content": lookups, "dest": f"{tmp_path}/read"}, "vars": {"sso_lookup_socket": rig.socket_path}},
        {"holdfast.sso.application_config": {**payroll, "name": "other", "properties": properties}},
        {"holdfast.sso.credential_mapping": {**payroll, "principal": "user:bob", "external_id": "B", "credentials": {"password": "secret-of-bob"}}},
        {"holdfast.sso._password_change": {**socket, "entry": "payroll/changed", "step": "read"}, "no_log": True},
        {"holdfast.sso.master_secret_backup": {**socket, "path": f"{tmp_path}/backup.age", "passphrase_file": f"{tmp_path}/on-host"}},
        {"debug": {"msg": [f"<{each}>" for each in secrets + public]}},
    ]
    code, output = play(tmp_path, tasks, "-vvv", "--diff")
    assert code == 0, output
    assert [each for each in secrets if each in output] == []
    assert [each for each in public if f"<{each}>" not in output] == []
    assert json.loads((tmp_path / "read").read_text())[0] == STORED
    assert rig.ssod.state["configs"]["payroll", "other"]["properties"] == {**properties, "digit": "1"}


def import_variable(rig: Rig, directory: pathlib.Path, value: str, file: str, *arguments: str) -> tuple[int, str]:
    """The action has no option for the socket. So the play gets a /run of its own, with the fake ssod in it."""
    rig.ssod.generate()
    (directory / "key").write_text("password-of-the-vault")
    (directory / "vault.yml").write_bytes(VaultLib().encrypt(f"vault_user: {value}", VaultSecret(b"password-of-the-vault")))
    options = {"application": "billing", "config": "main", "prefix": "vault_", "hosts": ["web1"], "caller": "root", "file": file}
    prefix = ["unshare", "-Urm", "sh", "-c", 'mount -t tmpfs none /run && ln -s "$0" /run/ssod && exec "$@"', os.path.dirname(rig.socket_path)]
    return play(directory, [{"holdfast.sso._import_variables": options}], "-e", "@vault.yml", "--vault-password-file", "key", *arguments, prefix=prefix)


@pytest.mark.slow
@pytest.mark.needs("user namespaces")
@pytest.mark.parametrize(("value", "is_printed"), [("somebody", True), ("billing", False)])
class TestImportedLines:
    def test_lines_are_in_the_file_and_are_printed_only_intact(self, rig: Rig, tmp_path: pathlib.Path, value: str, is_printed: bool) -> None:
        code, output = import_variable(rig, tmp_path, value, "lines")
        assert (code, LINE in output, "lookup(" in output, f"{tmp_path}/lines" in output) == (0, is_printed, is_printed, True), output
        assert (tmp_path / "lines").read_text() == LINE

    def test_check_mode_writes_no_file(self, rig: Rig, tmp_path: pathlib.Path, value: str, is_printed: bool) -> None:
        code, output = import_variable(rig, tmp_path, value, "lines", "--check")
        assert (code, "lookup(" in output, (tmp_path / "lines").exists()) == (0, is_printed, False), output

    def test_unwritable_file_fails_only_if_the_lines_cannot_be_printed(self, rig: Rig, tmp_path: pathlib.Path, value: str, is_printed: bool) -> None:
        code, output = import_variable(rig, tmp_path, value, "vault.yml/lines")
        assert (code == 0, LINE in output, "sso_lines_file" in output) == (is_printed, is_printed, not is_printed), output
