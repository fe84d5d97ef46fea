"""Every action that changes something, or that shows a value or the keyring, writes its own line to the audit log."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from typing import Any

import pytest
from servers import FIELDS, IDENTITY, OWN_USER, Fleet, Server, back_up

CONFIG = "/v1/applications/app/config/in"
GRANT = "/v1/applications/app/unit-credentials/job.service/password"
ACCOUNTS = "/v1/applications/accounts"
MAPPING = f"{ACCOUNTS}/mappings/{OWN_USER}"
REVOCATION = f"/v1/revocations/{'a1' * 32}"

Step = tuple[str, str, str, Any]  # the action in the audit log, method, path, body
SEQUENCES: dict[str, list[Step]] = {
    "configurations": [
        ("change configuration", "PUT", CONFIG, {"properties": {"password": "p"}}),
        ("reveal configuration", "GET", f"{CONFIG}?reveal=true", None),
        ("change unit credential", "PUT", GRANT, {"config": "in", "field": "password"}),
        ("delete unit credential", "DELETE", GRANT, None),
        ("export store", "GET", "/v1/export", None),
        ("delete configuration", "DELETE", CONFIG, None),
    ],
    "mappings": [
        ("change application", "PUT", ACCOUNTS, {"type": "individual", "enabled": True, "users": [OWN_USER], "fields": FIELDS}),
        ("change mapping", "PUT", MAPPING, {"external_id": "A", "credentials": {"host": "h", "password": "p"}}),
        ("list mappings", "GET", f"{ACCOUNTS}/mappings", None),
        ("read mapping", "GET", MAPPING, None),
        ("look up credentials", "GET", f"{ACCOUNTS}/credentials", None),
        ("delete mapping", "DELETE", MAPPING, None),
        ("delete application", "DELETE", ACCOUNTS, None),
    ],
    "rights": [
        ("manage roles", "PUT", "/v1/roles/sso_auditor", {"members": ["user:auditor"]}),
        ("disable SSO", "PUT", "/v1/sso", {"enabled": False}),
        ("enable SSO", "PUT", "/v1/sso", {"enabled": True}),
        ("revoke certificate", "PUT", REVOCATION, {"name": "job", "serial": "1f", "expires_at": "2100-01-01T00:00:00Z"}),
        ("restore certificate", "DELETE", REVOCATION, None),
        ("replace client key", "PUT", "/v1/clients/web9", {"key": "b2" * 32, "serial": "1f", "expires_at": "2100-01-01T00:00:00Z"}),
    ],
    "servers": [
        ("selftest", "POST", "/v1/selftest", {}),
        ("distribute secret", "POST", "/v1/secret/distribute", {}),
        ("enrol server", "PUT", "/v1/servers/s9", {"address": "127.0.0.1:1"}),
        ("remove server", "DELETE", "/v1/servers/s9", None),
        ("pause takeovers", "POST", "/v1/master/pause", {"reason": "maintenance", "seconds": 60}),
        ("resume takeovers", "POST", "/v1/master/resume", {}),
        ("deactivate master", "POST", "/v1/master/deactivate", {}),
        ("activate master", "POST", "/v1/master/activate", {}),
    ],
}


def actions(server: Server) -> list[str]:
    return [json.loads(line)["act"] for line in server.audit.read_text().splitlines()]


def assert_audited(server: Server, action: str, method: str, path: str, body: Any) -> None:
    before = len(actions(server))
    server.ok(method, path, body)
    assert action in actions(server)[before:], f"{method} {path}"


@pytest.mark.parametrize("sequence", SEQUENCES)
def test_each_request_is_audited(fleet: Callable[..., Fleet], sequence: str) -> None:
    m1 = fleet("m1")["m1"]
    for step in SEQUENCES[sequence]:
        assert_audited(m1, *step)


def test_life_of_a_secret_is_audited(fleet: Callable[..., Fleet]) -> None:
    made = fleet("m1")
    m1, backup = made["m1"], {"backup": base64.b64encode(made.backup).decode(), "identity": str(IDENTITY)}
    assert {"generate secret", "backup secret", "verify backup"} <= set(actions(m1))
    assert_audited(m1, "compare backup", "POST", "/v1/secret/backup/compare", backup)
    assert_audited(m1, "restore secret", "POST", "/v1/secret/restore", backup)
    assert_audited(m1, "prepare rotation", "POST", "/v1/secret/rotation/prepare", {})
    back_up(m1)
    assert_audited(m1, "rotate secret", "POST", "/v1/secret/rotation/switch", {})
    assert_audited(m1, "prune secret", "POST", "/v1/secret/prune", {"days": 0, "count": 0})


def test_master_audits_who_gets_the_keyring(fleet: Callable[..., Fleet]) -> None:
    m1 = fleet("m1", "s1")["m1"]
    lines = [json.loads(line) for line in m1.audit.read_text().splitlines()]
    assert {line["subject"] for line in lines if line["act"] == "disclose keyring"} == {"s1"}
