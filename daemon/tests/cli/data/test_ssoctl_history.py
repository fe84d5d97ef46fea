"""The commands of the history with answers that a real ssod rarely gives: gaps, many pages, conflicts and interruptions."""

from __future__ import annotations

import json
import subprocess
import threading
from datetime import UTC, datetime

import pytest
from fake_ssod import FakeSsod, Reply, Request, ok, problem
from ssoctl_harness import Ssoctl, run_in_terminal
from ssoctl_samples import APPLICATION
from waiting import LIMIT, press_ctrl_c

from ssod.cli.common.durations import parse_past_time
from ssod.cli.common.errors import UsageError

NOW = datetime(2026, 11, 23, 12, tzinfo=UTC)
TIME = "2020-11-23T10:00:00.000001Z"
ROLLBACK = "POST /v1/applications/billing/rollback"
CHANGE = {
    "time": TIME,
    "application": "billing",
    "kind": "config",
    "name": "db",
    "action": "change",
    "version": 2,
    "restored": None,
    "caller": "user:[red]\x1b[2J\nx",
    "server": "m1",
    "fields": ["password"],
}
PAGE: dict[str, object] = {"changes": ["it is enabled\x1b[2J"], "problems": [], "entries": [], "next": None}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("30m", "2026-11-23T11:30:00+00:00"),
        ("2026-11-23", "2026-11-23T00:00:00+00:00"),
        ("2026-11-23 10:00", "2026-11-23T10:00:00+00:00"),
        ("2026-11-23T12:30+01:00", "2026-11-23T11:30:00+00:00"),
        (TIME, "2020-11-23T10:00:00.000001+00:00"),
        ("0005-01-01", "1970-01-01T00:00:00+00:00"),
    ],
)
def test_times_are_read_as_utc(text: str, expected: str) -> None:
    assert parse_past_time(text, NOW).isoformat() == expected


@pytest.mark.parametrize("text", ["", "3", "-5m", "yesterday", "9" * 20 + "d", "0001-01-01T00:00+01:00", "2026-11-23T12:01"])
def test_invalid_and_future_times_are_refused(text: str) -> None:
    with pytest.raises(UsageError):
        parse_past_time(text, NOW)


def test_history_shows_every_state_and_escapes_names(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    states = ["deleted", "missing", "unreadable", "destroyed", "expired", "of-a-newer-ssod"]
    versions = [
        {"version": 9 - n, "state": state, "written": None if n else CHANGE, "deleted": None, "destroyed": None}
        for n, state in enumerate(states)
    ]
    versions[0]["deleted"] = CHANGE | {"action": "delete", "fields": []}
    history = {"application": "billing", "name": "db", "limits": {"versions": 6, "days": 1}, "versions": versions}
    fake.answers["GET /v1/applications/billing/config/db/history"] = history
    out = ssoctl("config", "history", "billing", "db").out
    assert [line.split()[1] for line in out.splitlines() if line[:1].isdigit()] == states
    assert out.count("user:[red]\\x1b[2J\\nx") == 2
    assert "missing: the version was not kept" in out
    assert out.endswith("billing keeps the last 6 versions, and deleted entries for 1 day\n")


def test_changes_prints_each_page_before_it_asks_for_the_next(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    first = "GET /v1/changes?application=billing&since=2020-01-01T00%3A00%3A00.000000Z"
    fake.answers |= {first: {"changes": [CHANGE], "next": "7"}, f"{first}&after=7": problem(503, "database-unavailable")}
    result = ssoctl("changes", "billing", "--since", "2020-01-01")
    assert result.code == 5 and "user:[red]\\x1b[2J\\nx  m1" in result.out
    assert "since 2020-01-01T00:00:00.000000Z" in result.err
    fake.answers[f"{first}&after=7"] = {"changes": [CHANGE], "next": None}
    lines = ssoctl("changes", "billing", "--since", "2020-01-01", "--json").out.splitlines()
    assert list(map(json.loads, lines)) == [CHANGE, CHANGE]


@pytest.mark.parametrize(("answer", "code"), [("y\n", 0), ("\n", 1)])
def test_application_rollback_shows_its_plan_and_asks_at_a_terminal(fake: FakeSsod, ssoctl: Ssoctl, answer: str, code: int) -> None:
    fake.answers |= {f"{ROLLBACK}?dry_run=true": PAGE, ROLLBACK: PAGE}
    result, screen = run_in_terminal(ssoctl, ["application", "rollback", "billing", "--to", "30m"], [("Go on?", answer)])
    assert (result, ROLLBACK in fake.request_lines()) == (code, code == 0)
    assert screen.index("it is enabled\\x1b[2J") < screen.index("Go on?")
    assert len({request.body["to"] for request in fake.requests}) == 1


def test_failed_rollback_says_how_to_continue(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers[ROLLBACK] = lambda request: problem(503, "master-lost") if request.body["after"] else ok(PAGE | {"next": "a"})
    result = ssoctl("application", "rollback", "billing", "--to", TIME)
    assert result.code == 5 and f"to continue, run: ssoctl application rollback billing --to {TIME}\n" in result.err


def test_interrupted_rollback_says_how_to_continue_with_the_absolute_time(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    waiting, ended = threading.Event(), threading.Event()

    def answer(_request: Request) -> Reply:
        if len(fake.requests) == 3:
            waiting.set()
            ended.wait(LIMIT)
        return ok(PAGE | {"next": "a"})

    fake.answers[ROLLBACK] = answer
    command = ssoctl.command("application", "rollback", "billing", "--to", "30m", "--yes")
    with subprocess.Popen(command, env=ssoctl.environment, stderr=subprocess.PIPE, text=True) as process:
        assert waiting.wait(LIMIT)
        press_ctrl_c(process.pid)
        told = process.communicate(timeout=LIMIT)[1]
    ended.set()
    assert (process.returncode, told.count("- done: ")) == (130, 1)
    assert told.endswith(f"to continue, run: ssoctl application rollback billing --to {fake.requests[0].body['to']}\n")


def test_users_keeps_what_somebody_else_has_written_first(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    path = "/v1/applications/billing"

    def put(request: Request) -> Reply:
        fake.answers[f"GET {path}"] = APPLICATION | {"version": 8, "users": ["user:bob"]}
        is_current = request.body["if_version"] == 8
        return ok(APPLICATION | {"plan": {"changes": [], "destroys": []}}) if is_current else problem(409, "version-conflict")

    fake.answers |= {f"GET {path}": APPLICATION, f"PUT {path}": put}
    assert ssoctl("application", "users", "billing", "--add", "user:alice").code == 0
    assert fake.requests[-1].body["users"] == ["user:bob", "user:alice"]
