"""In a terminal, `ssoctl` asks questions. After an interruption, it reports what was done. It starts without loading large parts of
the daemon.
"""

from __future__ import annotations

import os
import pty
import signal
import subprocess
import sys
import threading
from collections.abc import Sequence
from pathlib import Path

import pytest
from fake_ssod import FakeSsod, Reply, Request, ok
from ssoctl_harness import Ssoctl, master_document, status_document
from test_ssoctl_backup import ABOUT, BACKUP, CANARY, VERIFY, verify_backup
from test_ssoctl_master import ACTIVATED
from waiting import LIMIT

from ssod.cli.main import COMMANDS


def run_in_terminal(ssoctl: Ssoctl, arguments: Sequence[str | Path], answers: Sequence[tuple[str, str]]) -> tuple[int, str]:
    """Run `ssoctl` in its own terminal, and type each answer as soon as its question appears."""
    terminal, child_side = pty.openpty()
    # This must be the controlling terminal of the process, because passphrases are read from /dev/tty, and Ctrl-C comes from it.
    process = subprocess.Popen(
        ["setsid", "--ctty", *ssoctl.command(*arguments)],  # noqa: S607  the path of setsid differs between systems
        env=ssoctl.environment,
        stdin=child_side,
        stdout=child_side,
        stderr=child_side,
    )
    os.close(child_side)
    screen = ""
    waiting = list(answers)
    while True:
        try:
            data = os.read(terminal, 4096)
        except OSError:
            break
        if not data:
            break
        screen += data.decode()
        if waiting and waiting[0][0] in screen:
            os.write(terminal, waiting.pop(0)[1].encode())
    os.close(terminal)
    return process.wait(LIMIT), screen


@pytest.mark.parametrize(("answer", "code", "asked"), [("y\n", 0, 1), ("n\n", 1, 0), ("\n", 1, 0), ("\x04", 1, 0)])
def test_remove_asks_for_confirmation_and_accepts_only_yes(
    fake: FakeSsod, ssoctl: Ssoctl, answer: str, code: int, request_count: int
) -> None:
    fake.answers["DELETE /v1/servers/s2"] = {}
    exit_code, screen = run_in_terminal(ssoctl, ["servers", "remove", "s2"], [("[y/N]", answer)])
    assert (exit_code, len(fake.requests)) == (code, request_count)
    assert "This will remove server s2" in screen


def test_status_folds_no_name_on_a_narrow_terminal(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    """The terminal wraps a long line, and the name can still be copied."""
    fake.answers["GET /v1/status"] = status_document()
    exit_code, screen = run_in_terminal(ssoctl, ["status"], [])
    assert exit_code == 0
    assert all(whole in screen for whole in ("s1.example:7443", "2026-11-23T10:00:00Z", "last heard of"))


def test_backup_asks_twice_for_a_new_passphrase_and_hides_it(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    import base64

    fake.answers |= {
        "GET /v1/master": master_document(),
        "POST /v1/secret/backup": {"backup": base64.b64encode(BACKUP).decode(), "about": ABOUT},
        VERIFY: verify_backup,
    }
    answers_to_type = [("for this backup: ", CANARY + "\n"), ("again: ", CANARY + "\n")]
    exit_code, screen = run_in_terminal(ssoctl, ["secret", "backup", "--output", tmp_path / "b.age"], answers_to_type)
    assert exit_code == 0, screen
    assert CANARY not in screen
    assert fake.requests[1].body == {"passphrase": CANARY}


def test_backup_refuses_two_different_passphrases(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    answers_to_type = [("for this backup: ", CANARY + "\n"), ("again: ", "another\n")]
    exit_code, screen = run_in_terminal(ssoctl, ["secret", "backup", "--output", tmp_path / "b.age"], answers_to_type)
    assert exit_code == 2
    assert "differ" in screen
    assert fake.requests == []


def test_ctrl_c_at_a_question_reports_that_nothing_changed(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    exit_code, screen = run_in_terminal(ssoctl, ["servers", "remove", "s2"], [("[y/N]", "\x03")])
    assert exit_code == 130
    assert "interrupted" in screen and "nothing was changed" in screen
    assert fake.requests == []


def test_ctrl_c_during_a_change_reports_a_possible_change(fake: FakeSsod, ssoctl: Ssoctl) -> None:
    arrived, answer = threading.Event(), threading.Event()

    def activate(_: Request) -> Reply:
        arrived.set()
        answer.wait(LIMIT)
        return ok(ACTIVATED)

    fake.answers["POST /v1/master/activate"] = activate
    with subprocess.Popen(
        ssoctl.command("master", "activate"), env=ssoctl.environment, stderr=subprocess.PIPE, text=True
    ) as process:
        assert arrived.wait(LIMIT)
        process.send_signal(signal.SIGINT)
        _, err = process.communicate(timeout=LIMIT)
        answer.set()
    assert process.returncode == 130
    assert "perhaps done: this server was made the master; check with: ssoctl master status" in err
    assert "Traceback" not in err


def test_status_does_not_load_database_or_cryptography_modules(ssoctl: Ssoctl) -> None:
    probe = "import sys, ssod.cli.main as m; m.run(['--socket', '/absent', 'status']); print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", probe], env=ssoctl.environment, capture_output=True, text=True, check=True)
    loaded = {name.partition(".")[0] for name in result.stdout.split()}
    assert not loaded & {"sqlalchemy", "alembic", "cryptography", "psycopg", "uvicorn", "pyrage", "httpcore"}


def test_only_the_named_command_is_loaded(ssoctl: Ssoctl) -> None:
    probe = "import sys, ssod.cli.main as m; m.run(['--socket', '/absent', 'status']); print(*sys.modules)"
    result = subprocess.run([sys.executable, "-c", probe], env=ssoctl.environment, capture_output=True, text=True, check=True)
    commands = {f"ssod.cli.{module}" for module, _attribute in COMMANDS.values()}
    assert commands & set(result.stdout.split()) == {"ssod.cli.server.status"}
