"""Connects to the primary among the hosts of a PostgreSQL URL. It must not return a standby, whose data may be outdated.

libpq's `target_session_attrs` cannot do this. It believes what the server announces at the login, and PgBouncer repeats what its
PostgreSQL announced before a failover. So ask each host with a query.

Each host gets one login at a time, in the background. The login goes on when its callers have given up, and the next caller gets
the connection. So a slow database is reached in the end, and its load does not grow with the number of callers.
"""

import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

import psycopg
from psycopg.conninfo import conninfo_attempts, make_conninfo

from ssod.db.engine.host_login import (
    IsStandby,
    LoginTimedOut,
    Parameters,
    TimedConnection,
    describe_failure,
    log_in,
)
from ssod.db.engine.pool import LOGIN_IS_RUNNING, leave_login_if_pool_has_connection
from ssod.db.engine.port_probe import is_login_overtaken, is_readable, open_probe
from ssod.db.response_times import SLOW_SECONDS
from ssod.errors import ConfigurationRefused
from ssod.system.backoff import Backoff
from ssod.system.dns_cache import shared_dns_cache

# If a host has not finished the login after this time, ask the next one too (seconds). That may be a former primary.
NEXT_HOST_DELAY = 2.0
# A caller that waits for a login checks this often whether another connection has become free (seconds).
POOL_CHECK_INTERVAL = 0.02
# If logins are slow, a caller waits this long for such a connection before it begins one (seconds).
POOL_WAIT_BEFORE_SLOW_LOGIN = 0.25
# Close a new connection that nobody has taken within this time (seconds).
UNCLAIMED_SECONDS = 5.0
# The pauses after logins that have timed out. A refusal causes none, so that the database is used as soon as it is back.
LOGIN_BACKOFF = Backoff(0.5, 4.0)

Endpoint = tuple[Any, ...]


@dataclass
class _Login:
    """It ends with an `error`, or with a `connection`. It `is_used_up` when a caller has taken that, or when it is given up."""

    attempt: Parameters = field(repr=False)
    backoff: Backoff
    started: float = field(default_factory=time.monotonic)
    connection: TimedConnection | None = None
    error: Exception | None = None
    is_used_up: bool = False
    was_slow: bool = False
    has_ended: threading.Event = field(default_factory=threading.Event)


def with_libpq_defaults(parameters: Parameters) -> Parameters:
    """Add the hosts, ports and options that libpq would take from a service file, or from variables such as PGPORT. `ssod` needs
    them to find the primary and the schema. Raises ConfigurationRefused if libpq cannot read the service.
    """
    # libpq reads a service only for a connection. With this invalid value, it gives up before it contacts a host.
    unusable = psycopg.pq.PGconn.connect_start(make_conninfo(**parameters | {"target_session_attrs": "invalid"}).encode())
    found, error = {each.keyword.decode(): each.val for each in unusable.info}, unusable.get_error_message()
    unusable.finish()
    if found["port"] is None:  # libpq has not come as far as its defaults
        raise ConfigurationRefused("the service of the SSO database cannot be read", conditions=[f"database.url: {error}"])
    return parameters | {name: value.decode() for name in ("host", "hostaddr", "port", "options") if (value := found[name])}


