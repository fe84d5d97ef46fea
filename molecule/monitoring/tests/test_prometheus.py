"""Prometheus and Alertmanager beside a healthy environment."""

from __future__ import annotations

import time

from support.environment import Environment
from support.prometheus import UP, Prometheus
from support.team import run_refused_site_with
from support.waiting import wait_for

SCRAPE_SECONDS = 3


def test_healthy_environment_has_the_rules_and_no_alert(prometheus: Prometheus) -> None:
    assert "SsoMasterLost" in prometheus.rules
    wait_for(lambda: prometheus.alerts() == {}, "there is no alert")


def test_prometheus_gets_a_new_certificate_with_the_servers(env: Environment, prometheus: Prometheus) -> None:
    host, serial = env.host(prometheus.host), "openssl x509 -noout -serial -in /etc/prometheus/holdfast/tls/server.pem"
    before = host.check_output(serial)
    env.run_playbook("renew_certificates", "-e", "sso_certificate_days=397")
    assert host.check_output(serial) != before
    prometheus.first_true(f"{UP} == {len(env.servers)}", after=time.time() + 2 * SCRAPE_SECONDS)
    env.run_playbook("renew_certificates")  # back to the inventory's validity


def test_prometheus_keeps_an_address_that_works(env: Environment, prometheus: Prometheus) -> None:
    run = run_refused_site_with(env, "m2", limit=prometheus.host, sso_address="m2-via-bastion:7443")
    assert "to m2-via-bastion:7443, but this name has no address there" in run.text
    assert run.changes == []
