# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""import_original.yml refers to the list of Windows accounts, which check mode does not write."""

from __future__ import annotations

import pathlib

import jinja2
import pytest
import yaml

TASKS = pathlib.Path(__file__).resolve().parents[4] / "roles/server/tasks/import_original.yml"
NEW = "accounts.yml: 2 new accounts, 2 in all\nnext: fill in the principal for each account"


@pytest.mark.parametrize(("check", "listed", "told"), [(True, NEW, True), (True, "accounts.yml: 0 new accounts, 2 in all", False), (False, NEW, False)])
def test_check_mode_says_how_to_get_the_list(check: bool, listed: str, told: bool) -> None:
    block = next(task["block"] for task in yaml.safe_load(TASKS.read_text(encoding="utf-8")) if "block" in task)
    (task,) = (each for each in block if "--check" in str(each.get("holdfast.sso._report")))
    condition = jinja2.Environment(autoescape=True).compile_expression(task["when"])
    assert condition(ansible_check_mode=check, __sso_original_listed={"stdout": listed}) is told
