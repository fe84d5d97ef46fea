"""Connects to the SSO database. The time limits are short, so that requests get an error soon if the database is lost."""

import os
import re
import socket
import sqlite3
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from sqlalchemy import URL, Dialect, Engine, create_engine, event, make_url
from sqlalchemy.engine.interfaces import DBAPIConnection
from sqlalchemy.exc import DisconnectionError
from sqlalchemy.pool import ConnectionPoolEntry

from ssod.core.text import NotText, decode_file, single_line
from ssod.db.search_path import PG_SCHEMA_INFO_KEY, AmbiguousSchema, select_postgres_schema
from ssod.errors import ConfigurationRefused
from ssod.system.dns_cache import shared_dns_cache

# Matches the part of a URL before its parameters, if it has no password.
_PASSWORDLESS_URL_PATTERN = re.compile(r"[^:/]+://([^:/@]*@)?(\[[^]@]*\]|[^:/@]*)(:\d*)?/[^@]*")

# The driver's time limits for a database that does not answer (seconds; milliseconds for tcp_user_timeout).
POSTGRESQL_CONNECT_ARGS: dict[str, Any] = {
    "connect_timeout": 2,  # libpq supports no shorter one; `_probe_database_port` is faster
    "tcp_user_timeout": 2000,
    "keepalives_idle": 2,
    "keepalives_interval": 1,
    "keepalives_count": 2,
    # Do not connect to a standby, because its data may be outdated.
    "target_session_attrs": "primary",
    # Time limits in the database itself: if the host of an SSO server goes down during a transaction, its locks must end soon.
    "options": (
        "-c statement_timeout=5000 -c lock_timeout=4000 -c idle_in_transaction_session_timeout=5000 "
        "-c tcp_keepalives_idle=5 -c tcp_keepalives_interval=2 -c tcp_keepalives_count=2 -c tcp_user_timeout=6000"
    ),
    "application_name": "ssod",
    "client_encoding": "utf8",  # otherwise, the database could choose another encoding
}

# For a new or restored database that no server uses yet: no time limits, not even those that its administrators have set.
NO_TIMEOUT_CONNECT_ARGS: dict[str, Any] = {
    "client_encoding": "utf8",
    "options": "-c statement_timeout=0 -c lock_timeout=0 -c idle_in_transaction_session_timeout=0",
}

# Runs at the beginning of each session, because administrators may have set other options for the role or the database. It removes
# the time limit for idle sessions, because one session only listens for notifications. It also selects UTC and the format of times
# that the driver can read.
#
# The option `holdfast.session` marks the session as used. If a new connection already has this mark, it comes from a connection
# pooler that shares sessions between its clients. ssod refuses such a connection, because ssod would miss notifications on it, for
# example that somebody has lost access.
_SESSION_SETUP_SQL = """
SELECT CASE WHEN current_setting('idle_session_timeout', true) IS NOT NULL THEN set_config('idle_session_timeout', '0', false) END,
  set_config('TimeZone', 'UTC', false), set_config('DateStyle', 'ISO', false),
  coalesce(current_setting('holdfast.session', true), '') <> '', set_config('holdfast.session', 'used', false),
  pg_postmaster_start_time()::text
"""
# The key in a connection's `info` for the start time of its database server. It identifies the server.
DB_START_TIME_INFO_KEY = "holdfast server"


_POOLER_SHARED_SESSION_MESSAGE = (
    "a connection pooler shares its sessions: set pool_mode = session and server_reset_query = DISCARD ALL in pgbouncer.ini"
)


def _set_up_postgres_session(dialect: Dialect, options: str, restored: bool, connection: Any, record: ConnectionPoolEntry) -> None:
    before, connection.autocommit = connection.autocommit, True
    *_, is_shared, _, record.info[DB_START_TIME_INFO_KEY] = connection.execute(_SESSION_SETUP_SQL).fetchone()
    if is_shared:
        connection.close()
        raise dialect.loaded_dbapi.OperationalError(_POOLER_SHARED_SESSION_MESSAGE)
    try:
        record.info[PG_SCHEMA_INFO_KEY] = select_postgres_schema(connection, options, restored=restored)
    except AmbiguousSchema as error:
        connection.close()
        raise dialect.loaded_dbapi.ProgrammingError(str(error)) from None
    connection.autocommit = before


# If the database's address moves to another host during an attempt to connect, the kernel tries again only after 1, 3 and 7 s. So
# make a new attempt after DB_PORT_PROBE_INTERVAL, and give up after DB_PORT_PROBE_TIMEOUT (seconds).
DB_PORT_PROBE_INTERVAL = 0.4
DB_PORT_PROBE_TIMEOUT = 1.0


