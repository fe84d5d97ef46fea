"""The audit log of a real ssod through rotation, restart and kill, checked by `ssoctl`."""

from __future__ import annotations

import json
import signal
import sqlite3
import subprocess
import sys
from collections.abc import Callable

import forked
import pytest
from api_requests import acting_as
from servers import Fleet, Server
from waiting import wait_for


def verify(server: Server) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, "audit", "verify", "--config", str(server.config)]
    return forked.run(command)


def restart(server: Server, number: signal.Signals) -> None:
    server.stop(number)
    server.start()
    wait_for(lambda: server.status()["can_encrypt"], "it can encrypt again")


def test_audit_log_is_complete_after_rotation_restart_and_kill(fleet: Callable[..., Fleet]) -> None:
    """The file, `ssoctl audit verify` and ssod agree on the last line."""
    m1 = fleet("m1")["m1"]
    m1.encrypt(b"value")
    m1.audit.rename(m1.audit.with_name("audit.log-20261123"))
    m1.encrypt(b"value")
    m1.send(signal.SIGHUP)
    wait_for(m1.audit.exists, "the new file")
    m1.encrypt(b"value")
    for number in (signal.SIGKILL, signal.SIGTERM):
        restart(m1, number)
        m1.encrypt(b"value")
    finished = verify(m1)
    assert (finished.returncode, finished.stderr) == (0, "")
    head = m1.ok("GET", "/v1/audit/head")
    last = json.loads(m1.audit.read_bytes().splitlines()[-1])
    assert head == {"sequence": last["sequence"], "head": last["chain"]}
    assert f"ssod knows of line {head['sequence']}" in finished.stdout


def test_audit_lines_deleted_during_a_downtime_are_reported(fleet: Callable[..., Fleet]) -> None:
    """ssod finds the gap even if the record on the host is deleted too, because the database has another one."""
    m1 = fleet("m1")["m1"]
    m1.encrypt(b"value")
    restart(m1, signal.SIGTERM)
    database = sqlite3.connect(str(m1.root.parent / "sso.db"))
    known = len(m1.audit.read_bytes().splitlines())
    wait_for(lambda: database.execute("SELECT audit_sequence FROM server").fetchone() == (known,), "it has told the database")
    m1.stop(signal.SIGKILL)
    m1.audit.write_bytes(b"".join(m1.audit.read_bytes().splitlines(keepends=True)[:2]))
    (m1.root / "audit.anchor").unlink()
    m1.start()
    wait_for(lambda: m1.status()["can_encrypt"], "it can encrypt again")
    warning = f"it ends with line 2, and the SSO database knows of line {known}"
    wait_for(lambda: warning in m1.log.read_text(), "the missing lines are logged")
    m1.encrypt(b"value")
    restart(m1, signal.SIGTERM)
    finished = verify(m1)
    assert finished.returncode == 1
    assert f"{m1.audit}:3: before it lines 3 to {known} are missing" in finished.stderr


@pytest.mark.needs("root")
def test_refused_callers_are_in_the_audit_log(fleet: Callable[..., Fleet]) -> None:
    """Tested on both interfaces, and with both ways of handling a request. Repeated refusals do not create one line each."""
    m1 = fleet("m1")["m1"]
    mallory = m1.authority.issue(m1.root, "mallory")
    body = {"application": "app", "context": "c", "plaintext": ""}
    assert m1.call("POST", "/v1/encrypt", body, files=mallory)[0] == 403
    with acting_as(65534):
        for _ in range(50):
            assert m1.call("GET", "/v1/audit/head")[0] == 403
    lines = [json.loads(line) for line in m1.audit.read_bytes().splitlines()]
    refused = [(line["caller"], line["act"], line["subject"]) for line in lines if line["outcome"] == "forbidden"]
    assert refused[0] == ("certificate:mallory", "encrypt", "application app")
    assert set(refused[1:]) == {("user:nobody", "read audit", "")}
    assert len(refused) == 21


def test_dry_runs_that_compare_values_are_in_the_audit_log(fleet: Callable[..., Fleet]) -> None:
    """The answer reveals whether a guessed value is right. So there is a line even if nothing differs."""
    m1 = fleet("m1")["m1"]
    path = "/v1/applications/app/config/in"
    m1.ok("PUT", path, {"properties": {"password": "right"}})
    before = len(m1.audit.read_bytes().splitlines())
    for guess, changed in (("wrong", ["password"]), ("right", [])):
        assert m1.ok("PUT", path + "?dry_run=true", {"properties": {"password": guess}})["changes"]["changed"] == changed
    lines = [json.loads(line) for line in m1.audit.read_bytes().splitlines()[before:]]
    key_id = m1.status()["key_id"]
    acts = ("compare configuration", "compare old versions", "compare configuration")
    assert [(line["act"], line["subject"], line["key_id"]) for line in lines] == [(act, "app/in", key_id) for act in acts]
