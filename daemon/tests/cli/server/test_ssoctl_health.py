"""`ssoctl check-health` uses the exit codes of monitoring plugins, and reports the problem and the next step in one line."""

from __future__ import annotations

import re
import signal
import socket
import subprocess
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from fake_ssod import FakeSsod, problem
from ssoctl_harness import Ssoctl
from ssoctl_samples import KEY, OLD_KEY, server_document, status_document

from ssod.cli.fast.nagios import run_as_nagios_plugin

# Counts as the current time during a complete test run.
NOW = (datetime.now(UTC) + timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")


def healthy_status(**server: Any) -> dict[str, Any]:
    document = status_document(**{"certificate": {"days_left": 300, "revoked": False}, **server})
    document["environment"]["backup_verified_at"] = NOW
    document["servers"] = [server_document(name, last_seen=NOW, key_id=KEY, sealed_key_id=KEY) for name in ("s1", "s2")]
    return document


def status_with(**changed: Any) -> dict[str, Any]:
    document = healthy_status(mastership="active", name="s1")
    return document | changed


def servers_with_silent_standby() -> list[dict[str, Any]]:
    return [
        server_document("s1", last_seen=NOW),
        server_document("s2", last_seen="2026-01-01T00:00:00Z", standing="silent", may_become_master=True),
    ]


def servers_with_old_key() -> list[dict[str, Any]]:
    return [server_document("s1", last_seen=NOW), server_document("s2", last_seen=NOW, key_id=OLD_KEY)]


@pytest.mark.parametrize(
    ("document", "code", "expected"),
    [
        (healthy_status(), 0, "SSO OK - attached: master m1, epoch 3"),
        (healthy_status(state="detached", can_encrypt=False, sentence="detached: m1 lost"), 2, "SSO CRITICAL - detached: m1 lost"),
        (healthy_status(state="detached", sentence="detached, encrypting"), 1, "SSO WARNING - detached, encrypting"),
        (healthy_status(can_decrypt=False, can_encrypt=False, sentence="no keyring"), 2, "SSO CRITICAL - no keyring"),
        (healthy_status(certificate={"days_left": 20, "revoked": False}), 1, "20 days left: run renew_certificates.yml"),
        (healthy_status(certificate={"days_left": -1, "revoked": False}), 2, "-1 days left"),
        (healthy_status(certificate={"days_left": 300, "revoked": True}), 2, "is revoked"),
        (healthy_status(audit_problem="the disk is full"), 1, "SSO WARNING - the disk is full |"),
        (healthy_status(audit_problem="full", unfit=["full"]), 1, "SSO WARNING - not fit to become the master: full |"),
        (healthy_status(mastership="active", name="s1", audit_problem="full", unfit=["full"]), 1, "SSO WARNING - full |"),
        (healthy_status(unfit=["its sealed copy is stale"]), 1, "not fit to become the master: its sealed copy is stale"),
        (
            healthy_status() | {"database": {"reachable": False, "kind": "postgresql", "detail": "gone", "schema_fits": None}},
            1,
            "cannot be reached: gone",
        ),
        (status_document() | {"environment": {"id": "x", "epoch": 3, "current_key_id": KEY}}, 2, "has no verified backup"),
        (status_with(servers=servers_with_silent_standby()), 1, "not heard of: s2"),
        (status_with(servers=servers_with_old_key()), 1, "a different key id on s2"),
        (status_with(standbys=[{"name": "s2", "fit": True}]), 0, "SSO OK"),
        (status_with(standbys=[{"name": "s2", "fit": False}]), 1, "no standby could be promoted"),
        (status_with(standbys=[{"name": "s2", "fit": True}], takeovers={"after": 10}), 1, "would take over by itself"),
        (status_with(takeovers={"after": 10, "prevented": ["takeovers are paused"]}), 1, "takeovers are paused"),
        (status_with(servers=servers_with_silent_standby(), servers_read_at="2026-01-01T00:00:00Z"), 1, "SSO database is locked |"),
        (healthy_status() | {"environment": {"id": "x", "epoch": 3, "disabled_at": NOW}}, 1, "SSO is disabled everywhere"),
    ],
)
def test_check_health_uses_the_exit_codes_of_monitoring_plugins(
    fake: FakeSsod, ssoctl: Ssoctl, document: dict[str, Any], code: int, expected: str
) -> None:
    fake.answers["GET /v1/status"] = document
    result = ssoctl("check-health")
    assert (result.code, expected in result.out) == (code, True), result.out
    assert result.out.count("\n") == 1
    assert " | attached=" in result.out


def test_check_health_reports_unknown_if_ssod_returns_an_error(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("check-health")
    assert (result.code, result.out.startswith("SSO UNKNOWN - ")) == (3, True)
    fake.answers["GET /v1/status"] = problem(503, "no-keyring")
    assert ssoctl("check-health").code == 3


def test_check_health_reports_critical_if_ssod_is_not_running(ssoctl: Ssoctl) -> None:
    result = ssoctl("check-health")
    assert (result.code, result.out.startswith("SSO CRITICAL - ")) == (2, True)
    assert str(ssoctl.socket) in result.out


@pytest.mark.parametrize(
    "arguments",
    [
        ["check-health", "--bogus"],
        ["--bogus", "check-health"],
        ["--sokcet", "/run/x", "check-health"],
        ["check-health", "--certificate-days", "soon"],
        ["check-health", "--certificate-days"],
        ["check-health", "extra"],
        ["--socket", "x" * 200, "check-health"],
    ],
)
def test_check_health_reports_unknown_for_wrong_arguments(ssoctl: Ssoctl, arguments: list[str]) -> None:
    """The usual exit code 2 would mean CRITICAL here. Other commands keep their exit codes, whatever their arguments are."""
    result = ssoctl(*arguments)
    assert (result.code, result.out.startswith("SSO UNKNOWN - "), result.out.count("\n")) == (3, True, 1)
    assert ssoctl("application", "show", "check-health", "--bogus").code == 2


def test_check_health_reports_unknown_for_an_unexpected_answer(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = {"of": "another version"}
    result = ssoctl("check-health")
    assert (result.code, result.out.startswith("SSO UNKNOWN - the server on this socket sent")) == (3, True)


def test_check_health_reports_unknown_if_it_crashes(capsys: pytest.CaptureFixture[str]) -> None:
    """The first line names the error. The traceback goes to standard error."""
    assert run_as_nagios_plugin(lambda: int(1 / 0)) == 3
    expected = capsys.readouterr()
    assert expected.out == "SSO UNKNOWN - ssoctl failed: ZeroDivisionError: division by zero\n"
    assert "Traceback" in expected.err


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_check_health_reports_unknown_if_interrupted(fake: FakeSsod, ssoctl: Ssoctl, number: int) -> None:
    """This includes SIGTERM, which monitoring programs send to slow plugins."""
    with socket.socket(socket.AF_UNIX) as silent:
        ssoctl.socket.unlink(missing_ok=True)
        silent.bind(str(ssoctl.socket))
        silent.listen()
        process = subprocess.Popen(ssoctl.command("check-health"), stdout=subprocess.PIPE, env=ssoctl.environment)
        silent.settimeout(60)
        connection, _ = silent.accept()
        process.send_signal(number)
        out, _ = process.communicate(timeout=60)
        connection.close()
    assert (process.returncode, out) == (3, b"SSO UNKNOWN - interrupted before the state was known\n")


def test_check_health_replaces_line_ends_and_bars_in_messages(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """Only performance data may follow a bar. PostgreSQL's messages have several lines, and names may contain any character."""
    detail = "connection failed: refused\n\tIs the server running | on that host?"
    fake.answers["GET /v1/status"] = healthy_status() | {
        "database": {"reachable": False, "kind": "postgresql", "detail": detail, "schema_fits": None}
    }
    text, _, data = ssoctl("check-health").out.partition(" | ")
    assert "refused Is the server running / on that host?" in text
    assert re.fullmatch(r"([a-z_]+=-?[0-9]+(;[0-9:]*)* ?)+\n", data), data


def test_check_health_names_ten_silent_servers_and_counts_the_rest(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    silent = [
        server_document(f"s{number:03}", last_seen="2026-01-01T00:00:00Z", standing="silent", may_become_master=False)
        for number in range(200)
    ]
    fake.answers["GET /v1/status"] = status_with(servers=[*silent, server_document("s1", last_seen=NOW)])
    out = ssoctl("check-health").out
    assert "not heard of: s000, s001, " in out
    assert "s009 and 190 more" in out


def test_check_health_names_a_ca_that_expires_before_the_certificate(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    certificate = {"days_left": 3, "revoked": False, "expiring_authority": "Corp Root"}
    fake.answers["GET /v1/status"] = healthy_status(certificate=certificate)
    assert "the CA Corp Root of its certificate has 3 days left: run rotate_ca.yml" in ssoctl("check-health").out


def test_check_health_warns_of_a_certificate_that_was_not_renewed(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = healthy_status(certificate={"days_left": 29, "renewal_problem": "the file is empty"})
    assert ssoctl("check-health").out.startswith("SSO WARNING - the file is empty")


def test_check_health_reports_the_worst_problem_first(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = healthy_status(unfit=["x"], can_encrypt=False, sentence="detached: m1 lost")
    out = ssoctl("check-health").out
    assert out.index("detached: m1 lost") < out.index("not fit")
