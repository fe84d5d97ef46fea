"""Clients that do not read their large answers cannot fill the server's memory."""

from __future__ import annotations

import http.client
import time
from collections.abc import Callable

import pytest
from servers import OWN_GROUP, Fleet, Server
from waiting import timed

from ssod.api.response_stream import STALLED_READER_SECONDS
from ssod.daemon.endpoints import SHUTDOWN_GRACE_SECONDS

pytestmark = pytest.mark.slow

BIG = "/v1/applications/big"


def _with_large_configuration(fleet: Callable[..., Fleet]) -> Server:
    m1 = fleet("m1")["m1"]
    fields = [f"f{number}" for number in range(10)]
    users = [OWN_GROUP, "certificate:m1"]
    m1.ok("PUT", BIG, {"enabled": True, "users": users, "fields": [{"name": name} for name in fields]})
    m1.ok("PUT", f"{BIG}/config/c", {"properties": dict.fromkeys(fields, "x" * 1_000_000)})
    return m1


def test_server_stops_soon_although_a_client_reads_nothing(fleet: Callable[..., Fleet]) -> None:
    """A master that is slow to stop delays the takeover by the next master."""
    m1 = _with_large_configuration(fleet)
    connection = m1.connection()
    connection.request("GET", f"{BIG}/config/c")
    answer = connection.getresponse()
    time.sleep(STALLED_READER_SECONDS)  # the client reads nothing more for this long
    with timed("m1 stops", target=SHUTDOWN_GRACE_SECONDS):
        assert m1.stop() == 0
    answer.close()
    connection.close()


def test_client_that_has_not_read_for_longest_is_disconnected(fleet: Callable[..., Fleet]) -> None:
    """Seven answers of 10 MB are too many, over the unix socket and over TLS."""
    m1 = _with_large_configuration(fleet)
    for files in (None, m1.files):
        connections = [m1.connection(files) for _ in range(7)]
        answers = []
        for connection in connections:
            connection.request("GET", f"{BIG}/config/c")
            answers.append(connection.getresponse())  # this reads only the head
            time.sleep(STALLED_READER_SECONDS / 4)  # so that the clients stall one after the other
        time.sleep(STALLED_READER_SECONDS)  # only a client that has read nothing for this long may be disconnected
        assert len(m1.exchange("GET", f"{BIG}/config/c", files=files)[1]) > 10_000_000
        with pytest.raises((http.client.IncompleteRead, ConnectionError)):
            answers[0].read()
        assert len(answers[-1].read()) > 10_000_000
        for connection in connections:
            connection.close()
