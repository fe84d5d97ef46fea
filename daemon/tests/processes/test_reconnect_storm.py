"""After a restart of the master, all servers connect at the same time."""

from __future__ import annotations

import contextlib
import signal
import socket
from collections.abc import Callable

from servers import Fleet
from waiting import LIMIT

# More than asyncio's default limit for waiting connections.
CONNECTIONS = 400


def test_busy_master_accepts_400_waiting_connections(fleet: Callable[..., Fleet]) -> None:
    """The kernel accepts every connection before ssod has time for it."""
    server = fleet("m1")["m1"]
    host, _, port = server.address.rpartition(":")
    server.send(signal.SIGSTOP)
    try:
        with contextlib.ExitStack() as stack:
            for _ in range(CONNECTIONS):
                stack.enter_context(socket.create_connection((host, int(port)), timeout=LIMIT))
    finally:
        server.send(signal.SIGCONT)