class PrimaryConnector:
    """Several threads use this object at the same time. `is_copy` allows a restored copy on one host that is still in recovery.

    A caller waits for a login for `wait` seconds. The time begins again when a login succeeds, and another caller takes it.
    """

    def __init__(self, *, is_copy: bool, wait: float) -> None:
        self._is_copy = is_copy
        self._wait = wait
        self._last_primary: Endpoint | None = None
        self._logins: dict[Endpoint, _Login] = {}
        self._changed = threading.Condition()

    def connect(self, *arguments: Any, **parameters: Any) -> Any:
        """Like `psycopg.connect`. The error names each host that has failed. It names standbys only if all hosts are standbys."""
        may_be_standby = self._is_copy and "," not in str(parameters.get("host"))
        _use_cached_dns_addresses(parameters)
        attempts = conninfo_attempts(parameters | {"target_session_attrs": "any"})
        # Begin with the last primary, so that a lost host does not delay every connection.
        waiting = sorted(attempts, key=lambda each: _endpoint(each) != self._last_primary)
        asked: list[_Login] = []
        deadline = 0.0
        with self._changed:
            self._wait_for_pool_if_logins_are_slow()
            while (connection := self._take_connection(asked)) is None:
                now, have_all_failed = time.monotonic(), all(each.error for each in asked)
                if any(each.is_used_up for each in asked):
                    asked = [self._ask(arguments, each.attempt, may_be_standby) if each.is_used_up else each for each in asked]
                    deadline = now + self._wait
                elif waiting and (have_all_failed or asked[-1].error or now - asked[-1].started >= NEXT_HOST_DELAY):
                    asked.append(self._ask(arguments, waiting.pop(0), may_be_standby))
                    deadline = now + self._wait
                elif have_all_failed or now >= deadline:
                    raise _summarize(_unresolved_host_errors(parameters, attempts), asked)
                else:
                    leave_login_if_pool_has_connection()
                    self._changed.wait(POOL_CHECK_INTERVAL)
        return connection

    def _wait_for_pool_if_logins_are_slow(self) -> None:
        last = self._logins.get(self._last_primary or ())
        deadline = time.monotonic() + POOL_WAIT_BEFORE_SLOW_LOGIN
        while last is not None and last.was_slow and last.is_used_up and time.monotonic() < deadline:
            leave_login_if_pool_has_connection()
            self._changed.wait(POOL_CHECK_INTERVAL)

    def _take_connection(self, asked: list[_Login]) -> TimedConnection | None:
        for login in asked:
            if (connection := login.connection) is not None:
                login.connection, login.is_used_up = None, True
                self._changed.notify_all()
                if not is_readable(connection.fileno()):  # otherwise, the database has ended it since
                    self._last_primary = _endpoint(login.attempt)
                    return connection
                connection.close()
        return None

    def _ask(self, arguments: tuple[Any, ...], attempt: Parameters, may_be_standby: bool) -> _Login:
        """The login that is running on this host, or a new one. During a pause, the one that has timed out."""
        last = self._logins.get(_endpoint(attempt))
        if last is not None and not last.is_used_up and (last.error is None or time.monotonic() < last.backoff.at):
            return last
        login = self._logins[_endpoint(attempt)] = _Login(attempt, last.backoff if last else LOGIN_BACKOFF)
        # PostgreSQL starts a process even for the probe. A host that is known to be slow does not need that.
        probes = bool(attempt.get("hostaddr")) and not (last and last.was_slow)
        threading.Thread(target=self._run, args=(login, arguments, may_be_standby, probes), name="ssod-login", daemon=True).start()
        return login

    def _run(self, login: _Login, arguments: tuple[Any, ...], may_be_standby: bool, probes: bool) -> None:
        try:
            if probes:
                threading.Thread(target=self._give_up_if_overtaken, args=(login, open_probe(login.attempt)), daemon=True).start()
            connection = log_in(arguments, login.attempt, may_be_standby=may_be_standby)
        except Exception as error:
            with self._changed:
                login.error = error.with_traceback(None)
                login.backoff = login.backoff.after_failure(time.monotonic()) if isinstance(error, LoginTimedOut) else LOGIN_BACKOFF
                self._changed.notify_all()
            return
        finally:
            login.has_ended.set()
        with self._changed:
            login.connection, login.backoff = connection, LOGIN_BACKOFF
            login.was_slow = connection.login_seconds >= SLOW_SECONDS["login"]
            self._changed.notify_all()
            self._changed.wait_for(lambda: login.is_used_up, UNCLAIMED_SECONDS)
            unclaimed, login.connection, login.is_used_up = login.connection, None, True
        if unclaimed is not None:
            unclaimed.close()

    def _give_up_if_overtaken(self, login: _Login, first_probe: socket.socket) -> None:
        with first_probe:
            is_overtaken = is_login_overtaken(login.attempt, first_probe, login.has_ended)
        with self._changed:
            login.is_used_up |= is_overtaken and not login.has_ended.is_set()
            self._changed.notify_all()


def _summarize(unresolved: list[psycopg.Error], asked: list[_Login]) -> Exception:
    errors: list[Exception] = [*unresolved]
    for login in asked:
        if login.error is not None and not isinstance(login.error, psycopg.Error):
            return login.error
        why = f"no answer to the login for {time.monotonic() - login.started:.0f} s; {LOGIN_IS_RUNNING}"
        errors.append(login.error or psycopg.OperationalError(describe_failure(login.attempt, why)))
    failures = [error for error in errors if not isinstance(error, IsStandby)] or errors
    return psycopg.OperationalError("; ".join(dict.fromkeys(str(error).strip().partition("\n")[0] for error in failures)))


def _unresolved_host_errors(parameters: Parameters, attempts: list[Parameters]) -> list[psycopg.Error]:
    """The driver silently leaves out a name that has no address, unless no name has one."""
    known = {"", *(attempt.get("host") for attempt in attempts)}
    hosts = str(parameters.get("host") or "").split(",")
    return [psycopg.OperationalError(f"failed to resolve host {host!r}") for host in hosts if host not in known]


def _endpoint(attempt: Parameters) -> Endpoint:
    return attempt.get("host"), attempt.get("hostaddr"), attempt.get("port")


def _use_cached_dns_addresses(parameters: Parameters) -> None:
    """If a look-up of the host's name is slow, give the driver the addresses, because a look-up by the driver would delay
    every caller.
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
