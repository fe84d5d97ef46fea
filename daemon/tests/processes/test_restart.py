"""With a store for sockets like that of systemd, local callers wait while ssod restarts."""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

import pytest
from servers import Fleet, Server
from waiting import LIMIT

# Moves the inherited descriptors to 3 and above, and runs the program, as systemd does.
LAUNCHER = """
import fcntl, os, sys
for number, copy in enumerate([fcntl.fcntl(int(each), fcntl.F_DUPFD_CLOEXEC, 500) for each in sys.argv[1].split()], 3):
    os.dup2(copy, number)
os.execve(sys.executable, [sys.executable, *sys.argv[2:]], os.environ | {"LISTEN_PID": str(os.getpid())})
"""
CONFIG = "/v1/applications/app/config/db"


class FakeSystemd:
    def __init__(self, server: Server) -> None:
        self.server = server
        self.stored: dict[str, socket.socket] = {}
        self.notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.notify.bind("")
        server.environment["NOTIFY_SOCKET"] = "@" + self.notify.getsockname()[1:].decode()

    def read_messages(self) -> None:
        self.notify.setblocking(False)
        with suppress(BlockingIOError):
            while True:
                message, descriptors, _, _ = socket.recv_fds(self.notify, 4096, 1)
                fields = dict(line.split("=", 1) for line in message.decode().splitlines())
                if "FDSTORE" in fields:
                    self.stored[fields["FDNAME"]] = socket.socket(fileno=descriptors[0])
                elif "FDSTOREREMOVE" in fields:
                    self.stored.pop(fields["FDNAME"]).close()

    def stop(self, number: int = signal.SIGTERM) -> None:
        assert self.server.process is not None
        self.server.send(number)
        self.server.process.wait(LIMIT)
        self.read_messages()

    def start(self) -> subprocess.Popen[bytes]:
        server, numbers = self.server, [each.fileno() for each in self.stored.values()]
        command = [sys.executable, "-c", LAUNCHER, " ".join(map(str, numbers)), *server.program, "--config", str(server.config)]
        environment = server.environment | {"LISTEN_FDS": str(len(numbers)), "LISTEN_FDNAMES": ":".join(self.stored)}
        with server.log.open("ab") as log:
            server.process = subprocess.Popen(command, stderr=log, env=os.environ | environment, pass_fds=numbers)
        return server.process


@pytest.fixture
def systemd(fleet: Callable[..., Fleet]) -> Iterator[FakeSystemd]:
    """Runs a plain server, which has no keyring at its start."""
    managers = {}
    fleet("m1", "s1", prepare=lambda server: managers.update({server.name: FakeSystemd(server)}))
    yield managers["s1"]
    for manager in managers.values():
        for each in (manager.notify, *manager.stored.values()):
            each.close()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_caller_waits_until_the_next_process_has_the_keyring(systemd: FakeSystemd, number: int) -> None:
    server = systemd.server
    server.ok("PUT", CONFIG, {"properties": {"password": "kept"}})
    systemd.stop(number)
    waiting, gone = server.connection(), server.connection()
    gone.request("DELETE", CONFIG)
    gone.close()  # a caller that has given up may since have done something else
    waiting.request("GET", f"{CONFIG}?reveal=true")
    systemd.start()
    assert json.load(waiting.getresponse())["properties"] == {"password": "kept"}
    waiting.close()
    assert server.ok("GET", CONFIG)["version"] == 1


def test_caller_gets_an_error_if_the_next_process_fails(systemd: FakeSystemd) -> None:
    systemd.stop()
    systemd.server.config.write_text("nonsense")
    with socket.socket(socket.AF_UNIX) as unit:
        unit.settimeout(LIMIT)
        unit.connect(systemd.server.credentials_socket)
        assert systemd.start().wait(LIMIT) == 2
        systemd.read_messages()
        with pytest.raises(ConnectionResetError):  # the normal end of a connection would be an empty credential
            unit.recv(1)
    assert systemd.stored == {}


def test_socket_whose_file_is_gone_is_replaced(systemd: FakeSystemd) -> None:
    systemd.stop()
    before = set(systemd.stored)
    Path(systemd.server.socket).unlink()
    systemd.start()
    systemd.server.wait_until_it_answers()
    systemd.read_messages()
    assert (len(systemd.stored), len(before & set(systemd.stored))) == (2, 1)


def test_caller_of_a_standby_does_not_wait_for_a_dead_master(fleet: Callable[..., Fleet]) -> None:
    managers = {}
    m1, m2 = fleet("m1", "m2", prepare=lambda server: managers.update({server.name: FakeSystemd(server)})).servers
    ciphertext = m2.encrypt(b"value")
    for name in ("m2", "m1"):
        managers[name].stop()
    with socket.create_server(("127.0.0.1", m1.port)):  # it never answers
        managers["m2"].start()
        assert m2.decrypt(ciphertext) == b"value"
        assert "no answer from m1" not in m2.log.read_text()
    for manager in managers.values():
        for each in (manager.notify, *manager.stored.values()):
            each.close()
