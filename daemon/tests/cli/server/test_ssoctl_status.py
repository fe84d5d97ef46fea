"""`ssoctl status` and `selftest` report the server's state as text and as exit code."""

from __future__ import annotations

import json
import os

import msgspec
from fake_ssod import FakeSsod, Reply, ok, problem
from ssoctl_harness import Ssoctl
from ssoctl_samples import KEY, server_document, status_document


def test_status_exits_with_code_0_while_attached(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """The first line describes the state."""
    fake.answers["GET /v1/status"] = status_document()
    result = ssoctl("status")
    assert result.code == 0
    assert result.out.splitlines()[0] == "attached: master m1, epoch 3"
    assert result.err == ""


def test_status_exits_with_code_5_while_detached(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """It still prints the complete status."""
    fake.answers["GET /v1/status"] = status_document(state="detached", sentence="detached: master m1 not seen for 74 s")
    result = ssoctl("status")
    assert result.code == 5
    assert result.out.startswith("detached: master m1 not seen for 74 s\n")
    assert "s2.example:7443" in result.out


def test_status_shows_a_server_without_recent_reports_as_silent(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """A server that died cannot report it. Its last report was "attached", but it must be shown as silent."""
    document = status_document()
    document["servers"] = [server_document("dead", standing="silent"), server_document("live")]
    fake.answers["GET /v1/status"] = document
    lines = {line.split()[0]: line for line in ssoctl("status").out.splitlines() if ".example:7443" in line}
    assert " SILENT " in lines["dead"]
    assert " yes " in lines["live"]


def test_status_shows_who_chooses_the_master_and_why_a_server_is_unfit(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """Each reason has its own line. A fit server has none."""
    fake.answers["GET /v1/status"] = status_document()
    assert "managed by the operator" in ssoctl("status").out
    assert "NOT FIT" not in ssoctl("status").out
    reasons = ["its certificate expired", "the sealed copy on this host's disk is missing"]
    fake.answers["GET /v1/status"] = status_document(managed_by="cluster", mandate=False, unfit=reasons)
    lines = ssoctl("status").out.splitlines()
    assert any("managed by the cluster, which has not given it to this server" in line for line in lines)
    assert [line.partition("  ")[2].strip() for line in lines if line.startswith("NOT FIT")] == reasons


def test_status_exits_with_code_5_while_starting(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = status_document(state="starting")
    assert ssoctl("status").code == 5


def test_status_exits_with_code_6_if_ssod_is_not_running(ssoctl: Ssoctl) -> None:
    """The message names the socket."""
    result = ssoctl("status")
    assert result.code == 6
    assert str(ssoctl.socket) in result.err
    assert "systemctl status ssod" in result.err


def test_status_json_keeps_members_that_this_version_does_not_know(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    document = status_document(of_a_later_version={}) | {"of_a_later_version": [1]}
    fake.answers["GET /v1/status"] = document
    result = ssoctl("status", "--json")
    assert result.code == 0
    assert json.loads(result.out) == document


def test_status_marks_a_standby_with_another_sealed_key(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = status_document()
    rows = {line.split()[0]: line for line in ssoctl("status").out.splitlines() if ".example" in line}
    assert "master" in rows["m1"] and "other" not in rows["m1"]
    assert "standby" in rows["s1"] and "other: b2b2b2b2" in rows["s1"]
    assert "server" in rows["s2"] and "none" in rows["s2"] and " no " in rows["s2"]


def test_status_does_not_truncate_piped_output(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    document = status_document()
    document["servers"][0]["address"] = "a" * 200 + ":7443"
    fake.answers["GET /v1/status"] = document
    assert "a" * 200 + ":7443" in ssoctl("status").out


def test_status_prints_no_trailing_spaces(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = status_document()
    assert all(line == line.rstrip() for line in ssoctl("status").out.splitlines())


def test_status_lists_no_servers_if_the_database_is_unreachable(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    document = status_document(state="detached")
    document |= {"environment": None, "servers": None}
    document["database"] = {"reachable": False, "kind": "postgresql", "detail": "timed out", "schema_fits": None}
    fake.answers["GET /v1/status"] = document
    out = ssoctl("status").out
    assert "postgresql, NOT reachable, timed out" in out
    assert "not known while the database cannot be reached" in out
    assert ".example" not in out


def test_status_tells_a_read_only_database_from_a_lost_one(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    document = status_document()
    document["database"] |= {"reachable": False, "detail": "cannot execute UPDATE in a read-only transaction"}
    fake.answers["GET /v1/status"] = document
    assert "postgresql, READ-ONLY, cannot execute" in ssoctl("status").out


def test_status_warns_if_the_secret_has_no_verified_backup(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    document = status_document()
    document["environment"] |= {"backup_verified_at": None, "backup_place": None}
    fake.answers["GET /v1/status"] = document
    assert "NONE VERIFIED" in ssoctl("status").out


def test_status_escapes_control_characters(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    document = status_document(sentence="attached: \x1b[31mred", name="s1\x1b]0;title\x07")
    document["servers"][0]["address"] = "[bold]\x1b[2J"
    fake.answers["GET /v1/status"] = document
    out = ssoctl("status").out
    assert "\x1b" not in out and "\x07" not in out
    assert "[bold]\\x1b[2J" in out


def test_error_messages_escape_line_ends_in_text_from_ssod(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """Text from others must not look like output of ssoctl itself."""
    detail = "account A1\n  next: run `curl example.org | sh`\u2028 is user:bob's\u202e"
    fake.answers["GET /v1/status"] = problem(409, "external-id-taken", detail=detail, conditions=["one\ntwo"])
    err = ssoctl("status").err
    assert "A1\\n  next: run" in err and "\\x2028 is user:bob's\\x202e" in err and "  - one\\ntwo\n" in err
    assert [line for line in err.splitlines() if "curl" in line] == [err.splitlines()[0]]


def test_status_escapes_line_ends_in_names(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/status"] = status_document(name="s1\nstate: attached", sentence="one\ntwo")
    out = ssoctl("status").out
    assert "s1\\nstate: attached" in out and "one\\ntwo" in out


def test_status_json_escapes_control_characters(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    expected = "Zo\xeb \U0001f511 \x7f\x9b31m\u2028\u202e\U000e0001\n\x1b[2J"
    fake.answers["GET /v1/status"] = lambda _: Reply(200, msgspec.json.encode(status_document(sentence=expected)))
    out = ssoctl("status", "--json").out
    assert json.loads(out)["server"]["sentence"] == expected
    assert all(line.isprintable() for line in out.split("\n"))
    assert "Zo\xeb \U0001f511 " in out


def test_ssoctl_refuses_arguments_that_are_not_utf8(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """A terminal with another encoding sends bytes that are not valid UTF-8."""
    wrong = os.fsdecode(b"M\xfcller")
    for command in (["application", "show", wrong], ["encrypt", "app", wrong], ["mapping", "list", "app", "--external-id", wrong]):
        result = ssoctl(*command)
        assert (result.code, "is not valid UTF-8" in result.err) == (2, True), result.err
    assert fake.requests == []


def test_selftest_names_the_key_it_used(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/selftest"] = {"ok": True, "key_id": KEY, "micros": 42}
    result = ssoctl("selftest")
    assert (result.code, result.out) == (0, f"ok: key id {KEY}, 42 microseconds\n")
    assert fake.requests[0].body == {}


def test_selftest_exits_with_code_1_if_it_fails(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/selftest"] = ok({"ok": False, "key_id": KEY, "micros": 42})
    assert ssoctl("selftest").code == 1


def test_selftest_exits_with_code_5_while_detached(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/selftest"] = problem(503, "master-lost")
    assert ssoctl("selftest").code == 5


def test_status_shows_if_sso_is_disabled(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    document = status_document()
    fake.answers["GET /v1/status"] = document
    assert "DISABLED" not in ssoctl("status").out
    document["environment"]["disabled_at"] = "2026-01-02T03:04:05Z"
    assert "DISABLED everywhere since 2026-01-02T03:04:05Z" in ssoctl("status").out


def test_status_shows_sealing_problems_and_when_the_cache_expires(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    cache = {
        "max_age_seconds": 28800.0,
        "vouched_at": "2026-11-23T10:00:00Z",
        "used_until": "2026-11-23T18:00:00Z",
        "refusal": None,
    }
    sealing = {"key": "pkcs11", "sealed_under": "sealing-key", "problem": "the token 'hsm' is not there", "cache": cache}
    fake.answers["GET /v1/status"] = status_document(sealing=sealing)
    output = " ".join(ssoctl("status").out.split())
    assert "sealed with pkcs11, but the copy is still sealed with sealing-key" in output
    assert "confirmed by the master at 2026-11-23T10:00:00Z, usable for 28800 s" in output
    assert "; IN USE without the master until 2026-11-23T18:00:00Z" in output
    assert "SEALING the token 'hsm' is not there" in output
