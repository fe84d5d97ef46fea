"""Upgrades all servers but s1, and uses the history, dates and pending values beside this server of release 0.2.0."""

from __future__ import annotations

import json
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ed25519
from cryptography.hazmat.primitives.serialization import Encoding
from support.environment import Environment
from support.hosts import PROJECT
from support.releases import Release
from support.waiting import wait_for

pytestmark = pytest.mark.incremental
APPLICATION = "/v1/applications/mixed"
CONFIG = f"{APPLICATION}/config/db"
EVENTS = "/var/lib/ssod/events"


@pytest.fixture(scope="module", autouse=True)
def _start_from_the_undated_release(env: Environment, undated: Release) -> None:
    with env.using(collections=undated.collections):
        env.run_playbook("site")


def wait_until_the_old_server_serves(env: Environment, password: str | None) -> None:
    def served() -> str | None:
        status, answer = env.request("s1", "GET", f"{CONFIG}?reveal=true")
        return None if status == 404 else answer["properties"]["password"]

    wait_for(lambda: served() == password, f"s1 serves {password}")


def test_old_server_follows_a_deletion_and_an_undelete(env: Environment, undated: Release) -> None:
    env.run_playbook("site", "--limit", "m1,m2")
    assert env.server("s1")["version"] == undated.version != env.server("m1")["version"]
    env.api("m1", "PUT", APPLICATION, {"enabled": True, "users": ["user:root"], "fields": [{"name": "password", "masked": True}]})
    env.api("m1", "PUT", CONFIG, {"properties": {"password": "first"}})
    wait_until_the_old_server_serves(env, "first")
    env.api("m1", "DELETE", CONFIG)
    wait_until_the_old_server_serves(env, None)
    env.api("m1", "POST", f"{CONFIG}/undelete", {})
    wait_until_the_old_server_serves(env, "first")


def test_write_of_an_old_server_is_in_the_history(env: Environment) -> None:
    env.api("s1", "PUT", CONFIG, {"properties": {"password": "second"}})
    newest, first = env.api("m1", "GET", f"{CONFIG}/history")["versions"]
    assert (newest["version"], newest["state"], newest["written"]["server"]) == (2, "current", "s1")
    assert (first["state"], first["written"]["server"]) == ("kept", "m1")


def test_old_server_serves_a_generated_value_and_is_named_as_too_old_to_make_one(env: Environment, tmp_path: Path) -> None:
    task = {"holdfast.sso.application_config": {"application": "mixed", "name": "generated", "generate": ["password"]}}
    (tmp_path / "generate.yml").write_text(json.dumps([{"hosts": host, "gather_facts": False, "tasks": [task]} for host in ("m1", "s1")]))
    run = env.run_playbook(tmp_path / "generate.yml", check=False)
    assert (run.changed, "this server is too old to generate values" in run.text) == (1, True)
    assert len(env.api("s1", "GET", f"{APPLICATION}/config/generated?reveal=true")["properties"]["password"]) == 32


def certificate_until(end: datetime) -> str:
    key, name = ed25519.Ed25519PrivateKey.generate(), x509.Name.from_rfc4514_string("CN=partner")
    return x509.CertificateBuilder(name, name, key.public_key(), 1, end - timedelta(minutes=5), end).sign(key, None).public_bytes(Encoding.PEM).decode()


def events_about_expiry(env: Environment) -> list[dict[str, Any]]:
    lines = [line for host in env.servers for line in env.ssh(host, f"cat {EVENTS}", check=False).splitlines()]
    return [alert for line in lines for alert in json.loads(line)["alerts"] if alert["labels"]["alertname"] == "SsoValueExpires"]


