"""A master that confirms its mastership, but cannot hand out the keyring, is replaced if a fit standby exists."""

from __future__ import annotations

import signal
import time
from collections.abc import Callable
from contextlib import ExitStack, closing

import pytest
from floating import FloatingAddress
from postgres import free_port
from servers import Fleet, Server
from waiting import wait_for

from ssod.core.ha.state import MASTER_LEASE_SECONDS
from ssod.failover.auto_takeover import ELIGIBILITY_CHECK_INTERVAL

# A standby would have taken over after this time (seconds).
TAKEOVER_DUE_SECONDS = 2 * ELIGIBILITY_CHECK_INTERVAL + MASTER_LEASE_SECONDS + 3
HANDOVER_MESSAGE = "asks a standby to take over"


def automatic(server: Server) -> None:
    server.configure("master", f'promotion = "automatic"\ntakeover_after = {MASTER_LEASE_SECONDS}')


def expire_certificate(server: Server) -> None:
    server.authority.issue(server.root, server.name, days=4 / 86400)
    server.send(signal.SIGHUP)
    wait_for(lambda: "HAS EXPIRED" in server.status()["sentence"], "the certificate has expired")


def renew_without_reload(server: Server) -> None:
    expire_certificate(server)
    server.authority.issue(server.root, server.name)


def move(server: Server) -> None:
    server.stop()
    listen = f'listen = "{server.address}"'
    server.config.write_text(server.config.read_text().replace(listen, f'listen = "127.0.0.1:{free_port()}"'))
    server.start()


def takeover_reason(server: Server) -> str:
    wait_for(lambda: server.status()["mastership"] == "active", f"{server.name} takes over")
    return str(wait_for(lambda: server.ok("GET", "/v1/status")["takeovers"]["last"], "the takeover is recorded")["reason"])


@pytest.mark.parametrize(
    ("fault", "others", "reason"),
    [
        pytest.param(expire_certificate, (), "has expired", marks=pytest.mark.slow),
        pytest.param(renew_without_reload, (), "has expired", marks=pytest.mark.slow),
        pytest.param(move, (), "no other server reaches it", marks=pytest.mark.slow),
        (move, ("s1",), "no other server reaches it"),
    ],
)
def test_fit_standby_replaces_it(
    fleet: Callable[..., Fleet], fault: Callable[[Server], None], others: tuple[str, ...], reason: str
) -> None:
    servers = fleet("m1", "m2", *others, prepare=automatic)
    m1, m2 = servers.servers[:2]
    m2.ok("POST", "/v1/master/pause", {"reason": "the fault is being caused"})
    fault(m1)
    wait_for(lambda: HANDOVER_MESSAGE in m1.log.read_text(), "m1 notices it")
    m2.ok("POST", "/v1/master/resume", {})
    assert reason in takeover_reason(m2)
    wait_for(lambda: all(each.status()["state"] == "attached" for each in servers.servers[1:]), "the others are attached")
    assert m1.status()["mastership"] == "passive"


@pytest.mark.slow
def test_it_stays_without_a_fit_standby_and_after_it_has_recovered(fleet: Callable[..., Fleet]) -> None:
    m1, m2 = fleet("m1", "m2", prepare=automatic).servers
    for server in (m2, m1):
        expire_certificate(server)
    wait_for(lambda: "m2 does not take over from m1" in m2.log.read_text(), "m2 would take over if it were fit")
    assert m1.status()["can_encrypt"]
    for server in (m1, m2):
        server.authority.issue(server.root, server.name)
        server.send(signal.SIGHUP)
        wait_for(lambda server=server: "EXPIRED" not in server.status()["sentence"], "the certificate is renewed")
        seconds = ELIGIBILITY_CHECK_INTERVAL if server is m1 else TAKEOVER_DUE_SECONDS
        time.sleep(seconds)  # the time in which a wrong takeover would happen
    assert (m2.status()["master"], m2.status()["epoch"]) == ("m1", 1)


@pytest.mark.slow
def test_master_that_accepts_no_new_connection_is_replaced(fleet: Callable[..., Fleet]) -> None:
    """The standby stays attached over its open connection. Only a server that restarts suffers."""
    with ExitStack() as stack:
        firewalls = {}

        def prepare(server: Server) -> None:
            automatic(server)
            firewalls[server.name] = stack.enter_context(closing(FloatingAddress(server.port)))
            server.address = f"127.0.0.1:{firewalls[server.name].port}"

        _, m2, s1 = fleet("m1", "m2", "s1", prepare=prepare).servers
        s1.stop()
        time.sleep(3 * ELIGIBILITY_CHECK_INTERVAL)  # the master connects to itself once, and closes this idle connection
        firewalls["m1"].ignore_new_connections()
        s1.start()
        assert "accepts no new connection" in takeover_reason(m2)
        wait_for(lambda: s1.status()["can_encrypt"], "s1 encrypts")


@pytest.mark.slow
def test_standby_that_is_cut_off_does_not_replace_the_master(fleet: Callable[..., Fleet]) -> None:
    """Both still reach the database. A takeover would only move the outage to the master's host."""
    m1, m2 = fleet("m1", "m2", prepare=automatic).servers
    m2.ok("POST", "/v1/master/pause", {"reason": "the fault is being caused"})
    for server in (m2, m1):
        move(server)
    wait_for(lambda: (m1.status()["state"], m2.status()["state"]) == ("attached", "detached"), "neither reaches the other")
    m2.ok("POST", "/v1/master/resume", {})
    time.sleep(TAKEOVER_DUE_SECONDS)  # the time in which a wrong takeover would happen
    assert (m1.status()["mastership"], m1.status()["epoch"]) == ("active", 1)
