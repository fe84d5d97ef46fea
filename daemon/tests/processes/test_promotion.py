"""A master is killed, frozen, or comes back. A standby replaces it, and the other servers keep working."""

from __future__ import annotations

import json
import os
import signal
import sqlite3
from collections.abc import Callable
from contextlib import closing

import pytest
from servers import Fleet, Server
from waiting import wait_for

EMPTY = {"application": "app", "context": "context", "plaintext": ""}


def check_a_standby_that_restarted(m2: Server, ciphertext: str) -> None:
    """The standby has opened its sealed copy, so it can decrypt but not encrypt."""
    assert m2.decrypt(ciphertext) == b"value"
    assert m2.refused("POST", "/v1/encrypt", EMPTY)["type"] == "master-lost"
    assert m2.call("GET", "/v1/health")[0] == 200
    assert m2.status()["sealed_key_id"] == m2.status()["key_id"]


def check_a_plain_server_that_restarted_alone(s1: Server, ciphertext: str) -> None:
    """The server stores no keyring on its disk, and no standby can lend it one. It says so."""
    assert not s1.sealed.exists()
    assert s1.status()["key_id"] is None
    body = {"application": "app", "context": "context", "ciphertext": ciphertext}
    refusal = s1.refused("POST", "/v1/decrypt", body)
    assert refusal["type"] == "no-keyring"
    assert "master m1" in refusal["detail"]
    assert s1.refused("POST", "/v1/encrypt", EMPTY)["type"] == "no-keyring"
    status, health = s1.call("GET", "/v1/health")
    assert status == 503
    assert "cannot encrypt or decrypt" in health["sentence"]


def check_a_plain_server_that_borrows(s1: Server, ciphertext: str) -> None:
    wait_for(lambda: s1.status()["can_decrypt"], "s1 has borrowed the keyring")
    assert s1.decrypt(ciphertext) == b"value"
    assert s1.refused("POST", "/v1/encrypt", EMPTY)["type"] == "master-lost"
    assert s1.call("GET", "/v1/health")[0] == 200
    assert not s1.sealed.exists()


@pytest.mark.quick
def test_promoted_standby_replaces_a_killed_master(fleet: Callable[..., Fleet]) -> None:
    """Without the master, all servers decrypt and none encrypts, even after a restart. A standby is promoted, and the old master
    comes back and follows it.
    """
    ready = fleet("m1", "m2", "s1")
    m1, m2, s1 = ready.servers
    for server in ready.servers:
        assert (server.status()["state"], server.status()["master"]) == ("attached", "m1")
    ciphertext = s1.encrypt(b"value")

    m1.stop(signal.SIGKILL)
    for server in (m2, s1):
        wait_for(lambda server=server: server.status()["state"] == "detached", f"{server.name} is detached")
        assert server.decrypt(ciphertext) == b"value"
        refusal = server.refused("POST", "/v1/encrypt", EMPTY)
        assert refusal["type"] == "master-lost"
        assert refusal["detail"].startswith("master m1 not seen for ")
        assert "promote_master.yml" in refusal["next"]
        assert server.refused("POST", "/v1/selftest", {})["type"] == "master-lost"

    for server in (m2, s1):
        server.stop(signal.SIGKILL)
    s1.start()
    check_a_plain_server_that_restarted_alone(s1, ciphertext)
    m2.start()
    check_a_standby_that_restarted(m2, ciphertext)
    check_a_plain_server_that_borrows(s1, ciphertext)

    answer = m2.ok("POST", "/v1/master/activate", {"expected_epoch": 1})
    assert (answer["changed"], answer["master"], answer["epoch"]) == (True, "m2", 2)
    assert [each["name"] for each in answer["servers"]] == ["m2", "s1"]
    for each in answer["servers"]:
        # The new master waits only a second for the others. tests/failover/test_mastership.py checks that it does wait.
        assert each["attached"] or each["detail"].startswith("no answer within")
    for server in (m2, s1):
        wait_for(lambda server=server: server.status()["can_encrypt"], f"{server.name} can encrypt", target=1)
        assert server.decrypt(ciphertext) == b"value"
        assert server.decrypt(server.encrypt(b"new")) == b"new"
        assert (server.status()["master"], server.status()["epoch"]) == ("m2", 2)

    m1.start()
    wait_for(lambda: m1.status()["state"] == "attached", "m1 follows m2")
    status = m1.status()
    assert (status["mastership"], status["master"], status["epoch"]) == ("passive", "m2", 2)
    assert "epoch 2 has begun (master: m2)" in m1.log.read_text()
    assert m1.decrypt(m1.encrypt(b"again")) == b"again"
    assert m1.refused("POST", "/v1/secret/distribute", {})["type"] == "not-master"
    assert [server.stop() for server in ready.servers] == [0, 0, 0]


