# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which task files of the role server have work on a host."""

from __future__ import annotations

import hashlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._server.plan import (
    Configuration,
    Installation,
    install_plan,
    server_plan,
    server_steps,
)

BUILD = "0.2.0+ab-py3.13"
PLATFORM = {"python": "3.13", "architecture": "x86_64", "os": {"python_packages": []}, "pythons": ["3.9"]}
WHEELHOUSES = {"3.13 x86_64": {"directory": BUILD, "sha256": "ab"}}
CONFIG = {"dest": "/ssod.toml", "mode": "0640", "owner": "root", "group": "ssod", "read_by": "ssod"}
ENROLMENT = {"name": "m1", "address": "m1:7443", "may_become_master": True}
UNIT = {"is_active": True, "is_enabled": True, "needs_daemon_reload": False, "stale": []}


def state(signed: bool = True, schema_fits: bool | None = True, **host: t.Any) -> dict[str, t.Any]:
    """A server that needs nothing, unless the arguments say otherwise."""
    files = {"/ssod.toml": {"permissions": "0640 root ssod", "sha256": hashlib.sha256(b"text").hexdigest()}, "/key.cred": {}}
    accounts = {"ssod": ["ssod"], "root": ["sso-admins"]}
    found = {"builds": {BUILD: "ab"}, "current": BUILD, "rights_check": "on", "accounts": accounts, "files": files, "unit": UNIT}
    status = {"server": {"key_id": "k1"}, "rights": {"checked": True}, "environment": {"master": "m1"}, "servers": [ENROLMENT | {"signed": signed}]}
    return status | {"database": {"schema_fits": schema_fits}, "host": found | {"platform": PLATFORM} | host}


def plans(found: dict[str, t.Any], content: str = "text") -> tuple[dict[str, t.Any], dict[str, t.Any]]:
    installation = install_plan(Installation(found, WHEELHOUSES, "ssod", "root", "sso-admins"))
    return installation, server_plan(Configuration(found, installation, [CONFIG], [content], ENROLMENT, "systemd-creds", ["/key.cred"]))


@pytest.mark.parametrize(
    ("found", "steps"),
    [
        (state(), []),
        (state(schema_fits=False), ["version/migrate"]),
        (state(schema_fits=None), ["version/migrate"]),
        (state(signed=False), ["enrol/here"]),
        (state(accounts={"ssod": ["ssod"], "root": []}), ["install/user"]),
        (state(accounts={"ssod": ["users"], "root": ["sso-admins"]}), ["install/user"]),
        (state(unit=UNIT | {"is_enabled": False}), ["run/start"]),
        (state(platform=PLATFORM | {"os": {"python_packages": ["python3.13"]}}), ["install/packages"]),
        (state(platform=PLATFORM | {"os": {"python_packages": ["python3.13"]}, "pythons": ["3.9", "3.13"]}), []),
        # Runs that were interrupted: during the installation, and between the configuration and the restart.
        (state(builds={BUILD: ""}), ["install/venv", "version/migrate", "run/restart", "enrol/here", "run/confirm"]),
        (state(unit=UNIT | {"stale": ["start"]}), ["version/migrate", "run/restart", "enrol/here", "run/confirm"]),
        (state(builds={BUILD: "ab", "previous one": "1", "old one": "2"}), ["version/prune"]),
    ],
)
def test_only_steps_with_work_are_planned(found: dict[str, t.Any], steps: list[str]) -> None:
    installation, plan = plans(found)
    assert installation["steps"] + plan["steps"] == steps


def test_check_mode_stops_on_a_host_that_has_ssod_but_no_configuration() -> None:
    """An interrupted run leaves such a host. No command of ssod could run there."""
    assert install_plan(Installation(state(rights_check="new"), WHEELHOUSES, "ssod", "root", "sso-admins", check_mode=True))["is_predicting"]


def test_changed_configuration_is_written_and_needs_a_restart() -> None:
    plan = plans(state(), "other text")[1]
    assert (plan["files"], plan["changed"], "run/restart" in plan["steps"]) == ([CONFIG], True, True)


def test_failing_server_is_checked_again_because_it_may_start_before_its_new_configuration_is_written() -> None:
    plan = plans(state(unit=UNIT | {"is_active": False}), "other text")[1]
    assert plan["steps"] == ["configure/files", "version/migrate", "run/start", "run/restart", "enrol/here", "run/confirm"]


def test_new_version_gets_its_own_configuration_and_is_tested_first() -> None:
    plan = plans(state(current="0.1.0"))[1]
    assert [each["dest"] for each in plan["files"]] == ["/ssod.toml.next"]
    assert plan["steps"] == ["sealing/unbind", "configure/files", "version/check", "version/migrate", "run/restart", "enrol/here", "run/confirm"]


def test_all_hosts_get_one_list_in_one_order() -> None:
    hostvars = {"a": {"plan": {"steps": ["enrol/find_signer", "enrol/here"]}}, "b": {"plan": {"steps": ["configure/files", "enrol/here"]}}}
    order = ["configure/files", "run/start", "enrol/find_signer", "enrol/here"]
    steps = server_steps(["a", "b"], hostvars, "plan", order=order)
    assert [each["file"] for each in steps] == ["configure/files.yml", "enrol/find_signer.yml", "enrol/here.yml"]
    assert [each["hosts"] for each in steps] == [["b"], ["a", "b"], ["a", "b"]]
    steps = server_steps(["a", "b"], hostvars, "plan", has_signer=False, order=order)
    assert [each["file"] for each in steps] == ["configure/files.yml", "enrol/here.yml"]