def test_certificate_that_lasts_minutes_causes_one_event(env: Environment, undated: Release) -> None:
    """The old server stores it, so the others must find its date themselves."""
    for host in ("m1", "m2"):
        env.ssh(host, "cat >/usr/local/sbin/keep-event; chmod 755 /usr/local/sbin/keep-event", stdin=f'#!/bin/sh\necho "$(cat)" >>{EVENTS}\n'.encode())
    env.run_playbook("site", "--limit", "m1,m2", "-e", "sso_event_program=/usr/local/sbin/keep-event")
    assert env.server("s1")["version"] == undated.version
    application = {"enabled": True, "users": ["user:root"], "contact": "edi@example.com", "fields": [{"name": "certificate"}]}
    env.api("m1", "PUT", "/v1/applications/partner", application)
    env.api("s1", "PUT", "/v1/applications/partner/config/as2", {"properties": {"certificate": certificate_until(datetime.now(UTC) + timedelta(seconds=40))}})

    def has_expired(host: str) -> bool:
        return 'ssod_values_expiring{days="0"} 1.0' in env.api(host, "GET", "/metrics")

    wait_for(lambda: has_expired("m1") and has_expired("m2"), "both newer servers have seen the certificate expire")
    (event,) = events_about_expiry(env)
    assert (event["status"], event["labels"]["entry"]) == ("firing", "partner/as2/certificate")
    assert "edi@example.com" in event["annotations"]["description"]
    assert "BEGIN CERTIFICATE" in env.api("s1", "GET", "/v1/applications/partner/config/as2")["properties"]["certificate"]
    env.api("s1", "DELETE", "/v1/applications/partner/config/as2")
    wait_for(lambda: sorted(each["status"] for each in events_about_expiry(env)) == ["firing", "resolved"], "the event has ended")


def test_write_of_an_old_server_keeps_the_date_of_another_field_and_renews_a_duration(env: Environment) -> None:
    path, fields = "/v1/applications/dated/config/db", ("fixed", "replaced", "renewed")
    env.api("m1", "PUT", "/v1/applications/dated", {"enabled": True, "users": ["user:root"], "fields": [{"name": each} for each in fields]})
    dates = {"fixed": "2100-01-01", "replaced": "2100-01-01", "renewed": "2100-01-01/90d"}
    env.api("m1", "PUT", path, {"properties": dict.fromkeys(fields, "old"), "expires": dates})
    env.api("s1", "PUT", path, {"properties": {"replaced": "new", "renewed": "new"}, "merge": True})
    wait_for(lambda: sorted(env.api("m2", "GET", path)["expires"]) == ["fixed", "renewed"], "a newer server has updated the dates")
    expires = env.api("m2", "GET", path)["expires"]
    assert expires["fixed"] == "2100-01-01T00:00:00Z"
    assert (datetime.fromisoformat(expires["renewed"]) - datetime.now(UTC)).days == 89


def test_pending_value_of_the_databases_host_waits_for_another_one(env: Environment) -> None:
    assert "also on: m2\n" in env.ssh("m1", "ssoctl config stage mixed db --generate password")
    env.ssh("m1", "ssoctl config activate mixed db")
    wait_until_the_old_server_serves(env, env.api("m1", "GET", f"{CONFIG}?reveal=true")["properties"]["password"])


def test_statement_of_the_porting_guide_brings_snapshots_back_and_keeps_the_dates(env: Environment, undated: Release) -> None:
    (statement,) = re.findall(r"```sql\n(.*?);\n```", (PROJECT / "docs/operations/porting.md").read_text(encoding="utf-8"))
    with env.using(collections=undated.collections):
        env.run_playbook("site")
    # That release opens the port itself, so systemd must have let go of it.
    assert [re.findall(r'\("(\w+)"', env.ssh(host, "ss -Hltnp 'sport = :8200'")) for host in env.servers] == [["ssod"]] * len(env.servers)
    assert "schema 0015" in env.ssh("m1", "ssoctl snapshot create 2>&1", check=False)
    env.sql("m1", statement)
    env.ssh("m1", "ssoctl snapshot create")
    env.run_playbook("site")
    assert env.api("s1", "GET", "/v1/applications/dated/config/db")["expires"]["fixed"] == "2100-01-01T00:00:00Z"
