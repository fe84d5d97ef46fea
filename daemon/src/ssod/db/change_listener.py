"""Receives the changes that other servers announce. PostgreSQL sends notifications. A SQLite file must be checked regularly.

`open_change_listener` and `poll` block, so call them in a thread. Call everything else in the event loop.
"""

from __future__ import annotations

import os
import select
import sqlite3
import threading
from contextlib import closing, suppress
from typing import TYPE_CHECKING, Any, Protocol, cast

from sqlalchemy.exc import SQLAlchemyError

from ssod.db.changes import (
    CHANGE_NOTIFY_CHANNEL,
    ORIGIN_NOTIFY_CHANNEL,
    TRANSACTION_NOTIFY_CHANNEL,
    Change,
    TransactionChanges,
    decode_changes,
    encode_change_origin,
    mark_change,
)
from ssod.db.database import Database
from ssod.db.engine import skip_connection_ping
from ssod.db.engine.connections import setup_time_limit
from ssod.db.engine.pool import ConnectionPool
from ssod.db.engine.pooler import IS_POOLED_INFO_KEY, SharedSession, require_notifications
from ssod.db.engine.search_path import PG_SCHEMA_INFO_KEY
from ssod.db.error_advice import describe_database_error
from ssod.errors import MSGSPEC_DECODE_ERRORS, DatabaseUnavailable

if TYPE_CHECKING:  # do not load PostgreSQL's driver if SQLite is used
    import psycopg

SQLITE_CHANGE_POLL_INTERVAL = 0.25
# PostgreSQL must answer each heartbeat before the next one (seconds).
LISTENER_HEARTBEAT_INTERVAL = 5.0
_LISTEN_SQL = f"LISTEN {CHANGE_NOTIFY_CHANNEL}; LISTEN {ORIGIN_NOTIFY_CHANNEL}; LISTEN {TRANSACTION_NOTIFY_CHANNEL}"
# A restore into the running database sends no notification, and closes no connection. But it gives the indexes new files, and
# pg_restore builds the indexes after all rows are in. So each heartbeat asks for these files. The query locks no table.
_INDEX_FILES_SQL = """
SELECT coalesce(sum(pg_relation_filenode(indexrelid)::bigint), 0)::text FROM pg_index WHERE indrelid = to_regclass('config')
"""


class ChangesMissed(Exception):
    """Some changes may have been missed. The message says why."""


class ChangeListener(Protocol):
    def descriptor(self) -> int | None:
        """A file descriptor that becomes readable when there are changes. None for SQLite: then call `poll` regularly, and
        `receive` after it.
        """

    def poll(self) -> None:
        """Check whether there are new changes. `receive` then returns them."""

    def receive(self) -> list[Change]:
        """Return the changes. Raises ChangesMissed."""

    def send_heartbeat(self) -> None:
        """Raises ChangesMissed if `receive` has not got the answer to the last one."""

    def on_local_commit(self, announced: TransactionChanges) -> list[Change]:
        """Call this after a transaction of this process. Returns the changes that `receive` will not return. Raises
        ChangesMissed.
        """

    def close(self) -> None: ...


def open_change_listener(database: Database) -> ChangeListener:
    """Begin to receive changes. After this function has returned, no change is missed. Raises DatabaseUnavailable."""
    try:
        with skip_connection_ping():  # a ping has no time limit
            return PostgresChangeListener(database) if database.dialect_name == "postgresql" else SqliteChangeListener(database)
    except (SQLAlchemyError, SharedSession, _driver_error_class(database), sqlite3.Error) as error:
        raise DatabaseUnavailable(f"cannot listen for changes in the SSO database: {describe_database_error(error)}") from None


def _driver_error_class(database: Database) -> type[Exception]:
    return cast("type[Exception]", database.engine.dialect.loaded_dbapi.Error)


