"""Runs the EXAMPLES of the public modules as they are written, and the playbook of docs/operations/master-secret.md."""

from __future__ import annotations

import json
import re
import secrets
import textwrap
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

import pytest
from support.environment import Environment, Run
from support.hosts import PROJECT
from support.leaks import LeakSearch

pytestmark = pytest.mark.incremental
RunExamples = Callable[..., Run]

SECRET = ("master_secret", "master_secret_backup", "master_secret_distribution", "master_secret_restore", "master_secret_info")
DATA = ("application", "application_config", "credential_mapping", "unit_credential", "sso_role", "original_import")
READERS = ("application_info", "application_config_info", "credential_mapping_info", "unit_credential_info", "sso_role_info", "expiring_info")
HISTORY = ("history_info", "history")
SERVERS = ("master_server", "master_server_info", "server_info", "rights_adoption", "server")
GATEWAY = "/v1/applications/payroll/config/gateway"
ENTSSO_APPLICATION = '<application name="{}"><appUserAccount>D\\Payroll</appUserAccount><field ordinal="1" label="PIN"/></application>'
ENTSSO_FILES = {
    "applications.xml": f"<sso>{ENTSSO_APPLICATION.format('Bank')}{ENTSSO_APPLICATION.format('MainframeLogon')}</sso>",
    "mappings.xml": "<sso><mapping><windowsDomain>D</windowsDomain><windowsUserId>alice</windowsUserId>"
    "<externalApplication>Bank</externalApplication><externalUserId>42</externalUserId></mapping></sso>",
    "accounts.yml": "'D\\Payroll': group:root\n'D\\alice': user:root\n",
}


def read_examples(module: str) -> str:
    (text,) = re.findall(r'EXAMPLES = r"""(.*?)"""', (PROJECT / f"plugins/modules/{module}.py").read_text(encoding="utf-8"), re.DOTALL)
    return str(text)


@pytest.fixture(scope="module")
def run_examples(env: Environment, leak_search: LeakSearch, tmp_path_factory: pytest.TempPathFactory) -> RunExamples:
    """Provides the files and groups that the examples expect from their reader. The function takes modules and variables."""
    playbook = tmp_path_factory.mktemp("examples") / "examples.yml"
    playbook.with_name("id_ed25519").write_text("a key\n", encoding="utf-8")
    for name in ("app.conf.j2", "site.pem.j2", "site.key.j2"):
        playbook.with_name(name).write_text("@sso(payroll/gateway/host|raw)\n", encoding="utf-8")
    passphrase = leak_search.secrets["the examples' passphrase"] = secrets.token_hex(16).encode()
    env.ssh("sso1", "umask 077; cat >/root/backup-passphrase", stdin=passphrase)
    env.ssh("sso1", "for group in payroll payroll-admins security; do groupadd --force $group; done")
    for name, text in ENTSSO_FILES.items():
        env.ssh("sso1", f"mkdir -p /srv/entsso; cat >/srv/entsso/{name}", stdin=text.encode())

    def run(*modules: str, **variables: str) -> Run:
        tasks = textwrap.indent("".join(map(read_examples, modules)), "    ")
        playbook.write_text(f"- hosts: sso1\n  gather_facts: false\n  vars: {variables}\n  tasks:{tasks}", encoding="utf-8")
        return env.run_playbook(playbook, "--diff")

    return run


def test_no_public_module_is_left_out() -> None:
    public = set(re.findall(r"plugins/modules/(\w+)\.py", (PROJECT / "docs/reference/collection/README.md").read_text()))
    assert public == {*SECRET, *DATA, *READERS, *HISTORY, *SERVERS, "delivery"}


