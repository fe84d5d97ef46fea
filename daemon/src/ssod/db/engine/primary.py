"""Connects to the primary among the hosts of a PostgreSQL URL. It must not return a standby, whose data may be outdated.

libpq's `target_session_attrs` cannot do this. It believes what the server announces at the login, and PgBouncer repeats what its
PostgreSQL announced before a failover. So ask each host with a query.
"""

import select
import socket
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import psycopg
from psycopg.conninfo import conninfo_attempts

from ssod.system.dns_cache import shared_dns_cache

# If the database's address moves to another host during an attempt to connect, the kernel tries again only after 1, 3 and 7 s. So
# make a new attempt after DB_PORT_PROBE_INTERVAL, and give up after DB_PORT_PROBE_TIMEOUT (seconds).
DB_PORT_PROBE_INTERVAL = 0.4
DB_PORT_PROBE_TIMEOUT = 1.0
# The time limit for the first query, if the parameters have no `connect_timeout` (seconds).
DEFAULT_FIRST_QUERY_TIMEOUT = 10

Parameters = dict[str, Any]


class _IsStandby(psycopg.OperationalError):
    """The host works, but it is not the primary."""


class PrimaryConnector:
    """Several threads use this object at the same time. `is_copy` allows a restored copy on one host that is still in recovery."""

    def __init__(self, *, is_copy: bool) -> None:
        self._is_copy = is_copy
        self._last_primary: tuple[Any, ...] | None = None

    def connect(self, *arguments: Any, **parameters: Any) -> Any:
        """Like `psycopg.connect`. The error names each host that has failed. It names standbys only if all hosts are standbys."""
        may_be_standby = self._is_copy and "," not in str(parameters.get("host"))
        _use_cached_dns_addresses(parameters)
        attempts = conninfo_attempts(parameters | {"target_session_attrs": "any"})
        errors = _unresolved_host_errors(parameters, attempts)
        # Begin with the last primary, so that a lost host does not delay every connection.
        for attempt in sorted(attempts, key=lambda each: _endpoint(each) != self._last_primary):
            try:
                connection = _connect_to_host(arguments, attempt, may_be_standby=may_be_standby)
            except psycopg.Error as error:
                errors.append(error)
            else:
                self._last_primary = _endpoint(attempt)
                return connection
        failures = [error for error in errors if not isinstance(error, _IsStandby)] or errors
        raise psycopg.OperationalError("; ".join(dict.fromkeys(str(error).strip().partition("\n")[0] for error in failures)))


def _unresolved_host_errors(parameters: Parameters, attempts: list[Parameters]) -> list[psycopg.Error]:
    """The driver silently leaves out a name that has no address, unless no name has one."""
    known = {"", *(attempt.get("host") for attempt in attempts)}
    hosts = str(parameters.get("host") or "").split(",")
    return [psycopg.OperationalError(f"failed to resolve host {host!r}") for host in hosts if host not in known]


def _endpoint(attempt: Parameters) -> tuple[Any, ...]:
    return attempt.get("host"), attempt.get("hostaddr"), attempt.get("port")


def _failure(attempt: Parameters, why: object) -> str:
    return f"connection to {attempt.get('host') or attempt.get('hostaddr')} port {attempt.get('port') or 5432} failed: {why}"


def _connect_to_host(arguments: tuple[Any, ...], attempt: Parameters, *, may_be_standby: bool) -> psycopg.Connection[Any]:
    _probe_port(attempt)
    try:
        connection = psycopg.connect(*arguments, **attempt)
    except psycopg.errors.ConnectionTimeout as error:  # the only error that does not name the host
        # The driver leaves the unfinished connection in a reference cycle. Until the next garbage collection, it would occupy
        # one of the database's connections.
        traceback.clear_frames(error.__traceback__)
        raise psycopg.OperationalError(_failure(attempt, error)) from None
    try:
        is_standby = _is_in_recovery(connection, float(attempt.get("connect_timeout") or 0) or DEFAULT_FIRST_QUERY_TIMEOUT)
    except psycopg.Error as error:
        connection.close()
        raise psycopg.OperationalError(_failure(attempt, error)) from None
    if is_standby and not may_be_standby:
        connection.close()
        raise _IsStandby(_failure(attempt, "server is in hot standby mode"))
    return connection


def _is_in_recovery(connection: psycopg.Connection[Any], timeout: float) -> bool:
    """`execute` has no time limit. This query needs one, because a pooler accepts a login even if its PostgreSQL is down."""
    pgconn, poller, deadline = connection.pgconn, select.poll(), time.monotonic() + timeout
    poller.register(pgconn.socket, select.POLLIN)
    pgconn.send_query(b"SELECT pg_catalog.pg_is_in_recovery()")
    answer = None
    while True:
        while pgconn.is_busy():
            if not poller.poll(max(0.0, deadline - time.monotonic()) * 1000):
                raise psycopg.OperationalError(f"no answer to the first query within {timeout:g} s")
            pgconn.consume_input()
        result = pgconn.get_result()
        if result is None:
            return answer != b"f"
        if result.status != psycopg.pq.ExecStatus.TUPLES_OK:
            raise psycopg.OperationalError(result.get_error_message())
        answer = result.get_value(0, 0)


def _probe_port(attempt: Parameters) -> None:
    """Before the driver connects, check that the port answers. If it does not, raise the driver's exception."""
    if not attempt.get("hostaddr"):
        return  # a unix socket
    started = time.monotonic()
    while True:
        try:
            socket.create_connection((attempt["hostaddr"], attempt.get("port") or 5432), timeout=DB_PORT_PROBE_INTERVAL).close()
            return
        except TimeoutError:
            if time.monotonic() - started < DB_PORT_PROBE_TIMEOUT:
                continue
            why = f"no answer within {DB_PORT_PROBE_TIMEOUT:g} s"
        except OSError as error:
            why = error.strerror or str(error)
        raise psycopg.OperationalError(_failure(attempt, why))


def _use_cached_dns_addresses(parameters: Parameters) -> None:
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
