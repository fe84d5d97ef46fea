"""Logs in to one host of a PostgreSQL URL, and finds out whether it is the primary. Everything here blocks."""

import select
import time
import traceback
from typing import Any

import psycopg
from psycopg.conninfo import timeout_from_conninfo

# The time for the login and the first query, if the URL has no `connect_timeout` (seconds).
LOGIN_TIMEOUT = 30

Parameters = dict[str, Any]


class IsStandby(psycopg.OperationalError):
    """The host works, but it is not the primary."""


class LoginTimedOut(psycopg.OperationalError):
    """The host has accepted the connection, and has not finished the login."""


class TimedConnection(psycopg.Connection[Any]):
    login_seconds = 0.0


def describe_failure(attempt: Parameters, why: object) -> str:
    return f"connection to {attempt.get('host') or attempt.get('hostaddr')} port {attempt.get('port') or 5432} failed: {why}"


def log_in(arguments: tuple[Any, ...], attempt: Parameters, *, may_be_standby: bool) -> TimedConnection:
    """Takes the arguments of `psycopg.connect` for one address, and raises the driver's exceptions."""
    attempt = {"connect_timeout": LOGIN_TIMEOUT, **attempt}
    started, timeout = time.monotonic(), timeout_from_conninfo(attempt)
    try:
        connection = TimedConnection.connect(*arguments, **attempt)
    except psycopg.errors.ConnectionTimeout as error:  # the only error that does not name the host
        # The driver leaves the unfinished connection in a reference cycle. Until the next garbage collection, it would occupy
        # one of the database's connections.
        traceback.clear_frames(error.__traceback__)
        raise LoginTimedOut(describe_failure(attempt, f"no answer to the login within {timeout} s")) from None
    try:
        is_standby = _is_in_recovery(connection, started + timeout)
    except TimeoutError:
        connection.close()
        raise LoginTimedOut(describe_failure(attempt, f"no answer to the first query within {timeout} s")) from None
    except psycopg.Error as error:
        connection.close()
        raise psycopg.OperationalError(describe_failure(attempt, error)) from None
    if is_standby and not may_be_standby:
        connection.close()
        raise IsStandby(describe_failure(attempt, "server is in hot standby mode"))
    connection.login_seconds = time.monotonic() - started
    return connection


def _is_in_recovery(connection: psycopg.Connection[Any], deadline: float) -> bool:
    """`execute` has no time limit. This query needs one, because a pooler accepts a login even if its PostgreSQL is down."""
    pgconn, poller = connection.pgconn, select.poll()
    poller.register(pgconn.socket, select.POLLIN)
    pgconn.send_query(b"SELECT pg_catalog.pg_is_in_recovery()")
    answer = None
    while True:
        while pgconn.is_busy():
            if not poller.poll(max(0.0, deadline - time.monotonic()) * 1000):
                raise TimeoutError
            pgconn.consume_input()
        result = pgconn.get_result()
        if result is None:
            return answer != b"f"
        if result.status != psycopg.pq.ExecStatus.TUPLES_OK:
            raise psycopg.OperationalError(result.get_error_message())
        answer = result.get_value(0, 0)
