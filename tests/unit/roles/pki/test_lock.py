# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Real runs of Ansible from two homes: only one at a time changes the environment."""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.local_hosts import make_host
from waiting import wait_for

PLAYBOOKS = {path.stem: path.read_text() for path in (pathlib.Path(__file__).parents[4] / "playbooks").glob("*.yml")}
LOCKED = "another run is changing this environment"
LOCK = {"ansible.builtin.include_role": {"name": "holdfast.sso.pki", "tasks_from": "lock"}}


@pytest.fixture
def place(tmp_path: pathlib.Path) -> pathlib.Path:
    (tmp_path / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": make_host(tmp_path / "m1")}}}))
    wait = {"name": "Wait", "ansible.builtin.wait_for": {"path": f"{tmp_path}/go"}}
    for name, tasks in {"lock": [LOCK], "failing": [LOCK, {"ansible.builtin.fail": {}}], "holding": [LOCK, LOCK, wait]}.items():
        (tmp_path / f"{name}.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    return tmp_path


def start(place: pathlib.Path, user: str, *arguments: str) -> subprocess.Popen[str]:
    environment = os.environ | {"HOME": f"{place}/{user}", "ANSIBLE_REMOTE_TMP": f"{place}/tmp", "HOLDFAST_RUNNER": "false", "PYTHONUNBUFFERED": "1"}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts.json", *arguments]
    return subprocess.Popen(command, cwd=place, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def run(place: pathlib.Path, *arguments: str) -> tuple[int, str]:
    process = start(place, "bob", *arguments)
    printed = " ".join(process.communicate()[0].split())
    return process.returncode, printed


def wait_until_released(place: pathlib.Path) -> None:
    wait_for(lambda: (place / "m1/run/holdfast-lease").read_text().startswith("0 "), "the lease is released")


@contextlib.contextmanager
def holding_run(place: pathlib.Path) -> t.Iterator[subprocess.Popen[str]]:
    """A run that takes the lock twice, and then waits for the file `go`."""
    with start(place, "alice", "holding.json") as process:
        try:
            assert any("TASK [Wait]" in line for line in process.stdout)
            yield process
        finally:
            (place / "go").touch()
            process.communicate()


@pytest.mark.slow
def test_second_run_is_refused_with_the_name_of_the_first_unless_it_only_checks(place: pathlib.Path) -> None:
    with holding_run(place) as first:
        for playbook in ("holdfast.sso.control_node", "lock.json"):
            code, printed = run(place, playbook)
            assert code == 2 and LOCKED in printed and f"m1: holding.json (process {first.pid} " in printed, printed
            assert run(place, playbook, "--check")[0] == 0
    wait_until_released(place)
    assert run(place, "lock.json")[0] == 0


@pytest.mark.medium
def test_lock_ends_with_a_failed_run(place: pathlib.Path) -> None:
    assert run(place, "failing.json")[0] == 2
    wait_until_released(place)


@pytest.mark.slow
def test_lock_ends_with_a_killed_run_that_nobody_has_waited_for(place: pathlib.Path) -> None:
    with holding_run(place) as first:
        first.kill()
        wait_until_released(place)


@pytest.mark.slow
def test_run_waits_for_the_lease_of_a_laptop_that_was_switched_off(place: pathlib.Path) -> None:
    uptime = float(pathlib.Path("/proc/uptime").read_text(encoding="ascii").split()[0])
    (place / "m1/run/holdfast-lease").write_text(f"{uptime + 40:.0f} other site.yml of alice\n")
    with start(place, "bob", "lock.json") as process:
        assert any("waiting up to 45 s to see whether this run has ended: site.yml of alice" in line for line in process.stdout)
        process.communicate()
    assert process.returncode == 0


@pytest.mark.slow
def test_run_that_has_lost_its_lease_is_stopped(place: pathlib.Path) -> None:
    with holding_run(place) as first:
        subprocess.run(["flock", "holdfast-lease", "sh", "-c", "echo 0 other site.yml of bob >holdfast-lease"], cwd=place / "m1/run", check=True)
        assert any("it has lost the environment's lock to site.yml of bob" in line for line in first.stdout)
        assert first.wait() != 0


def test_every_playbook_takes_the_lock_except_those_for_incidents_and_those_that_change_no_host() -> None:
    free = {name for name, text in PLAYBOOKS.items() if "import_playbook: control_node.yml" not in text and "tasks_from: lock" not in text}
    free -= {"control_node", "rotate_ca_step", "change_password"}  # the claim of the pending value is the lock of the last one
    assert free == {"status", "promote_master", "answer_lost_master", "drill", "export_store", "exposure", "issue_certificate"}


def test_playbooks_that_change_keys_or_certificates_check_the_admin_key_first() -> None:
    first_imports = {name: re.search(r"import_playbook: (\S+)\n  vars:\n    _sso_playbook: (\w+)", text) for name, text in PLAYBOOKS.items()}
    assert {name for name, found in first_imports.items() if found and found.groups() == ("control_node.yml", name)} == {
        *("add_server", "backup_environment", "backup_secret", "change_passphrase", "event_listener", "rebuild_cluster", "recover", "remove_server"),
        *("renew_certificates", "restore_database", "rotate_ca", "rotate_secret", "site", "undo_rotate_ca"),
    }
