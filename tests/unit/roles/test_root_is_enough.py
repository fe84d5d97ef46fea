# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The roles need only root: no task becomes another user, expects /usr/sbin on root's PATH, or overrides how Ansible connects."""

from __future__ import annotations

import pathlib
import re
import typing as t

from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"
# A program of /usr/sbin with an option, unless a message points to it.
WITHOUT_PATH = re.compile(r"(?<![/\w-])(?<!see )(runuser|semodule|cibadmin|crm_\w+|stonith_admin|attrd_updater|corosync(?!-qnetd)[\w-]*)(', '| )-")


def flatten(tasks: list[dict[str, t.Any]]) -> t.Iterator[dict[str, t.Any]]:
    for task in tasks:
        yield task
        for part in ("block", "rescue", "always"):
            yield from flatten(task.get(part, []))


def read_tasks(roles: str) -> t.Iterator[dict[str, t.Any]]:
    for path in [*ROLES.glob(f"{roles}/tasks/**/*.yml"), *ROLES.glob(f"{roles}/handlers/*.yml")]:
        yield from flatten(parse_yaml(path.read_text(encoding="utf-8")) or [])


def commands_of(task: dict[str, t.Any]) -> str:
    validations = [options.get("validate") for options in task.values() if isinstance(options, dict)]
    return " ".join(map(str, [task.get("ansible.builtin.command"), task.get("ansible.builtin.shell"), *validations])).replace("\\n", " ")


def test_no_task_becomes_another_user() -> None:
    assert [task["name"] for task in read_tasks("*") if "become_user" in task or "ansible_become_user" in task.get("vars", {})] == []


def test_programs_of_sbin_have_their_full_path() -> None:
    assert [task["name"] for task in read_tasks("*") if WITHOUT_PATH.search(commands_of(task))] == []


def test_no_task_depends_on_a_connection_variable() -> None:
    """The user's `-e` would win. An action needs no variable."""
    names = {"ansible_become", "ansible_connection", "ansible_python_interpreter", "ansible_remote_tmp"}
    assert [task["name"] for task in read_tasks("*") if names & task.get("vars", {}).keys() or "localhost" in str(task.get("delegate_to"))] == []


def test_the_control_node_needs_no_program_of_linux() -> None:
    """Many control nodes run macOS."""
    assert [task["name"] for task in read_tasks("*") if "ansible.builtin.pipe" in str(task)] == []
