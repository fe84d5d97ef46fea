"""A server is added, and removed while it can be reached. Each test has a new administrator, whose home has only admin.key."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from support import admin_key
from support.administrators import Administrator
from support.environment import Environment
from support.report import Report

pytestmark = [pytest.mark.incremental, pytest.mark.usefixtures("unrestarted_servers")]
STOLEN_CERTIFICATE_DIR, STOLEN_CLIENT_DIR = "/srv/stolen", "/srv/stolen-client"


@pytest.fixture(scope="module", autouse=True)
def _with_s2(env: Environment) -> Iterator[None]:
    with env.using(inventories=[*env.inventories, Path(__file__).parents[1] / "inventory" / "with_s2.yml"]):
        yield


@pytest.fixture(autouse=True)
def _new_administrator(env: Environment) -> Iterator[None]:
    with Administrator(env, admin_key.key_file(env)).working():
        yield


def test_host_is_a_client_before_it_becomes_a_server(env: Environment, tmp_path: Path) -> None:
    (inventory := tmp_path / "client.yml").write_text("sso_clients: {hosts: {s2: }}")
    with env.using(inventories=[*env.inventories[:-1], inventory]):
        env.run_playbook("site", "--limit", "s2")
    assert int(env.ssh("s2", "du -sm /opt/ssod").split()[0]) <= 60, "a client has the packages of a server"
    env.ssh("s2", f"rm -rf {STOLEN_CLIENT_DIR} && cp -a /etc/ssoctl/tls {STOLEN_CLIENT_DIR}")


def test_clone_of_the_master_is_added_with_a_key_of_its_own(env: Environment, report: Report) -> None:
    env.ssh("s2", "tar -C /etc -x", stdin=env.ssh_bytes("m1", "tar -C /etc -c ssod/tls"))
    report.seconds("add", env.run_playbook("add_server", "-e", "sso_new_server=s2").seconds)
    assert env.server("s2")["can_encrypt"]
    assert env.server("s2")["certificate"]["key"] != env.server("m1")["certificate"]["key"]
    assert admin_key.read_state(env, "s2") == admin_key.read_state(env, "m1")


def test_new_server_checks_rights_and_no_server_has_rejected_a_row(env: Environment) -> None:
    assert all(env.status(host)["rights"]["checked"] for host in ("s2", *env.servers))
    assert [line for host in ("s2", *env.servers) for line in env.rejected_rows(host)] == []


def test_adding_it_again_changes_nothing(env: Environment) -> None:
    assert env.run_playbook("add_server", "-e", "sso_new_server=s2").changed == 0


def test_removal_must_say_whether_to_rotate_the_secret(env: Environment) -> None:
    refusal = env.run_failing_playbook("remove_server", "-e", "sso_removed_server=s2")
    assert "sso_rotate=yes" in refusal.text
    assert refusal.changed == 0


def test_removal_of_the_master_is_refused(env: Environment) -> None:
    refusal = env.run_failing_playbook("remove_server", "-e", "sso_removed_server=m1", "-e", "sso_rotate=no")
    assert "promote_master.yml" in refusal.text
    assert refusal.changed == 0


def test_removal_wipes_the_host_and_rotates_the_secret(env: Environment, report: Report) -> None:
    env.ssh("s2", f"rm -rf {STOLEN_CERTIFICATE_DIR} && cp -a /etc/ssod/tls {STOLEN_CERTIFICATE_DIR}")
    env.api("m1", "POST", "/v1/secret/rotation/prepare", {})
    held = env.server("m1")["held_key_ids"]
    removal = env.run_playbook("remove_server", "-e", "sso_removed_server=s2", "-e", "sso_rotate=yes", "-e", "sso_rotate_max_age=365")
    report.seconds("remove_and_rotate", removal.seconds)
    (current,) = {env.server(host)["key_id"] for host in env.servers}
    assert current not in held
    assert "stopped and wiped" in removal.output
    host = env.host("s2")
    assert [path for path in ("/var/lib/ssod", "/etc/ssod", "/etc/ssoctl/tls", "/etc/systemd/system/ssod.service") if host.file(path).exists] == []
    assert host.run("systemctl is-active ssod").stdout.strip() in {"inactive", "unknown", "failed"}


def test_servers_refuse_the_certificate_of_the_removed_server(env: Environment, request_keyring: Callable[..., str]) -> None:
    assert {request_keyring(host, "s2", STOLEN_CERTIFICATE_DIR) for host in env.servers} == {"403 urn:holdfast:problem:certificate-revoked"}


def test_servers_refuse_the_certificate_that_it_had_as_a_client(env: Environment, request_keyring: Callable[..., str]) -> None:
    assert {request_keyring(host, "s2", STOLEN_CLIENT_DIR, "/v1/applications") for host in env.servers} == {"403 urn:holdfast:problem:certificate-revoked"}


def test_postgresql_refuses_the_certificate_of_the_removed_server(env: Environment) -> None:
    files = f"sslrootcert={STOLEN_CERTIFICATE_DIR}/ca.pem sslcert={STOLEN_CERTIFICATE_DIR}/server.pem sslkey={STOLEN_CERTIFICATE_DIR}/server.key"
    url = f"host={env.address('m1')} dbname=sso user=ssod sslmode=verify-full {files} connect_timeout=30"
    done = env.host("s2").run(f"/opt/ssod/current/bin/python -c {shlex.quote(f'import psycopg; psycopg.connect({url!r})')}")
    assert done.failed
    assert "revoked" in done.stderr


def test_restore_does_not_set_up_a_removed_server_that_is_still_in_the_inventory(env: Environment) -> None:
    refusal = env.run_failing_playbook("restore_database", "--check", "-e", "sso_replace_database=true")
    assert "s2 was removed from the environment, and this inventory would give it the master secret again" in refusal.text


def test_site_does_not_set_up_a_removed_server_that_is_still_in_the_inventory(env: Environment) -> None:
    refusal = env.run_failing_playbook("site")
    assert ("-e sso_returning_server=s2" in refusal.text, refusal.changed) == (True, 0)


def test_removing_it_again_changes_nothing(env: Environment) -> None:
    revoked = env.ssh("m1", "cat /etc/postgresql/tls/revoked.crl")
    assert env.run_playbook("remove_server", "-e", "sso_removed_server=s2", "-e", "sso_rotate=no").changed == 0
    assert env.ssh("m1", "cat /etc/postgresql/tls/revoked.crl") == revoked


def test_removal_goes_on_if_ssh_to_the_only_database_host_fails(env: Environment, tmp_path: Path) -> None:
    (closed := tmp_path / "closed.yml").write_text("all: {hosts: {m1: {ansible_port: 1}}}")
    with env.using(inventories=[*env.inventories, closed]):
        removal = env.run_failing_playbook("remove_server", "-e", "sso_removed_server=s2", "-e", "sso_rotate=no")
    assert (removal.code, "stopped and wiped" in removal.text, "its PostgreSQL still lets s2 in" in removal.text) == (4, True, True)
