# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A task and the variable sso_deliveries change only their own deliveries."""

from __future__ import annotations

import dataclasses
import itertools
import json
import os
import pathlib
import subprocess
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._deliveries import request as paths
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.change import Request, plan_change
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.deliveries import read_deliveries
from ansible_collections.holdfast.sso.plugins.plugin_utils._client.host import SCRIPT, Host, parse_host


def request(names: str | None, field: str = "password", **options: t.Any) -> Request:
    """Each letter is a credential."""
    given = [{"credential": name, "value": f"billing/db/{field}", "unit": "u"} for name in names or ""]
    return Request(None if names is None else read_deliveries(given, [])[0], {}, "servers", **options)


def apply(*requests: Request, state: str = "current") -> Host:
    host = Host(build="1", is_enabled=True)
    for each in requests:
        plan = plan_change(each, host).request.plan
        files = {paths.CONFIG_FILE: each.config} | (plan and {paths.PLAN_FILE: plan["document"], **plan["unit_files"]})
        entries = json.loads(plan["document"])["deliveries"] if plan else []
        deliveries = [{"name": entry["name"], "state": state, "detail": "", "versions": {}} for entry in entries]
        status = json.dumps({"revision": plan.get("revision"), "is_running": True, "deliveries": deliveries})
        host = dataclasses.replace(host, files={path: (f"{paths.file_mode(path):o}:0", text) for path, text in files.items()}, status=status)
    return host


def names_on(host: Host) -> str:
    return "".join(sorted(each["credential"] for each in host.read_document().get("deliveries", ())))


LIST, FIRST, SECOND = request("ab", is_list=True), request("c"), request("de")


@pytest.mark.parametrize("order", list(itertools.permutations([LIST, FIRST, SECOND])))
def test_any_order_gives_all_deliveries_and_no_second_change(order: tuple[Request, ...]) -> None:
    requests = [dataclasses.replace(each, metrics_directory="/metrics") if each.is_list else each for each in order]
    host = apply(*requests)
    assert (names_on(host), [plan_change(each, host).is_due for each in requests]) == ("abcde", [False] * 3)


@pytest.mark.parametrize(
    ("last", "left", "warning"),
    [
        (request(None, is_list=True), "abc", "is not set, so these stay: u.service:a, u.service:b"),
        (request("", is_list=True), "c", "no longer has u.service:b"),
        (request("", absent=["u.service:c", "u.service:x"]), "ab", ""),
        (request("a", "user"), "abc", "u.service:a came from sso_deliveries"),
    ],
)
def test_only_what_is_named_is_removed(last: Request, left: str, warning: str) -> None:
    warnings = " ".join(plan_change(last, apply(LIST, FIRST)).warnings)
    assert names_on(apply(LIST, FIRST, last)) == left and warning in warnings and bool(warning) == bool(warnings)


def test_list_neither_changes_nor_removes_an_entry_that_a_task_has_taken_over() -> None:
    assert "also writes u.service:a" in plan_change(LIST, apply(LIST, request("a", "user"))).errors[0]
    assert names_on(apply(LIST, request("a"), LIST, request("", is_list=True))) == "a"


def test_failed_delivery_concerns_only_its_own_task() -> None:
    host = apply(FIRST, state="failed")
    assert [plan_change(each, host).is_due for each in (FIRST, request(None, is_list=True))] == [True, False]


def test_fallback_has_the_earlier_deliveries_with_their_owners() -> None:
    host = apply(LIST, FIRST)
    planned = plan_change(request("ad", "user"), host).request
    assert (planned.changed, planned.fallback["document"]) == (["u.service:a", "u.service:d"], host.read(paths.PLAN_FILE))


def test_run_waits_for_the_whole_watch_of_a_new_credential() -> None:
    given = [{"credential": "a", "value": "billing/db/password", "unit": "u", "restart": "u", "settle": "10m"}]
    restarting = Request(read_deliveries(given, [])[0], {}, "servers", is_list=True)
    changes = [plan_change(restarting, apply()), plan_change(restarting, apply(LIST)), plan_change(LIST, apply())]
    assert [each.request.unit_seconds for each in changes] == [1620, 120, 120]


def test_entry_that_has_never_worked_is_not_in_the_fallback() -> None:
    planned = plan_change(FIRST, apply(FIRST, state="failed")).request
    assert (planned.changed, planned.fallback) == (["u.service:c"], {})


def test_entries_of_the_previous_release_are_no_change_and_its_ssoctl_gets_to_refuse_a_removal() -> None:
    document = apply(LIST).read_document()
    document["deliveries"] = [{key: value for key, value in each.items() if key != "check"} for each in document["deliveries"]]
    host = Host(build="1", files={paths.PLAN_FILE: ("600:0", json.dumps(document))})
    assert plan_change(LIST, host).request.changed == []
    assert json.loads(plan_change(request("", absent=["u.service:a"]), host).request.checked)["deliveries"] == []


def test_new_servers_restart_the_service_even_without_the_list() -> None:
    host = apply(FIRST)
    change = plan_change(dataclasses.replace(request(None, is_list=True), config="others"), host)
    assert change.is_due and change.request.plan["revision"] != host.read_document()["revision"]


def test_task_asks_only_for_its_own_deliveries_and_units() -> None:
    given = [{"credential": "c", "value": "billing/db/password", "unit": "u", "restart": "v"}]
    task = Request(read_deliveries(given, [])[0], {}, "servers", absent=["/etc/a b"])
    assert [plan_change(each, apply(LIST)).request.selection for each in (task, LIST)] == ["u.service:c\n/etc/a b\nv.service", ""]


@pytest.mark.parametrize("units", [[], ["a", "b\\x2dc", "d"]])
def test_script_reads_each_dropin_and_names_each_credential(tmp_path: pathlib.Path, units: list[str]) -> None:
    expected = {}
    for unit in units:
        dropin, credential = tmp_path / f"systemd/system/{unit}.service.d/{paths.DROPIN}", tmp_path / f"ssoctl/credentials/{unit}/key"
        for path in (dropin, credential):
            path.parent.mkdir(parents=True)
            path.write_text(f"für {unit}\n", encoding="utf-8")
            path.chmod(0o640)
        expected |= {str(dropin): (f"640:{os.getuid()}", f"für {unit}\n"), str(credential): ("-", "")}
    done = subprocess.run(["sh", "-c", SCRIPT.replace("/etc/", f"{tmp_path}/")], capture_output=True, text=True, check=True)
    assert parse_host(done.stdout).files == expected
