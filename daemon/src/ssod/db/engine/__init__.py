"""Connects to the SSO database. The time limits are short, so that requests get an error soon if the database is lost.

The playbooks import `ssod.db.engine.create_database_engine` from an installed ssod of any release, so keep this name.
"""

import math
import os
import sqlite3
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from sqlalchemy import URL, Dialect, Engine, create_engine, event
from sqlalchemy.engine.interfaces import DBAPIConnection
from sqlalchemy.exc import DisconnectionError
from sqlalchemy.pool import ConnectionPoolEntry

from ssod.config import POSTGRES_URL_PREFIXES, parse_postgres_url
from ssod.db.engine.connections import start_setup_timer
from ssod.db.engine.login import add_login_files, require_database_password
from ssod.db.engine.pool import MAX_CONNECTIONS, WRITING_CONNECTIONS, ConnectionPool
from ssod.db.engine.pooler import IS_POOLED_INFO_KEY, SharedSession, set_up_pooled_session
from ssod.db.engine.search_path import PG_SCHEMA_INFO_KEY, AmbiguousSchema, select_postgres_schema

# Time limits in the database itself (milliseconds). If an SSO server freezes or goes down during a transaction, the last one ends
# its locks. That must happen before other servers stop waiting for them, and before the master's lease runs out.
_SESSION_TIMEOUTS = {"statement_timeout": 5000, "lock_timeout": 4000, "idle_in_transaction_session_timeout": 3000}
# For a new or restored database that no server uses yet: no time limits, not even those that its administrators have set.
_NO_SESSION_TIMEOUTS = dict.fromkeys(_SESSION_TIMEOUTS, 0)
_SESSION_KEEPALIVES = {"tcp_keepalives_idle": 5, "tcp_keepalives_interval": 2, "tcp_keepalives_count": 2, "tcp_user_timeout": 6000}

# The driver's time limits for a database that does not answer (seconds; milliseconds for tcp_user_timeout).
_CONNECT_ARGS: dict[str, Any] = {
    "tcp_user_timeout": 2000,
    "keepalives_idle": 2,
    "keepalives_interval": 1,
    "keepalives_count": 2,
    "application_name": "ssod",
}

# Runs at the beginning of each session, because administrators may have set other options for the role or the database. It removes
# the time limit for idle sessions, because one session only listens for notifications. It removes the time limit for transactions
# (PostgreSQL 17), because a snapshot or a migration is one transaction. It also selects UTC and the format of times that the driver
# can read. Without warnings, a commit whose wait for a replica was cancelled would look like any other. Without a synchronous
# commit, a crash of PostgreSQL would lose confirmed writes; `local` does not begin to wait for a replica that may be absent.
#
# The option `holdfast.session` marks the session as used. If a new connection already has this mark, it comes from a connection
# pooler that shares sessions between its clients (db/engine/pooler.py).
_SESSION_SETUP_SQL = """
SELECT CASE WHEN current_setting('idle_session_timeout', true) IS NOT NULL THEN set_config('idle_session_timeout', '0', false) END,
  CASE WHEN current_setting('transaction_timeout', true) IS NOT NULL THEN set_config('transaction_timeout', '0', false) END,
  CASE WHEN current_setting('synchronous_commit') = 'off' THEN set_config('synchronous_commit', 'local', false) END,
  set_config('TimeZone', 'UTC', false), set_config('DateStyle', 'ISO', false), set_config('client_min_messages', 'warning', false),
  coalesce(current_setting('holdfast.session', true), '') <> '', set_config('holdfast.session', 'used', false),
  pg_backend_pid(), pg_postmaster_start_time()::text
"""
# The key in a connection's `info` for the start time of its database server. It identifies the server.
DB_START_TIME_INFO_KEY = "holdfast server"
_SETUP_TIMER_INFO_KEY = "holdfast set-up timer"


