"""Two servers with the same database. A value written on one can be read on the other at once, and waiting clients are notified."""

from __future__ import annotations

import json
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from api_requests import CANARY
from postgres import Postgres
from servers import FIELDS, OWN_GROUP, Fleet, Server
from waiting import LIMIT, report_seconds, wait_for

from ssod.core.limits import OFFLINE_LONG_POLL_SECONDS

APP = {"fields": FIELDS, "users": [OWN_GROUP], "enabled": True}
CONFIG = "/v1/applications/app/config/in"
# The target for the notification of a waiting client (seconds). The requests ask to wait for longer than the tests do.
NOTIFIED_WITHIN = 1.0


@pytest.fixture(scope="module", params=["postgresql", "sqlite"])
def ready(request: pytest.FixtureRequest, shared_fleet: Callable[..., Fleet]) -> Fleet:
    url = request.getfixturevalue("postgres").url() if request.param == "postgresql" else None
    return shared_fleet("m1", "s1", url=url)


def write(server: Server, host: str) -> None:
    server.ok("PUT", CONFIG, {"properties": {"host": host, "password": "p"}})


def host(server: Server) -> Any:
    return server.ok("GET", CONFIG)["properties"].get("host")


class PendingRequest:
    """A waiting request in its own thread: `status`, `document`, and `at`, the time of its answer."""

    def __init__(self, server: Server, path: str, headers: dict[str, str] | None = None) -> None:
        self._request = (server, path, headers or {})
        self.status = 0
        self.at = float("inf")
        self.document: Any = None
        self._connection = server.connection()
        self._connection.request("GET", path, headers=headers or {})
        self._thread = threading.Thread(target=self._receive)
        self._thread.start()

    def _receive(self) -> None:
        response = self._connection.getresponse()
        content = response.read()
        self.at, self.status = time.monotonic(), response.status
        self.document = json.loads(content) if content else None
        self._connection.close()

    def end(self) -> None:
        self._thread.join(LIMIT)
        assert not self._thread.is_alive()


@contextmanager
def waiting(server: Server, path: str, headers: dict[str, str] | None = None) -> Iterator[PendingRequest]:
    """The `with` block ends when the request is answered. A change in the block must cause the answer."""
    made = PendingRequest(server, path, headers)
    began = 0.0
    try:
        yield made
        began = time.monotonic()
    finally:
        made.end()
    report_seconds("the waiting client is answered", max(0.0, made.at - began), target=NOTIFIED_WITHIN)


def etag(server: Server, query: str = "") -> str:
    response, _ = server.exchange("GET", CONFIG + query)
    return str(response.getheader("ETag"))


def test_new_value_is_readable_on_both_servers_within_a_second(ready: Fleet) -> None:
    """This holds no matter how often the value was read before."""
    m1, s1 = ready.servers
    for number in range(20):
        writer, reader = (m1, s1) if number % 2 else (s1, m1)
        write(writer, f"h{number}")
        assert host(writer) == f"h{number}"
        wait_for(lambda reader=reader, number=number: host(reader) == f"h{number}", "the other reads it", target=NOTIFIED_WITHIN)


@pytest.mark.parametrize("query", ["", "?reveal=true"])
def test_waiting_client_receives_a_value_written_on_another_server(ready: Fleet, query: str) -> None:
    """The waiting request ends with the new value. If nothing happens, it ends without one."""
    m1, s1 = ready.servers
    write(m1, "before")
    wait_for(lambda: host(s1) == "before", "s1 reads it")
    known = {"If-None-Match": etag(s1, query)}
    path = CONFIG + (query + "&" if query else "?")
    response, content = s1.exchange("GET", path + "wait=0.1", headers=known)
    assert (response.status, content, response.getheader("ETag")) == (304, b"", known["If-None-Match"])
    with waiting(s1, path + "wait=120", known) as watcher:
        write(m1, "after")
    assert (watcher.status, watcher.document["properties"]["host"]) == (200, "after")


