"""Every kind of failure has its exit code and message, and none prints a traceback."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from fake_ssod import CloseConnection, FakeSsod, Reply, Request, problem
from ssoctl_harness import Ssoctl
from ssoctl_samples import master_document

from ssod.cli.common.exit_codes import EXIT_CODE_DESCRIPTIONS

DOCUMENTATION = Path(__file__).parents[4] / "docs" / "reference" / "ssoctl.md"


@pytest.mark.parametrize(
    ("status", "name", "code"),
    [
        (400, "malformed-request", 2),
        (403, "forbidden", 3),
        (403, "unknown-caller", 3),
        (404, "server-not-found", 4),
        (404, "no-such-path", 2),
        (405, "method-not-allowed", 2),
        (409, "stale-epoch", 1),
        (413, "body-too-large", 2),
        (422, "wrong-passphrase", 1),
        (500, "internal", 1),
        (503, "master-lost", 5),
    ],
)
def test_each_error_of_ssod_has_an_exit_code_and_a_message(
    fake: FakeSsod, ssoctl: Ssoctl, status: int, name: str, code: int
) -> None:
    fake.answers["GET /v1/servers"] = problem(status, name)
    result = ssoctl("servers", "list")
    assert result.code == code
    assert result.out == ""
    assert result.err == (f"ssoctl: title of {name}: detail of {name}\n  next: next after {name}\n  tracking id: 0123abcd\n")


def test_each_failed_condition_is_printed_on_its_own_line(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/master/activate"] = problem(409, "activation-refused", conditions=["one", "two"])
    result = ssoctl("master", "activate")
    assert result.code == 1
    assert "\n  - one\n  - two\n" in result.err


def test_an_error_with_only_a_title_is_printed(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master"] = Reply(503, b'{"title": "no", "detail": null, "next": null, "conditions": null}')
    result = ssoctl("master", "status")
    assert (result.code, result.err) == (5, "ssoctl: no\n")


@pytest.mark.parametrize(
    "reply",
    [Reply(200, b"<html>"), Reply(200, b'{"servers": 3}'), Reply(502, b"<html>"), Reply(302, b"{}")],
    ids=["not json", "another shape", "not a problem document", "a redirect"],
)
def test_ssoctl_exits_with_code_6_for_an_unexpected_answer(fake: FakeSsod, ssoctl: Ssoctl, reply: Reply) -> None:
    fake.answers["GET /v1/servers"] = reply
    result = ssoctl("servers", "list")
    assert result.code == 6
    assert "the same version" in result.err


def test_detail_is_omitted_if_it_repeats_the_title(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master"] = problem(422, "x", detail="title of x", next=None, tracking_id=None)
    assert ssoctl("master", "status").err == "ssoctl: title of x\n"


def test_too_large_input_is_reported_even_if_ssod_stops_reading(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    result = ssoctl("encrypt", "billing", "users/7", stdin=bytes(20_000_000))
    assert result.code == 2
    assert "body-too-large" in result.err


def test_lost_answer_to_a_read_reports_no_possible_change(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/servers"] = hang_up
    result = ssoctl("servers", "list")
    assert result.code == 6
    assert "perhaps" not in result.err


def test_lost_answer_to_a_change_reports_a_possible_change(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """The message names the command that shows the current state."""
    fake.answers["POST /v1/master/activate"] = hang_up
    result = ssoctl("master", "activate")
    assert result.code == 6
    assert "perhaps done: this server was made the master" in result.err
    assert "check with: ssoctl master status" in result.err


def test_ssoctl_exits_with_code_6_if_nothing_listens_on_the_socket(ssoctl: Ssoctl) -> None:
    ssoctl.socket.write_text("")
    assert ssoctl("status").code == 6


def test_ssoctl_exits_with_code_3_if_the_user_may_not_open_the_socket(ssoctl: Ssoctl) -> None:
    ssoctl.socket.touch(mode=0)
    child = os.fork()
    if child == 0:
        try:
            # root may open everything, so the child process changes to another user.
            if os.geteuid() == 0:
                os.setuid(65534)
            os._exit(ssoctl("status").code)
        finally:
            os._exit(99)  # after an exception, the child must not go on with the other tests
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 3


def test_ssoctl_refuses_a_socket_path_that_is_too_long(ssoctl: Ssoctl) -> None:
    assert ssoctl("--socket", "/" + "x" * 200, "status").code == 2


def test_ssoctl_uses_the_socket_from_the_environment(fake: FakeSsod, ssoctl: Ssoctl, monkeypatch: pytest.MonkeyPatch) -> None:
    from ssod.cli.main import run

    fake.answers["GET /v1/master"] = master_document()
    monkeypatch.setenv("SSOD_SOCKET", str(fake.socket))
    assert run(["master", "status"]) == 0


def test_ssoctl_refuses_an_unknown_command(ssoctl: Ssoctl) -> None:
    assert ssoctl("nonsense").code == 2


def test_help_and_documentation_list_every_exit_code(ssoctl: Ssoctl) -> None:
    help_lines = [line.strip() for line in ssoctl("--help").out.splitlines()]
    documentation = DOCUMENTATION.read_text(encoding="utf-8")
    for code, meaning in EXIT_CODE_DESCRIPTIONS.items():
        assert f"{code.value}  {meaning}" in help_lines
        assert f"| {code.value} | {meaning} |" in documentation


def hang_up(_: Request) -> Reply:
    raise CloseConnection
