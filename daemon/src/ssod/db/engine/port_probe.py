"""Tells a slow database host from a dead one, with connections that send nothing. Everything here blocks.

A probe closes its own direction at once. PostgreSQL then closes the other one, and logs nothing. That is the probe's answer.
"""

import errno
import os
import select
import socket
import threading
import time
from contextlib import ExitStack

import psycopg

from ssod.db.engine.host_login import Parameters, describe_failure
from ssod.system.backoff import Backoff

# If the database's address moves to another host during an attempt to connect, the kernel tries again only after 1, 3 and 7 s. So
# add a new attempt after DB_PORT_PROBE_INTERVAL, and give up after DB_PORT_PROBE_ATTEMPTS of them (seconds).
DB_PORT_PROBE_INTERVAL = 0.4
DB_PORT_PROBE_ATTEMPTS = 3
SILENT_PORT_MESSAGE = f"no answer within {DB_PORT_PROBE_ATTEMPTS * DB_PORT_PROBE_INTERVAL:.1f} s"
# The pauses between further probes, while the first one has no answer.
PROBE_BACKOFF = Backoff(1.0, 8.0)


def is_readable(descriptor: int, seconds: float = 0.0) -> bool:
    poller = select.poll()
    poller.register(descriptor, select.POLLIN)
    return bool(poller.poll(seconds * 1000))


def open_probe(attempt: Parameters) -> socket.socket:
    """Check that the port accepts a connection: the driver would take longer to notice a dead host. Raises its exception."""
    try:
        return _connect(attempt["hostaddr"], attempt.get("port") or 5432)
    except OSError as error:
        raise psycopg.OperationalError(describe_failure(attempt, error.strerror or error)) from None


def _connect(address: str, port: str | int) -> socket.socket:
    """The first attempt that ends decides. Earlier attempts go on, because the host may be far away."""
    family, *_unused, endpoint = socket.getaddrinfo(address, port, type=socket.SOCK_STREAM)[0]
    probes, poller = {}, select.poll()
    with ExitStack() as stack:
        for _attempt in range(DB_PORT_PROBE_ATTEMPTS):
            probe = stack.enter_context(socket.socket(family, socket.SOCK_STREAM | socket.SOCK_NONBLOCK))
            if (error := probe.connect_ex(endpoint)) == errno.EINPROGRESS:
                probes[probe.fileno()] = probe
                poller.register(probe, select.POLLOUT)
                if not (ended := poller.poll(DB_PORT_PROBE_INTERVAL * 1000)):
                    continue
                probe = probes[ended[0][0]]
                error = probe.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            if error:
                raise OSError(error, os.strerror(error))
            probe.shutdown(socket.SHUT_WR)
            return probe.dup()
    raise TimeoutError(SILENT_PORT_MESSAGE)


def is_login_overtaken(attempt: Parameters, first_probe: socket.socket, has_login_ended: threading.Event) -> bool:
    """Whether a later probe gets a quick answer, while the one from the beginning of the login still has none. Then a proxy has
    sent the login to a dead host, and now knows a better one.
    """
    backoff = PROBE_BACKOFF
    while True:
        backoff = backoff.after_failure(now := time.monotonic())
        if has_login_ended.wait(backoff.at - now) or is_readable(first_probe.fileno()):
            return False
        try:
            with open_probe(attempt) as probe:
                if is_readable(probe.fileno(), DB_PORT_PROBE_INTERVAL):
                    return not is_readable(first_probe.fileno(), DB_PORT_PROBE_INTERVAL)
        except psycopg.OperationalError:
            return False  # the kernel ends the login if the host is dead
