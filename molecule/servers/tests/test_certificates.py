"""Renews the certificates of all servers."""

from __future__ import annotations

import secrets
from pathlib import Path

import pytest
from support import admin_key
from support.administrators import Administrator
from support.environment import Environment

pytestmark = pytest.mark.usefixtures("unrestarted_servers")


def serials(env: Environment) -> set[str]:
    return {env.server(host)["certificate"]["serial"] for host in env.servers}


def test_control_node_without_the_admin_key_is_refused(env: Environment) -> None:
    before, stranger = serials(env), Administrator(env)
    refusal = stranger.run_failing_playbook("renew_certificates")
    assert f"this control node lacks its admin key: {stranger.key_file}" in refusal.text
    assert refusal.changed == 0
    assert serials(env) == before
    assert not stranger.folder.exists()


def test_second_control_node_renews_with_a_key_from_ansible_vault(env: Environment, tmp_path: Path) -> None:
    colleague, password = Administrator(env, admin_key.key_file(env)), tmp_path / "vault-password"
    password.write_text(secrets.token_hex(16), encoding="utf-8")
    vault = ["--vault-password-file", str(password)]
    encrypt = ["ansible-vault", "encrypt", *vault, str(colleague.key_file)]
    with (tmp_path / "output").open("w", encoding="utf-8") as out, env.start_tool(*encrypt, out=out) as process:
        assert process.wait() == 0
    before = serials(env)
    colleague.run_playbook("renew_certificates", "-e", "sso_certificate_days=397", *vault)
    assert serials(env) & before == set()
    env.wait_until_healthy()


def expiries(env: Environment) -> dict[str, str]:
    files = [*((host, "/etc/ssod/tls/server.pem") for host in env.servers), ("m1", "/etc/postgresql/tls/server.pem"), ("m1", "/etc/ssod/tls/ca.pem")]
    return {f"{host}:{path}": env.ssh(host, f"openssl x509 -noout -enddate -in {path}") for host, path in files}


def test_site_replaces_short_certificates_by_ones_that_last_as_long_as_the_ca(env: Environment) -> None:
    env.run_playbook("renew_certificates", "-e", "sso_certificate_days=397")
    assert list(expiries(env).values()).count(expiries(env)["m1:/etc/ssod/tls/ca.pem"]) == 1
    keys = {env.server(host)["certificate"]["key"] for host in env.servers}
    env.run_playbook("site")
    assert len(set(expiries(env).values())) == 1, expiries(env)
    assert {env.server(host)["certificate"]["key"] for host in env.servers} == keys
    assert env.run_playbook("site").changes == []


def test_certificates_that_are_valid_for_long_are_not_renewed(env: Environment) -> None:
    run = env.run_playbook("renew_certificates")
    assert run.changed == 0
    assert run.output.count("TASK [holdfast.sso.pki :") <= 6, "two each for the control node, for PostgreSQL and for the servers"


def test_next_run_repairs_files_that_were_altered_by_hand(env: Environment) -> None:
    listing = "stat --format '%a %U %G %n' /etc/ssod/tls/*; sha256sum /etc/ssod/tls/*"
    before = env.ssh("m2", listing)
    env.ssh("m2", "chmod 644 /etc/ssod/tls/server.key; echo altered >>/etc/ssod/tls/ca.pem")
    env.run_playbook("site")
    assert env.ssh("m2", listing) == before


def test_no_certificate_names_the_ssh_alias_of_an_administrator(env: Environment) -> None:
    for path in ("/etc/ssod/tls/server.pem", "/etc/postgresql/tls/server.pem"):
        assert "via-bastion" not in env.ssh("m1", f"openssl x509 -noout -ext subjectAltName -in {path}")
