# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The report of a removal claims only what the run has done."""

from __future__ import annotations

import pathlib

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template

TEMPLATE = pathlib.Path(__file__).resolve().parents[4] / "roles/server/templates/removed.txt.j2"


def report(remaining: list[str], *, is_admitted: bool = False) -> str:
    variables = {
        "groups": {"sso_database": ["db1"]},
        "hostvars": {"s1": {"__sso_wipe": {"host": {"files": {}}}}, "db1": {"_sso_admits_removed_server": is_admitted}},
        "ansible_check_mode": False,
        "ansible_play_hosts": remaining,
        "sso_removed_server": "s1",
        "sso_database_engine": "postgresql",
        "sso_rotate": False,
        "_sso_left_out": [],
        "_sso_delivery_unit": "/etc/systemd/system/holdfast-deliver.service",
        "_sso_summary": {"enrolled": []},
        "__sso_removed": {"changed": True},
    }
    return Templar(DataLoader(), variables).template(trust_as_template(TEMPLATE.read_text(encoding="utf-8")))


@pytest.mark.parametrize(("remaining", "words"), [(["m1", "s1"], "stopped and wiped"), (["m1"], "NOT completely wiped")])
def test_host_counts_as_wiped_only_if_no_task_has_failed(remaining: list[str], words: str) -> None:
    assert f"the host: {words}" in report(remaining)


@pytest.mark.parametrize("is_admitted", [True, False])
def test_database_host_that_is_no_server_is_named_if_it_has_not_blocked_the_server(is_admitted: bool) -> None:
    assert ("its PostgreSQL still lets s1 in" in report(["m1", "s1"], is_admitted=is_admitted)) == is_admitted
