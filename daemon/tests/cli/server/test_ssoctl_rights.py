"""`ssoctl rights`, and what the other commands say about signed rights."""

from __future__ import annotations

import json
import tracemalloc
from collections.abc import Callable
from typing import Any

import pytest
from fake_ssod import FakeSsod, Reply, Request, ok, problem
from ssoctl_harness import Ssoctl, run_in_terminal
from ssoctl_samples import server_document, status_document

from ssod.cli.server.row_report import RowReport
from ssod.schemas.rights import AdoptedRows, RejectedRow

pytestmark = pytest.mark.medium

Row = dict[str, Any]
ADOPT = "POST /v1/rights/adopt"
BILLING = {
    "table": "application",
    "name": "billing",
    "cause": "altered",
    "grants": ["user group:billing", "administrator user:ann"],
}
EVE = {"table": "role_member", "name": "sso_administrator/user:eve", "cause": "unsigned", "grants": []}
LISTED = "altered application billing\n  - user group:billing\n  - administrator user:ann\n"


def mappings(count: int, cause: str = "unsigned") -> list[Row]:
    return [{"table": "mapping", "name": f"bank/user:u{number}", "cause": cause, "grants": []} for number in range(count)]


def serve_pages(fake: FakeSsod, *pages: list[Row], before: Callable[[int], object] = lambda _number: None) -> list[Row]:
    """Each page has 100 rows, of which these fail. `before` gets the number of each request. Returns the rows that get signed."""
    signed: list[Row] = []

    def answer(request: Request) -> Reply:
        if isinstance(refusal := before(len(fake.requests)), Reply):
            return refusal
        index = int(request.body["after"] or 0)
        if not request.body.get("dry_run"):
            signed.extend(pages[index])
        return ok({"checked": 100, "rows": pages[index], "next": str(index + 1) if index + 1 < len(pages) else None})

    fake.answers[ADOPT] = answer
    return signed


