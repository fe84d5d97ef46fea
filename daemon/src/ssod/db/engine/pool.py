"""The pool of connections to PostgreSQL. A database allows few, so a server keeps more only while its writes need them."""

import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import Any

from sqlalchemy.pool import ConnectionPoolEntry, PoolProxiedConnection, QueuePool
from sqlalchemy.util.queue import Empty

from ssod.core.ha.state import MASTER_LEASE_SECONDS

IDLE_CONNECTIONS = 2
WRITING_CONNECTIONS = 5
# A connection for each thread.
MAX_CONNECTIONS = 10
# A server counts as writing for this long after a write (seconds).
WRITING_SECONDS = 1.0
# The error for a caller that has stopped waiting for a login ends with this text.
LOGIN_IS_RUNNING = "this server keeps waiting for it"


class _ConnectionIsFree(Exception):
    pass


_ASKED_POOL: ContextVar["ConnectionPool | None"] = ContextVar("asked_pool", default=None)
_USES_RESERVE = ContextVar("uses_reserve", default=False)


def leave_login_if_pool_has_connection() -> None:
    """Stop waiting for a login if another thread has returned its connection, so that the caller of the pool gets that one.

    Call this while waiting for a login.
    """
    pool = _ASKED_POOL.get()
    if pool is not None and pool.has_free_connection():
        raise _ConnectionIsFree


class ConnectionPool(QueuePool):
    """A QueuePool that closes spare connections, and reserves one for the master's lease.

    `pool_size` must be WRITING_CONNECTIONS.
    """

    _writes_until = float("-inf")
    _most_in_use = 0
    _is_disposed = False
    _reserves_until = _returned_at = float("-inf")

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._reserve: list[ConnectionPoolEntry] = []

    @contextmanager
    def using_reserve(self, *, keeps: bool) -> Iterator[None]:
        """Let the present thread use the reserved connection inside this context.

        The master keeps one connection for its lease, because writers may occupy all others, and a login may be slow. With `keeps`,
        the pool reserves one for the next MASTER_LEASE_SECONDS.
        """
        if keeps:
            self._reserves_until = time.monotonic() + MASTER_LEASE_SECONDS
        token = _USES_RESERVE.set(True)
        try:
            yield
        finally:
            _USES_RESERVE.reset(token)

    def has_free_connection(self) -> bool:
        return bool(self.checkedin() or (self._reserve and _USES_RESERVE.get()))

    def _do_get(self) -> ConnectionPoolEntry:
        if _USES_RESERVE.get():
            with suppress(IndexError):
                return self._reserve.pop()
        return super()._do_get()

    def _release_reserve(self) -> None:
        with suppress(IndexError):
            while True:
                super()._do_return_conn(self._reserve.pop())

    def connect(self) -> PoolProxiedConnection:
        token = _ASKED_POOL.set(self)
        try:
            while True:
                with suppress(_ConnectionIsFree):
                    return super().connect()
        finally:
            _ASKED_POOL.reset(token)

    def open_own_connection(self) -> tuple[Any, dict[Any, Any]]:
        """A new connection that the caller keeps, and its `info`. If logins are slow, others cannot spare one of the pool."""
        record = self._create_connection()
        return record.dbapi_connection, record.info

    def close_idle_connections(self, since: float) -> None:
        """Close the idle connections, unless one has come back after `since` (monotonic clock). Then the database still answers."""
        if self._returned_at < since:
            self._release_reserve()
            self._close_all_but(0)

    def dispose(self) -> None:
        self._is_disposed = True
        self._release_reserve()
        super().dispose()

    def note_write(self) -> None:
        self._writes_until = time.monotonic() + WRITING_SECONDS

    def close_spare_connections(self) -> None:
        """Close the idle connections that are no longer needed. Call this every WRITING_SECONDS. It does not block.

        While the server writes, it keeps as many as were in use at once since the last call, and otherwise IDLE_CONNECTIONS.
        """
        if time.monotonic() >= self._reserves_until:
            self._release_reserve()
        needed, self._most_in_use = self._most_in_use, 0
        self._close_all_but(max(IDLE_CONNECTIONS, needed if self._is_writing else 0))

    @property
    def _is_writing(self) -> bool:
        return time.monotonic() < self._writes_until

    def _close_all_but(self, count: int) -> None:
        while self.checkedin() > count:
            try:
                spare = self._pool.get(block=False)
            except Empty:  # other threads have just taken them
                return
            try:
                spare.close()
            finally:
                self._dec_overflow()

    def _do_return_conn(self, record: ConnectionPoolEntry) -> None:
        if record.dbapi_connection is None:  # it was lost. The next caller would wait for a login, although others may be idle
            self._dec_overflow()
            return
        self._returned_at = time.monotonic()
        if _USES_RESERVE.get() and not (self._reserve or self._is_disposed) and time.monotonic() < self._reserves_until:
            self._reserve.append(record)
            return
        self._most_in_use = max(self._most_in_use, self.checkedout() - len(self._reserve))
        super()._do_return_conn(record)
        if self._is_disposed:  # nobody takes a connection from this pool any more
            self._close_all_but(0)
        elif not self._is_writing:
            self._close_all_but(IDLE_CONNECTIONS)
