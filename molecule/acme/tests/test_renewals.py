"""certbot renews every certificate three times, and nobody runs a playbook. Then files are bad."""

from __future__ import annotations

import time
from collections.abc import Iterator

import pytest
from support.certbot import DATABASE, LIVE, file_serial, renew, renewal_problem, served_serial, wait_until_served
from support.environment import Environment
from support.probes import Probes
from support.prometheus import UP, Prometheus
from support.report import Report
from support.waiting import wait_for

HOSTS = (DATABASE, "m1", "m2")
PROCESSES = "pgrep --oldest --exact postgres; systemctl show --property MainPID ssod prometheus"


@pytest.fixture(autouse=True)
def _no_request_fails_and_nothing_restarts(env: Environment, probes: Probes, report: Report) -> Iterator[None]:
    processes, recording = [env.ssh(host, PROCESSES) for host in HOSTS], probes.record()
    yield
    lines = [line for each in recording.read().lines.values() for line in each]
    report.figures["requests"] = report.figures.get("requests", 0) + len(lines)
    assert [line for line in lines if not line["ok"]] == []
    assert [env.ssh(host, PROCESSES) for host in HOSTS] == processes


def test_three_renewals_are_installed_and_served(env: Environment) -> None:
    prometheus, database_keys = Prometheus(env), set()
    for _renewal in range(3):
        serials = {host: renew(env, host) for host in HOSTS}
        for host, serial in serials.items():
            wait_until_served(env, host, serial)
        installed = "/etc/prometheus/holdfast/tls/server.pem"
        wait_for(lambda serials=serials, installed=installed: file_serial(env, DATABASE, installed) == serials[DATABASE], "Prometheus has it")
        prometheus.first_true(f"{UP} == 2", after=time.time() + 4)
        database_keys.add(env.ssh(DATABASE, "openssl pkey -pubout -in /etc/postgresql/tls/server.key"))
    assert len(database_keys) == 3
    assert [renewal_problem(env, host) for host in env.servers] == ["", ""]
    # This opens a new connection, so both sides check the new certificates.
    env.ssh("m2", "runuser -u ssod -- ssoctl database migrate --check --config /etc/ssod/ssod.toml")


def test_site_changes_nothing_after_a_renewal(env: Environment) -> None:
    serials = {host: served_serial(env, host) for host in HOSTS}
    assert env.run_playbook("renew_certificates", "--check", "--diff").changes == []
    assert env.run_playbook("site").changes == []
    assert {host: served_serial(env, host) for host in HOSTS} == serials


def test_bad_files_are_refused_and_reported_until_the_next_renewal(env: Environment) -> None:
    """PostgreSQL's host has no ssod, so the master reports for it."""
    prometheus, serials = Prometheus(env), {host: served_serial(env, host) for host in (DATABASE, "m2")}
    for host in serials:
        env.ssh(host, f"truncate --size 700 {LIVE}/fullchain.pem")
    assert f"{LIVE}/fullchain.pem is not PEM" in wait_for(lambda: renewal_problem(env, "m2"), "m2 reports its file")
    assert "the certificate of PostgreSQL was not renewed" in wait_for(lambda: renewal_problem(env, "m1"), "the master reports PostgreSQL")
    assert f"{LIVE}/fullchain.pem is not PEM" in env.ssh(DATABASE, "journalctl -u holdfast-certificate-postgresql")
    assert "SSO WARNING - the new certificate was refused" in env.ssh("m2", "ssoctl check-health", check=False)
    wait_for(lambda: prometheus.value('count(ALERTS{alertname="SsoCertificateNotRenewed"})') == 2, "Prometheus has both alerts")
    assert {host: served_serial(env, host) for host in serials} == serials

    for host in serials:
        env.ssh(host, f"cat {LIVE}/cert.pem {LIVE}/chain.pem >{LIVE}/fullchain.pem")
    for host, serial in {host: renew(env, host) for host in serials}.items():
        wait_until_served(env, host, serial)
    wait_for(lambda: prometheus.value("sum(ssod_certificate_not_renewed)") == 0, "the reports have ended")
    assert [env.ssh(host, "systemctl list-units --failed --no-legend 'holdfast-*'") for host in HOSTS] == ["", "", ""]
