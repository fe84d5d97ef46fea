"""Speaks systemd's protocol for services (sd_notify(3)): the state, one sentence of status, and the store for sockets."""

import os
import socket
import time
from collections.abc import Sequence

# systemd passes stored file descriptors from this number on (sd_listen_fds(3)).
_FIRST_STORED_DESCRIPTOR = 3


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

    @property
    def is_connected(self) -> bool:
        return self._address is not None

    def _send(self, message: str, descriptors: Sequence[int] = ()) -> bool:
        if self._address is None:
            return True
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC | socket.SOCK_NONBLOCK) as notify:
                notify.connect(self._address)
                socket.send_fds(notify, [message.encode()], descriptors)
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

    def store_socket(self, name: str, listener: socket.socket) -> None:
        """systemd keeps a copy until the unit is stopped, and passes it to each new process of the unit."""
        self._send(f"FDSTORE=1\nFDNAME={name}", [listener.fileno()])

    def remove_socket(self, name: str) -> None:
        self._send(f"FDSTOREREMOVE=1\nFDNAME={name}")

    @staticmethod
    def take_stored_sockets() -> dict[str, socket.socket]:
        """The sockets that the previous process has stored, by name. No child process inherits them."""
        process, _unused, names = (os.environ.pop(variable, "") for variable in ("LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES"))
        if process != str(os.getpid()) or not names:
            return {}
        sockets = {name: socket.socket(fileno=number) for number, name in enumerate(names.split(":"), _FIRST_STORED_DESCRIPTOR)}
        for listener in sockets.values():
            listener.set_inheritable(False)
            listener.setblocking(False)
        return sockets
