"""The pool of connections to PostgreSQL. A database allows few for each server, so a server keeps more only while it writes."""

import time

from sqlalchemy.pool import ConnectionPoolEntry, QueuePool
from sqlalchemy.util.queue import Empty

IDLE_CONNECTIONS = 2
WRITING_CONNECTIONS = 5
# A connection for each thread, so that the master can always confirm its mastership.
MAX_CONNECTIONS = 10
# A server counts as writing for this long after a write (seconds).
WRITING_SECONDS = 1.0


class ConnectionPool(QueuePool):
    """Its `pool_size` must be WRITING_CONNECTIONS."""

    _writes_until = float("-inf")

    def note_write(self) -> None:
        self._writes_until = time.monotonic() + WRITING_SECONDS

    def close_spare_connections(self) -> None:
        """Call this regularly. It does not block."""
        while self.checkedin() > IDLE_CONNECTIONS and time.monotonic() >= self._writes_until:
            try:
                spare = self._pool.get(block=False)
            except Empty:  # other threads have just taken them
                return
            try:
                spare.close()
            finally:
                self._dec_overflow()

    def _do_return_conn(self, record: ConnectionPoolEntry) -> None:
        super()._do_return_conn(record)
        self.close_spare_connections()
