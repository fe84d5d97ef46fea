# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The role password refuses what cannot work, and its messages have no value."""

from __future__ import annotations

import base64
import datetime
import json
import typing as t
from pathlib import Path
from urllib.parse import quote

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin import records
from ansible_collections.holdfast.sso.plugins.plugin_utils._pki import ca
from ansible_collections.holdfast.sso.plugins.plugin_utils._store import password as _password
from ansible_collections.holdfast.sso.tests.unit.plugins.plugin_utils._pki.test_ca import signing_request

VALUE = 'it\'s 4 "Xq9" ü/Zr7Kw2mB'


def errors_for(path: Path, **changes: t.Any) -> list[str]:
    given = {"entry": "billing/db", "files": {"sso_test": str(path)}, "generate": ["password"], "accounts": [], "servers": ["m1"]}
    return _password.variable_errors(**given | changes)


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        (b"\xef\xbb\xbf---\r\n- ping:\r\n  vars: {a: !vault x}\r\n", None),
        (b"$ANSIBLE_VAULT;1.1;AES256\n6162\n", None),
        (b"---\n# later\n", "is not a list of tasks"),
        (b"[]", "is not a list of tasks"),
        (b"ping:", "is not a list of tasks"),
        (b"- hosts: all\n  tasks: []\n", "is a playbook"),
        (b"- a: b\n c: d\n", "is not valid YAML, near line 2"),
        (b"- name: \xe4\n", "is not valid YAML"),
    ],
)
def test_a_file_must_have_tasks(tmp_path: Path, content: bytes, problem: str | None) -> None:
    (tmp_path / "login.yml").write_bytes(content)
    assert [problem is not None and problem in each for each in errors_for(tmp_path / "login.yml")] == [True] * (problem is not None)


def test_all_mistakes_are_named_at_once(tmp_path: Path) -> None:
    errors = errors_for(tmp_path / "absent.yml", entry="db", generate=[], accounts=["a", "a"], servers=[])
    assert [each.split()[0] for each in errors] == ["the", "sso_entry", "sso_test:", "sso_generate", "sso_accounts"]


@pytest.mark.parametrize("form", [VALUE, json.dumps(VALUE)[1:-1], quote(VALUE, safe=""), base64.b64encode(VALUE.encode()).decode(), VALUE[-7:]])
def test_a_failure_is_shown_without_the_value_in_any_form(form: str) -> None:
    result = {"results": [{"msg": "passed"}, {"failed": True, "msg": "refused:", "stderr": f"<{form}>\n", "cmd": "x", "stdout": "y"}]}
    assert _password.describe_failure(task="Set", result=result, hidden=[VALUE, ""]) == "'Set' failed: refused: <********>"


def test_a_short_value_is_hidden_too() -> None:
    assert _password.hide_values("pin 4711 is wrong", ["4711"]) == "pin ******** is wrong"


def test_only_a_server_that_can_write_is_chosen() -> None:
    def info(name: str, *, can_encrypt: bool = True) -> dict[str, t.Any]:
        server = {"can_encrypt": can_encrypt, "sentence": "detached"}
        return {"_sso_password_host": name, "server": server, "database": {"reachable": True}}

    unfit = [{"_sso_password_host": "m1", "msg": "no\nroute"}, info("m2", can_encrypt=False)]
    assert _password.server_errors(results=unfit) == ["m1: no route", "m2: detached"]
    assert _password.server_errors(results=[*unfit, info("s2")]) == []


@pytest.mark.parametrize(
    ("state", "versions", "is_waiting"),
    [("current", {"a/db": 2}, False), ("failed", {"b/db": 1}, False), ("pending", {"a/db": 2}, True), ("current", {"a/db": 1}, True)],
)
def test_an_account_is_in_use_until_its_unit_has_restarted(state: str, versions: dict[str, int], is_waiting: bool) -> None:
    status = {"deliveries": [{"name": "/etc/a", "state": state, "versions": versions, "detail": ""}]}
    assert bool(_password.delivery_problem(result={"stdout": json.dumps(status)}, entry="a/db", version=2)) == is_waiting


def test_delivery_that_has_never_worked_counts_too() -> None:
    status = {"deliveries": [{"name": "/etc/a", "state": "failed", "versions": {}, "newest": {"a/db": 2}, "detail": ""}]}
    result = {"_sso_password_host": "web1", "stdout": json.dumps(status)}
    assert _password.delivery_problem(result=result, entry="a/db", version=2) == "/etc/a is failed at version 0"
    assert _password.list_stuck_deliveries(results=[result], entry="a/db", version=2) == ["already before this change, web1: /etc/a is failed"]


def test_a_client_that_may_read_the_application_must_answer() -> None:
    results = [{"_sso_password_host": "Web1", "msg": "no route"}, {"_sso_password_host": "web2", "rc": 2, "stderr": "ssoctl: this host has no deliveries"}]
    assert _password.delivery_errors(results=results, entry="a/db", version=2, accepted=["Web1"]) == []
    errors = _password.delivery_errors(results=results, entry="a/db", version=2)
    assert errors[:-1] == ["Web1 may still use the other account: no route"]


