"""Moves the environment of one server from SQLite to PostgreSQL, as docs/operations/topologies.md describes."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

import pytest
from support.environment import Environment
from support.hosts import PROJECT

# There is no way back to SQLite.
pytestmark = [pytest.mark.order(1), pytest.mark.incremental]
OLD_TLS = "/root/old-tls"


@pytest.fixture(scope="module")
def env_with_database(env: Environment) -> Environment:
    """The same hosts, in an inventory with a database host."""
    groups = env.state / "with-database.yml"
    groups.write_text("all: {children: {sso_master: {hosts: {sso1: {}}}, sso_database: {hosts: {db1: {}}}}}\n", encoding="utf-8")
    return Environment(env.name, PROJECT / "inventories" / "standby" / "groups.yml", *env.inventories[1:-1], groups)


def test_site_refuses_to_create_a_second_environment(env_with_database: Environment) -> None:
    refusal = env_with_database.run_failing_playbook("site")
    assert "has an environment already" in refusal.output
    assert refusal.changed == 0


def test_password_survives_the_move(env: Environment, env_with_database: Environment, read_password: Callable[[], str], password: str) -> None:
    env.run_playbook("backup_environment")
    backup = max((env.state / "control" / "backup").rglob("database.sqlite")).parent
    (removal,) = re.findall(r"## On every SSO server\n```\n(.*?)```", (PROJECT / "docs" / "operations" / "removal.md").read_text(encoding="utf-8"), re.DOTALL)
    env.ssh("sso1", f"set -e; cp -a /etc/ssod/tls {OLD_TLS}; chown -R root: {OLD_TLS}\n{removal}")
    env_with_database.run_playbook("recover", "-e", f"sso_recover_dump={backup}/database.sqlite", "-e", f"sso_recover_secret={backup}/secret.age")
    assert env.status("sso1")["database"]["kind"] == "postgresql"
    assert read_password() == password
    env_with_database.wait_until_healthy()


def test_database_refuses_the_old_server_although_the_new_one_has_its_name(env: Environment) -> None:
    url = env.settings("sso1")["database"]["url"].replace("+psycopg", "")
    log_in = "/opt/ssod/current/bin/python -c 'import psycopg, sys; psycopg.connect(sys.stdin.read())' 2>&1"
    assert "certificate revoked" in env.ssh("sso1", log_in, stdin=url.replace("/etc/ssod/tls", OLD_TLS).encode(), check=False)


def test_play_with_roles_agrees_with_the_playbooks(env_with_database: Environment, play_with_roles: Path) -> None:
    assert env_with_database.run_playbook(play_with_roles).changes == []
