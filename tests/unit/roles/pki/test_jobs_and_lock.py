# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real runs of Ansible on one control node: what a CI job may do without a lasting place, and the lock between two runs."""

from __future__ import annotations

import contextlib
import datetime
import fcntl
import json
import os
import pathlib
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca

pytestmark = pytest.mark.slow
CI = {"HOLDFAST_RUNNER": "", "GITLAB_CI": "true"}
NOT_LASTING = "would not outlast this job of"
CA, BACKUPS = "changes to the CA", "the backups"
LOCKED = "another run is changing this environment"
LOCK = {"ansible.builtin.include_role": {"name": "holdfast.sso.pki", "tasks_from": "lock"}}


@pytest.fixture
def place(tmp_path: pathlib.Path) -> pathlib.Path:
    """A project with an inventory. Its only host is this machine, and every playbook stops before it would change it."""
    host = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable, "ansible_become": False, "sso_control_dir": f"{tmp_path}/control"}
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": host}}, "sso_cluster": {"hosts": {"m1": {}}}}))
    return tmp_path


def add_files(place: pathlib.Path) -> None:
    """The folder of an existing environment, as in a checkout."""
    key = ca.generate_private_key_pem()
    certificate = ca.create_ca_certificate(key, "default", 3650, datetime.datetime.now(datetime.UTC))
    for name, content in {"pki/ca.key": key, "pki/ca.pem": certificate, "backup/passphrase": b"words", "backup/default.age": b""}.items():
        (place / "control" / name).parent.mkdir(parents=True, exist_ok=True)
        (place / "control" / name).write_bytes(content)


