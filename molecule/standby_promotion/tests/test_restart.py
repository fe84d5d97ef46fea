"""Local callers wait while ssod restarts. They get an error if it is stopped, or cannot start."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from support.environment import Environment
from support.hosts import TOOLS
from support.probes import APPLICATION, Probes
from support.report import Report
from support.waiting import wait_for

RESTARTS = 10
CONFIG = "/etc/ssod/ssod.toml"
START_JOB = "systemd-run --quiet --wait --pipe --unit=restart-job --collect -p LoadCredential=password:/run/ssod/credentials.sock echo started"
# Each caller's command, and its exit code after an error. None of them gives up by itself within the time of a test.
CALLERS = {
    "python3 -c \"import socket; s = socket.socket(socket.AF_UNIX); s.connect('/run/ssod/ssod.sock'); s.recv(1)\"": 1,
    "python3 -c \"import socket; socket.create_connection(('127.0.0.1', 8200)).recv(1)\"": 1,
    START_JOB: 243,
}


@pytest.fixture(scope="module", autouse=True)
def _granted(env: Environment, probes: Probes, require_promotion: Callable[[str], None]) -> Iterator[None]:
    require_promotion("manual")
    env.api("s1", "PUT", f"/v1/applications/{APPLICATION}/config/restart", {"properties": {"password": "known"}})
    env.ssh("s1", f"ssoctl unit-credential set {APPLICATION} restart-job.service password restart password")
    yield
    env.wait_until_healthy()
    probes.wait_for_encryption()


@contextmanager
def changed_config(env: Environment, host: str, script: str) -> Iterator[None]:
    env.ssh(host, f"cp -a {CONFIG} {CONFIG}.before && sed -i '{script}' {CONFIG} && ! cmp -s {CONFIG} {CONFIG}.before")
    try:
        yield
    finally:
        env.ssh(host, f"mv {CONFIG}.before {CONFIG} && systemctl restart ssod")


def assert_callers_get_errors(env: Environment, host: str) -> None:
    assert {command: env.host(host).run(f"timeout 60 {command}").rc for command in CALLERS} == CALLERS


@pytest.mark.parametrize("kind", ["master", "others"])
def test_no_local_request_fails_in_ten_restarts(kind: str, env: Environment, report: Report) -> None:
    """A plain server needs the master for its keyring, so the master restarts alone. s2 has the systemd of Debian 12."""
    master = env.master_and_standby()[0]
    hosts = [master] if kind == "master" else sorted({"s1", "s2"} - {master})
    with ThreadPoolExecutor() as pool:
        outputs = pool.map(lambda host: env.ssh(host, f"python3 {TOOLS}/restart_probe.py {APPLICATION} probe {RESTARTS}"), hosts)
        results = {f"{host}: {name}": result for host, output in zip(hosts, outputs, strict=True) for name, result in json.loads(output).items()}
    report.figures[f"requests_in_restarts_of_{kind}"] = sum(result["requests"] for result in results.values())
    report.seconds(f"longest_wait_in_a_restart_of_{kind}", max(result["longest_wait"] for result in results.values()))
    assert {name: result["failures"] for name, result in results.items() if result["failures"]} == {}
    assert min(result["requests"] for result in results.values()) >= RESTARTS


def test_callers_of_a_stopped_ssod_get_errors(env: Environment) -> None:
    env.ssh("s2", "systemctl stop ssod")
    try:
        assert_callers_get_errors(env, "s2")
        assert env.ssh("s2", "systemctl is-active ssod", check=False).strip() == "inactive"
    finally:
        env.ssh("s2", "systemctl start ssod")


def test_callers_get_errors_while_ssod_fails_at_every_start(env: Environment) -> None:
    with changed_config(env, "s1", "$ a [nonsense]"):
        assert env.host("s1").run("systemctl restart ssod").failed
        assert_callers_get_errors(env, "s1")


def test_port_that_the_configuration_no_longer_names_is_closed(env: Environment) -> None:
    with changed_config(env, "s1", "s/127.0.0.1:8200/127.0.0.1:8201/"):
        env.ssh("s1", "systemctl restart ssod")
        wait_for(lambda: ":8200" not in env.ssh("s1", "ss -Hltn"), "systemd has closed the old port")
        assert "127.0.0.1:8201" in env.ssh("s1", "ss -Hltn")


def test_unit_fails_if_ssod_is_killed_while_it_loads_the_credential(env: Environment) -> None:
    """ssod has accepted the unit's connection, and waits for the database. A connection that just ends would be an empty credential."""
    env.ssh("s1", "systemctl restart ssod")  # for an empty cache
    waiting = "SELECT count(*) FROM pg_locks WHERE NOT granted AND relation = 'unit_credential'::regclass"
    with ThreadPoolExecutor() as pool:
        pool.submit(env.sql, "db1", "SET application_name = 'lock'; BEGIN; LOCK unit_credential; SELECT pg_sleep(120)", check=False)
        try:
            wait_for(lambda: env.sql("db1", "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "1", "the table is locked")
            job = pool.submit(env.host("s1").run, START_JOB)
            accepted = "ss -Hxp state established src /run/ssod/credentials.sock"
            wait_for(lambda: '"systemd"' in env.ssh("s1", accepted) and env.sql("db1", waiting) != "0", "ssod reads the grant")
            env.ssh("s1", "systemctl kill --signal=KILL ssod")
            assert (job.result().rc, job.result().stdout) == (243, "")
        finally:
            env.sql("db1", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'lock'")
    assert env.ssh("s1", START_JOB).strip() == "started"
