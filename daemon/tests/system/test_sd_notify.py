"""systemd's socket may be missing or full for a while. Nothing fails, and systemd gets the current state afterwards."""

from __future__ import annotations

import socket
from collections.abc import Callable
from pathlib import Path

import pytest

from ssod.system.sd_notify import SystemdNotifier


@pytest.fixture
def systemd(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> tuple[SystemdNotifier, Callable[[], socket.socket]]:
    """The notifier, and a function that makes systemd listen."""
    path = tmp_path / "notify"
    monkeypatch.setenv("NOTIFY_SOCKET", str(path))

    def listen() -> socket.socket:
        path.unlink(missing_ok=True)
        listening = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        listening.bind(str(path))
        listening.setblocking(False)
        return listening

    return SystemdNotifier(), listen


def test_lost_state_is_sent_again_with_the_next_watchdog_message(
    systemd: tuple[SystemdNotifier, Callable[[], socket.socket]],
) -> None:
    """If a reload ends while systemd does not listen, systemd must still learn of its end."""
    notifier, listen = systemd
    notifier.report_reloading()
    notifier.report_ready("attached")
    notifier.ping_watchdog()
    assert not notifier.report_status("attached")
    with listen() as systemd_listens:
        notifier.ping_watchdog()
        assert systemd_listens.recv(4096) == b"READY=1\nSTATUS=attached"
        assert systemd_listens.recv(4096) == b"WATCHDOG=1"
        notifier.ping_watchdog()
        assert systemd_listens.recv(4096) == b"WATCHDOG=1"


def test_notifier_does_not_wait_for_a_full_queue(systemd: tuple[SystemdNotifier, Callable[[], socket.socket]]) -> None:
    """systemd is busy, and accepts no message for a while."""
    notifier, listen = systemd
    with listen():
        for _ in range(10_000):
            if not notifier.report_status("attached"):
                return
        raise AssertionError("the queue has no end")
