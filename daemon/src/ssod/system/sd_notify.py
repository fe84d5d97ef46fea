"""Tells systemd the state of this service: ready, reloading, alive or stopping, and one sentence of status."""

import os
import socket
import time


class SystemdNotifier:
    """Does nothing if systemd did not start this process. If a message cannot be sent, this raises no error."""

    def __init__(self) -> None:
        path = os.environ.pop("NOTIFY_SOCKET", None)
        self._address = "\0" + path[1:] if path and path.startswith("@") else path
        microseconds = os.environ.pop("WATCHDOG_USEC", None)
        self.watchdog_seconds = int(microseconds) / 1_000_000 if microseconds else None
        # The last message about ssod's state, if it could not be sent. `ping_watchdog` sends it again, because without it, systemd
        # could wait for ever for the end of a reload.
        self._unsent: str | None = None

    def _send(self, message: str) -> bool:
        if self._address is None:
            return True
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC | socket.SOCK_NONBLOCK) as notify:
                notify.connect(self._address)
                notify.send(message.encode())
        except OSError:
            return False
        return True

    def _send_state(self, message: str) -> None:
        self._unsent = None if self._send(message) else message

    def report_ready(self, status: str) -> None:
        self._send_state(f"READY=1\nSTATUS={status}")

    def report_reloading(self) -> None:
        self._send_state(f"RELOADING=1\nMONOTONIC_USEC={time.clock_gettime_ns(time.CLOCK_MONOTONIC) // 1000}")

    def report_status(self, status: str) -> bool:
        return self._send(f"STATUS={status}")

    def ping_watchdog(self) -> None:
        """Report that ssod is alive. Also repeat a message that could not be sent before."""
        if self._unsent is not None:
            self._send_state(self._unsent)
        self._send("WATCHDOG=1")

    def report_stopping(self) -> None:
        self._send("STOPPING=1")
