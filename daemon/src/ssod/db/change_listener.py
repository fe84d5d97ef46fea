"""Receives the changes that other servers announce. PostgreSQL sends notifications. A SQLite file must be checked regularly.

`open_line` and `look` block, so call them in a thread. Call everything else in the event loop.
"""

from __future__ import annotations

import os
import select
import sqlite3
import threading
from contextlib import closing, suppress
from typing import TYPE_CHECKING, Any, Protocol, cast

from sqlalchemy.exc import SQLAlchemyError

from ssod.db.changes import CHANNEL, ORIGIN, Announced, Change, from_payloads, origin
from ssod.db.database import describe
from ssod.db.environment import Database
from ssod.db.search_path import SCHEMA
from ssod.errors import UNREADABLE, DatabaseUnavailable

if TYPE_CHECKING:  # do not load PostgreSQL's driver if SQLite is used
    import psycopg

LOOK_PAUSE = 0.25


class LineLost(Exception):
    """Some changes may have been missed. The message says why."""


class Line(Protocol):
    def descriptor(self) -> int | None:
        """A file descriptor that becomes readable when there are changes. None for SQLite: then call `look` regularly, and `hear`
        after it.
        """

    def look(self) -> None:
        """Check whether there are new changes. `hear` then returns them."""

    def hear(self) -> list[Change]:
        """Return the changes. Raises LineLost."""

    def own(self, announced: Announced) -> list[Change]:
        """Call this after a transaction of this process. Returns the changes that `hear` will not return. Raises LineLost."""

    def close(self) -> None: ...


def open_line(database: Database) -> Line:
    """Begin to receive changes. After this function has returned, no change is missed. Raises DatabaseUnavailable."""
    try:
        return PostgresLine(database) if database.kind == "postgresql" else SqliteLine(database)
    except (SQLAlchemyError, _driver_error(database), sqlite3.Error) as error:
        raise DatabaseUnavailable(f"the SSO database does not tell of changes: {describe(error)}") from None


def _driver_error(database: Database) -> type[Exception]:
    return cast("type[Exception]", database.engine.dialect.loaded_dbapi.Error)


class PostgresLine:
    """Listens for PostgreSQL's notifications, on a connection that is used for nothing else."""

    def __init__(self, database: Database) -> None:
        pooled = database.engine.raw_connection()
        connection: psycopg.Connection[Any] = cast("psycopg.Connection[Any]", pooled.dbapi_connection)
        self._schema: str = pooled.info[SCHEMA]
        self._origin: str | None = None
        pooled.detach()
        try:
            connection.autocommit = True
            connection.execute(f"LISTEN {CHANNEL}; LISTEN {ORIGIN}")
        except BaseException:
            connection.close()
            raise
        self._connection = connection
        self._error = _driver_error(database)
        # Use a copy of the descriptor. When the connection is lost, the driver closes the original, and another file could get its
        # number.
        self._descriptor = os.dup(connection.fileno())
        self._waiting = select.poll()
        self._waiting.register(self._descriptor, select.POLLIN)

    def descriptor(self) -> int:
        return self._descriptor

    def look(self) -> None:
        """Nothing to do, because PostgreSQL sends notifications."""

    def hear(self) -> list[Change]:
        wire, payloads = self._connection.pgconn, []
        try:
            # Read everything now, including the end of a closed connection. uvloop reports a closed connection only once, and the
            # driver does not notice it in its first read.
            wire.consume_input()
            while self._waiting.poll(0):
                wire.consume_input()
            while (notify := wire.notifies()) is not None:
                sent = notify.extra.decode()
                if notify.relname.decode() == ORIGIN:
                    self._origin = sent
                    continue
                # Version 0.1.0 sends no origin, so its changes may be those of this environment.
                if self._origin in (None, origin(self._schema, sent)):
                    payloads.append(sent)
                self._origin = None
            changes = from_payloads(payloads)
        except self._error as error:
            raise LineLost(str(error).strip().partition("\n")[0]) from None
        except UNREADABLE:
            raise LineLost("the notification is unknown to this version") from None
        if self._connection.info.parameter_status("default_transaction_read_only") == "on":
            raise LineLost("it is not the primary any more")  # another host is the primary now
        return changes

    def own(self, _: Announced) -> list[Change]:
        return []

    def close(self) -> None:
        os.close(self._descriptor)
        self._connection.close()


class SqliteLine:
    """Checks the counter of announcements in a SQLite file. If the counter has changed without an announcement by this process,
    another process has changed the data.
    """

    def __init__(self, database: Database) -> None:
        assert database.engine.url.database is not None  # noqa: S101  the configuration gives a path
        # No time limit is needed, because in WAL mode, writers do not block readers.
        self._connection = sqlite3.connect(database.engine.url.database, timeout=0, isolation_level=None, check_same_thread=False)
        self._number = self._ask()
        self._seen = (self._number, self._number)

    def _ask(self) -> int:
        with closing(self._connection.execute("PRAGMA user_version")) as answer:
            return int(answer.fetchone()[0])

    def descriptor(self) -> None:
        return None

    def look(self) -> None:
        known = self._number
        with suppress(sqlite3.OperationalError):  # try again at the next check
            self._seen = known, self._ask()

    def hear(self) -> list[Change]:
        known, number = self._seen
        # If this process has written during the check, `_number` is different. Then wait for the next check.
        if known == self._number != number:
            self._number = number
            raise LineLost("another process has changed it")
        return []

    def own(self, announced: Announced) -> list[Change]:
        if announced.numbers is not None:
            before, after = announced.numbers
            known, self._number = self._number, after
            if known not in (before, after):
                raise LineLost("another process has changed it")
        return announced.changes

    def close(self) -> None:
        # `close` waits for a running check, which may hang because of the disk. So close the connection in a thread.
        threading.Thread(target=self._connection.close, daemon=True).start()
