# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A remote task with run_once also has delegate_to.

Without delegate_to, Ansible applies the facts that such a task discovers to every host of the play, including the path of Python. If the
hosts have different releases, the next task on another host would start with a Python that does not exist there.
"""

from __future__ import annotations

import pathlib
import re
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"
# These actions run only on the control node.
LOCAL = {"_report"}
LOCAL |= {"assert", "debug", "fail", "include_role", "include_tasks", "import_role", "import_tasks", "meta", "_refuse", "set_fact"}
LOCAL |= {
    path.stem for path in (ROLES.parent / "plugins" / "action").glob("*.py") if re.search(r"\((ControlNode|Deciding)Action", path.read_text(encoding="utf-8"))
}


def remote_tasks_that_run_once(tasks: list[dict[str, t.Any]], once: bool = False, delegated: bool = False) -> t.Iterator[str]:
    """The names of tasks without delegate_to, either on the task or on a block around it."""
    for task in tasks:
        is_once, is_delegated = once or bool(task.get("run_once")), delegated or "delegate_to" in task
        inside = [each for part in ("block", "rescue", "always") for each in task.get(part, [])]
        yield from remote_tasks_that_run_once(inside, is_once, is_delegated)
        actions = {name.rpartition(".")[2] for name in task if "." in name}
        if is_once and not is_delegated and actions - LOCAL:
            yield task["name"]


@pytest.mark.parametrize("path", sorted(ROLES.glob("*/tasks/**/*.yml")), ids=lambda path: str(path.relative_to(ROLES)))
def test_remote_tasks_with_run_once_also_have_delegate_to(path: pathlib.Path) -> None:
    assert list(remote_tasks_that_run_once(parse_yaml(path.read_text(encoding="utf-8")) or [])) == []
