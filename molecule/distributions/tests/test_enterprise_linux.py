"""The roles on hosts in the shape of Enterprise Linux, beside one that calls itself Ubuntu."""

from __future__ import annotations

import json

import pytest
from support.admin_key import write_passphrase
from support.environment import Environment
from support.hosts import PROJECT
from support.report import Report

pytestmark = pytest.mark.order(-1)


def test_the_stand_ins_lack_what_enterprise_linux_lacks(env: Environment) -> None:
    if not env.are_containers:
        pytest.skip("these hosts are no stand-ins")
    for host in ("m1", "db1"):
        assert env.ssh(host, "type -p apt-get dpkg tar pg_lsclusters; python3 --version").startswith("Python 3.9.")
        assert env.ssh(host, "firewall-cmd --state").strip() == "running"


def test_ssod_has_its_own_python_and_keeps_it_when_ansible_finds_another(env: Environment) -> None:
    """The first run has used Python 3.9. This one lets Ansible choose, as most users do."""
    assert env.ssh("m1", "/opt/ssod/current/bin/python --version").startswith("Python 3.12.")
    run = env.run_playbook("site", "-e", "ansible_python_interpreter=auto")
    assert "'/usr/bin/python3.12'" in run.output
    assert run.changes == []


def test_the_key_of_postgresql_needs_no_python_3_9(env: Environment) -> None:
    assert env.host("db1").run("/usr/bin/python3.12 -c 'import cryptography'").succeeded


def test_sudo_finds_ssoctl(env: Environment) -> None:
    assert "m1" in env.ssh("m1", "runuser -u admin -- sudo ssoctl status")


def test_the_parent_of_the_backups_belongs_to_root(env: Environment) -> None:
    assert env.ssh("m1", "stat --format '%U %a' /var/backups").strip() == "root 755"


def test_postgresql_comes_from_the_module_stream_and_has_its_settings_in_the_data_directory(env: Environment) -> None:
    assert "postgresql 16 [e]" in " ".join(env.ssh("db1", "dnf --quiet module list").split())
    assert env.sql("db1", "SELECT sourcefile FROM pg_settings WHERE name = 'ssl_cert_file'") == "/var/lib/pgsql/data/conf.d/holdfast.conf"


def test_selinux_has_the_module(env: Environment) -> None:
    module = env.ssh("m1", 'cd "$(mktemp --directory)" && semodule --cil --extract holdfast >/dev/null && cat holdfast.cil')
    assert module == (PROJECT / "roles/server/files/holdfast.cil").read_text()


def test_postgresql_and_the_open_ports_survive_a_reboot(env: Environment) -> None:
    for verb in ("stop", "on"):
        for host in ("db1", "m1"):
            env.power(verb, host)
    env.wait_until_healthy()
    assert "holdfast-ssod" in env.ssh("m1", "firewall-cmd --list-services")
    assert env.run_playbook("site", "--check").changes == []


def test_a_server_on_el_10_is_added_and_promoted(env: Environment, report: Report) -> None:
    inventory = env.state / "with-s2.json"
    inventory.write_text(json.dumps({"sso_standbys": {"hosts": {"s2": {}}}}))
    with env.using(inventories=[inventory, *env.inventories]):
        refusal = env.run_failing_playbook("add_server", "-e", "sso_new_server=s2", "-e", "sso_firewalld_zone=")
        assert f"m1, m2 cannot reach port 7443/tcp of s2 ({env.address('s2')})" in refusal.text
        assert refusal.changed == 0
        in_wrong_zone = env.run_failing_playbook("add_server", "-e", "sso_new_server=s2", "-e", "sso_firewalld_zone=internal")
        assert "m1, m2 cannot reach port 7443/tcp of s2" in in_wrong_zone.text
        report.seconds("add_server", env.run_playbook("add_server", "-e", "sso_new_server=s2").seconds)
        report.seconds("promote_master", env.run_playbook("promote_master", "-e", "sso_new_master=s2").seconds)
        env.wait_until_healthy(["m1", "m2", "s2"])
        assert env.master() == "s2"
        env.run_playbook("promote_master", "-e", "sso_new_master=m1")
        env.run_playbook("remove_server", "-e", "sso_removed_server=s2", "-e", "sso_rotate=no")


def test_the_removed_server_becomes_a_client(env: Environment) -> None:
    env.api("m1", "PUT", "/v1/applications/web", {"enabled": True, "users": ["certificate:s2"], "fields": [{"name": "password", "masked": True}]})
    env.api("m1", "PUT", "/v1/applications/web/config/db", {"properties": {"password": "for EL 10"}})
    delivery = {"credential": "password", "value": "web/db/password", "unit": "logrotate"}
    inventory = env.state / "with-client.json"
    inventory.write_text(json.dumps({"sso_clients": {"hosts": {"s2": {"sso_deliveries": [delivery]}}}}))
    with env.using(inventories=[inventory, *env.inventories]):
        env.run_playbook("site", "--limit", "s2")
    assert env.ssh("s2", "systemd-creds decrypt /etc/ssoctl/credentials/logrotate.service/password -").strip() == "for EL 10"
    assert env.ssh("s2", "runuser -u admin -- sudo ssoctl exec web db -- printenv PASSWORD").strip() == "for EL 10"


def test_a_dump_from_el_9_is_proved_there_and_recovered_to_el_10(env: Environment, report: Report) -> None:
    env.api("m1", "PUT", "/v1/applications/payroll", {"enabled": True, "users": ["group:sso-admins"], "fields": [{"name": "password", "masked": True}]})
    env.api("m1", "PUT", "/v1/applications/payroll/config/in", {"properties": {"password": "from EL 9"}})
    env.run_playbook("backup_environment")
    files = max(env.state.glob("control/backup/environment/*/manifest.json")).parent
    variables = {name: value for name, value in env.variables["r1"].items() if name.startswith("ansible_")} | {
        "sso_control_dir": f"{env.state}/elsewhere",
        "sso_recover_dump": f"{files}/database.dump",
        "sso_recover_secret": f"{files}/secret.age",
        "sso_backup_passphrase_file": str(write_passphrase(env, env.state / "passphrase")),
    }
    inventory = env.state / "elsewhere.json"
    inventory.write_text(json.dumps({group: {"hosts": {"r1": variables}} for group in ("sso_database", "sso_servers")}))
    with env.using(inventories=[inventory]):
        report.seconds("recover", env.run_playbook("recover").seconds)
    assert env.api("r1", "GET", "/v1/applications/payroll/config/in?reveal=true")["properties"] == {"password": "from EL 9"}
