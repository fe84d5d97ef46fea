# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A task on the control node runs as the person who runs the playbook, with the Python that runs Ansible.

An inventory often has ansible_become, ansible_connection or ansible_python_interpreter for all hosts. Ansible uses them for localhost too, and
they override a keyword such as `become: false`. Only variables of the task are stronger.
"""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"
REQUIRED_VARIABLES = {"ansible_connection": "local", "ansible_python_interpreter": "{{ ansible_playbook_python }}", "ansible_become": False}


def tasks_on_localhost(tasks: list[dict[str, t.Any]]) -> t.Iterator[dict[str, t.Any]]:
    for task in tasks:
        if task.get("delegate_to") == "localhost":
            yield task
        for part in ("block", "rescue", "always"):
            yield from tasks_on_localhost(task.get(part, []))


@pytest.mark.parametrize("path", sorted(ROLES.glob("*/tasks/**/*.yml")), ids=lambda path: str(path.relative_to(ROLES)))
def test_a_task_on_the_control_node_ignores_the_variables_of_the_hosts(path: pathlib.Path) -> None:
    tasks = tasks_on_localhost(parse_yaml(path.read_text(encoding="utf-8")) or [])
    assert [task["name"] for task in tasks if not REQUIRED_VARIABLES.items() <= task.get("vars", {}).items()] == []


@pytest.mark.parametrize("path", sorted(ROLES.glob("*/tasks/**/*.yml")), ids=lambda path: str(path.relative_to(ROLES)))
def test_the_control_node_needs_no_program_of_linux(path: pathlib.Path) -> None:
    """Many control nodes run macOS, whose mv has other options, and which has no /proc. So a command on the control node must be Python or the user's own
    program.
    """
    text = path.read_text(encoding="utf-8")
    commands = [str(task["ansible.builtin.command"]["argv"]) for task in every_task(parse_yaml(text) or []) if "ansible.builtin.command" in task]
    assert [command for command in commands if not command.lstrip("['").startswith("{{")] == []
    assert "ansible.builtin.pipe" not in text


def every_task(tasks: list[dict[str, t.Any]], is_here: bool = False) -> t.Iterator[dict[str, t.Any]]:
    """The tasks on the control node, also those in a block there."""
    for task in tasks:
        here = is_here or task.get("delegate_to") == "localhost"
        if here:
            yield task
        for part in ("block", "rescue", "always"):
            yield from every_task(task.get(part, []), here)
