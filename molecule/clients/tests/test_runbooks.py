"""The runbooks of clients: a wrong password, a stolen host, and the loss of all servers that a client knows."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path

import pytest
from support.billing import CLIENTS, CREDENTIAL, Billing
from support.environment import Environment
from support.report import Report
from support.runbooks import runbook
from support.snapshots import drop_tables, wait_until_saved
from support.waiting import wait_for


def store_wrong_password(clients: Billing) -> str:
    clients.wait_until_current()
    clients.store(password := clients.new_value())
    for host in CLIENTS:
        clients.wait_for_state(host, CREDENTIAL, "reverted")
        wait_for(lambda host=host: clients.is_logged_in(host), f"the unit on {host} has logged in with the old password", interval=0.05)
    return password


def test_services_work_after_a_wrong_password_and_follow_when_the_target_gets_it(env: Environment, clients: Billing, report: Report) -> None:
    password = store_wrong_password(clients)
    for host in CLIENTS:
        starts = env.ssh(host, "journalctl --unit billing --output json JOB_TYPE=start JOB_RESULT=done UNIT=billing.service --lines 3")
        wrong, _restarted, old = (int(json.loads(each)["__MONOTONIC_TIMESTAMP"]) / 1e6 for each in starts.splitlines())
        report.seconds(f"revert_{host}", old - wrong, target=30)
        assert env.host(host).run("ssoctl deliver status").rc == 1
    shown = env.run_playbook("status").text
    assert f"web1 {CREDENTIAL} REVERTED" in shown and "NEED ATTENTION: web1, web2" in shown
    clients.set_in_target(password)
    clients.wait_until_used()
    clients.wait_until_current()
    assert env.ssh("web1", "find /var/lib/ssoctl/old /run/holdfast-deliver -type f", check=False) == ""


def test_delivery_failed(env: Environment, clients: Billing, report: Report) -> None:
    store_wrong_password(clients)
    with runbook("delivery-failed", env, report) as book:
        book.run("m1")
        book.run("web1", codes={"ssoctl deliver retry": 1})
        book.run("m1", APP="billing", NAME="db")
    clients.wait_until_used()
    clients.wait_until_current()


@pytest.mark.order(2)
def test_exposure(env: Environment, clients: Billing, report: Report) -> None:
    clients.wait_until_current()
    files = "--cacert /etc/ssoctl/tls/ca.pem --cert /etc/ssoctl/tls/server.pem --key /etc/ssoctl/tls/server.key"
    for server in env.servers:
        assert clients.password in env.ssh("web1", f"curl --silent {files} https://{env.address(server)}:7443/v1/applications/billing/config/db?reveal=true")
    with runbook("exposure", env, report) as book:
        book.run("m1", HOST="web1")
        assert "billing/db: STILL CURRENT: password, user" in book.output
        stolen = clients.password
        clients.change_password()
        book.run("m1", NAME="certificate:web1")
    after = book.output.rpartition("certificate:web1 may read")[2]
    assert 'billing/db: STILL CURRENT: user"' in after or "billing/db: STILL CURRENT: user'" in after
    assert all(f"on {server}: reveal configuration billing/db" in after for server in env.servers) and "payroll" not in after
    clients.set_in_target(stolen)
    clients.store(stolen)
    env.power("off", "m2")
    try:
        text = env.run_playbook("exposure", "-e", "sso_principal=web1").text
    finally:
        env.boot("m2")
    assert "billing/db: STILL CURRENT: password, user" in text and "NO LOG of m2" in text
    env.wait_until_healthy()


@pytest.mark.order(3)
def test_client_gets_changes_after_all_its_servers_are_replaced(env: Environment, clients: Billing, write_inventory: Callable[..., Path]) -> None:
    def run(playbook: str, master: str, standbys: list[str], *options: str) -> str:
        inventory = write_inventory("replaced", {"sso_snapshot_interval": 1}, sso_database=["db1"], sso_master=[master], sso_standbys=standbys, web=["web2"])
        with env.using(inventories=[*env.inventories[:-1], inventory]):
            return env.run_playbook(playbook, *options).text

    named = "these clients keep their old list of servers: web2. Next: run site.yml"
    assert named in run("add_server", "m1", ["m2", "m3"], "-e", "sso_new_server=m3")
    assert named in run("remove_server", "m1", ["m2", "m3"], "-e", "sso_removed_server=m2 sso_rotate=no")
    env.ssh("m1", "ssoctl snapshot create")
    wait_until_saved(env, "m1", "server m3")
    env.power("off", "m1")
    try:
        drop_tables(env, "db1")
        assert named in run("restore_database", "m3", ["m4"])
        assert "web2 - OLD SERVERS" in run("status", "m3", ["m4"])
        assert "no host is behind" in run("site", "m3", ["m4"])
        clients.change_password("m4")
        clients.wait_until_used("web2")
    finally:
        env.power("on", "m1")  # for the search for leaks
