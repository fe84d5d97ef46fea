"""The commands that the cluster waits for: `ssoctl master fitness` prints four lines, and taking or leaving the master's role
prints one. They must be fast.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import threading
from pathlib import Path

import forked
import pytest
from fake_ssod import FakeSsod, Reply, Request, ok, problem
from ssoctl_harness import Ssoctl
from waiting import LIMIT, press_ctrl_c

from ssod.cli.fast.fastpath import DEFAULT_SOCKET, FAST_COMMANDS, FastCommand, match_fast_command

pytestmark = pytest.mark.medium

FIT = {"mastership": "passive", "mandate": False, "score": 100, "reason": ""}
ACTIVATED = {"changed": True, "epoch": 3, "master": "m2", "servers": []}
DEACTIVATED = {"changed": True, "epoch": 3, "recorded": True}
UNFIT = {"mastership": "unconfirmed", "mandate": True, "score": 0, "reason": "its certificate\nexpired; \x1b[31mno keyring"}


def test_fitness_prints_one_value_per_line(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master/fitness"] = FIT
    result = ssoctl("master", "fitness")
    assert (result.code, result.out, result.err) == (0, "mastership=passive\nmandate=no\nscore=100\nreason=\n", "")


def test_fitness_prints_the_reason_on_one_line(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """The exit code does not depend on the score."""
    fake.answers["GET /v1/master/fitness"] = UNFIT
    result = ssoctl("master", "fitness")
    assert result.code == 0
    lines = ["mastership=unconfirmed", "mandate=yes", "score=0", "reason=its certificate expired;  [31mno keyring"]
    assert result.out.splitlines() == lines


def test_fitness_prints_the_answer_of_ssod_as_json(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master/fitness"] = FIT
    assert json.loads(ssoctl("master", "fitness", "--json").out) == FIT


@pytest.mark.parametrize("words", FAST_COMMANDS, ids=" ".join)
def test_cluster_commands_load_no_slow_modules(fake: FakeSsod, ssoctl: Ssoctl, words: tuple[str, ...]) -> None:
    """The cluster checks every member every few seconds. While it moves the master, nothing can be encrypted."""
    fake.answers |= {
        "GET /v1/master/fitness": FIT,
        "POST /v1/master/activate": ACTIVATED,
        "POST /v1/master/deactivate": DEACTIVATED,
    }
    command = [sys.executable, "-X", "importtime", *ssoctl.command(*words)[1:]]
    result = subprocess.run(command, env=ssoctl.environment, capture_output=True, text=True, check=True)
    assert result.stdout
    loaded = {line.rpartition("|")[2].strip().partition(".")[0] for line in result.stderr.splitlines()}
    assert "json" in loaded
    assert not loaded & {"typer", "rich", "msgspec", "http", "asyncio", "cryptography", "click"}


@pytest.mark.parametrize("answer", [Reply(200, b"no json"), Reply(200, b"{}"), Reply(200, b"[]")])
def test_fitness_exits_with_code_6_for_an_unexpected_answer(fake: FakeSsod, ssoctl: Ssoctl, answer: Reply) -> None:
    fake.answers["GET /v1/master/fitness"] = answer
    result = ssoctl("master", "fitness")
    assert (result.code, result.out) == (6, "")
    assert str(ssoctl.socket) in result.err


def test_fitness_exits_with_code_2_if_ssod_does_not_support_it(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["GET /v1/master/fitness"] = problem(404, "no-such-path")
    assert ssoctl("master", "fitness").code == 2


def test_fitness_exits_with_code_6_if_ssod_is_not_running(ssoctl: Ssoctl, tmp_path: Path) -> None:
    command = [sys.executable, "-m", "ssod.cli", "--socket", str(tmp_path / "absent"), "master", "fitness"]
    result = subprocess.run(command, env=ssoctl.environment, capture_output=True, text=True, check=False)
    assert result.returncode == 6
    assert "systemctl status ssod" in result.stderr


@pytest.mark.parametrize(
    ("arguments", "found"),
    [
        (["master", "fitness"], (DEFAULT_SOCKET, FAST_COMMANDS["master", "fitness"])),
        (["--socket", "/s", "master", "fitness", "--json"], ("/s", FAST_COMMANDS["master", "fitness", "--json"])),
        (["--socket=/s", "master", "activate", "--brief"], ("/s", FAST_COMMANDS["master", "activate", "--brief"])),
        (["master", "fitness", "--help"], None),
        (["master", "activate"], None),
        (["master", "deactivate", "--brief"], None),
        (["master", "status"], None),
        (["--socket"], None),
        ([], None),
    ],
)
def test_only_cluster_commands_take_the_fast_path(
    monkeypatch: pytest.MonkeyPatch, arguments: list[str], found: tuple[str, FastCommand] | None
) -> None:
    monkeypatch.delenv("SSOD_SOCKET", raising=False)
    assert match_fast_command(arguments) == found


def test_cluster_commands_use_the_socket_from_the_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SSOD_SOCKET", "/elsewhere")
    assert match_fast_command(["master", "fitness"]) == ("/elsewhere", FAST_COMMANDS["master", "fitness"])


BRIEF_COMMANDS = [words for words in FAST_COMMANDS if "--brief" in words]


def test_brief_commands_print_the_same_as_full_commands(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers |= {"POST /v1/master/activate": ACTIVATED, "POST /v1/master/deactivate": DEACTIVATED}
    for words in BRIEF_COMMANDS:
        whole = [word for word in words if word != "--brief"]
        assert run_in_subprocess(ssoctl, *words) == run_in_subprocess(ssoctl, *whole)


def test_brief_deactivate_warns_if_the_database_did_not_record_it(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    fake.answers["POST /v1/master/deactivate"] = DEACTIVATED | {"recorded": False}
    code, out, err = run_in_subprocess(ssoctl, "master", "deactivate", "--yes", "--brief")
    assert (code, out) == (0, "this server has left the role of master, epoch 3\n")
    assert "may have to wait for 6 s" in err


@pytest.mark.parametrize("words", BRIEF_COMMANDS, ids=" ".join)
def test_brief_commands_explain_a_refusal_like_full_commands(fake: FakeSsod, ssoctl: Ssoctl, words: tuple[str, ...]) -> None:
    """They send the request only once."""
    fake.answers[f"POST /v1/master/{words[1]}"] = problem(409, "activation-refused", conditions=["no backup"])
    code, out, err = run_in_subprocess(ssoctl, *words)
    assert len(fake.requests) == 1
    assert (code, out) == (1, "") and "  - no backup\n" in err and "  next: next after activation-refused\n" in err
    assert (code, out, err) == run_in_subprocess(ssoctl, *(word for word in words if word != "--brief"))


@pytest.mark.parametrize("words", BRIEF_COMMANDS, ids=" ".join)
@pytest.mark.parametrize("answer", [Reply(200, b"no json"), Reply(200, b"{}")])
def test_brief_commands_report_an_unknown_result_after_an_invalid_answer(
    fake: FakeSsod, ssoctl: Ssoctl, words: tuple[str, ...], answer: Reply
) -> None:
    fake.answers[f"POST /v1/master/{words[1]}"] = answer
    code, out, err = run_in_subprocess(ssoctl, *words)
    assert (code, out) == (6, "") and "`ssoctl master status` shows whether the change was made" in err


def run_in_subprocess(ssoctl: Ssoctl, *words: str) -> tuple[int, str, str]:
    """Run the command in a separate process, like `ssoctl` itself. Returns exit code, output and errors."""
    result = forked.run(ssoctl.command(*words), env=ssoctl.environment)
    return result.returncode, result.stdout, result.stderr


def test_ctrl_c_while_fitness_waits_says_what_to_do(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    arrived, answer = threading.Event(), threading.Event()

    def fit(_: Request) -> Reply:
        arrived.set()
        answer.wait(LIMIT)
        return ok(FIT)

    fake.answers["GET /v1/master/fitness"] = fit
    command = ssoctl.command("master", "fitness")
    with subprocess.Popen(command, env=ssoctl.environment, stderr=subprocess.PIPE, text=True) as process:
        assert arrived.wait(LIMIT)
        press_ctrl_c(process.pid)
        _, err = process.communicate(timeout=LIMIT)
        answer.set()
    assert (process.returncode, err) == (130, "\nssoctl: interrupted\n  next: see `systemctl status ssod`\n")


def test_fitness_ends_quietly_if_its_output_is_closed(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """An example is `ssoctl status | head -1`. Output that Python still holds at the end must not cause an error message."""
    fake.answers["GET /v1/master/fitness"] = FIT
    read, write = os.pipe()
    os.close(read)
    buffered = ssoctl.environment | {"PYTHONUNBUFFERED": ""}
    with os.fdopen(write, "wb") as nobody:
        process = subprocess.run(
            ssoctl.command("master", "fitness"), env=buffered, stdout=nobody, stderr=subprocess.PIPE, check=False
        )
    assert (process.returncode, process.stderr) == (0, b"")
