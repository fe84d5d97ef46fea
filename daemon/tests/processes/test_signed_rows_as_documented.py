"""A real server does what the docs say about signed rows: how it reports them, and how the runbook repairs them."""

from __future__ import annotations

import json
import sqlite3
import subprocess
import sys
from collections.abc import Callable
from contextlib import closing

import pytest
from servers import FIELDS, OWN_GROUP, Fleet, Server
from waiting import LIMIT, wait_for

PASSWORD = {"password": "correct horse"}
APPLICATION = {"enabled": True, "users": [OWN_GROUP], "fields": FIELDS}
KEY = "ab" * 32


def ssoctl(server: Server, command: str, stdin: object = None) -> tuple[int, str]:
    arguments = [sys.executable, "-m", "ssod.cli", "--socket", server.socket, *command.split()]
    done = subprocess.run(arguments, input=json.dumps(stdin), capture_output=True, text=True, check=False, timeout=LIMIT)
    return done.returncode, done.stdout + done.stderr


def run_sql(server: Server, statement: str) -> None:
    with closing(sqlite3.connect(server.root.parent / "sso.db", timeout=LIMIT)) as connection, connection:
        assert connection.execute(statement).rowcount == 1


def wait_for_rejected(server: Server, count: int) -> None:
    wait_for(lambda: server.ok("GET", "/v1/status")["rights"]["rejected"] == count, f"the server rejects {count} rows")


@pytest.fixture
def m1(fleet: Callable[..., Fleet]) -> Server:
    """The master, with a row in each signed table."""
    server = fleet("m1")["m1"]
    server.ok("PUT", "/v1/applications/bank", APPLICATION | {"type": "individual", "fields": FIELDS[1:]})
    server.ok("PUT", "/v1/applications/bank/mappings/user:root", {"external_id": "A1", "credentials": PASSWORD})
    server.ok("PUT", "/v1/applications/app/config/db", {"properties": PASSWORD})
    server.ok("PUT", "/v1/roles/sso_auditor", {"members": ["user:root"]})
    server.ok("PUT", "/v1/servers/s1", {"address": server.address})
    server.ok("PUT", f"/v1/revocations/{KEY}", {"name": "web1", "serial": "1f", "expires_at": "2099-01-01T00:00:00Z"})
    assert ssoctl(server, "unit-credential set app a.service password db password")[0] == 0
    return server


@pytest.mark.slow
@pytest.mark.parametrize(
    ("table", "where", "command", "stdin"),
    [
        ("server", "name = 's1'", "servers remove s1 --yes", None),
        ("server", "name = 's1'", "servers enrol s1 {address}", None),
        ("role_member", "true", "role set sso_auditor", None),
        ("role_member", "true", "role add sso_auditor user:root", None),
        ("application", "name = 'bank'", "application delete bank --with-data --yes", None),
        ("application", "name = 'app'", "application put app -", APPLICATION),
        ("unit_credential", "true", "unit-credential delete app a.service password --yes", None),
        ("unit_credential", "true", "unit-credential set app a.service password db password", None),
        ("config", "true", "config delete app db --yes", None),
        ("config", "true", "config put app db -", PASSWORD),
        ("mapping", "true", "mapping delete bank user:root --yes", None),
        ("mapping", "true", "mapping put bank user:root --external-id A1 --credentials -", PASSWORD),
        ("environment", "true", "sso enable", None),
        ("certificate", "name = 'web1'", f"servers restore {KEY} --yes", None),
        ("certificate", "name = 'web1'", "rights adopt --yes", None),
    ],
)
def test_command_repairs_a_rejected_row(m1: Server, table: str, where: str, command: str, stdin: object) -> None:
    run_sql(m1, f"UPDATE {table} SET signature = NULL WHERE {where}")  # noqa: S608  the texts are those above
    wait_for_rejected(m1, 1)
    code, output = ssoctl(m1, command.format(address=m1.address), stdin)
    assert code == 0, output
    wait_for_rejected(m1, 0)
    assert ssoctl(m1, "rights check")[0] == 0


def test_forged_row_is_reported_everywhere_until_it_is_adopted(m1: Server) -> None:
    assert b"\nssod_rights_checked 1.0" in m1.exchange("GET", "/metrics")[1]
    run_sql(m1, "INSERT INTO role_member (role, principal) VALUES ('sso_auditor', 'user:eve')")
    wait_for_rejected(m1, 1)
    assert b"\nssod_rows_rejected 1.0" in m1.exchange("GET", "/metrics")[1]
    assert "ROWS REJECTED" in ssoctl(m1, "status")[1]
    assert ssoctl(m1, "check-health")[0] == 2
    listed = "unsigned role_member sso_auditor/user:eve\n  - user:eve has the role sso_auditor\n"
    for command, expected in (("rights check", 1), ("rights adopt --yes", 0)):
        code, output = ssoctl(m1, command)
        assert (code, output.startswith(listed)) == (expected, True), output
    wait_for_rejected(m1, 0)
    assert b"\nssod_rows_rejected 0.0" in m1.exchange("GET", "/metrics")[1]