class PostgresChangeListener:
    """Listens for PostgreSQL's notifications, on a connection that is used for nothing else."""

    def __init__(self, database: Database) -> None:
        assert isinstance(database.engine.pool, ConnectionPool)  # noqa: S101  every engine for PostgreSQL has it
        connection: psycopg.Connection[Any]
        connection, info = database.engine.pool.open_own_connection()
        self._schema: str = info[PG_SCHEMA_INFO_KEY]
        self._origin: str | None = None
        self._transaction = ""
        self._awaits_answer = False
        try:
            connection.autocommit = True
            with setup_time_limit(connection):
                if info[IS_POOLED_INFO_KEY]:
                    require_notifications(connection, database.engine)
                [(self._index_files,)] = connection.execute(_INDEX_FILES_SQL).fetchall()
                connection.execute(_LISTEN_SQL)
        except BaseException:
            connection.close()
            raise
        self._connection = connection
        self._error = _driver_error_class(database)
        # Use a copy of the descriptor. When the connection is lost, the driver closes the original, and another file could get its
        # number.
        self._descriptor = os.dup(connection.fileno())
        self._poller = select.poll()
        self._poller.register(self._descriptor, select.POLLIN)

    def descriptor(self) -> int:
        return self._descriptor

    def poll(self) -> None:
        """Nothing to do, because PostgreSQL sends notifications."""

    def receive(self) -> list[Change]:
        pgconn, payloads, transactions = self._connection.pgconn, [], []
        try:
            # Read everything now, including the end of a closed connection. uvloop reports a closed connection only once, and the
            # driver does not notice it in its first read.
            pgconn.consume_input()
            while self._poller.poll(0):
                pgconn.consume_input()
            while self._awaits_answer and not pgconn.is_busy():  # first, because libpq parses nothing behind an unread result
                result = pgconn.get_result()
                self._awaits_answer = result is not None
                if result is not None and result.ntuples and result.get_value(0, 0) != self._index_files.encode():
                    raise ChangesMissed("its tables were restored or rebuilt")
            while (notify := pgconn.notifies()) is not None:
                sent = notify.extra.decode()
                if notify.relname.decode() == ORIGIN_NOTIFY_CHANNEL:
                    self._origin = sent
                    continue
                if notify.relname.decode() == TRANSACTION_NOTIFY_CHANNEL:
                    self._transaction = sent.partition("\n")[0]
                    continue
                # A notification without an origin may be about this environment.
                if self._origin in (None, encode_change_origin(self._schema, sent)):
                    payloads.append(sent)
                    transactions.append(self._transaction)
                self._origin, self._transaction = None, ""
            changes = list(map(mark_change, decode_changes(payloads), transactions))
        except self._error as error:
            raise ChangesMissed(str(error).strip().partition("\n")[0]) from None
        except MSGSPEC_DECODE_ERRORS:
            raise ChangesMissed("the notification is unknown to this version") from None
        if self._connection.info.parameter_status("default_transaction_read_only") == "on":
            raise ChangesMissed("it is not the primary any more")  # another host is the primary now
        return changes

    def send_heartbeat(self) -> None:
        """TCP keepalive misses a frozen backend, and a proxy that forwards nothing. Repeating LISTEN changes nothing."""
        if self._awaits_answer:
            raise ChangesMissed("its connection does not answer")
        try:
            self._connection.pgconn.send_query(f"{_LISTEN_SQL}; {_INDEX_FILES_SQL}".encode())
        except self._error as error:
            raise ChangesMissed(str(error).strip().partition("\n")[0]) from None
        self._awaits_answer = True

    def on_local_commit(self, _unused: TransactionChanges) -> list[Change]:
        return []

    def close(self) -> None:
        os.close(self._descriptor)
        self._connection.close()


class SqliteChangeListener:
    """Checks the counter of announcements in a SQLite file. If the counter has changed without an announcement by this process,
    another process has changed the data.
    """

    def __init__(self, database: Database) -> None:
        assert database.engine.url.database is not None  # noqa: S101  the configuration gives a path
        # No time limit is needed, because in WAL mode, writers do not block readers.
        self._connection = sqlite3.connect(database.engine.url.database, timeout=0, isolation_level=None, check_same_thread=False)
        self._connection_lock = threading.Lock()  # closing the connection during a statement would crash the process
        self._counter = self._read_counter()
        self._last_poll = (self._counter, self._counter)

    def _read_counter(self) -> int:
        with self._connection_lock, closing(self._connection.execute("PRAGMA user_version")) as answer:
            return int(answer.fetchone()[0])

    def descriptor(self) -> None:
        return None

    def poll(self) -> None:
        known = self._counter
        with suppress(sqlite3.OperationalError):  # try again at the next check
            self._last_poll = known, self._read_counter()

    def receive(self) -> list[Change]:
        known, number = self._last_poll
        # If this process has written during the check, `_counter` is different. Then wait for the next check.
        if known == self._counter != number:
            self._counter = number
            raise ChangesMissed("another process has changed it")
        return []

    def send_heartbeat(self) -> None:
        """Nothing to do, because there is no server."""

    def on_local_commit(self, announced: TransactionChanges) -> list[Change]:
        if announced.counters is not None:
            before, after = announced.counters
            known, self._counter = self._counter, after
            if known not in (before, after):
                raise ChangesMissed("another process has changed it")
        return announced.changes

    def close(self) -> None:
        # A running poll may hang because of the disk, so wait for it in a thread.
        threading.Thread(target=self._close_after_poll, daemon=True).start()

    def _close_after_poll(self) -> None:
        with self._connection_lock:
            self._connection.close()
