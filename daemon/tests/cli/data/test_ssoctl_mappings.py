"""`ssoctl mapping`, `credentials` and `ticket`: credentials are read from files and prompts, and printed only on request."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest
from fake_ssod import FakeSsod, ok, problem
from ssoctl_harness import Ssoctl, run_in_terminal
from ssoctl_samples import APPLICATION, KEY, MAPPING

CANARY = "canary-77ab-secret"
BASE = "/v1/applications/billing"
PATH = f"{BASE}/mappings/user%3Aalice"
CHANGES = {"added": ["password"], "changed": [], "removed": [], "mapping": ["external_id"]}
PUT_RESPONSE = MAPPING | {"version": 4, "enabled": True, "changes": CHANGES}
OWN = f"{BASE}/mapping"
CREDENTIALS = {
    "application": "billing",
    "principal": "user:alice",
    "external_id": "A1",
    "credentials": {"password": CANARY, "pin": "0815"},
    "key_id": KEY,
    "cached_at": None,
}


@pytest.fixture
def mapping_ssod(fake: FakeSsod) -> FakeSsod:
    fake.answers |= {
        f"GET {BASE}/mappings?after=&limit=1000": {"mappings": [MAPPING], "next": None},
        f"GET {PATH}": MAPPING,
        f"PUT {PATH}": PUT_RESPONSE,
        f"PUT {PATH}?dry_run=true": PUT_RESPONSE,
        f"DELETE {PATH}": {"version": 3},
        f"DELETE {PATH}?dry_run=true": {"version": 3},
        f"GET {OWN}": MAPPING,
        f"PUT {OWN}": PUT_RESPONSE,
        f"PUT {OWN}?dry_run=true": PUT_RESPONSE,
        f"DELETE {OWN}": {"version": 3},
        f"GET {BASE}/credentials": CREDENTIALS,
        f"POST {BASE}/tickets": {"ticket": "hft1.abc", "expires_at": "2026-11-23T10:02:00Z"},
        f"POST {BASE}/tickets/redeem": CREDENTIALS,
    }
    return fake


def test_list_shows_accounts_and_who_disabled_them(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    out = ssoctl("mapping", "list", "billing").out
    assert "user:alice" in out and "A1" in out and "no: disabled by its user and by an administrator" in out
    assert json.loads(ssoctl("mapping", "list", "billing", "--json").out)["mappings"] == [MAPPING]


def test_list_shows_how_to_get_the_next_page(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    path = f"GET {BASE}/mappings?after=user%3Aa&limit=1&external_id=A+1"
    mapping_ssod.answers[path] = {"mappings": [MAPPING], "next": "user:alice"}
    result = ssoctl("mapping", "list", "billing", "--after", "user:a", "--limit", "1", "--external-id", "A 1")
    assert "--after user:alice" in result.err


def test_show_prints_one_mapping(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert KEY in ssoctl("mapping", "show", "billing", "user:alice").out
    assert json.loads(ssoctl("mapping", "show", "billing", "own", "--json").out) == MAPPING
    assert mapping_ssod.request_lines() == [f"GET {PATH}", f"GET {OWN}"]


def test_put_keeps_settings_that_are_not_given(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("mapping", "put", "billing", "user:alice", "--external-id", "A2")
    assert mapping_ssod.requests[-1].body == {"external_id": "A2", "position": 2, "if_version": 3}
    assert result.out == "billing/user:alice, version 4: enabled\n  credentials added: password\n  changed: external_id\n"


def test_put_reads_credentials_from_standard_input(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("mapping", "put", "billing", "user:alice", "--credentials", "-", stdin=b'{"password": "%s"}' % CANARY.encode())
    assert result.code == 0
    assert mapping_ssod.requests[-1].body["credentials"] == {"password": CANARY}
    assert CANARY not in result.out + result.err


@pytest.mark.parametrize(("answer", "code", "written"), [("y\n", 0, 1), ("\n", 1, 0)])
def test_put_asks_at_a_terminal_before_it_removes_credentials(
    mapping_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path, answer: str, code: int, written: int
) -> None:
    mapping_ssod.answers[f"PUT {PATH}?dry_run=true"] = PUT_RESPONSE | {"changes": CHANGES | {"removed": ["pin"]}}
    file = tmp_path / "c.json"
    file.write_text(json.dumps({"password": CANARY}))
    arguments = ["mapping", "put", "billing", "user:alice", "--credentials", file]
    exit_code, screen = run_in_terminal(ssoctl, arguments, [("[y/N]", answer)])
    assert (exit_code, mapping_ssod.request_lines().count(f"PUT {PATH}")) == (code, written)
    assert "remove pin from billing/user:alice" in screen


def test_put_creates_a_mapping_only_with_an_external_id(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    """Version 0 in the request means that the mapping must not exist yet."""
    mapping_ssod.answers[f"GET {PATH}"] = problem(404, "mapping-not-found")
    assert ssoctl("mapping", "put", "billing", "user:alice").code == 2
    assert ssoctl("mapping", "put", "billing", "user:alice", "--external-id", "A2", "--position", "1").code == 0
    assert mapping_ssod.requests[-1].body == {"external_id": "A2", "position": 1, "if_version": 0}


def test_put_supports_a_dry_run(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert "dry run" in ssoctl("mapping", "put", "billing", "user:alice", "--dry-run").out
    assert mapping_ssod.request_lines()[-1] == f"PUT {PATH}?dry_run=true"


def test_put_names_the_credentials_that_are_not_text(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    text = json.dumps({"password": [CANARY], "pin": 1}).encode()
    result = ssoctl("mapping", "put", "billing", "user:alice", "--credentials", "-", stdin=text)
    assert result.code == 2
    assert "password, pin" in result.err and CANARY not in result.err


def test_ask_removes_no_credential_for_an_empty_answer_without_a_question(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    mapping_ssod.answers[f"GET {BASE}"] = APPLICATION | {"fields": [{"name": "password"}, {"name": "pin"}]}
    mapping_ssod.answers[f"PUT {OWN}?dry_run=true"] = PUT_RESPONSE | {"changes": CHANGES | {"removed": ["pin"]}}
    answers = [("password (empty", "new\n"), ("pin (empty", "\n"), ("[y/N]", "\n")]
    exit_code, screen = run_in_terminal(ssoctl, ["mapping", "put", "billing", "own", "--ask"], answers)
    assert (exit_code, f"PUT {OWN}" in mapping_ssod.request_lines(), "remove pin from" in screen) == (1, False, True)


def test_ask_requires_a_terminal(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("mapping", "put", "billing", "own", "--ask")
    assert (result.code, "standard input is not a terminal" in result.err, mapping_ssod.requests) == (2, True, [])


def test_put_refuses_ask_together_with_credentials(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("mapping", "put", "billing", "own", "--ask", "--credentials", "-", stdin=b"{}")
    assert (result.code, "--ask and --credentials cannot" in result.err, mapping_ssod.requests) == (2, True, [])


def test_put_own_does_not_read_the_mapping_first(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    stdin = b'{"pin": "1"}'
    assert ssoctl("mapping", "put", "billing", "own", "--external-id", "A", "--credentials", "-", stdin=stdin).code == 0
    assert mapping_ssod.request_lines() == [f"PUT {OWN}?dry_run=true", f"PUT {OWN}"]
    assert mapping_ssod.requests[-1].body == {"external_id": "A", "credentials": {"pin": "1"}}
    assert ssoctl("mapping", "put", "billing", "own", "--position", "1").code == 2


def test_disable_and_enable_keep_the_other_settings(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert ssoctl("mapping", "disable", "billing", "user:alice").code == 0
    assert mapping_ssod.requests[-1].body == {
        "external_id": "A1",
        "position": 2,
        "disabled_by_administrator": True,
        "if_version": 3,
    }
    assert ssoctl("mapping", "enable", "billing", "user:alice").code == 0
    assert mapping_ssod.requests[-1].body["disabled_by_administrator"] is False
    assert ssoctl("mapping", "disable", "billing", "own").code == 0
    assert mapping_ssod.requests[-1].body == {"enabled": False}


def test_delete_requires_yes_except_for_a_dry_run(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert ssoctl("mapping", "delete", "billing", "user:alice").code == 2
    assert ssoctl("mapping", "delete", "billing", "user:alice", "--dry-run").out.startswith(
        "billing/user:alice, version 3, would be deleted: "
    )
    assert ssoctl("mapping", "delete", "billing", "user:alice", "--yes").code == 0
    assert ssoctl("mapping", "delete", "billing", "own", "--yes").code == 0
    assert [line for line in mapping_ssod.request_lines() if not line.startswith("GET")] == [
        f"DELETE {PATH}?dry_run=true",
        f"DELETE {PATH}",
        f"DELETE {OWN}",
    ]


def test_credentials_get_shows_the_callers_credentials(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    assert CANARY in ssoctl("credentials", "get", "billing").out
    assert ssoctl("credentials", "get", "billing", "--field", "pin").raw == b"0815"
    assert json.loads(ssoctl("credentials", "get", "billing", "--json").out) == CREDENTIALS
    missing = ssoctl("credentials", "get", "billing", "--field", "nothing")
    assert (missing.code, CANARY in missing.err) == (2, False)


def test_credentials_get_prints_a_value_as_utf_8_in_every_locale(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    """In LANG=de_DE, Python would write other bytes, and escape the euro sign. The password would be wrong."""
    mapping_ssod.answers[f"GET {BASE}/credentials"] = CREDENTIALS | {"credentials": {"pin": "ä€"}}
    environment = ssoctl.environment | {"PYTHONIOENCODING": "iso-8859-1"}
    command = ssoctl.command("credentials", "get", "billing", "--field", "pin")
    assert subprocess.run(command, env=environment, capture_output=True, check=True).stdout == "ä€".encode()


def test_credentials_get_warns_if_values_come_from_the_cache(mapping_ssod: FakeSsod, ssoctl: Ssoctl) -> None:
    mapping_ssod.answers[f"GET {BASE}/credentials"] = CREDENTIALS | {"cached_at": "2026-11-23T09:00:00Z"}
    assert "read at 2026-11-23T09:00:00Z" in ssoctl("credentials", "get", "billing").err


@pytest.mark.parametrize(
    ("status", "name", "code"), [(403, "mapping-disabled", 3), (404, "mapping-not-found", 4), (409, "no-credentials", 1)]
)
def test_credentials_get_has_an_exit_code_for_each_refusal(
    mapping_ssod: FakeSsod, ssoctl: Ssoctl, status: int, name: str, code: int
) -> None:
    mapping_ssod.answers[f"GET {BASE}/credentials"] = problem(status, name)
    assert ssoctl("credentials", "get", "billing").code == code


def test_a_ticket_is_issued_and_redeemed_through_pipes(mapping_ssod: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    assert ssoctl("ticket", "issue", "billing").out == "hft1.abc\n"
    result = ssoctl("ticket", "redeem", "billing", "--sender", "user:alice", "--field", "password", stdin=b"hft1.abc\n")
    assert (result.code, result.out) == (0, CANARY)
    assert mapping_ssod.requests[-1].body == {"ticket": "hft1.abc", "sender": "user:alice"}
    file = tmp_path / "ticket"
    file.write_text("hft1.abc")
    assert ssoctl("ticket", "redeem", "billing", "--file", file).code == 0
    assert mapping_ssod.requests[-1].body == {"ticket": "hft1.abc", "sender": None}


@pytest.mark.parametrize(("words", "code"), [(["disable"], 0), (["put", "--position", "1"], 0), (["put", "--if-version", "3"], 1)])
def test_only_a_version_from_the_user_makes_a_change_conflict(
    mapping_ssod: FakeSsod, ssoctl: Ssoctl, words: list[str], code: int
) -> None:
    replies = [problem(409, "version-conflict"), ok(mapping_ssod.answers[f"PUT {PATH}"])]
    mapping_ssod.answers[f"PUT {PATH}"] = lambda _request: replies.pop(0)
    assert ssoctl("mapping", *words, "billing", "user:alice").code == code
