# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A task as the user postgres runs as that user, and with Debian's Python, whatever the inventory says for the host.

Many inventories have `ansible_become_user: root`, which overrides the keyword become_user. An ansible_python_interpreter may be in a home
directory that postgres cannot read, and only Debian's Python has the package psycopg2.
"""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"
REQUIRED_VARIABLES = {"ansible_become_user": "postgres", "ansible_python_interpreter": "/usr/bin/python3"}


def tasks_as_postgres(tasks: list[dict[str, t.Any]]) -> t.Iterator[dict[str, t.Any]]:
    """Tasks and blocks that set become_user, and tasks with PostgreSQL modules, which must run as postgres."""
    for task in tasks:
        if "become_user" in task:
            yield task
            continue
        if any(name.startswith("community.postgresql.") for name in task):
            yield task
        for part in ("block", "rescue", "always"):
            yield from tasks_as_postgres(task.get(part, []))


@pytest.mark.parametrize("path", sorted([*ROLES.glob("*/tasks/**/*.yml"), *ROLES.glob("*/handlers/*.yml")]), ids=lambda path: "/".join(path.parts[-3:]))
def test_a_task_as_postgres_ignores_the_variables_of_the_host(path: pathlib.Path) -> None:
    tasks = tasks_as_postgres(parse_yaml(path.read_text(encoding="utf-8")) or [])
    assert [task["name"] for task in tasks if not REQUIRED_VARIABLES.items() <= task.get("vars", {}).items()] == []
