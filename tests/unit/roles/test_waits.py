# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A wait that has ended is not a success."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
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
    """A task with `until` and `failed_when: false` succeeds after its last retry. So another task must read its result."""
    unread = []
    for path in ROLES.glob("*/tasks/**/*.yml"):
        text = path.read_text(encoding="utf-8")
        tasks = parse_yaml(text) if "until:" in text else []
        unread += [each["register"] for each in find_silent_waits(tasks) if each["register"] not in str(tasks).replace(str(each), "")]
    assert unread == OPTIONAL_WAITS


@pytest.mark.parametrize("file", ["database_cluster/tasks/replicator.yml"])
@pytest.mark.parametrize("stderr", ["", "WARNING:  canceling wait for synchronous replication due to user request"])
def test_write_fails_if_its_wait_for_the_standby_is_cancelled(file: str, stderr: str) -> None:
    """psql ends with 0 then."""
    loader = DataLoader()
    (task,) = loader.load_from_file(str(ROLES / file), trusted_as_template=True)
    variables = loader.load_from_file(str(ROLES / "database/vars/main.yml"), trusted_as_template=True)
    templar = Templar(loader, {**variables, task["register"]: {"failed": False, "rc": 0, "stderr": stderr}})
    assert templar.evaluate_conditional(task["failed_when"]) == bool(stderr)
    assert "lc_messages=C" in templar.template(task["environment"]["PGOPTIONS"])


@pytest.mark.parametrize("playbook", ["remove_client", "remove_server"])
def test_playbook_that_removes_a_host_ends_with_the_check_of_its_units(playbook: str) -> None:
    plays = parse_yaml((ROLES.parent / f"playbooks/{playbook}.yml").read_text(encoding="utf-8"))
    assert plays[-1]["ansible.builtin.import_playbook"] == "guard/unsettled_units.yml"


@pytest.mark.parametrize(
    ("hostvars", "fails"),
    [({"web1": {"__sso_client_watch": {"stdout": "unfinished"}}}, True), ({"web1": {"__sso_client_watch": {"stdout": ""}}}, False), ({}, False)],
)
def test_removal_fails_if_its_wait_for_a_unit_has_timed_out(hostvars: dict[str, t.Any], fails: bool) -> None:
    loader = DataLoader()
    (play,) = loader.load_from_file(str(ROLES.parent / "playbooks/guard/unsettled_units.yml"), trusted_as_template=True)
    assert Templar(loader, {"hostvars": hostvars, "_sso_removed_host": "web1"}).evaluate_conditional(play["tasks"][0]["when"]) == fails


@pytest.mark.parametrize(("printed", "is_removed"), [("unfinished", False), ("", True)])
def test_delivery_service_stays_until_its_change_has_ended(printed: str, is_removed: bool) -> None:
    loader = DataLoader()
    wait, *steps = loader.load_from_file(str(ROLES / "client/tasks/remove_service.yml"), trusted_as_template=True)
    templar = Templar(loader, {wait["register"]: {"stdout": printed}})
    assert {templar.evaluate_conditional(each.get("when", True)) for each in steps} == {is_removed}
