# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What each playbook needs from the inventory, from --limit and from its variables."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.playbooks import NEEDS, Run, find_errors, find_warnings

PROJECT = pathlib.Path(__file__).resolve().parents[5]
GROUPS = {
    "all": ["s1", "m1", "m2", "db1", "web1", "mail1"],
    "sso_servers": ["s1", "m1", "m2"],
    "sso_master": ["m1"],
    "sso_standbys": ["m2"],
    "sso_database": ["db1"],
    "sso_clients": ["web1"],
}
REMOVAL = {"sso_removed_server": "s1", "sso_rotate": False}


def make_run(limit: str = "", groups: t.Mapping[str, list[str]] = GROUPS, source: str = "", **variables: t.Any) -> Run:
    return Run(groups, [source], set(limit.split(",")) if limit else None, variables.get, [], lambda name: [name] if name in groups["all"] else [])


def test_every_playbook_has_needs() -> None:
    assert NEEDS.keys() == {path.stem for path in PROJECT.glob("playbooks/*.yml")}


@pytest.mark.parametrize("playbook", NEEDS)
def test_hosts_file_without_its_folder_is_refused_once(playbook: str) -> None:
    folder = PROJECT / "inventories/standby"
    errors = find_errors(playbook, make_run(groups=GROUPS | {"sso_servers": ["s1"]}, source=f"{folder}/hosts.yml"))
    assert sum(f"name the folder, -i {folder}," in each for each in errors) == 1


@pytest.mark.parametrize("playbook", sorted(NEEDS.keys() - {"site"}))
def test_limit_to_a_foreign_host_is_refused(playbook: str) -> None:
    groups = GROUPS | {"sso_cluster": ["m1"], "sso_event_listener": ["control"]}
    assert "--limit leaves out" in find_errors(playbook, make_run("mail1", groups))[0]


@pytest.mark.parametrize(
    ("playbook", "run", "error"),
    [
        ("add_server", make_run("m1,db1", sso_new_server="s1"), "leaves out sso_new_server (s1)"),
        ("add_server", make_run("m1,s1", sso_new_server="s1"), "every host of sso_database"),
        ("add_server", make_run(sso_new_server="s9"), "s9, which is not in group sso_servers"),
        ("backup_environment", make_run("m1"), "every host of sso_database"),
        ("backup_environment", make_run("db1"), "every host of sso_servers"),
        ("backup_environment", make_run("m1,db1", sso_drill_host="s1"), "leaves out sso_drill_host"),
        ("backup_environment", make_run(sso_drill_host="bd1"), "sso_drill_host is bd1"),
        ("change_password", make_run("m1", sso_target="web1"), "leaves out sso_target"),
        ("change_password", make_run(sso_target="wbe1"), "sso_target is wbe1"),
        ("drill", make_run("m1"), "every host of sso_database"),
        ("export_store", make_run(sso_store_host=""), "sso_store_host is empty"),
        ("import_store", make_run("m1", sso_store_host="s1"), "leaves out sso_store_host"),
        ("promote_master", make_run(sso_new_master=""), "set sso_new_master to one of m2, m1, s1, with"),
        ("promote_master", make_run(sso_new_master="db1"), "set sso_new_master to one of m2, m1, s1, with"),
        ("promote_master", make_run(groups=GROUPS | {"sso_cluster": ["m1", "m2"]}, sso_topology="cluster"), "one of m1, m2, with"),
        ("promote_master", make_run(groups={"sso_servers": [f"s{each}" for each in range(300)]}), "s9 and 290 more"),
        ("remove_server", make_run("m1,db1", **REMOVAL), "leaves out sso_removed_server"),
        ("remove_server", make_run("m1,s1", **REMOVAL), "every host of sso_database"),
        ("restore_secret", make_run("m1", sso_restore_host="m2"), "leaves out sso_restore_host"),
        ("rotate_ca", make_run("m1,m2,s1"), "every host of sso_database"),
        ("site", make_run("mail1", sso_strict="true"), "--limit leaves out every host"),
        ("status", make_run(sso_strict="ture"), "use true or false"),
        ("status", make_run("db1"), "every host of sso_servers and sso_clients"),
    ],
)
def test_run_that_lacks_a_part_of_its_work_is_refused(playbook: str, run: Run, error: str) -> None:
    (found,) = find_errors(playbook, run)
    assert error in found


@pytest.mark.parametrize(
    ("playbook", "run"),
    [
        ("add_server", make_run("m1,s1", sso_new_server="s1", sso_database_engine="external")),
        ("change_password", make_run("web1", sso_target="web1")),
        ("change_password", make_run("m1,localhost")),
        ("drill", make_run("db1")),
        ("export_store", make_run(groups={"all": ["m1"]}, sso_store_host="m1")),
        ("import_variables", make_run(sso_application="billing", sso_variables=["password"])),
        ("promote_master", make_run("s1", sso_new_master="m2")),
        ("promote_master", make_run(sso_new_master="s1")),
        ("remove_client", make_run("m1", sso_removed_client="forgotten")),
        ("remove_server", make_run("m1,db1", **REMOVAL, sso_server_is_gone="true")),
        ("remove_server", make_run("m1,db1", sso_removed_server="forgotten", sso_rotate="no")),
        ("renew_certificates", make_run("web1")),
        ("site", make_run("web1")),
        ("status", make_run("web1")),
    ],
)
def test_run_that_can_do_its_work_passes(playbook: str, run: Run) -> None:
    assert find_errors(playbook, run) + find_warnings(playbook, run) == []


@pytest.mark.parametrize(
    ("playbook", "run"),
    [("site", make_run("mail1")), ("remove_client", make_run("m1", sso_removed_client="web1")), ("rotate_ca_step", make_run("m1,db1", sso_ca_to="trust"))],
)
def test_limit_without_a_client_only_warns(playbook: str, run: Run) -> None:
    (warning,) = find_warnings(playbook, run)
    assert "web1" in warning and not find_errors(playbook, run)
