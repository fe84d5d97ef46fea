# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A task with `until` and `failed_when: false` succeeds after its last retry. So another task must read its result."""

from __future__ import annotations

import pathlib
import typing as t

from ansible_collections.holdfast.sso.tests.unit.support.fast_yaml import parse_yaml

ROLES = pathlib.Path(__file__).resolve().parents[3] / "roles"
# The role's main tasks wait for the master again.
OPTIONAL_WAITS = ["__sso_first_master"]


def find_silent_waits(tasks: list[dict[str, t.Any]]) -> t.Iterator[dict[str, t.Any]]:
    for task in tasks:
        yield from find_silent_waits([each for part in ("block", "rescue", "always") for each in task.get(part, [])])
        if "until" in task and task.get("failed_when") is False:
            yield task


def test_result_of_a_wait_that_cannot_fail_is_read() -> None:
    unread = []
    for path in ROLES.glob("*/tasks/**/*.yml"):
        text = path.read_text(encoding="utf-8")
        tasks = parse_yaml(text) if "until:" in text else []
        unread += [each["register"] for each in find_silent_waits(tasks) if each["register"] not in str(tasks).replace(str(each), "")]
    assert unread == OPTIONAL_WAITS
