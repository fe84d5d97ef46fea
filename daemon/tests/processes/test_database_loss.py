"""The SSO database is stopped. Known values are still available, everything else leads to a clear error, and no restart is needed
afterwards.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Callable
from typing import Any, cast

import pytest
from postgres import Postgres
from servers import Fleet, Server
from waiting import wait_for

EMPTY = {"application": "app", "context": "context", "plaintext": ""}

# Requests that need the database, and are refused without it.
NEED_DATABASE: list[tuple[str, str, Any]] = [
    ("GET", "/v1/applications", None),
    ("GET", "/v1/applications/app", None),
    ("PUT", "/v1/applications/new", {}),
    ("GET", "/v1/applications/app/config", None),
    ("GET", "/v1/applications/app/config/unknown", None),
    ("GET", "/v1/secret/data/app/unknown", None),
    ("PUT", "/v1/applications/app/config/read", {"properties": {"host": "new"}}),
    ("DELETE", "/v1/applications/app/config/read", None),
    ("GET", "/v1/applications/app/mappings", None),
    ("GET", "/v1/secret", None),
    ("GET", "/v1/servers", None),
    ("PUT", "/v1/servers/s9", {"address": "h:1"}),
    ("DELETE", "/v1/servers/s1", None),
    ("POST", "/v1/master/deactivate", {}),
]


@pytest.fixture(scope="module")
def ready(shared_fleet: Callable[..., Fleet], postgres: Postgres) -> Fleet:
    """m1 and s1. s1 has read the configuration `read`, but not `unread`."""
    made = shared_fleet("m1", "s1", url=postgres.url())
    for name in ("read", "unread"):
        made["m1"].ok("PUT", f"/v1/applications/app/config/{name}", {"properties": {"host": name, "password": "p"}})
    for server in made.servers:
        server.ok("GET", "/v1/applications/app/config/read")
    wait_for(lambda: made["m1"].ok("GET", "/v1/status")["local_copy"]["configurations"] == 2, "m1 has both in its local copy")
    for server in made.servers:
        server.wait_for_copy_of_a_value()
    return made


def wait_until_unreachable(server: Server) -> Any:
    """The status, as soon as it reports that the database cannot be reached."""
    status = server.ok("GET", "/v1/status")
    return None if status["database"]["reachable"] else status


def check_degraded_service(server: Server, ciphertext: str) -> None:
    assert server.decrypt(ciphertext) == b"value"
    assert server.call("GET", "/v1/health")[0] == 200
    for query, properties in (("", {"host": "read"}), ("?reveal=true", {"host": "read", "password": "p"})):
        found = server.ok("GET", f"/v1/applications/app/config/read{query}")
        assert found["properties"] == properties
        assert found["cached_at"] is not None
    # Existing programs read the same copy.
    secret = server.ok("GET", "/v1/secret/data/app/read")
    assert secret["data"]["data"] == {"host": "read", "password": "p"}
    assert secret["warnings"] == [
        f"the SSO database cannot be reached, or has lost changes; this was current at {found['cached_at']}"
    ]
    status = wait_for(lambda: wait_until_unreachable(server), "the status says that the database cannot be reached")
    assert status["environment"] is None
    assert status["servers"] is None


def test_known_values_stay_available_without_the_database(ready: Fleet, postgres: Postgres) -> None:
    """Decryption and the values in the local copy still work. Other reads fail at once, and encryption fails when the master cannot
    be confirmed any more.
    """
    m1, s1 = ready.servers
    ciphertext = s1.encrypt(b"value")
    postgres.stop()
    try:
        for server in (m1, s1):
            check_degraded_service(server, ciphertext)
            for method, path, body in NEED_DATABASE:
                refusal = server.refused(method, path, body)
                assert (refusal["type"], refusal["status"]) == ("database-unavailable", 503), path
        assert [each.call("GET", "/v1/applications/app/config/unread")[0] for each in (m1, s1)] == [200, 503]
        refusal = m1.refused("POST", "/v1/master/activate", {})
        assert any("the SSO database cannot be reached" in each for each in refusal["conditions"])
        wait_for(lambda: m1.call("POST", "/v1/encrypt", EMPTY)[0] == 503, "m1 is in doubt")
        assert m1.refused("POST", "/v1/encrypt", EMPTY)["type"] == "mastership-unconfirmed"
        assert m1.status()["mastership"] == "unconfirmed"
        for path in ("/v1/secret/generate", "/v1/secret/distribute"):
            assert m1.refused("POST", path, {})["type"] == "mastership-unconfirmed"
        wait_for(lambda: s1.call("POST", "/v1/encrypt", EMPTY)[0] == 503, "s1 has lost its master")
        refusal = s1.refused("POST", "/v1/encrypt", EMPTY)
        assert refusal["type"] == "master-lost"
        assert "cannot confirm" in refusal["detail"]
        for server in (m1, s1):
            check_degraded_service(server, ciphertext)
    finally:
        postgres.start()
    for server in (m1, s1):
        wait_for(lambda server=server: server.call("POST", "/v1/encrypt", EMPTY)[0] == 200, f"{server.name} encrypts", target=5)
    assert m1.status()["mastership"] == "active"
    assert s1.ok("GET", "/v1/applications/app/config/read")["cached_at"] is None
    assert s1.ok("GET", "/v1/applications/app/config/unread")["properties"] == {"host": "unread"}
    for server in (m1, s1):
        assert "event='started'" in server.log.read_text()
        assert server.log.read_text().count("event='started'") == 1


def test_master_started_without_the_database_resumes_when_it_is_back(ready: Fleet, postgres: Postgres) -> None:
    """A master that restarts during the failure opens its sealed copy. It acts as master again when the database confirms it."""
    m1, s1 = ready.servers
    ciphertext = m1.encrypt(b"value")
    body = {"application": "app", "context": "context", "ciphertext": ciphertext}
    m1.stop()
    m1.remove_local_copy()
    postgres.stop()
    try:
        m1.start()
        assert m1.status()["mastership"] == "passive" and m1.status()["key_id"] is not None
        # Without its local copy, the server does not know who may use the application, and gives nobody access.
        assert m1.refused("POST", "/v1/decrypt", body)["type"] == "database-unavailable"
        code, health = m1.call("GET", "/v1/health")
        assert (code, m1.status()["can_decrypt"]) == (503, False)
        assert "has not yet read who may use the applications" in health["sentence"]
    finally:
        postgres.start()
    wait_for(lambda: m1.status()["mastership"] == "active", "m1 is the master again")
    assert m1.call("GET", "/v1/health")[0] == 200
    assert m1.decrypt(ciphertext) == b"value"
    # A detached server asks the master once when a request comes in. So encryption works again at once, and not only after the next
    # regular check.
    wait_for(lambda: s1.call("POST", "/v1/encrypt", EMPTY)[0] == 200, "s1 encrypts again", target=2.0)


def test_server_notices_that_only_its_notifications_have_stopped(fleet: Callable[..., Fleet], postgres: Postgres) -> None:
    url, path = postgres.url(), "/v1/applications/app/config/db"
    m1, s1 = fleet("m1", "s1", url=url).servers
    m1.ok("PUT", path, {"properties": {"host": "old"}})
    listeners = f"FROM pg_stat_activity WHERE query LIKE 'LISTEN%' AND datname = '{url.partition('@/')[2].partition('?')[0]}'"
    wait_for(lambda: postgres.value(f"SELECT count(*) {listeners}") == 2, "both servers listen")
    frozen = cast("list[int]", postgres.value(f"SELECT array_agg(pid) {listeners}"))
    for pid in frozen:
        os.kill(pid, signal.SIGSTOP)
    try:
        assert m1.ok("GET", path)["properties"] == {"host": "old"}
        s1.ok("PUT", path, {"properties": {"host": "new"}})
        wait_for(lambda: m1.ok("GET", path)["properties"] == {"host": "new"}, "m1 has the new value")
    finally:
        for pid in frozen:
            os.kill(pid, signal.SIGCONT)


def test_master_starts_and_serves_while_it_cannot_confirm_its_role(ready: Fleet, postgres: Postgres) -> None:
    m1 = ready["m1"]
    ciphertext = m1.encrypt(b"value")
    m1.stop()
    postgres.execute("ALTER ROLE ALL SET default_transaction_read_only = on")
    try:
        m1.start_until_ready()
        assert m1.decrypt(ciphertext) == b"value"
        assert m1.status()["mastership"] == "passive"
    finally:
        postgres.execute("BEGIN READ WRITE; ALTER ROLE ALL RESET default_transaction_read_only; COMMIT")
    wait_for(lambda: all(each.call("POST", "/v1/encrypt", EMPTY)[0] == 200 for each in ready.servers), "both encrypt again")
