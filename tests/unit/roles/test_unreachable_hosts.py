# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host that does not answer must not stop the other hosts.

With `any_errors_fatal` or `run_once`, Ansible ends the whole play when a host does not answer, even if a task has `ignore_unreachable`.
To prevent that, the task also needs `ignore_errors`.
"""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

ROOT = pathlib.Path(__file__).resolve().parents[3]
FILES = sorted([*ROOT.glob("roles/*/tasks/**/*.yml"), *ROOT.glob("playbooks/*.yml"), *ROOT.glob("playbooks/guard/**/*.yml")])


def tasks_in(part: t.Any) -> t.Iterator[dict[str, t.Any]]:
    """Every task of a file, including those in plays and blocks."""
    for task in part or []:
        yield task
        for inside in ("tasks", "block", "rescue", "always"):
            yield from tasks_in(task.get(inside))


def test_some_tasks_ignore_unreachable_hosts() -> None:
    assert any("ignore_unreachable" in task for path in FILES for task in tasks_in(parse_yaml(path.read_text("utf-8"))))


@pytest.mark.parametrize("path", FILES, ids=lambda path: f"{path.parent.parent.name}/{path.stem}")
def test_tasks_that_ignore_unreachable_hosts_also_ignore_errors(path: pathlib.Path) -> None:
    tasks = tasks_in(parse_yaml(path.read_text("utf-8")))
    assert [task["name"] for task in tasks if task.get("ignore_unreachable") and not task.get("ignore_errors")] == []
