"""The services get their password whatever is down."""

from __future__ import annotations

import time
import tomllib

from support.billing import Billing
from support.environment import Environment
from support.report import Report
from support.waiting import wait_for


def test_password_arrives_while_the_first_server_has_no_power(env: Environment, clients: Billing, report: Report) -> None:
    # The standby must be the first server, because nobody replaces a master here.
    host = next(host for host in ("web1", "web2") if tomllib.loads(env.ssh(host, "cat /etc/ssoctl/client.toml"))["servers"][0]["name"] == "m2")
    env.ssh(host, "systemctl restart holdfast-deliver && ssoctl deliver status --wait 60")
    assert env.address("m2") in env.ssh(host, "ss -Htn state established dport = :7443")
    env.power("cut", "m2")  # otherwise, the kernel that the test hosts share would close the connection
    env.power("off", "m2")
    lost = time.monotonic()
    clients.change_password()
    clients.wait_until_used()
    report.seconds("delivery_without_first_server", time.monotonic() - lost, target=15)
    assert env.ssh(host, "ssoctl exec billing db --files -- sh -c 'cat $CREDENTIALS_DIRECTORY/password'") == clients.password
    assert clients.password in env.ssh(host, "ssoctl config get billing db --reveal")
    assert env.ssh(host, "printf text | ssoctl encrypt billing here | ssoctl decrypt billing here") == "text"
    env.boot("m2")
    env.wait_until_healthy()


def test_client_that_is_off_stops_no_playbook_and_gets_the_password_at_its_boot(env: Environment, clients: Billing) -> None:
    env.power("off", "web2")
    clients.change_password()
    run = env.run_playbook("site")
    assert "web2 - NO ANSWER" in run.text and "Keep in a safe place" in run.text
    assert run.changes == []
    env.power("on", "web2")
    clients.wait_until_used()


def test_client_boots_while_all_servers_are_off_and_both_services_start(env: Environment, clients: Billing) -> None:
    clients.wait_until_current()
    for host in ("m1", "m2", "web1", "web2"):
        env.power("off", host)
    wait_for(lambda: not clients.is_logged_in("web1") and not clients.is_logged_in("web2"), "the sessions have ended")
    for host in ("web1", "web2"):
        env.power("on", host)
    clients.wait_until_used()
    assert env.host("web1").run("ssoctl deliver status").rc == 6
    env.boot("m1")
    env.boot("m2")
    env.wait_until_healthy()
    clients.change_password()
    clients.wait_until_used()
