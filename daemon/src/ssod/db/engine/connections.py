"""Remembers all open connections to the database and when they were made. So ssod can close the connections to a lost database,
even while threads wait for an answer.
"""

import os
import socket
import threading
import time
import weakref
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

# The time limit for the first statements of a session (seconds). It is longer than the database's `statement_timeout`.
SETUP_TIMEOUT = 8.0


def shut_down(connection: Any) -> None:
    """Wake the thread that waits for an answer. If the connection is already closed, the driver raises one of many exceptions."""
    with suppress(Exception), socket.socket(fileno=os.dup(connection.fileno())) as duplicate:
        duplicate.shutdown(socket.SHUT_RDWR)


def start_setup_timer(connection: Any) -> threading.Timer:
    """Close the connection unless the timer is cancelled. The driver would wait forever for a frozen backend or a silent proxy."""
    timer = threading.Timer(SETUP_TIMEOUT, shut_down, [connection])
    timer.daemon = True
    timer.start()
    return timer


@contextmanager
def setup_time_limit(connection: Any) -> Iterator[None]:
    timer = start_setup_timer(connection)
    try:
        yield
    finally:
        timer.cancel()


class DbConnectionRegistry:
    """The connections of this process. Several threads use this object at the same time."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        # Use weak references, because nothing tells this object when a connection is closed. Do not use a WeakValueDictionary: it
        # could change while another thread iterates over it.
        self._connections: dict[int, tuple[weakref.ref[Any], float]] = {}
        self._server_started: str | None = None
        self._closed_before = 0.0

    def register(self, connection: Any, server: str) -> None:
        """Record a new connection. `server` is the time when the database server started. If this time has changed, the database
        has restarted or moved to another host. Then close all earlier connections, because the old host may never answer.
        """
        entry = (weakref.ref(connection), time.monotonic())
        with self._lock:
            before, self._server_started = self._server_started, server
        if before not in (None, server):
            self.close_older_than(entry[1])
        with self._lock:
            for number in [number for number, (reference, _unused) in self._connections.items() if reference() is None]:
                del self._connections[number]
            self._connections[id(connection)] = entry

    def opened_at(self, connection: Any) -> float:
        """When the connection was made (monotonic seconds). 0 if the connection is unknown."""
        with self._lock:
            reference, moment = self._connections.get(id(connection), (None, 0.0))
        return moment if reference is not None and reference() is connection else 0.0

    def has_closed(self, connection: Any) -> bool:
        """Whether `close_older_than` has closed it."""
        return 0 < self.opened_at(connection) < self._closed_before

    def close_older_than(self, before: float) -> None:
        with self._lock:
            self._closed_before = max(self._closed_before, min(before, time.monotonic()))
            entry = list(self._connections.values())
        for reference, moment in entry:  # without the lock, because this may take a moment
            connection = reference()
            if connection is not None and moment < before:
                shut_down(connection)
