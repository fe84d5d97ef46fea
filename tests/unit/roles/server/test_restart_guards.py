# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A promotion restarts no server that has the keyring only in memory, while the master is lost. Ansible evaluates the conditions of the real tasks."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

TASKS = pathlib.Path(__file__).resolve().parents[4] / "roles/server/tasks"
Fields = dict[str, t.Any]


def flatten(tasks: list[Fields]) -> t.Iterator[Fields]:
    for task in tasks:
        yield from flatten(task["block"]) if "block" in task else [task]


def is_refused_before_the_restart(file: str, variables: Fields) -> bool:
    """Whether the first task that refuses for the keyring runs. It must come before the restart."""
    loader = DataLoader()
    tasks = list(flatten(loader.load_from_file(str(TASKS / file), trusted_as_template=True)))
    guard = next(each for each in tasks if "holdfast.sso._refuse" in each and "its only keyring" in each["name"])
    restart = next(each for each in tasks if "holdfast.sso._ssod_service" in each)
    assert tasks.index(guard) < tasks.index(restart)
    templar = Templar(loader, {**guard.get("vars", {}), **variables})
    return all(map(templar.evaluate_conditional, guard["when"] if isinstance(guard["when"], list) else [guard["when"]]))


@pytest.mark.parametrize(
    ("relies_on_master", "masterships", "is_refused"),
    [(True, ["active", "passive"], False), (True, [None, "passive"], True), (True, ["unconfirmed", "passive"], True), (False, [None, "passive"], False)],
)
def test_promotion_restarts_a_plain_server_only_if_it_gets_the_keyring_back(relies_on_master: bool, masterships: list[str | None], is_refused: bool) -> None:
    answer = {"everywhere": {"servers": [{"mastership": each} for each in masterships]}}
    variables = {"_sso_relies_on_master": relies_on_master, "__sso_before_restart": answer}
    assert is_refused_before_the_restart("standby/main.yml", variables) == is_refused
