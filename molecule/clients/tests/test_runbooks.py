"""A wrong password takes no service down."""

from __future__ import annotations

import json

from support.billing import CLIENTS, CREDENTIAL, Billing
from support.environment import Environment
from support.report import Report
from support.runbooks import runbook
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
        starts = env.ssh(host, "journalctl --unit billing --output json JOB_TYPE=start JOB_RESULT=done UNIT=billing.service --lines 2")
        wrong, old = (int(json.loads(each)["__MONOTONIC_TIMESTAMP"]) / 1e6 for each in starts.splitlines())
        report.seconds(f"revert_{host}", old - wrong, target=20)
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