def test_check_succeeds_if_all_rows_pass(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    serve_pages(fake, [], [])
    result = ssoctl("rights", "check")
    assert (result.code, result.out) == (0, "200 rows checked, 0 failing\n")
    assert json.loads(ssoctl("rights", "check", "--json").out) == {"rows": [], "checked": 200, "complete": True}


def test_check_lists_the_failing_rows_of_all_pages_and_signs_none(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    signed = serve_pages(fake, [BILLING], [], [EVE])
    result = ssoctl("rights", "check")
    assert result.out == f"{LISTED}unsigned role_member sso_administrator/user:eve\n300 rows checked, 2 failing\n"
    assert (result.code, signed) == (1, [])


def test_many_failing_mappings_hide_no_other_row(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    rows = [*mappings(2000), *mappings(1, "altered"), EVE]
    serve_pages(fake, rows[:1000], rows[1000:])
    assert ssoctl("rights", "check").out.splitlines()[20:] == [
        "altered mapping bank/user:u0",
        "unsigned role_member sso_administrator/user:eve",
        "and 1,980 more: unsigned mapping (--json lists all)",
        "200 rows checked, 2,002 failing",
    ]
    result = ssoctl("rights", "check", "--json")
    assert (result.code, json.loads(result.out)["rows"]) == (1, rows)


def test_report_does_not_keep_the_rows_that_it_only_counts() -> None:
    report = RowReport()
    tracemalloc.start()
    for page in range(100):
        rows = [RejectedRow(table="mapping", name=f"bank/user:{page}-{each}", cause="unsigned", grants=[]) for each in range(200)]
        report.add(AdoptedRows(checked=200, rows=rows, next="more"))
    used, _peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert report.total == 20_000
    assert used < 200_000


@pytest.mark.parametrize("command", ["check", "check --json", "adopt", "adopt --yes", "adopt --yes --json"])
def test_names_cannot_control_the_terminal_or_add_lines(fake: FakeSsod, ssoctl: Ssoctl, command: str) -> None:
    text = "x\x1b[2J\x9b\u202e\r\nFORGED"
    serve_pages(fake, [BILLING | {"name": text, "grants": [text]}])
    result = ssoctl("rights", *command.split())
    lines = (result.out + result.err).split("\n")
    assert result.out.count("FORGED") == 2
    assert all(line.isprintable() and not line.startswith("FORGED") for line in lines)


@pytest.mark.parametrize(("answer", "code", "expected"), [("y\n", 0, [BILLING, *mappings(30)]), ("n\n", 1, [])])
def test_adopt_shows_the_rows_and_asks(fake: FakeSsod, ssoctl: Ssoctl, answer: str, code: int, expected: list[Row]) -> None:
    signed = serve_pages(fake, [BILLING], [], mappings(30))
    exit_code, screen = run_in_terminal(ssoctl, ["rights", "adopt"], [("[y/N]", answer)])
    before, _question, after = screen.replace("\r", "").partition("This will sign 31 rows")
    assert LISTED in before
    assert (exit_code, signed) == (code, expected)
    assert (LISTED in after and "300 rows checked, 31 signed" in after) == bool(expected)


def test_adopt_signs_nothing_if_nobody_can_be_asked(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    signed = serve_pages(fake, [BILLING])
    result = ssoctl("rights", "adopt", "--json")
    assert (result.code, result.out, signed) == (2, "", [])
    assert LISTED in result.err


@pytest.mark.parametrize("late", [EVE, BILLING | {"grants": ["user user:eve"]}, *mappings(1)], ids=["added", "changed", "mapping"])
def test_adopt_does_not_sign_a_row_that_was_written_after_the_list(fake: FakeSsod, ssoctl: Ssoctl, late: Row) -> None:
    page: list[Row] = [BILLING]
    signed = serve_pages(fake, page, before=lambda number: number == 2 and page.append(late))  # type: ignore[func-returns-value]
    code, screen = run_in_terminal(ssoctl, ["rights", "adopt"], [("[y/N]", "y\n")])
    assert (code, signed) == (1, [])
    assert f"- {late['cause']} {late['table']} {late['name']}" in screen


@pytest.mark.parametrize("later_pages", [[], [mappings(1)]], ids=["last page", "earlier page"])
def test_adopt_stops_and_says_so_if_an_unseen_row_was_signed(fake: FakeSsod, ssoctl: Ssoctl, later_pages: list[list[Row]]) -> None:
    page: list[Row] = [BILLING]
    signing = 3 + len(later_pages)
    signed = serve_pages(fake, page, *later_pages, before=lambda number: number == signing and page.append(EVE))  # type: ignore[func-returns-value]
    code, screen = run_in_terminal(ssoctl, ["rights", "adopt"], [("[y/N]", "y\n")])
    assert (code, signed) == (1, [BILLING, EVE])
    assert "SIGNED rows that were not in the list\r\n  - unsigned role_member sso_administrator/user:eve" in screen


def test_adopt_prints_what_it_signed_before_an_error(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    serve_pages(fake, [BILLING], [EVE], before=lambda number: number % 2 or problem(503, "database-unavailable"))
    result = ssoctl("rights", "adopt", "--yes")
    assert (result.code, result.out) == (5, f"{LISTED}100 rows checked so far, 1 signed\n")
    assert json.loads(ssoctl("rights", "adopt", "--yes", "--json").out) == {"rows": [BILLING], "checked": 100, "complete": False}


@pytest.mark.parametrize(
    ("rights", "line", "health"),
    [
        ({}, "attached", "SSO OK"),
        ({"rejected": 2, "sentence": "2 rows fail"}, "ROWS REJECTED 2: see `ssoctl rights check`", "SSO CRITICAL - 2 rows fail"),
    ],
)
def test_status_and_health_report_the_check(fake: FakeSsod, ssoctl: Ssoctl, rights: Row, line: str, health: str) -> None:
    document = status_document(certificate={"days_left": 300})
    document["environment"]["backup_verified_at"] = "2026-11-23T10:00:00Z"
    document["rights"] = {"checked": True, "ever_checked": True, "rejected": 0, "sentence": None} | rights
    fake.answers["GET /v1/status"] = document
    assert line in " ".join(ssoctl("status").out.split())
    assert ssoctl("check-health").out.startswith(health)


@pytest.mark.parametrize(("answer", "warns"), [({"signed": True}, False), ({"signed": None}, True)])
def test_enrol_warns_if_the_server_could_not_sign(fake: FakeSsod, ssoctl: Ssoctl, answer: Row, warns: bool) -> None:
    fake.answers["PUT /v1/servers/s2"] = server_document("s2") | answer
    result = ssoctl("servers", "enrol", "s2", "s2.example:7443")
    assert (result.code, "run `ssoctl servers enrol` on the master" in result.err) == (0, warns)


def test_list_names_the_servers_whose_enrolment_is_not_signed(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    servers = [server_document(name) | {"signed": signed} for name, signed in (("m1", True), ("s1", False), ("s2", None))]
    fake.answers |= {"GET /v1/servers": {"servers": servers}, "GET /v1/status": status_document()}
    assert "the enrolment of s1 is not signed" in ssoctl("servers", "list").err