def start(place: pathlib.Path, playbook: str, *options: str, **variables: str) -> subprocess.Popen[str]:
    environment = os.environ | {"HOME": f"{place}/home", "ANSIBLE_REMOTE_TMP": f"{place}/tmp", "HOLDFAST_RUNNER": "false", "PYTHONUNBUFFERED": "1"} | variables
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", playbook, *options]
    return subprocess.Popen(command, cwd=place, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def run(place: pathlib.Path, playbook: str, *options: str, **variables: str) -> tuple[int, str]:
    process = start(place, playbook, *options, **variables)
    printed = " ".join(process.communicate()[0].split())
    return process.returncode, printed


def write_play(place: pathlib.Path, name: str, *tasks: dict[str, t.Any]) -> str:
    (place / name).write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    return name


def first_play_of(place: pathlib.Path, playbook: str) -> str:
    """A copy of a playbook that ends after the check of the control node, so that a missing refusal cannot change this machine."""
    text = (pathlib.Path(__file__).parents[4] / f"playbooks/{playbook}.yml").read_text()
    head, _unused, tail = text.partition("import_playbook: control_node.yml\n")
    (place / "first.yml").write_text(f"{head}import_playbook: holdfast.sso.control_node\n{tail.partition('- name:')[0]}")
    return "first.yml"


def test_job_with_own_certificates_makes_no_passphrase_that_would_vanish(place: pathlib.Path) -> None:
    code, printed = run(place, "holdfast.sso.control_node", "-e", "sso_certificate_source=files", **CI)
    assert (code, (place / "control").exists()) == (2, False)
    assert f"the passphrase of the backups {NOT_LASTING} GitLab CI" in printed and "the key of the CA" not in printed


def test_job_may_apply_the_inventory_with_the_files_of_a_checkout_and_writes_nothing_there(place: pathlib.Path) -> None:
    add_files(place)
    before = sorted(place.glob("control/**/*"))
    code, printed = run(place, first_play_of(place, "site"), **CI)
    assert (code, sorted(place.glob("control/**/*"))) == (0, before)
    assert "other jobs are not locked out" in printed


@pytest.mark.parametrize(
    ("playbook", "written"),
    [
        ("rotate_secret", [BACKUPS]),
        ("backup_environment", [BACKUPS]),
        ("rotate_ca", [CA]),
        ("undo_rotate_ca", [CA]),
        ("remove_server -e sso_removed_server=m1 -e sso_rotate=false", [CA]),
        ("remove_server -e sso_removed_server=m1 -e sso_rotate=true", [CA, BACKUPS]),
        ("recover -e sso_recover_snapshot=/srv/snapshots", [CA, BACKUPS]),
    ],
)
def test_job_may_not_change_the_files_of_a_checkout(place: pathlib.Path, playbook: str, written: list[str]) -> None:
    add_files(place)
    name, *options = playbook.split()
    code, printed = run(place, first_play_of(place, name), *options, **CI)
    assert (code, [what for what in (CA, BACKUPS) if f"{what} {NOT_LASTING}" in printed]) == (2, written)


def test_actions_refuse_by_themselves_if_roles_are_used_without_the_playbooks(place: pathlib.Path) -> None:
    actions = [
        {"ansible.builtin.import_role": {"name": "holdfast.sso.pki", "tasks_from": "ca"}},
        {"holdfast.sso._passphrase": {"path": "control/passphrase", "encrypted_like": "control/pki/ca.key"}},
        {"holdfast.sso.environment_backup": {"act": "begin", "directory": "control/dumps", "engine": "sqlite", "hosts": {"m1": {}}}},
    ]
    printed = run(place, write_play(place, "play.json", *(each | {"ignore_errors": True} for each in actions)), **CI)[1]  # the test reads each refusal
    assert [what for what in ("the key of the CA", "the passphrase of the backups", "the dump") if f"{what} {NOT_LASTING}" not in printed] == []
    assert not (place / "control").exists()


@contextlib.contextmanager
def holding_run(place: pathlib.Path) -> t.Iterator[subprocess.Popen[str]]:
    """A run that takes the lock twice, and then waits for the file `go`."""
    wait = {"name": "Wait", "ansible.builtin.wait_for": {"path": f"{place}/go"}}
    with start(place, write_play(place, "holding.json", LOCK, LOCK, wait)) as process:
        try:
            assert any("TASK [Wait]" in line for line in process.stdout)
            yield process
        finally:
            (place / "go").touch()
            process.communicate()


def test_second_run_is_refused_with_the_name_of_the_first_unless_it_only_checks(place: pathlib.Path) -> None:
    with holding_run(place) as first:
        for playbook in ("holdfast.sso.control_node", write_play(place, "lock.json", LOCK)):
            code, printed = run(place, playbook)
            assert code == 2 and LOCKED in printed and f"holding.json (process {first.pid} " in printed
            assert run(place, playbook, "--check")[0] == 0
        assert run(place, "lock.json", "-e", "sso_pki_dir=other")[0] == 0
        assert LOCKED in run(place, "lock.json", **CI)[1]  # a job on the same machine
    with (place / "control/.lock").open() as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        assert file.read() == ""


def test_lock_ends_with_a_killed_run_that_nobody_has_waited_for(place: pathlib.Path) -> None:
    with holding_run(place) as first:
        first.kill()
        code, printed = run(place, "holdfast.sso.control_node")
        assert code == 0 and "not locked out" not in printed


def test_lock_file_gets_the_owner_and_the_permissions_of_its_folder(place: pathlib.Path) -> None:
    """Otherwise, after one run with sudo, no run of the folder's owner could take the lock."""
    owner = (4711, 4712) if os.geteuid() == 0 else (os.geteuid(), max(os.getgroups(), default=os.getegid()))
    (place / "control").mkdir()
    (place / "control").chmod(0o770)
    os.chown(place / "control", *owner)
    assert run(place, write_play(place, "lock.json", LOCK))[0] == 0
    made = (place / "control/.lock").stat()
    assert (made.st_uid, made.st_gid, made.st_mode & 0o777) == (*owner, 0o660)


def test_folder_that_cannot_have_a_lock_is_reported_and_stops_no_run(place: pathlib.Path) -> None:
    (place / "control/.lock").mkdir(parents=True)
    code, printed = run(place, write_play(place, "lock.json", LOCK))
    assert code == 0 and "other runs are not locked out" in printed


def test_every_playbook_takes_the_lock_except_those_for_incidents_and_those_that_change_no_host() -> None:
    texts = {path.stem: path.read_text() for path in (pathlib.Path(__file__).parents[4] / "playbooks").glob("*.yml")}
    free = {name for name, text in texts.items() if "import_playbook: control_node.yml" not in text and "tasks_from: lock" not in text}
    free -= {"control_node", "rotate_ca_step", "change_password"}  # the claim of the pending value is the lock of the last one
    assert free == {"status", "promote_master", "answer_lost_master", "drill", "export_store", "exposure", "issue_certificate"}