def _set_up_with_time_limit(engine: Engine, set_up: Callable[[Any, ConnectionPoolEntry], None]) -> None:
    """Run `set_up` for each new connection. The limit also covers SQLAlchemy's own statements, which come before it."""

    @event.listens_for(engine, "connect", insert=True)
    def _start(connection: Any, record: ConnectionPoolEntry) -> None:
        record.info[_SETUP_TIMER_INFO_KEY] = start_setup_timer(connection)

    @event.listens_for(engine, "connect")
    def _finish(connection: Any, record: ConnectionPoolEntry) -> None:
        try:
            set_up(connection, record)
        finally:
            record.info.pop(_SETUP_TIMER_INFO_KEY).cancel()


def _set_up_postgres_session(
    dialect: Dialect, options: str, timeouts: dict[str, int], restored: bool, connection: Any, record: ConnectionPoolEntry
) -> None:
    before, connection.autocommit = connection.autocommit, True
    *_unused, is_shared, _unused, process_id, record.info[DB_START_TIME_INFO_KEY] = connection.execute(
        _SESSION_SETUP_SQL
    ).fetchone()
    # A pooler gives its client an invented process id.
    record.info[IS_POOLED_INFO_KEY] = process_id != connection.info.backend_pid
    try:
        if is_shared:
            raise SharedSession
        if record.info[IS_POOLED_INFO_KEY]:
            set_up_pooled_session(connection, timeouts)
        record.info[PG_SCHEMA_INFO_KEY] = select_postgres_schema(connection, options, restored=restored)
    except SharedSession as error:
        connection.close()
        raise dialect.loaded_dbapi.OperationalError(str(error)) from None
    except AmbiguousSchema as error:
        connection.close()
        raise dialect.loaded_dbapi.ProgrammingError(str(error)) from None
    connection.autocommit = before


# With this execution option, a transaction in SQLite lets others write.
ONLY_READS_OPTION = "holdfast_only_reads"
# Wait up to SQLITE_BUSY_TIMEOUT seconds for other processes that write to a SQLite file. If SQLite does not wait itself, try again
# after SQLITE_RETRY_DELAY seconds.
SQLITE_BUSY_TIMEOUT = 5.0
SQLITE_RETRY_DELAY = 0.01


def _enable_wal(connection: Any) -> None:
    """Switch a SQLite file to WAL mode. If two processes do this at the same time, one of them gets the error that the file is
    locked. Then it must try again, because SQLite does not wait here.
    """
    started = time.monotonic()
    while True:
        try:
            connection.execute("PRAGMA journal_mode=WAL").close()
            return
        except sqlite3.OperationalError as error:
            if error.sqlite_errorcode != sqlite3.SQLITE_BUSY or time.monotonic() - started > SQLITE_BUSY_TIMEOUT:
                raise
        time.sleep(SQLITE_RETRY_DELAY)  # SQLite does not report when the lock is free


def _device_and_inode(path: str) -> tuple[int, int] | None:
    try:
        status = os.stat(path)
    except FileNotFoundError:
        return None
    return status.st_dev, status.st_ino


def _guard_against_replaced_sqlite(engine: Engine, path: str) -> None:
    """Stop using a SQLite file if somebody deletes or replaces it. Open connections would write to the deleted file, and these
    changes would be lost. New connections would mix the new file with the old log (FILE-wal).
    """
    opened: set[tuple[int, int]] = set()

    @event.listens_for(engine, "do_connect")
    def _refuse_another(dialect: Dialect, *_unused: object) -> None:
        if opened and _device_and_inode(path) not in opened:
            raise dialect.loaded_dbapi.OperationalError(
                f"{path} was deleted or replaced while in use: put it back, or restart ssod to use a new one"
            )

    @event.listens_for(engine, "connect")
    def _note(*_unused: object) -> None:
        file = _device_and_inode(path)
        if file is not None and not opened:
            opened.add(file)

    @event.listens_for(engine, "checkout")
    def _leave(connection: Any, *_unused: object) -> None:
        if opened and _device_and_inode(path) not in opened:
            connection.execute("PRAGMA wal_checkpoint(TRUNCATE)").close()  # the old log must not change the new file
            raise DisconnectionError


class _ConnectionPingState(threading.local):
    is_skipped = False


_ping_state = _ConnectionPingState()


@contextmanager
def skip_connection_ping() -> Iterator[None]:
    """In this context, the present thread uses connections without testing them first."""
    _ping_state.is_skipped = True
    try:
        yield
    finally:
        _ping_state.is_skipped = False


