"""A cluster manages the role of master. Tests what a master does when it gets its mandate, restarts, or loses the mandate."""

from __future__ import annotations

import re
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from postgres import Postgres
from servers import Fleet, Server
from waiting import timed, wait_for

EMPTY = {"application": "app", "context": "context", "plaintext": ""}
ADDED = """[master]
managed_by = "cluster"
mandate_file = "{}"
"""


def mandate_file(server: Server) -> Path:
    return server.root / "mandate"


def enable_cluster_mode(server: Server) -> None:
    """Let a cluster manage the role of master, with a reload. If the server is the master, it gets the mandate."""
    if server.status()["mastership"] == "active":
        mandate_file(server).touch()
    server.config.write_text(server.config.read_text().replace("[master]\n", ADDED.format(mandate_file(server))))
    server.send(signal.SIGHUP)
    wait_for(lambda: server.status()["managed_by"] == "cluster", "the cluster manages it")


def fitness(server: Server) -> Any:
    return server.ok("GET", "/v1/master/fitness")


@contextmanager
def stopped(postgres: Postgres) -> Iterator[None]:
    postgres.stop()
    try:
        yield
    finally:
        postgres.start()


@pytest.fixture
def members(fleet: Callable[..., Fleet], postgres: Postgres) -> tuple[Server, Server, Server]:
    """m1 is the master, m2 may become the master, and s1 is a plain server."""
    made = fleet("m1", "m2", "s1", url=postgres.url())
    for server in made.servers[:2]:
        enable_cluster_mode(server)
    m1, m2, s1 = made.servers
    wait_for(lambda: m1.status()["mastership"] == "active", "m1 is still the master")
    return m1, m2, s1


def test_cluster_member_needs_a_mandate_to_become_master(members: tuple[Server, Server, Server]) -> None:
    """The error says that a cluster manages the role, in a dry run too. With the mandate, the next master starts at once."""
    m1, m2, s1 = members
    for dry_run in (True, False):
        refusal = m2.refused("POST", "/v1/master/activate", {"dry_run": dry_run})
        assert refusal["type"] == "activation-refused"
        assert any("managed by the cluster" in condition for condition in refusal["conditions"])
        assert "promote_master.yml" in refusal["next"]
    # A server reports a lower score while its disk or the database is slow.
    wait_for(lambda: fitness(m2) == {"mastership": "passive", "mandate": False, "score": 100, "reason": ""}, "m2 is fit")
    wait_for(lambda: fitness(m1) == {"mastership": "active", "mandate": True, "score": 100, "reason": ""}, "m1 is fit")
    assert fitness(s1)["score"] == 0

    # The cluster first takes the role from one member, which records this in the database, and then gives it to the other.
    mandate_file(m1).unlink()
    answer = m1.ok("POST", "/v1/master/deactivate", {})
    assert (answer["changed"], answer["recorded"]) == (True, True)
    mandate_file(m2).touch()
    with timed("m2 activates", target=2):
        m2.ok("POST", "/v1/master/activate", {})
    assert fitness(m2)["mastership"] == "active"
    wait_for(lambda: s1.call("POST", "/v1/encrypt", EMPTY)[0] == 200, "s1 encrypts", target=2)


def test_master_steps_down_when_it_loses_its_mandate(members: tuple[Server, Server, Server]) -> None:
    """The master needs no request for this. It refuses the next request for a master at once, and another server can become the
    master without waiting. Meanwhile every server can encrypt.
    """
    m1, m2, s1 = members
    ciphertext = m1.encrypt(b"value")
    mandate_file(m1).unlink()
    m1.ok("POST", "/v1/encrypt", EMPTY)
    assert m1.refused("POST", "/v1/secret/distribute", {})["type"] == "not-master"
    assert m1.call("GET", "/v1/peer/keyring", files=s1.files)[0] == 409
    assert m1.decrypt(ciphertext) == b"value"
    wait_for(lambda: s1.status()["state"] == "detached", "s1 was let go", target=1)
    s1.ok("POST", "/v1/encrypt", EMPTY)
    # The mandate comes back while the database still names this server, so the server continues as master.
    mandate_file(m1).touch()
    wait_for(lambda: s1.status()["state"] == "attached", "m1 has resumed", target=2)
    mandate_file(m1).unlink()
    wait_for(lambda: re.search("was withdrawn|has not given", m1.status()["sentence"]), "m1 knows", target=1)
    mandate_file(m2).touch()
    with timed("m2 activates", target=2):
        m2.ok("POST", "/v1/master/activate", {})
    assert m2.status()["epoch"] == 2
    wait_for(lambda: m1.status()["state"] == "attached", "m1 follows m2", target=2)
    m1.ok("POST", "/v1/encrypt", EMPTY)


def test_killed_master_resumes_only_with_its_mandate(members: tuple[Server, Server, Server]) -> None:
    """The mandate stays valid when the process restarts. Without it, the database's entry is not enough."""
    m1, m2, s1 = members
    m1.stop(signal.SIGKILL)
    wait_for(lambda: m2.status()["state"] == "detached", "m2 reports the loss", target=1)
    m2.ok("POST", "/v1/encrypt", EMPTY)
    m1.start()
    wait_for(lambda: m1.status()["mastership"] == "active", "m1 has resumed", target=2)
    wait_for(lambda: s1.call("POST", "/v1/encrypt", EMPTY)[0] == 200, "s1 encrypts", target=2)
    m1.stop(signal.SIGKILL)
    mandate_file(m1).unlink()
    m1.start()
    assert m1.status()["master"] == "m1"
    assert m1.status()["mastership"] == "passive"
    assert "has not given" in m1.status()["sentence"]
    mandate_file(m1).touch()
    assert m1.ok("POST", "/v1/master/activate", {})["changed"] is False  # the database has named it all the time
    assert m1.status()["mastership"] == "active"


def test_master_can_step_down_without_the_database(members: tuple[Server, Server, Server], postgres: Postgres) -> None:
    """The answer says that the database has not recorded the change. A database that never answers causes only a short delay."""
    m1, m2, _ = members
    with stopped(postgres):
        mandate_file(m1).unlink()
        answer = m1.ok("POST", "/v1/master/deactivate", {})
        assert (answer["changed"], answer["recorded"]) == (True, False)
        assert fitness(m1)["mastership"] == "passive"
        assert m1.call("GET", "/v1/peer/keyring", files=m2.files)[0] == 409
        wait_for(lambda: fitness(m2)["score"] == 10, "m2 does not find the database", target=2)
    for server in (m1, m2):
        wait_for(lambda server=server: fitness(server)["score"] == 100, f"{server.name} finds the database")
    mandate_file(m2).touch()
    with timed("m2 activates", target=2):
        m2.ok("POST", "/v1/master/activate", {})

    postgres.freeze()
    try:
        mandate_file(m2).unlink()
        with timed("m2 deactivates", target=3):
            m2.ok("POST", "/v1/master/deactivate", {})
        with timed("m2 reports its fitness", target=1.5):
            fitness(m2)
        assert fitness(m2)["mastership"] == "passive"
    finally:
        postgres.thaw()
