# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which ConnectTimeout the playbooks give to ssh. A script takes the place of ssh, so no test connects to a host."""

from __future__ import annotations

import os
import pathlib
import re
import subprocess
import sys

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

PROJECT = pathlib.Path(__file__).resolve().parents[3]
INVENTORY = "[sso_servers]\nm1\nm2 {}\n[sso_master]\nm1\n[sso_standbys]\nm2\n"
SSH = '#!/bin/sh\necho "$*" >>calls\necho "$SSH_ERROR" >&2\nexit 255\n'
DEAD, SLOW = "ssh: connect to host m port 22: Connection timed out", "Connection timed out during banner exchange"
PROMOTE = "holdfast.sso.promote_master -e sso_new_master=m2"


def list_logins(folder: pathlib.Path, arguments: str, variable: str = "", error: str = DEAD, config: str = "", **settings: str) -> list[str]:
    """The host and the timeout of each login."""
    (folder / "hosts").write_text(INVENTORY.format(variable))
    (folder / "ansible.cfg").write_text(config)
    (folder / "ssh").write_text(SSH)
    (folder / "ssh").chmod(0o755)
    environment = os.environ | {"HOME": str(folder), "ANSIBLE_CONFIG": str(folder / "ansible.cfg"), "ANSIBLE_SSH_EXECUTABLE": str(folder / "ssh")}
    command = [sys.executable, "-m", "ansible", "playbook", "-i", "hosts", *arguments.split()]
    subprocess.run(command, cwd=folder, env=environment | settings | {"SSH_ERROR": error}, stdin=subprocess.DEVNULL, capture_output=True, check=False)
    return [f"{host} {seconds}" for seconds, host in re.findall(r"ConnectTimeout=(\d+) .*? (m\d) ", (folder / "calls").read_text())]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("option", "settings", "seconds"),
    [
        ("", {}, 30),
        ("--timeout 5", {}, 30),
        ("--timeout 41", {}, 41),
        ("", {"ANSIBLE_TIMEOUT": "42"}, 42),
        ("", {"config": "[defaults]\ntimeout = 43"}, 43),
        ("", {"config": "[ssh_connection]\ntimeout = 44"}, 44),
        ("", {"variable": "ansible_timeout=45"}, 45),
        ("", {"variable": "ansible_ssh_timeout=46"}, 46),
        ("--limit m1", {"variable": "ansible_ssh_timeout=47"}, 47),
    ],
)
def test_new_master_gets_the_users_timeout_and_at_least_30_seconds(tmp_path: pathlib.Path, option: str, settings: dict[str, str], seconds: int) -> None:
    assert set(list_logins(tmp_path, f"{PROMOTE} {option}", **settings)) == {f"m2 {seconds}"}


@pytest.mark.slow
def test_status_waits_three_seconds_for_a_dead_host(tmp_path: pathlib.Path) -> None:
    assert set(list_logins(tmp_path, "holdfast.sso.status --timeout 60")) == {"m1 3", "m2 3"}


@pytest.mark.medium
def test_slow_first_server_gets_time_after_the_others_were_asked(tmp_path: pathlib.Path) -> None:
    """Ansible tries twice with each limit if it must find the host's Python, so the inventory names it."""
    logins = list_logins(tmp_path, "holdfast.sso.answer_lost_master -e ansible_python_interpreter=python3", error=SLOW)
    assert logins == ["m1 3", "m2 3", "m2 30", "m1 3", "m1 30"]


def test_every_play_that_connects_has_the_same_settings() -> None:
    plays = [play for path in PROJECT.glob("playbooks/**/*.yml") for play in parse_yaml(path.read_text("utf-8")) if "hosts" in play]
    connecting = [play for play in plays if play.get("become") and "ansible_connection" not in play.get("vars", {})]
    assert [play["name"] for play in connecting if not play.get("vars_files", "").endswith("vars/connection.yml")] == []


def test_no_task_has_a_fixed_limit_that_a_login_could_exceed() -> None:
    """A promotion does not need the old master."""
    paths = [*PROJECT.glob("roles/*/tasks/**/*.yml"), *PROJECT.glob("playbooks/**/*.yml")]
    assert [path.name for path in paths if re.search(r"(?m)^ +(ansible_(ssh_)?)?timeout: \d", path.read_text("utf-8"))] == ["promote.yml"]