def _use_cached_dns_addresses(parameters: dict[str, Any]) -> None:
    """If a look-up of the host's name is slow, give the driver the addresses, because a look-up by the driver would exceed the
    driver's short time limit.
    """
    hosts = str(parameters.get("host") or "").split(",")
    if parameters.get("hostaddr") or not all(hosts) or any(host.startswith("/") for host in hosts):
        return
    ports = str(parameters.get("port") or 5432).split(",")
    with ThreadPoolExecutor(len(hosts)) as pool:
        cached = list(pool.map(_addresses_if_dns_slow, hosts))
    if not any(cached):
        return
    # Write one entry for each address of a host. If its addresses are unknown, the driver looks up the name.
    endpoints = [
        (host, address, ports[number % len(ports)])
        for number, (host, addresses) in enumerate(zip(hosts, cached, strict=True))
        for address in addresses or [""]
    ]
    for name, values in zip(("host", "hostaddr", "port"), zip(*endpoints, strict=True), strict=True):
        parameters[name] = ",".join(values)


def _addresses_if_dns_slow(host: str) -> list[str]:
    try:
        return shared_dns_cache.addresses_if_slow(host) or []
    except OSError:
        return []


def _probe_database_port(dialect: Any, _record: object, _arguments: object, parameters: dict[str, Any]) -> None:
    """Before the driver connects, check that the database's port answers. If it does not, raise the driver's exception."""
    _use_cached_dns_addresses(parameters)
    host, port = parameters.get("hostaddr") or parameters.get("host"), parameters.get("port")
    if not host or "/" in host or "," in host:
        return  # for a unix socket or several hosts, leave this to the driver
    started = time.monotonic()
    while True:
        try:
            socket.create_connection((host, port or 5432), timeout=DB_PORT_PROBE_INTERVAL).close()
            return
        except TimeoutError:
            if time.monotonic() - started < DB_PORT_PROBE_TIMEOUT:
                continue
            why = f"no answer within {DB_PORT_PROBE_TIMEOUT:g} s"
        except OSError as error:
            why = error.strerror or str(error)
        raise dialect.loaded_dbapi.OperationalError(f"connection to {host} port {port or 5432} failed: {why}")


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
    def _refuse_another(dialect: Dialect, *_: object) -> None:
        if opened and _device_and_inode(path) not in opened:
            raise dialect.loaded_dbapi.OperationalError(
                f"{path} was deleted or replaced while in use: put it back, or restart ssod to use a new one"
            )

    @event.listens_for(engine, "connect")
    def _note(*_: object) -> None:
        file = _device_and_inode(path)
        if file is not None and not opened:
            opened.add(file)

    @event.listens_for(engine, "checkout")
    def _leave(connection: Any, *_: object) -> None:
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


def _read_database_password(file: Path) -> str:
    try:
        return single_line(decode_file(file.read_bytes()))
    except OSError as error:
        why = f"cannot be read: {error.strerror}"
    except NotText as error:
        why = f"cannot be used: {error}"
    raise ConfigurationRefused("the password of the SSO database is missing", conditions=[f"database.password_file: {file} {why}"])


def _parse_database_url(url: str) -> URL:
    """Parse a URL, and escape each "@" in its parameters. Without this, SQLAlchemy could read a part of `sslpassword`, for example,
    as the host, and show it in errors. If there is a password before the host, change nothing: the password may contain a "?", so
    it is not clear where the parameters begin.
    """
    address, mark, parameters = url.partition("?")
    if _PASSWORDLESS_URL_PATTERN.fullmatch(address):
        parameters = parameters.replace("@", "%40")
    return make_url(address + mark + parameters)


def create_database_engine(
    url: str, password_file: str | None = None, *, no_timeouts: bool = False, restored: bool = False
) -> Engine:
    """Return an SQLAlchemy engine for a URL that begins with `postgresql+psycopg://` or `sqlite:///`. The engine connects at its
    first use.

    With `no_timeouts`, statements have no time limit. Use this for a database that no server uses yet. With `restored`, the URL of
    a copy need not name its schema. Raises ConfigurationRefused if the password cannot be read.
    """
    parsed = _parse_database_url(url)
    if password_file is not None:
        parsed = parsed.set(password=_read_database_password(Path(password_file)))
    if parsed.get_backend_name() == "postgresql":
        limits = NO_TIMEOUT_CONNECT_ARGS if no_timeouts else POSTGRESQL_CONNECT_ARGS
        options = " ".join(parsed.normalized_query.get("options", ()))
        if options:
            limits = limits | {"options": f"{options} {limits['options']}"}
        engine = create_engine(
            parsed,
            pool_size=2,
            max_overflow=8,  # a connection for each thread, so that the master can always confirm its mastership
            pool_timeout=5,
            pool_pre_ping=True,
            connect_args=limits,
            isolation_level="READ COMMITTED",  # the transactions of ssod need this, so do not use the database's default
        )
        event.listen(engine, "connect", partial(_set_up_postgres_session, engine.dialect, options, restored))
        # Let SQLAlchemy insert many rows with one statement.
        engine.dialect.use_insertmanyvalues_wo_returning = True
        event.listen(engine, "do_connect", _probe_database_port)
        _make_connection_ping_optional(engine.dialect)
        return engine
    engine = create_engine(parsed, connect_args={"timeout": SQLITE_BUSY_TIMEOUT})
    _guard_against_replaced_sqlite(engine, parsed.database or "")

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
