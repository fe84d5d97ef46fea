"""Standbys replace a lost master automatically: when they do, when they do not, and how it is reported."""

from __future__ import annotations

import re
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from postgres import Postgres
from servers import Fleet, Server
from waiting import report_seconds, wait_for

from ssod.core.ha.state import MASTER_LEASE_SECONDS
from ssod.core.ha.takeover import TAKEOVER_STAGGER_SECONDS

EMPTY = {"application": "app", "context": "context", "plaintext": ""}
TAKEOVER_AFTER = MASTER_LEASE_SECONDS
# In seconds. A standby may be this much later, because of the time between two checks and a busy machine.
SLACK = 10.0


def automatic(server: Server) -> None:
    rank = int(server.name[1:])
    server.configure("master", f'promotion = "automatic"\ntakeover_after = {TAKEOVER_AFTER}\ntakeover_rank = {rank}')


@pytest.fixture(scope="module")
def environment(shared_fleet: Callable[..., Fleet], postgres: Postgres) -> Fleet:
    return shared_fleet("m1", "m2", "m3", "s1", url=postgres.url(), prepare=automatic)


@pytest.fixture
def ready(environment: Fleet) -> Iterator[Fleet]:
    """m1 is the master, and the others are attached to it."""
    for server in environment.servers:
        if server.process is None:
            server.start()
    m1 = environment["m1"]
    wait_for(lambda: m1.call("POST", "/v1/master/resume", {})[0] == 200, "takeovers are resumed")
    wait_for(lambda: m1.call("POST", "/v1/master/activate", {})[0] == 200, "m1 is the master")
    for server in environment.servers:
        wait_for(lambda server=server: follows(server, "m1"), f"{server.name} follows m1")
    wait_for(lambda: would_take_over(m1) == ["m2", "m3"], "both standbys have said that they are fit")
    yield environment


def would_take_over(server: Server) -> list[str]:
    """The standbys that would take over, in their order."""
    found = server.ok("GET", "/v1/master/candidates")["candidates"]
    return [each["name"] for each in found if each["after"] is not None]


def master_seen_by(server: Server) -> tuple[str | None, int]:
    environment = wait_for(lambda: server.ok("GET", "/v1/status")["environment"], f"{server.name} reads the database")
    return environment["master"], environment["epoch"]


def last_takeover(server: Server) -> Any:
    """None until the new master is active."""
    last = server.ok("GET", "/v1/status")["takeovers"]["last"]
    return last if last is not None and last["acted_at"] is not None else None


def follows(server: Server, master: str) -> bool:
    status = server.status()
    return (status["state"], status["master"], status["can_encrypt"]) == ("attached", master, True)


def is_master(server: Server) -> bool:
    return bool(server.status()["mastership"] == "active")


@contextmanager
def encrypting(*servers: Server) -> Iterator[list[Any]]:
    """Encrypt continuously. The list contains all refused requests."""
    refused: list[Any] = []
    over = threading.Event()

    def probe() -> None:
        while not over.wait(0.05):
            answers = [server.call("POST", "/v1/encrypt", EMPTY) for server in servers]
            refused.extend(document for status, document in answers if status != 200)

    thread = threading.Thread(target=probe)
    thread.start()
    try:
        yield refused
    finally:
        over.set()
        thread.join()


def test_first_standby_takes_over_from_a_killed_master(ready: Fleet) -> None:
    """The status, the audit log and the journal name both servers, the time, the reason and the duration. The old master returns as
    a standby.
    """
    m1, m2, m3, s1 = ready.servers
    ciphertext = s1.encrypt(b"value")
    _, epoch = master_seen_by(m1)
    with encrypting(s1, m2, m3) as refused:
        m1.stop(signal.SIGKILL)
        detached = wait_for(lambda: (status := s1.status())["state"] == "detached" and status, "s1 reports the loss")
        wait_for(lambda: is_master(m2), "m2 acts as the master", target=TAKEOVER_AFTER + SLACK)
        wait_for(lambda: follows(s1, "m2") and follows(m3, "m2"), "the others follow m2")
    assert refused == []
    assert re.fullmatch(r"detached: master m1 not seen for .*, and encrypting for up to \d+ s more .*", detached["sentence"])
    assert s1.decrypt(ciphertext) == b"value"
    assert master_seen_by(m3) == ("m2", epoch + 1)
    last = wait_for(lambda: last_takeover(m3), "m2 has written down that it acts")
    assert (last["server"], last["earlier"], last["epoch"]) == ("m2", "m1", epoch + 1)
    assert "m1 had not confirmed its mastership for" in last["reason"]
    assert last["seconds"] >= TAKEOVER_AFTER
    report_seconds("the takeover", last["seconds"], target=TAKEOVER_AFTER + SLACK)
    wait_for(lambda: '"act":"took over from master"' in m2.audit.read_text(), "the audit log has the takeover")
    wait_for(lambda: "m2 took over from m1" in m2.log.read_text(), "the journal has the takeover")
    m1.start()
    wait_for(lambda: follows(m1, "m2"), "m1 follows m2")
    assert (m1.status()["mastership"], m1.status()["master"]) == ("passive", "m2")


