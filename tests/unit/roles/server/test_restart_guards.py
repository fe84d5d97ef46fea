# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No task restarts a server that has the keyring only in memory, while the master is lost. Ansible evaluates the conditions of the real tasks."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

TASKS = pathlib.Path(__file__).resolve().parents[4] / "roles/server/tasks"
Fields = dict[str, t.Any]
ATTACHED = {"state": "attached", "key_id": "k1", "epoch": 3, "master": "m1"}
DETACHED = ATTACHED | {"state": "detached"}


def flatten(tasks: list[Fields]) -> t.Iterator[Fields]:
    for task in tasks:
        yield from flatten(task["block"]) if "block" in task else [task]


def is_refused_before_the_restart(file: str, variables: Fields) -> bool:
    """Whether the first task that refuses for the keyring runs. It must come before the restart."""
    loader = DataLoader()
    tasks = list(flatten(loader.load_from_file(str(TASKS / file), trusted_as_template=True)))
    guard = next(each for each in tasks if "holdfast.sso.refuse" in each and "its only keyring" in each["name"])
    restart = next(each for each in tasks if "holdfast.sso._start_ssod" in each or each.get("ansible.builtin.include_tasks") == "run/restart_one.yml")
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


@pytest.mark.parametrize("file", ["run/restart_in_order.yml", "run/restart_one.yml"])
@pytest.mark.parametrize(
    ("server", "facts", "is_refused"),
    [
        pytest.param(DETACHED, {}, True, id="the master is lost"),
        pytest.param(ATTACHED, {}, False, id="the master answers"),
        pytest.param(DETACHED | {"key_id": None}, {}, False, id="it has no keyring"),
        pytest.param(DETACHED, {"_sso_keeps_copy": True}, False, id="it has a sealed copy"),
        pytest.param(DETACHED, {"_sso_finds_master": True}, False, id="the restored database has a master"),
    ],
)
def test_site_restarts_a_server_only_if_it_gets_the_keyring_back(file: str, server: Fields, facts: Fields, is_refused: bool) -> None:
    facts = {"_sso_keeps_copy": False, "_sso_finds_master": False} | facts
    answer = {"server": server}
    of_all = {"inventory_hostname": "s1", "_sso_outdated": ["s1"], "__sso_before": answer, **facts}
    of_one = {"_sso_restarting": "s1", "hostvars": {"s1": facts}, "__sso_now": answer}
    assert is_refused_before_the_restart(file, of_one if file == "run/restart_one.yml" else of_all) == is_refused