def freeze(server: Server) -> None:
    """Freeze a server at a moment when it does not write. Otherwise it would keep the lock of its SQLite database."""
    while True:
        server.send(signal.SIGSTOP)
        assert server.process is not None
        os.waitid(os.P_PID, server.process.pid, os.WSTOPPED | os.WNOWAIT)
        with closing(sqlite3.connect(server.root.parent / "sso.db", timeout=0)) as database:
            try:
                database.execute("BEGIN IMMEDIATE")
            except sqlite3.OperationalError:
                server.send(signal.SIGCONT)
            else:
                return


def test_frozen_master_steps_down_when_it_wakes_up(fleet: Callable[..., Fleet]) -> None:
    """Even its very first answer after the pause is not that of a master, and it steps down by itself."""
    ready = fleet("m1", "m2")
    m1, m2 = ready.servers
    ciphertext = m1.encrypt(b"value")
    freeze(m1)
    # The request returns only when m1's confirmation is so old that m1 may not use it after waking up.
    answer = m2.ok("POST", "/v1/master/activate", {})
    assert answer["changed"]
    assert m2.decrypt(ciphertext) == b"value"
    # These requests are written while the server is frozen, so it reads them first when it wakes up.
    questions = [m1.connection() for _ in range(3)]
    for connection in questions:
        connection.request("GET", "/v1/master")
    assert m2.decrypt(m2.encrypt(b"new")) == b"new"
    m1.send(signal.SIGCONT)
    for connection in questions:
        assert json.loads(connection.getresponse().read())["mastership"] != "active"
        connection.close()
    status, _ = m1.call("GET", "/v1/peer/keyring", files=m2.files)
    assert status in (409, 503)
    status = m1.status()
    assert (status["mastership"], status["master"], status["epoch"]) == ("passive", "m2", 2)
    wait_for(lambda: "It has stepped down" in m1.log.read_text(), "m1 says that it has stepped down")
    wait_for(lambda: m1.status()["can_encrypt"], "m1 follows m2")


def allow_mastership(server: Server, *, is_allowed: bool) -> None:
    before, after = (f"may_become_master = {str(each).lower()}" for each in (not is_allowed, is_allowed))
    server.config.write_text(server.config.read_text().replace(before, after))


@pytest.mark.parametrize("is_reloaded", [False, True], ids=["stopped", "reloaded and killed"])
def test_plain_server_keeps_the_last_keyring_when_it_restarts_as_a_standby(fleet: Callable[..., Fleet], is_reloaded: bool) -> None:
    m1, s1 = fleet("m1", "s1").servers
    ciphertext = s1.encrypt(b"value")
    m1.stop(signal.SIGKILL)
    allow_mastership(s1, is_allowed=True)
    if is_reloaded:
        s1.send(signal.SIGHUP)
        wait_for(lambda: s1.status()["sealed_key_id"], "s1 has sealed the keyring")
    s1.stop(signal.SIGKILL if is_reloaded else signal.SIGTERM)
    s1.start()
    assert s1.decrypt(ciphertext) == b"value"


def test_plain_server_that_stays_one_after_all_destroys_its_sealed_copy(fleet: Callable[..., Fleet]) -> None:
    s1 = fleet("m1", "s1")["s1"]
    for is_allowed in (True, False):
        allow_mastership(s1, is_allowed=is_allowed)
        s1.send(signal.SIGHUP)
        wait_for(lambda is_allowed=is_allowed: s1.sealed.exists() == is_allowed, "the sealed copy follows the configuration")


def test_master_that_is_configured_as_a_plain_server_says_so_and_keeps_its_sealed_copy_until_it_is_replaced(
    fleet: Callable[..., Fleet],
) -> None:
    m1, m2 = fleet("m1", "m2").servers
    allow_mastership(m1, is_allowed=False)
    m1.stop()
    m1.start()
    wait_for(lambda: m1.status()["can_decrypt"], "m1 has got the keyring from m2")
    wait_for(lambda: "may_become_master is false" in m1.status()["sentence"], "m1 names the cause")
    assert m1.status()["mastership"] == "passive"
    assert "set may_become_master = true" in m1.status()["next"]
    assert m1.sealed.exists()

    m1.stop()
    m2.ok("POST", "/v1/master/activate", {})
    m1.start()
    wait_for(lambda: not m1.sealed.exists(), "m1 has destroyed its sealed copy")
    assert m1.decrypt(m2.encrypt(b"value")) == b"value"
