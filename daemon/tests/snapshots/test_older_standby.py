"""A standby of release 0.2.0 cannot say whether it has removed old snapshots. That is no failure of the copy."""

from __future__ import annotations

import json
import socket

from ssod.config import TlsConfig
from ssod.errors import NoSuchPath
from ssod.snapshots.jobs import Standby
from ssod.snapshots.standby import StandbyClient


def test_standby_without_the_path_has_no_removal_error() -> None:
    problem = json.dumps({"type": NoSuchPath.problem, "title": "no such path", "status": 404, "detail": "no such path"})
    client = StandbyClient(Standby("m2", "m2:7443", TlsConfig("ca.pem", "server.pem", "server.key"), True, frozenset()))
    client.sock, standby = socket.socketpair()
    with client.sock, standby:
        standby.sendall(f"HTTP/1.1 404 Not Found\r\nContent-Length: {len(problem)}\r\n\r\n{problem}".encode())
        assert client.read_removal_error() is None
        assert standby.recv(1000).startswith(b"GET /v1/peer/snapshots/removal ")