def test_waiting_client_is_notified_of_a_deletion(ready: Fleet) -> None:
    """After a deletion, the waiting request ends with the same answer as a normal one."""
    m1, s1 = ready.servers
    write(m1, "h")
    wait_for(lambda: host(s1) == "h", "s1 reads it")
    with waiting(s1, CONFIG + "?wait=120", {"If-None-Match": etag(s1)}) as watcher:
        m1.ok("DELETE", CONFIG)
    assert watcher.status == 404
    write(m1, "h")
    wait_for(lambda: s1.call("GET", CONFIG)[0] == 200, "s1 reads the new one")


def test_waiting_client_is_refused_when_the_application_is_disabled(ready: Fleet) -> None:
    """A client cannot wait for data that it may not read any more."""
    m1, s1 = ready.servers
    write(m1, "h")
    wait_for(lambda: host(s1) == "h", "s1 reads it")
    known = {"If-None-Match": etag(s1, "?reveal=true")}
    try:
        with waiting(s1, CONFIG + "?reveal=true&wait=120", known) as watcher:
            m1.ok("PUT", "/v1/applications/app", APP | {"enabled": False})
    finally:
        m1.ok("PUT", "/v1/applications/app", APP)
        wait_for(lambda: s1.call("GET", CONFIG)[0] == 200, "s1 serves the application again")
    assert (watcher.status, watcher.document["type"]) == (403, "urn:holdfast:problem:application-disabled")


def test_newly_masked_field_is_hidden_within_a_second(ready: Fleet) -> None:
    """A prepared answer is created again after the application has changed."""
    m1, s1 = ready.servers
    write(m1, "h")
    wait_for(lambda: host(s1) == "h", "s1 reads it")
    before = etag(s1)
    try:
        m1.ok("PUT", "/v1/applications/app", APP | {"fields": [{"name": "host", "masked": True}, FIELDS[1]]})
        wait_for(lambda: s1.ok("GET", CONFIG)["masked"] == ["host", "password"], "s1 masks it", target=NOTIFIED_WITHIN)
        assert s1.ok("GET", CONFIG)["properties"] == {}
        assert etag(s1) != before
    finally:
        m1.ok("PUT", "/v1/applications/app", APP | {"fields": [{"name": "host", "masked": False}, FIELDS[1]]})
    wait_for(lambda: host(s1) == "h", "s1 shows it again", target=NOTIFIED_WITHIN)


def changed(document: Any, application: str, name: str) -> bool:
    """Whether the client was notified of this change, or told to read everything again. With SQLite, other processes do not learn
    which entry has changed.
    """
    change = {"kind": "config", "application": application, "name": name}
    return bool(document["lost"]) or change in document["changes"]


@pytest.mark.parametrize("query", ["application=app&", ""])
def test_watch_returns_the_changes_since_a_cursor(ready: Fleet, query: str) -> None:
    """Past changes are reported at once, and later ones when they happen."""
    for writer, reader in (ready.servers, ready.servers[::-1], [ready.servers[0]] * 2):
        cursor = wait_for(lambda reader=reader: reader.ok("GET", f"/v1/watch?{query}wait=0")["cursor"], "a cursor")
        other = next(each for each in ready.servers if each is not reader)
        other_cursor = other.ok("GET", "/v1/watch?wait=0")["cursor"]
        with waiting(reader, f"/v1/watch?{query}wait=120&after={cursor}") as watcher:
            write(writer, str(time.monotonic()))
        # Otherwise, this change could arrive there during the next round.
        assert changed(other.ok("GET", f"/v1/watch?wait=20&after={other_cursor}"), "app", "in")
        assert watcher.status == 200
        assert changed(watcher.document, "app", "in")
        assert changed(reader.ok("GET", f"/v1/watch?{query}after={cursor}"), "app", "in")
        again = reader.ok("GET", f"/v1/watch?{query}after={watcher.document['cursor']}")
        assert again == {"cursor": watcher.document["cursor"], "changes": [], "lost": False}


def test_unknown_cursor_makes_the_client_read_everything_again(ready: Fleet) -> None:
    """A cursor is unknown if it comes from another server or from an earlier start, or if it is invented."""
    m1, s1 = ready.servers
    other = s1.ok("GET", "/v1/watch")["cursor"]
    own = m1.ok("GET", "/v1/watch")["cursor"]
    for cursor in (other, "x", "", own + "9" * 30, own.replace("-", "-9"), own.rpartition("-")[0] + "--1"):
        found = m1.ok("GET", f"/v1/watch?wait=120&after={cursor}")
        assert (found["changes"], found["lost"]) == ([], True)