@pytest.mark.parametrize(
    ("of_hosts", "of_programs", "absent", "programs"),
    [
        ("m1 web1 web3", "alice", ["web3"], ["alice"]),
        ("m1 web1", "alice", ["web3"], ["alice"]),
        ("m1 web1 web3", "web3", ["web3", "alice"], []),
        ("", "", ["web3", "alice"], []),
    ],
)
def test_host_with_the_right_counts_whatever_the_inventory_has(of_hosts: str, of_programs: str, absent: list[str], programs: list[str]) -> None:
    key, now, recorded = ca.generate_private_key_pem(), datetime.datetime.now(datetime.UTC), dict[str, str]()
    authority = ca.load_ca(ca.create_ca_certificate(key, "e", 100, now), key)
    for kind, names in {records.HOST: of_hosts, records.PROGRAM: of_programs}.items():
        for name in names.split():
            recorded |= records.make_record(kind, ca.issue_certificate(authority, signing_request(), ca.client_host_spec(name, None), now))
    groups = {"sso_servers": ["m1"], "sso_clients": ["Web1", "web2"], "all": ["m1", "Web1", "web2"]}
    principals = ["group:a", *(f"certificate:{each}" for each in ("web1", "web3", "alice"))]
    readers = _password.find_readers(groups=groups, readers=principals, recorded=recorded)
    assert readers == {"hosts": ["Web1"], "absent": absent, "programs": programs}
    assert [each.split()[0] for each in _password.judge_readers(readers=readers, has_accounts=True, accepted=[])["errors"][:-1]] == absent
    for has_accounts, accepted in ((True, absent), (False, [])):
        verdict = _password.judge_readers(readers=readers, has_accounts=has_accounts, accepted=accepted)
        assert verdict["errors"] == [] and verdict["warnings"][0].endswith("web3, alice")


def test_unit_with_a_grant_may_still_use_the_other_account() -> None:
    grants = {"readers": {"absent": [], "programs": []}, "units": ["Job.service", "web@.service"]}
    errors = _password.judge_readers(**grants, has_accounts=True, accepted=["Job.service"])["errors"]
    assert [errors[0].split()[0], errors[1].split()[-1]] == ["web@.service", "sso_unchecked_hosts=Job.service,web@.service"]
    assert _password.judge_readers(**grants, has_accounts=True, accepted=grants["units"]) == {"errors": [], "warnings": []}


def test_unit_with_a_grant_stops_a_change_of_one_account_unless_it_has_begun() -> None:
    grant = {"readers": {"absent": [], "programs": []}, "units": ["job.service"], "has_accounts": False}
    assert "add -e sso_unchecked_hosts=job.service, and restart" in _password.judge_readers(**grant, accepted=[])["errors"][-1]
    for verdict in (_password.judge_readers(**grant, accepted=["job.service"]), _password.judge_readers(**grant, accepted=[], is_pending=True)):
        assert (verdict["errors"], verdict["warnings"][0].rpartition(": ")[2]) == ([], "job.service")


def test_stopped_deliveries_stop_a_change_and_fail_it_afterwards() -> None:
    deliveries = [{"name": "/a", "state": "current", "versions": {"a/db": 1}, "detail": ""}]
    results = [{"_sso_password_host": "web1", "stdout": json.dumps({"is_running": False, "deliveries": deliveries})}]
    assert _password.stopped_service_errors(results=results, entry="a/db", accepted=[])[0].startswith("web1 would keep the old value")
    for entry, accepted in (("a/db", ["web1"]), ("b/db", [])):
        assert _password.stopped_service_errors(results=results, entry=entry, accepted=accepted) == []
    assert _password.judge_deliveries(results=results, entry="a/db", version=2)["errors"]


def test_only_a_refusal_stops_a_change_before_the_target() -> None:
    results = [
        {"_sso_password_host": "fits", "rc": 0},
        {"_sso_password_host": "off", "unreachable": True, "msg": "no route"},
        {"_sso_password_host": "broken", "rc": 2, "stderr": "client.toml is missing"},
        {"_sso_password_host": "web1", "rc": 1, "stderr": "ssoctl: these deliveries cannot work\n  - /etc/a: it does not fit"},
    ]
    verdict = _password.judge_fit(results=results, entry="a/db")
    assert verdict["errors"][:-1] == ["web1: /etc/a: it does not fit"]
    assert [each.rpartition(": ")[2] for each in verdict["warnings"]] == ["no route", "client.toml is missing"]


@pytest.mark.parametrize(
    ("state", "version", "verdict"),
    [("current", 2, ""), ("pending", 2, "warnings"), ("behind", 1, "warnings"), ("failed", 1, "errors"), ("reverted", 1, "errors")],
)
def test_host_that_has_refused_or_reverted_fails_a_change(state: str, version: int, verdict: str) -> None:
    deliveries = [{"name": name, "state": state, "versions": {entry: version}, "detail": ""} for name, entry in (("/a", "a/db"), ("/b", "b/db"))]
    result = {"_sso_password_host": "web1", "stdout": json.dumps({"is_running": True, "deliveries": deliveries})}
    found = _password.judge_deliveries(results=[result], entry="a/db", version=2)
    assert {kind: lines[0] for kind, lines in found.items() if lines} == ({verdict: f"web1: /a is {state}"} if verdict else {})
    assert _password.has_delivered(result=result, entry="a/db", version=2) == (not verdict)


def test_unit_that_is_still_not_up_fails_a_change() -> None:
    deliveries = [{"name": "/a", "state": "pending", "versions": {"a/db": 2}, "detail": "a is still starting", "units_down": ["a"]}]
    result = {"_sso_password_host": "web1", "stdout": json.dumps({"is_running": True, "deliveries": deliveries})}
    assert _password.judge_deliveries(results=[result], entry="a/db", version=2)["errors"][0] == "web1: /a is pending (a is still starting)"
