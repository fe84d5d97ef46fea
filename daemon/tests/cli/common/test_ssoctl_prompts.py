"""In a terminal, `ssoctl` asks questions. After an interruption, it reports what was done."""

from __future__ import annotations

import subprocess
import threading
from pathlib import Path

import pytest
from fake_ssod import FakeSsod, Reply, Request, ok
from ssoctl_harness import Ssoctl, run_in_terminal
from ssoctl_samples import ABOUT, ACTIVATED, BACKUP, PASSPHRASE, VERIFY, master_document, status_document, verify_backup
from waiting import LIMIT, press_ctrl_c


@pytest.mark.parametrize(("answer", "code", "request_count"), [("y\n", 0, 1), ("n\n", 1, 0), ("\n", 1, 0), ("\x04", 1, 0)])
def test_remove_asks_for_confirmation_and_accepts_only_yes(
    fake: FakeSsod, ssoctl: Ssoctl, answer: str, code: int, request_count: int
) -> None:
    fake.answers["DELETE /v1/servers/s2"] = {}
    exit_code, screen = run_in_terminal(ssoctl, ["servers", "remove", "s2"], [("[y/N]", answer)])
    assert (exit_code, len(fake.requests)) == (code, request_count)
    assert "This will remove server s2" in screen


def test_status_does_not_wrap_names_on_a_narrow_terminal(fake: FakeSsod, ssoctl: Ssoctl) -> None:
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
    answers_to_type = [("for this backup: ", PASSPHRASE + "\n"), ("again: ", PASSPHRASE + "\n")]
    exit_code, screen = run_in_terminal(ssoctl, ["secret", "backup", "--output", tmp_path / "b.age"], answers_to_type)
    assert exit_code == 0, screen
    assert PASSPHRASE not in screen
    assert fake.requests[1].body == {"passphrase": PASSPHRASE}


def test_backup_refuses_two_different_passphrases(fake: FakeSsod, ssoctl: Ssoctl, tmp_path: Path) -> None:
    answers_to_type = [("for this backup: ", PASSPHRASE + "\n"), ("again: ", "another\n")]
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
        press_ctrl_c(process.pid)
        _, err = process.communicate(timeout=LIMIT)
        answer.set()
    assert process.returncode == 130
    assert "perhaps done: this server was made the master; check with: ssoctl master status" in err
    assert "Traceback" not in err