def test_stop_answers_waiting_clients(fleet: Callable[..., Fleet]) -> None:
    """ssod neither waits for these requests nor closes them without an answer."""
    (m1,) = fleet("m1").servers
    write(m1, "h")
    with (
        waiting(m1, CONFIG + "?wait=120", {"If-None-Match": etag(m1)}) as config,
        waiting(m1, f"/v1/watch?wait=120&after={m1.ok('GET', '/v1/watch')['cursor']}") as watch,
    ):
        wait_for(lambda: m1.call("GET", "/v1/health")[0] == 200, "m1 has read both requests")
        assert m1.stop() == 0
    assert (config.status, watch.status) == (304, 200)


def test_notifications_resume_when_the_database_comes_back(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    """This takes only seconds, and changes from the time in between are not missed."""
    m1, s1 = fleet("m1", "s1", url=postgres.url()).servers
    write(m1, "before")
    wait_for(lambda: host(s1) == "before", "s1 reads it")
    s1.wait_for_copy_of_a_value()
    known = {"If-None-Match": etag(s1)}
    watcher, stopped_at = PendingRequest(s1, CONFIG + "?wait=120", known), time.monotonic()
    postgres.stop()
    wait_for(lambda: s1.ok("GET", CONFIG)["cached_at"], "s1 serves its copy")
    postgres.start()
    wait_for(lambda: s1.ok("GET", CONFIG)["cached_at"] is None, "s1 reads the database again", target=5)
    wait_for(lambda: m1.call("PUT", CONFIG, {"properties": {"host": "after"}})[0] == 200, "m1 writes again", target=5)
    wait_for(lambda: host(s1) == "after", "s1 hears of it", target=2 * NOTIFIED_WITHIN)
    watcher.end()
    if watcher.status == 304:  # the loss of the database has shortened the wait, and a busy machine needs longer than that
        assert watcher.at - stopped_at >= OFFLINE_LONG_POLL_SECONDS
    else:
        assert watcher.document["properties"] == {"host": "after"}
    with waiting(s1, CONFIG + "?wait=120", {"If-None-Match": etag(s1)}) as later:
        write(m1, "later")
    assert later.document["properties"] == {"host": "later"}


def test_ssoctl_runs_a_program_at_each_change(ready: Fleet, tmp_path: Path) -> None:
    """The program gets names but no values. If it fails, or if the configuration is deleted, the watch continues."""
    m1, s1 = ready.servers
    write(m1, "before")
    wait_for(lambda: host(s1) == "before", "s1 reads it")
    told, said, given = tmp_path / "told", tmp_path / "said", tmp_path / "given"
    script = f'env >> {given}; echo "$SSO_APPLICATION/$SSO_CONFIG ${{SSO_VERSION:-gone}}" >> {told}; exit 1'
    command = [sys.executable, "-m", "ssod.cli", "--socket", s1.socket, "config", "watch", "app", "in", "--", "sh", "-c", script]
    with said.open("wb") as output:
        process = subprocess.Popen(command, stdout=output)
    try:
        wait_for(lambda: b"watching" in said.read_bytes(), "it watches")
        began = m1.ok("GET", CONFIG)["version"]
        m1.ok("PUT", CONFIG, {"properties": {"host": CANARY, "password": CANARY}})
        wait_for(lambda: told.exists() and told.read_text() == f"app/in {began + 1}\n", "the program has run")
        m1.ok("DELETE", CONFIG)
        wait_for(lambda: told.read_text().endswith("\napp/in gone\n"), "the program has run once more")
        write(m1, "new")
        wait_for(lambda: told.read_text().endswith(f"\napp/in {began + 2}\n"), "the program has run a third time")
        found = {line for line in given.read_text().splitlines() if CANARY in line or line.startswith("SSO_CONFIG")}
        assert found == {"SSO_CONFIG=in"}
    finally:
        process.terminate()
        process.wait(LIMIT)
