# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A run is refused if a server has a release that cannot work beside this one."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.environment import EnvironmentPreflight, environment_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.releases import OLDEST_COMMIT, OLDEST_RELEASE

GROUPS = {"sso_servers": ["m1", "s1"], "sso_master": ["m1"], "sso_database": ["db1"]}
OLD, PREVIOUS = "0.4.0+0123456789ab", "0.5.0+0123456789ab"


def stopped(installed: str, **host: t.Any) -> dict[str, t.Any]:
    return {"msg": "ssod does not answer", "host": {"current": f"{installed}-py3.13", "files": {"/etc/ssod/ssod.toml": {}}, **host}}


def running(name: str, version: str, *, installed: str = "", s1_reported: str | None = PREVIOUS, **host: t.Any) -> dict[str, t.Any]:
    return {
        "server": {"name": name, "version": version, "key_id": "ab"},
        "environment": {"id": "e1", "master": "m1", "current_key_id": "ab"},
        "servers": [{"name": "m1", "version": PREVIOUS}, {"name": "s1", "version": s1_reported}],
        "host": stopped(installed or version, **host)["host"],
    }


def errors(looks: dict[str, t.Any], **arguments: t.Any) -> list[str]:
    return environment_errors(EnvironmentPreflight(GROUPS, looks, **arguments))


@pytest.mark.parametrize("version", ["0.5.0", PREVIOUS, "0.6.0rc1+ab", "0.10.0+ab", "1.0.0", "custom"])
def test_previous_release_and_later_ones_are_accepted(version: str) -> None:
    assert errors({"m1": running("m1", version), "s1": stopped(version)}) == []


@pytest.mark.parametrize("restores_database", [False, True])
def test_refusal_names_the_old_servers_and_the_step_between(restores_database: bool) -> None:
    (error,) = errors({"m1": running("m1", OLD), "s1": running("s1", "0.1.0")}, restores_database=restores_database)
    assert error == (
        "m1 has ssod 0.4.0, s1 has ssod 0.1.0, and this release upgrades only 0.5.0 or later. Install 0.5.0 (commit c5a46b8d), and run its"
        " site.yml on all servers first. Upgrade one minor version at a time (docs/operations/upgrade.md)"
    )


@pytest.mark.parametrize(
    "s1",
    [stopped(OLD), running("s1", OLD, installed=PREVIOUS), running("s1", PREVIOUS, installed=OLD)],
    ids=["stopped", "not restarted after an upgrade", "not restarted after going back"],
)
def test_old_release_counts_whether_it_runs_or_would_start(s1: dict[str, t.Any]) -> None:
    (error,) = errors({"m1": running("m1", PREVIOUS), "s1": s1})
    assert error.startswith("s1 has ssod 0.4.0,")


@pytest.mark.parametrize("s1", [{}, {"s1": {"unreachable": True}}], ids=["left out by --limit", "down"])
def test_last_report_counts_for_a_server_that_was_not_seen(s1: dict[str, t.Any]) -> None:
    (error,) = errors({"m1": running("m1", PREVIOUS, s1_reported=OLD), **s1})
    assert error.startswith("s1 has ssod 0.4.0,")
    assert error.endswith("remove_server.yml -e sso_removed_server=s1")
    assert errors({"m1": running("m1", PREVIOUS, s1_reported=None), **s1}) == []


def test_run_with_only_a_new_host_is_refused_beside_an_old_server() -> None:
    new = {"s1": {"msg": "ssod does not answer", "host": {"current": "", "files": {}}}}
    (error,) = errors(new, others=[{"item": "db1", "host": {"current": "", "files": {}}}, {"item": "m1", **running("m1", OLD)}])
    assert error.startswith("m1 has ssod 0.4.0,")


def test_host_overrules_its_last_report() -> None:
    assert errors({"m1": running("m1", PREVIOUS, s1_reported=OLD), "s1": stopped(PREVIOUS)}) == []


def test_old_client_may_become_a_server() -> None:
    assert errors({"m1": running("m1", PREVIOUS, s1_reported=None), "s1": stopped(OLD, files={})}) == []


def test_old_report_stops_neither_a_restore_nor_a_rebuild() -> None:
    m1 = running("m1", PREVIOUS, s1_reported=OLD)
    assert errors({"m1": m1}, restores_database=True) == []
    assert errors({"m1": m1}, lost=["s1"]) == []
    assert errors({"m1": running("m1", PREVIOUS, s1_reported=OLD, restore_note={"min_epoch": 3})}) == []


def test_page_on_upgrades_has_the_commit_of_the_refusal() -> None:
    page = pathlib.Path(__file__).parents[5] / "docs/operations/upgrade.md"
    assert f"| {OLDEST_RELEASE} | `{OLDEST_COMMIT}` |" in page.read_text(encoding="utf-8")
