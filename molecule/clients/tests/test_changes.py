"""A changed password reaches the services, and a fault keeps the old file."""

from __future__ import annotations

import json
import time

from support.billing import CLIENTS, Billing
from support.environment import Environment
from support.report import Report
from support.waiting import wait_for

NGINX_FILE, JSON_FILE = "/etc/nginx/conf.d/billing.conf", "/etc/billing/app.json"


def test_changed_password_reaches_nginx_and_the_unit(env: Environment, clients: Billing, report: Report) -> None:
    nginx = clients.invocation("web1", "nginx")
    clients.change_password()
    stored = time.monotonic()
    wait_for(lambda: clients.password in env.ssh("web1", f"cat {JSON_FILE}"), "the file has the password", interval=0.05)
    report.seconds("delivery", time.monotonic() - stored, target=2)
    clients.wait_until_used()
    assert clients.invocation("web1", "nginx") == nginx
    memory = env.ssh("web1", "grep VmHWM /proc/$(systemctl show --property MainPID --value holdfast-deliver)/status")
    report.figures["deliver_mb"] = round(int(memory.split()[1]) * 1024 / 1e6, 1)
    assert report.figures["deliver_mb"] < 60


def test_value_that_breaks_out_or_fails_the_validation_keeps_the_old_files(env: Environment, clients: Billing) -> None:
    clients.wait_until_current()
    clients.store(clients.new_value("invalid") + '"; return 302 "x')
    for host in CLIENTS:
        wait_for(lambda host=host: clients.status(host)[JSON_FILE]["state"] == "failed", "the validation has failed")
        assert "does not fit into line 5" in clients.status(host)[NGINX_FILE]["detail"]
        assert clients.password in env.ssh(host, f"cat {NGINX_FILE}")
        assert json.loads(env.ssh(host, f"cat {JSON_FILE}"))["password"] == clients.password
    assert f"web2 {NGINX_FILE} FAILED billing/db" in env.run_playbook("status").text
    env.ssh("m1", "ssoctl config rollback billing db")
    clients.wait_until_current()


def test_status_shows_a_host_that_is_behind(env: Environment, clients: Billing) -> None:
    env.ssh("web2", "systemctl stop holdfast-deliver")
    clients.change_password()
    clients.wait_until_used("web1")
    clients.wait_until_current("web1")
    version = env.api("m1", "GET", "/v1/applications/billing/config/db")["version"]
    shown = env.run_playbook("status").text
    assert f"web1 {NGINX_FILE} current billing/db {version}" in shown
    assert f"web2 {NGINX_FILE} BEHIND billing/db {version - 1} of {version}" in shown and "NEED ATTENTION: web2" in shown
    env.ssh("web2", "systemctl start holdfast-deliver")
    clients.wait_until_used()


def test_rotation_of_the_master_secret_and_a_restart_of_the_service_restart_nothing(env: Environment, clients: Billing) -> None:
    def look() -> list[str]:
        return [clients.invocation(host) + env.ssh(host, f"stat --format %y {NGINX_FILE} /etc/ssoctl/credentials/*/*") for host in CLIENTS]

    clients.wait_until_current()
    before = look()
    env.run_playbook("rotate_secret")
    for host in CLIENTS:
        env.ssh(host, "systemctl restart holdfast-deliver && ssoctl deliver status --wait 60")
    assert look() == before


def test_service_cannot_write_outside_its_directories_and_finds_a_directory_that_was_made_again(env: Environment, clients: Billing) -> None:
    inside = "nsenter --mount --target $(systemctl show --property MainPID --value holdfast-deliver)"
    assert "Read-only file system" in env.host("web1").run(f"{inside} touch /etc/nginx/other.conf").stderr
    env.ssh("web1", "rm -r /etc/billing && mkdir /etc/billing")
    clients.change_password()
    wait_for(lambda: clients.password in env.ssh("web1", f"cat {JSON_FILE}", check=False), "the file is back")
    clients.wait_until_used()


def test_server_gets_deliveries_as_the_same_principal_and_loses_them_again(env: Environment, clients: Billing) -> None:
    inventory = env.state / "server-deliveries.yml"
    delivery = {"credential": "password", "value": "billing/db/password", "unit": "job"}
    inventory.write_text(json.dumps({"all": {"hosts": {"m2": {"sso_deliveries": [delivery]}}}}), encoding="utf-8")
    job = "[Service]\\nType=oneshot\\nExecStart=cp %%d/password /run/job-password\\n"
    env.ssh("m2", f"printf '{job}' >/etc/systemd/system/job.service")
    with env.using(inventories=[*env.inventories, inventory]):
        assert "--add certificate:m2" in env.run_failing_playbook("site", "--limit", "m2").text
        clients.allow(*CLIENTS, "m2")
        env.run_playbook("site", "--limit", "m2")
    assert env.ssh("m2", "systemctl start job && cat /run/job-password && rm /run/job-password") == clients.password
    assert "payroll" in env.ssh("m2", "ssoctl application list")  # root still uses the socket
    assert "m2 job.service:password current" in env.run_playbook("status").text
    env.run_playbook("site", "--limit", "m2", "-e", '{"sso_deliveries": []}')
    assert env.ssh("m2", "find /etc/ssoctl/credentials /etc/systemd/system -type f -name 'holdfast-*' -o -name password") == ""