def test_backups_of_the_examples_and_the_role_leave_each_other_alone(env: Environment, run_examples: RunExamples, play_with_roles: Path) -> None:
    env.ssh("sso1", "rm -rf /var/lib/sso-backup")
    recorded = env.api("sso1", "GET", "/v1/secret")["backup"]
    assert run_examples(*SECRET).output.count("there is no file") == 2
    assert env.run_playbook(play_with_roles).changes == []
    assert run_examples(*SECRET).changes == []
    assert env.api("sso1", "GET", "/v1/secret")["backup"] == recorded


def test_examples_finish_a_rotation_and_the_role_records_its_backup_again(env: Environment, run_examples: RunExamples, play_with_roles: Path) -> None:
    place = env.api("sso1", "GET", "/v1/secret")["backup"]["place"]
    prepared = env.api("sso1", "POST", "/v1/secret/rotation/prepare", {})["next_key_id"]
    run_examples("master_secret")
    assert env.server("sso1")["key_id"] == prepared
    env.run_playbook(play_with_roles)
    recorded = env.api("sso1", "GET", "/v1/secret")["backup"]
    assert (recorded["place"], recorded["key_id"]) == (place, prepared)


def test_examples_store_their_data_once_and_read_it(env: Environment, run_examples: RunExamples) -> None:
    vault = {"vault_gateway_password": "of the gateway", "vault_alice_gateway_password": "Alice's own"}
    run_examples(*DATA, **vault)
    assert env.api("sso1", "GET", f"{GATEWAY}?reveal=true")["properties"]["password"] == "of the gateway"
    assert run_examples(*DATA, *READERS, **vault).changes == []


def test_examples_undo_a_bad_run(env: Environment, run_examples: RunExamples) -> None:
    for host in ("second", "third"):
        env.api("sso1", "PUT", GATEWAY, {"properties": {"host": host, "password": host}})
    began = datetime.now(UTC).isoformat()
    env.api("sso1", "PUT", GATEWAY, {"properties": {"host": "wrong"}})
    env.api("sso1", "DELETE", "/v1/applications/payroll/config/db")
    env.api("sso1", "DELETE", "/v1/applications/tax-office/mappings/user:alice")
    assert run_examples(*HISTORY, bad_run_began=began).changed == 4
    assert env.api("sso1", "GET", GATEWAY)["properties"]["host"] == "third"


def test_examples_deliver_to_a_server_until_they_are_removed(env: Environment, run_examples: RunExamples, tmp_path: Path) -> None:
    env.ssh("sso1", "useradd --system billing; cat >/etc/systemd/system/billing.service", stdin=b"[Service]\nExecStart=sleep infinity\n")
    env.ssh("sso1", "ssoctl application users payroll --add certificate:sso1")
    assert [run_examples("delivery").changed for _ in range(2)] == [2, 0]
    assert env.ssh("sso1", "cat /etc/billing/*") == "third\n" * 3
    assert "sso1 /etc/billing/site.key current" in env.run_playbook("status").text
    removal = {"deliveries": [{"dest": f"/etc/billing/{name}"} for name in ("app.conf", "site.pem", "site.key")], "state": "absent"}
    (playbook := tmp_path / "removal.yml").write_text(json.dumps([{"hosts": "sso1", "become": True, "tasks": [{"holdfast.sso.delivery": removal}]}]))
    env.run_playbook(playbook)
    assert env.ssh("sso1", "ls /etc/ssoctl /etc/systemd/system/holdfast-deliver*", check=False) == "/etc/ssoctl:\nclient.toml\n"


def test_examples_activate_the_master_and_enrol_a_standby(env: Environment, run_examples: RunExamples) -> None:
    env.ssh("sso1", "echo 127.0.0.1 m2.example.com >>/etc/hosts")
    epoch = env.server("sso1")["epoch"]
    run_examples(*SERVERS)
    assert env.server("sso1")["epoch"] > epoch
    assert {each["name"] for each in env.status("sso1")["servers"]} == {"sso1", "m2"}
    env.api("sso1", "DELETE", "/v1/servers/m2")
    env.wait_until_healthy()
