"""The servers log in as a role with few rights. Its password changes while they run."""

from __future__ import annotations

import secrets

import pytest
from support.environment import Environment
from support.leaks import LeakSearch
from support.patroni import Patroni
from support.probes import APPLICATION, Probes
from support.waiting import wait_for

pytestmark = pytest.mark.order(-1)
SESSIONS = "FROM pg_stat_activity WHERE usename = 'holdfast'"


def test_role_owns_only_its_schema(env: Environment, patroni: Patroni) -> None:
    rights = """
        SELECT rolsuper OR rolcreatedb OR rolcreaterole OR rolreplication OR has_database_privilege(oid, 'sso', 'CREATE, TEMPORARY'),
          (SELECT string_agg(DISTINCT schemaname, ',') FROM pg_tables WHERE tableowner = rolname)
        FROM pg_roles WHERE rolname = 'holdfast'"""
    assert env.sql(patroni.primary, rights) == "f|holdfast"


def test_new_password_needs_no_restart(env: Environment, patroni: Patroni, probes: Probes, leak_search: LeakSearch) -> None:
    patroni.use_route("pgbouncer")
    password, file = secrets.token_hex(16), env.settings("m1")["database"]["password_file"]
    leak_search.secrets["the database's password"] = password.encode()
    processes = {host: env.ssh(host, "systemctl show ssod -p MainPID") for host in env.servers}
    recording = probes.record()
    env.sql(patroni.primary, f"ALTER ROLE holdfast PASSWORD '{password}'")
    for host in env.servers:
        env.ssh(host, f"install -g ssod -m 640 /dev/stdin {file}.new && mv {file}.new {file}", stdin=password.encode())
    env.sql(patroni.primary, f"SELECT pg_terminate_backend(pid, 10000) {SESSIONS}")
    for host in env.servers:
        path, body = f"/v1/applications/{APPLICATION}/config/login", {"properties": {"password": host}}
        wait_for(lambda host=host, path=path, body=body: env.request(host, "PUT", path, body)[0] == 200, f"{host} writes")
    assert recording.read().failed("decrypt") == []
    assert {host: env.ssh(host, "systemctl show ssod -p MainPID") for host in env.servers} == processes
    assert env.run_playbook("site").changes == []


def test_master_makes_a_snapshot(env: Environment, patroni: Patroni) -> None:
    """Another process makes it, with its own connection."""
    env.ssh(env.master(), "ssoctl snapshot create")
