"""Upgrades the real release 0.1.0 while probes send requests. The upgrade adopts the stored rights once, and switches their check on."""

from __future__ import annotations

import pytest
from support.environment import Environment
from support.probes import SLOW_PERIOD, count_lost_values, running_probes
from support.releases import Release
from support.report import Report

pytestmark = pytest.mark.incremental
APPLICATION = {"enabled": True, "users": ["user:reader"], "fields": [{"name": "password", "masked": True}]}
FORGED = "role_member sso_administrator/user:intruder"


@pytest.fixture(scope="module", autouse=True)
def _store_rights(env: Environment, _start_from_the_unsigned_release: None) -> None:
    for host in env.servers:
        env.ssh(host, "for user in reader auditor intruder; do id $user || useradd --system --no-create-home $user; done")
    env.api("m1", "PUT", "/v1/roles/sso_auditor", {"members": ["user:auditor"]})
    store_account(env, "payroll")


def store_account(env: Environment, application: str) -> None:
    env.api("m1", "PUT", f"/v1/applications/{application}", APPLICATION | {"type": "individual"})
    env.api("m1", "PUT", f"/v1/applications/{application}/mappings/user:reader", {"external_id": "R", "credentials": {"password": "kept"}})


def passwords(env: Environment, application: str) -> set[str]:
    return {env.api(host, "GET", f"/v1/applications/{application}/credentials", user="reader")["credentials"]["password"] for host in env.servers}


def statuses(env: Environment, path: str, user: str) -> set[int]:
    return {env.request(host, "GET", path, user=user)[0] for host in env.servers}


def checks(env: Environment) -> set[bool]:
    """Whether the servers check rights, according to their status and their ssod.toml."""
    return {each for host in env.servers for each in (env.status(host)["rights"]["checked"], env.settings(host).get("check_rights", False))}


def test_check_mode_announces_the_adoption(env: Environment) -> None:
    assert "would adopt the present rights" in env.run_playbook("site", "--check", "--diff").text


def test_upgrade_shows_the_adopted_rights_and_no_request_fails(env: Environment, report: Report) -> None:
    """Each server restarts once, for its new version. Its own host has no ssod for that moment."""
    with running_probes(env, env.servers, SLOW_PERIOD) as probes:
        recording = probes.record()
        run = env.run_playbook("site")
        requests = recording.read()
    restarts = {host: [env.last_restart(host)] for host in env.servers}
    operations = ("decrypt", "encrypt", "configure", "master")
    report.figures |= {"requests": sum(map(requests.count, operations)), "failed_in_own_restart": sum(len(requests.failed(each)) for each in operations)}
    assert [line for operation in operations for line in requests.failed_outside(operation, restarts)] == []
    assert count_lost_values(env, requests, "s1") == 0
    assert checks(env) == {True}
    assert [text for text in ("these rights were adopted", "user:reader", "user:auditor", "mappings: 1") if text not in run.text] == []


def test_stored_rights_work_without_an_alarm(env: Environment) -> None:
    assert passwords(env, "payroll") == {"kept"}
    assert statuses(env, "/v1/applications/payroll", "auditor") == {200}
    assert [line for host in env.servers for line in env.rejected_rows(host)] == []


def test_added_row_grants_nothing_and_site_does_not_adopt_it(env: Environment) -> None:
    env.sql("m1", "INSERT INTO role_member (role, principal) VALUES ('sso_administrator', 'user:intruder')")
    assert env.run_playbook("site").changed == 0
    assert {env.status(host)["rights"]["rejected"] for host in env.servers} == {1}
    assert statuses(env, "/v1/secret", "intruder") == {403}


def test_after_going_back_the_next_upgrade_lists_the_rows_and_adopts_nothing(env: Environment, unsigned: Release) -> None:
    with env.using(collections=unsigned.collections):
        env.run_playbook("site")
    store_account(env, "meanwhile")
    refusal = env.run_failing_playbook("site")
    assert [text for text in (FORGED, "application meanwhile", "-e sso_adopt_rights=true") if text not in refusal.text] == []
    assert "application payroll" not in refusal.text
    assert checks(env) == {False}
    assert env.sql("m1", "SELECT count(signature) FROM application WHERE name = 'meanwhile'") == "0"


def test_the_variable_adopts_the_rows_that_are_left(env: Environment) -> None:
    env.sql("m1", "DELETE FROM role_member WHERE principal = 'user:intruder'")
    prediction = env.run_playbook("site", "-e", "sso_adopt_rights=true", "--check", "--diff")
    assert [text for text in ("these rights would be adopted", "+check_rights = true") if text not in prediction.text] == []
    assert checks(env) == {False}
    assert "application meanwhile" in env.run_playbook("site", "-e", "sso_adopt_rights=true").text
    assert checks(env) == {True}
    assert passwords(env, "meanwhile") == {"kept"}
    assert statuses(env, "/v1/secret", "intruder") == {403}