@pytest.mark.slow
def test_encryption_continues_when_the_master_is_stopped(ready: Fleet) -> None:
    """The next master is active before the servers stop encrypting without one."""
    m1, m2, _, s1 = ready.servers
    with encrypting(s1) as refused:
        assert m1.stop() == 0
        wait_for(lambda: is_master(m2), "m2 acts as the master")
        wait_for(lambda: s1.status()["master"] == "m2", "s1 follows m2")
    assert refused == []


@pytest.mark.slow
def test_a_master_that_is_restarted_stays_the_master(ready: Fleet) -> None:
    m1, m2, _, s1 = ready.servers
    before = master_seen_by(m2)
    with encrypting(s1) as refused:
        assert m1.stop() == 0
        m1.start()
        wait_for(lambda: is_master(m1), "m1 acts as the master")
        wait_for(lambda: s1.status()["state"] == "attached", "s1 is attached")
    assert refused == []
    assert master_seen_by(m2) == before


@contextmanager
def nobody_takes_over(ready: Fleet, said: str) -> Iterator[None]:
    """After the fault in the `with` block, each standby logs the reason. It does so only once, and may do so at once."""
    _, m2, m3, _ = ready.servers
    offsets = {each.name: each.log.stat().st_size for each in (m2, m3)}
    yield
    for standby in (m2, m3):
        wait_for(
            lambda standby=standby: said in standby.log.read_text()[offsets[standby.name] :],
            f"{standby.name} says why it does not take over",
            target=TAKEOVER_AFTER + TAKEOVER_STAGGER_SECONDS + SLACK,
        )
        assert not is_master(standby)


def test_nobody_takes_over_during_a_pause(ready: Fleet) -> None:
    """The takeover begins as soon as the pause ends."""
    m1, m2, m3, s1 = ready.servers
    m3.ok("POST", "/v1/master/pause", {"reason": "new switches", "seconds": 3600})
    with nobody_takes_over(ready, "m1: takeovers are paused until"):
        m1.stop(signal.SIGKILL)
    (why,) = m2.ok("GET", "/v1/status")["takeovers"]["prevented"]
    assert "new switches" in why
    refusal = wait_for(lambda: (answer := s1.call("POST", "/v1/encrypt", EMPTY))[0] == 503 and answer[1], "s1 refuses")
    assert refusal["next"].startswith("takeovers are paused")
    (ended,) = m2.ok("POST", "/v1/master/resume", {})["ended"]
    assert ended["reason"] == "new switches"
    # The delays of both standbys may have passed during the pause. Then the one that checks first takes over.
    masters = wait_for(lambda: [each for each in (m2, m3) if is_master(each)], "a standby acts", target=TAKEOVER_AFTER + SLACK)
    assert [each.name for each in masters] == [master_seen_by(m2)[0]]


def test_nobody_takes_over_from_a_master_that_was_deactivated(ready: Fleet) -> None:
    m1, m2, _, _ = ready.servers
    with nobody_takes_over(ready, "no server is the master"):
        m1.ok("POST", "/v1/master/deactivate", {})
    assert master_seen_by(m2)[0] is None


@pytest.mark.slow
def test_loss_of_the_database_causes_no_takeover(ready: Fleet, postgres: Postgres) -> None:
    """The master cannot confirm itself without the database, and gets time to do so when the database is back."""
    m1, m2, _, s1 = ready.servers
    before = master_seen_by(m2)
    postgres.stop()
    try:
        wait_for(
            lambda: m1.status()["mastership"] == "unconfirmed", "m1 cannot confirm its mastership", target=TAKEOVER_AFTER + SLACK
        )
        time.sleep(TAKEOVER_AFTER)  # if a standby counted this time, it would take over as soon as the database is back
        assert [server.call("POST", "/v1/encrypt", EMPTY)[0] for server in (m1, m2, s1)] == [503] * 3
    finally:
        postgres.start()
    wait_for(lambda: is_master(m1), "m1 is confirmed again")
    wait_for(lambda: s1.status()["can_encrypt"], "s1 can encrypt")
    assert master_seen_by(m2) == before


def test_standby_without_a_sealed_copy_does_not_take_over(ready: Fleet) -> None:
    """As the master, it would have no keyring after a restart."""
    m1, m2, m3, _ = ready.servers
    m2.sealed.unlink()
    m2.sealed.mkdir()
    try:
        m1.stop(signal.SIGKILL)
        wait_for(lambda: is_master(m3), "m3 acts as the master", target=TAKEOVER_AFTER + TAKEOVER_STAGGER_SECONDS + SLACK)
        found = m3.ok("GET", "/v1/master/candidates")["candidates"]
        assert [(each["name"], each["fit"]) for each in found if each["name"] == "m2"] == [("m2", False)]
    finally:
        m2.sealed.rmdir()
