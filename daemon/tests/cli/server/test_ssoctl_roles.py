"""`ssoctl role` changes the members of a role, and `ssoctl sso` disables everything at once."""

from __future__ import annotations

import json

from fake_ssod import FakeSsod, problem
from ssoctl_harness import Ssoctl

ROLES = {
    "roles": [
        {"role": "sso_administrator", "members": ["user:alice"], "configured": ["group:sso-admins"]},
        {"role": "sso_auditor", "members": ["group:audit", "user:eve"], "configured": []},
    ]
}


def put_response(added: list[str], removed: list[str]) -> dict[str, object]:
    return {"role": "sso_auditor", "members": [], "configured": [], "changes": {"added": added, "removed": removed}}


def test_list_shows_members_from_the_database_and_the_configuration(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/roles"] = ROLES
    lines = ssoctl("role", "list").out.splitlines()
    assert [line.split() for line in lines[-2:]] == [
        ["sso_administrator", "user:alice", "group:sso-admins"],
        ["sso_auditor", "group:audit,", "user:eve"],
    ]
    assert json.loads(ssoctl("role", "list", "--json").out) == ROLES


def test_add_and_remove_send_the_complete_member_list(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers |= {"GET /v1/roles": ROLES, "PUT /v1/roles/sso_auditor": put_response(["user:bob"], [])}
    result = ssoctl("role", "add", "sso_auditor", "user:bob")
    assert (result.code, result.out) == (0, "sso_auditor is changed\n  added: user:bob\n")
    assert ssoctl("role", "remove", "sso_auditor", "user:eve").code == 0
    bodies = [request.body for request in fake.requests if request.method == "PUT"]
    assert bodies == [{"members": ["group:audit", "user:bob", "user:eve"]}, {"members": ["group:audit"]}]


def test_name_of_a_certificate_is_found_in_any_case(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """Both spellings give the role to the same program, so both must be removed."""
    members = ["certificate:Jobs.example", "certificate:jobs.example", "user:eve"]
    fake.answers["GET /v1/roles"] = {"roles": [{"role": "sso_auditor", "members": members, "configured": []}]}
    fake.answers["PUT /v1/roles/sso_auditor"] = put_response([], [])
    assert ssoctl("role", "add", "sso_auditor", "certificate:JOBS.example").code == 0
    assert ssoctl("role", "remove", "sso_auditor", "certificate:JOBS.example").code == 0
    bodies = [request.body for request in fake.requests if request.method == "PUT"]
    assert bodies == [{"members": members}, {"members": ["user:eve"]}]


def test_set_replaces_the_member_list_and_supports_a_dry_run(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["PUT /v1/roles/sso_auditor?dry_run=true"] = put_response([], ["user:eve"])
    fake.answers["PUT /v1/roles/sso_auditor"] = put_response([], [])
    assert ssoctl("role", "set", "sso_auditor", "--dry-run").out == "sso_auditor would be changed\n  removed: user:eve\n"
    assert ssoctl("role", "set", "sso_auditor", "user:a", "user:b").out == "sso_auditor: nothing to change\n"
    assert [request.body for request in fake.requests] == [{"members": []}, {"members": ["user:a", "user:b"]}]


def test_remove_refuses_a_member_from_the_configuration_file(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/roles"] = ROLES
    result = ssoctl("role", "remove", "sso_administrator", "group:sso-admins")
    assert result.code == 2
    assert "group:sso-admins has the role through this server's configuration file" in result.err
    assert ssoctl("role", "add", "root", "user:a").code == 2
    assert fake.request_lines() == ["GET /v1/roles", "GET /v1/roles"]


def test_set_reports_if_ssod_refuses_to_lock_out_the_caller(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["PUT /v1/roles/sso_administrator"] = problem(409, "would-lock-out")
    result = ssoctl("role", "set", "sso_administrator", "user:bob")
    assert (result.code, result.out) == (1, "")
    assert "detail of would-lock-out" in result.err


def test_sso_disable_requires_yes(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers |= {
        "GET /v1/sso": {"enabled": True, "disabled_at": None},
        "PUT /v1/sso": {"enabled": False, "disabled_at": "2026-01-02T03:04:05Z"},
    }
    assert ssoctl("sso", "show").out == "SSO is enabled\n"
    assert ssoctl("sso", "disable").code == 2
    result = ssoctl("sso", "disable", "--yes")
    assert (result.code, result.out) == (0, "SSO is DISABLED everywhere since 2026-01-02T03:04:05Z\n")
    assert ssoctl("sso", "enable").code == 0
    assert [request.body for request in fake.requests if request.method == "PUT"] == [{"enabled": False}, {"enabled": True}]
