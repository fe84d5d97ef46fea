"""Remembers all open connections to the database and when they were made. So ssod can close the connections to a lost database,
even while threads wait for an answer.
"""

from __future__ import annotations

import os
import socket
import threading
import time
import weakref
from typing import Any


class Connections:
    """The connections of this process. Several threads use this object at the same time."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        # Use weak references, because nothing tells this object when a connection is closed. Do not use a WeakValueDictionary: it
        # could change while another thread iterates over it.
        self._made: dict[int, tuple[weakref.ref[Any], float]] = {}
        self._server: str | None = None

    def note(self, connection: Any, server: str) -> None:
        """Record a new connection. `server` is the time when the database server started. If this time has changed, the database
        has restarted or moved to another host. Then close all earlier connections, because the old host may never answer.
        """
        made = (weakref.ref(connection), time.monotonic())
        with self._lock:
            before, self._server = self._server, server
        if before not in (None, server):
            self.cut(made[1])
        with self._lock:
            for number in [number for number, (known, _) in self._made.items() if known() is None]:
                del self._made[number]
            self._made[id(connection)] = made

    def made(self, connection: Any) -> float:
        """When the connection was made (monotonic seconds). 0 if the connection is unknown."""
        with self._lock:
            known, moment = self._made.get(id(connection), (None, 0.0))
        return moment if known is not None and known() is connection else 0.0

    def cut(self, before: float) -> None:
        with self._lock:
            made = list(self._made.values())
        for known, moment in made:  # without the lock, because this may take a moment
            connection = known()
            if connection is None or moment >= before:
                continue
            try:
                with socket.socket(fileno=os.dup(connection.fileno())) as line:
                    line.shutdown(socket.SHUT_RDWR)
            except Exception:  # noqa: S112  it is already closed, for which the driver has many exceptions
                continue
