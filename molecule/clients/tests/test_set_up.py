"""site.yml makes the web hosts clients."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from support import admin_key, releases
from support.billing import CLIENTS, Billing
from support.environment import Environment
from support.team import run_refused_site_with

pytestmark = [pytest.mark.incremental, pytest.mark.order(-1)]


def test_check_mode_predicts_a_new_client_and_changes_nothing(env: Environment, billing: Billing) -> None:
    run = env.run_playbook("site", "--check", "--diff", "--limit", "web")
    assert "web1 would get this version of ssoctl" in run.text
    assert env.ssh("web1", "ls -d /etc/ssoctl /opt/ssod /etc/billing 2>/dev/null", check=False) == ""


def test_missing_right_is_refused_with_its_command_and_stops_no_other_host(env: Environment, billing: Billing) -> None:
    billing.allow("web1")
    run = env.run_failing_playbook("site", "--diff")
    grant = "ssoctl application users billing --add certificate:web2"
    assert grant in run.text and "NEED ATTENTION: web2" in run.text and "Keep in a safe place" in run.text
    assert not env.host("web2").file("/etc/nginx/conf.d/billing.conf").exists
    assert billing.served_by_nginx("web1") == billing.password
    env.ssh("m1", grant)


def test_after_site_the_files_are_there_and_both_services_use_the_password(env: Environment, billing: Billing) -> None:
    assert "no host is behind" in env.run_playbook("site", "--diff", "-v", "--limit", "web").text
    for host in CLIENTS:
        file = env.host(host).file("/etc/billing/app.json")
        assert (file.user, file.group, file.mode) == ("billing", "billing", 0o640)
        assert json.loads(file.content) == {"host": host, "home": "${HOME}", "password": billing.password}
        assert billing.password not in env.ssh(host, "cat /etc/ssoctl/credentials/*/* /etc/ssoctl/*.* /var/lib/ssoctl/state.json")
        assert env.ssh(host, "pgrep --full 'bin/[s]sod'; ls -d /etc/ssod /var/lib/ssod 2>/dev/null", check=False) == ""
    billing.wait_until_used()


def test_second_run_changes_nothing(env: Environment, billing: Billing) -> None:
    assert env.run_playbook("site", "--check", "--limit", "web").changes == []
    assert env.run_playbook("site", "--limit", "web").changes == []


@pytest.mark.parametrize("keywords", [{"strategy": "free"}, {"serial": 1}])
def test_role_sets_up_clients_that_do_not_run_together(env: Environment, billing: Billing, tmp_path: Path, keywords: dict[str, object]) -> None:
    play = {"hosts": "web", "become": True, "gather_facts": False, "roles": ["holdfast.sso.client"], **keywords}
    (playbook := tmp_path / "clients.yml").write_text(json.dumps([play]))
    for host in CLIENTS:
        env.ssh(host, "systemctl stop holdfast-deliver; rm -r /opt/ssod /etc/ssoctl/tls /etc/ssoctl/client.toml")
    assert "run_once" not in env.run_playbook(playbook).text
    assert env.run_playbook(playbook).changes == []
    billing.change_password()
    billing.wait_until_used()
    billing.wait_until_current()


def test_client_keeps_an_address_that_works(env: Environment, billing: Billing) -> None:
    run = run_refused_site_with(env, "m2", limit="web2", sso_address="m2-via-bastion:7443")
    assert "to m2-via-bastion:7443, but this name has no address there" in run.text
    assert run.changes == []


def test_address_from_a_fact_is_refused_with_its_cause(env: Environment, billing: Billing) -> None:
    run = run_refused_site_with(env, "m2", limit="web2", sso_address="{{ ansible_facts.default_ipv4.address }}:7443")
    assert "the address of the server m2 needs a fact" in run.text
    assert run.changes == []


def test_client_whose_sudo_fails_stops_no_other_host(env: Environment, billing: Billing) -> None:
    env.ssh("web2", "echo 'admin ALL=(ALL) !ALL' >/etc/sudoers.d/zz-refuse")
    try:
        run = env.run_failing_playbook("site", "--limit", "web")
    finally:
        env.ssh("web2", "rm /etc/sudoers.d/zz-refuse")
    report = run.text.partition("Show the state of the environment")[2]
    assert "NEED ATTENTION: web2" in report and "current" in report


def test_misspelt_unit_and_a_unit_that_cannot_reload_are_refused_before_a_credential_is_removed(env: Environment, billing: Billing) -> None:
    file = {"template": "molecule/clients/templates/billing.json.j2", "dest": "/etc/billing/app.json"}
    deliveries = [file | {"reload": "billing"}, {"credential": "db-password", "value": "billing/db/password", "unit": "biling"}]
    deliveries.append(file | {"dest": "/etc/default/ssh", "reload": "ssh"})
    run = env.run_failing_playbook("site", "--limit", "web2", "-e", json.dumps({"sso_deliveries": deliveries}))
    assert "this host has no unit biling.service" in run.text and "write restart instead of reload" in run.text
    assert "ssh.service reads its EnvironmentFile= only at a start" in run.text
    assert run.changes == []


def test_new_validation_that_refuses_the_current_file_fails_the_run(env: Environment, billing: Billing) -> None:
    file = {"template": "molecule/clients/templates/billing.json.j2", "dest": "/etc/billing/app.json", "owner": "billing", "mode": "0640"}
    run = env.run_failing_playbook("site", "--limit", "web2", "-e", json.dumps({"sso_deliveries": [file | {"validate": "false %s"}]}))
    assert "refuses the new file" in run.text
    env.run_playbook("site", "--limit", "web2")
    billing.wait_until_used()


def test_files_of_the_previous_release_are_taken_over_without_a_restart(env: Environment, billing: Billing, tmp_path: Path) -> None:
    def look() -> str:
        files = "/etc/nginx/conf.d/billing.conf /etc/billing/app.json /etc/ssoctl/credentials/*/*"
        return env.ssh("web2", f"stat --format '%i %y' {files}; pgrep nginx") + billing.invocation("web2")

    env.ssh("web2", "systemctl stop holdfast-deliver; rm -r /opt/ssod /var/lib/ssoctl")
    (pki := tmp_path / "pki").mkdir()  # the previous release has the CA on the control node
    for suffix, text in admin_key.read_state(env)["authorities"][0].items():
        (pki / f"ca.{suffix}").write_text(text)
    with env.using(collections=releases.from_git(releases.PREVIOUS, tmp_path).collections):
        env.run_playbook("site", "--limit", "web2", "-e", f"sso_pki_dir={pki}")
    billing.change_password()
    billing.wait_until_used()
    billing.wait_until_current()
    before = look()
    assert env.run_playbook("site", "--limit", "web2").changed
    billing.wait_until_current()
    assert look() == before