def _make_connection_ping_optional(dialect: Dialect) -> None:
    ping = dialect.do_ping

    def do_ping(connection: DBAPIConnection) -> bool:
        return _ping_state.is_skipped or ping(connection)

    dialect.do_ping = do_ping  # type: ignore[method-assign,assignment]


def _create_postgres_engine(url: str, password_file: str | None, login_wait: float, *, no_timeouts: bool, restored: bool) -> Engine:
    from ssod.db.engine.primary import PrimaryConnector, with_libpq_defaults  # do not load PostgreSQL's driver if SQLite is used

    parameters = with_libpq_defaults(parse_postgres_url(url))
    timeouts = _NO_SESSION_TIMEOUTS if no_timeouts else _SESSION_TIMEOUTS
    settings = timeouts if no_timeouts else timeouts | _SESSION_KEEPALIVES
    url_options = parameters.get("options", "")
    arguments = parameters | {
        "client_encoding": "utf8",  # otherwise, the database could choose another encoding
        "options": " ".join([url_options, *(f"-c {name}={value}" for name, value in settings.items())]),
    }
    engine = create_engine(
        URL.create("postgresql+psycopg", database=parameters.get("dbname")),
        poolclass=ConnectionPool,
        pool_size=WRITING_CONNECTIONS,
        max_overflow=MAX_CONNECTIONS - WRITING_CONNECTIONS,
        pool_use_lifo=True,  # the last connection has the plans of the last statements
        pool_timeout=5,
        pool_pre_ping=True,
        connect_args=arguments if no_timeouts else arguments | _CONNECT_ARGS,
        isolation_level="READ COMMITTED",  # the transactions of ssod need this, so do not use the database's default
    )
    event.listen(engine, "do_connect", partial(add_login_files, password_file))
    engine.dialect.connect = PrimaryConnector(is_copy=no_timeouts and restored, wait=login_wait).connect  # type: ignore[method-assign]
    set_up = partial(_set_up_postgres_session, engine.dialect, url_options, timeouts, restored)
    if no_timeouts:
        event.listen(engine, "connect", set_up)
    else:
        _set_up_with_time_limit(engine, set_up)
    # Let SQLAlchemy insert many rows with one statement.
    engine.dialect.use_insertmanyvalues_wo_returning = True
    _make_connection_ping_optional(engine.dialect)
    return engine


def create_database_engine(
    url: str, password_file: str | None = None, *, no_timeouts: bool = False, restored: bool = False, login_wait: float = math.inf
) -> Engine:
    """Return an SQLAlchemy engine for a URL of PostgreSQL or SQLite. The engine connects at its first use.

    With `no_timeouts`, statements have no time limit. Use this for a database that no server uses yet. With `restored`, the URL of
    a copy need not name its schema. With both, the copy may still be in recovery. Raises ConfigurationRefused if the password
    cannot be read now.

    A caller waits until a login succeeds or times out, but at most `login_wait` seconds. Then the login goes on in the background.
    """
    if password_file is not None:
        require_database_password(password_file)
    if url.startswith(POSTGRES_URL_PREFIXES):
        return _create_postgres_engine(url, password_file, login_wait, no_timeouts=no_timeouts, restored=restored)
    engine = create_engine(url, connect_args={"timeout": SQLITE_BUSY_TIMEOUT})
    _guard_against_replaced_sqlite(engine, engine.url.database or "")

    @event.listens_for(engine, "connect")
    def _prepare(connection: Any, _record: object) -> None:
        # Switch off the driver's own transactions, because they begin too late. `_begin` sends `BEGIN` instead.
        connection.isolation_level = None
        _enable_wal(connection)
        for pragma in ("synchronous=FULL", "foreign_keys=ON", "secure_delete=ON"):
            connection.execute(f"PRAGMA {pragma}")

    @event.listens_for(engine, "begin")
    def _begin(connection: Any) -> None:
        # Most transactions read first and then write. Take the write lock at the beginning. Otherwise, two of them could wait for
        # each other.
        connection.exec_driver_sql("BEGIN" if connection.get_execution_options().get(ONLY_READS_OPTION) else "BEGIN IMMEDIATE")

    return engine
