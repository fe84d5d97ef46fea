"""With `sso_promotion: automatic`, a standby takes over from a lost master without a person."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, NamedTuple

import pytest
from support.environment import Environment
from support.probes import Pause, Probes, Recording, Requests, count_lost_values
from support.report import FAULT_RUNS, IS_MEASURING, Report
from support.waiting import wait_for

MAY_BECOME_MASTER = ["m1", "m2", "s2"]  # in the order in which they take over
MAX_PAUSE_SECONDS = 1  # the target for the longest time between two encryptions on a surviving server
DATABASE_OUTAGE_SECONDS = 60 if IS_MEASURING else 15

Action = Callable[[Probes, str], object]


def power(verb: str) -> Action:
    return lambda probes, host: probes.env.power(verb, host)


def systemctl(verb: str) -> Action:
    return lambda probes, host: probes.env.ssh(host, f"systemctl {verb} ssod")


class Fault(NamedTuple):
    """Without `repair`, systemd ends the fault. `detaches`: the connections to the master break before it is replaced."""

    name: str
    cause: Action
    repair: Action | None = None
    detaches: bool = True


LOSSES = [
    Fault("power_cut", power("off"), Probes.boot),
    Fault("network_cut", power("cut"), power("join")),
    Fault("frozen", systemctl("kill --signal=STOP"), detaches=False),
    Fault("stopped", systemctl("stop"), systemctl("start")),
    Fault("shut_down", power("stop"), Probes.boot),
]
RESTARTS = [Fault("killed", systemctl("kill --signal=KILL")), Fault("restarted", systemctl("restart"))]


class InitialState(NamedTuple):
    master: str
    standbys: list[str]
    epoch: int
    recording: Recording


@pytest.fixture
def initial(env: Environment, probes: Probes, require_promotion: Callable[[str], None]) -> InitialState:
    """A healthy environment with automatic takeovers."""
    require_promotion("automatic")
    master = env.master_and_standby()[0]
    env.api("s1", "POST", "/v1/master/resume", {})  # otherwise takeovers would stop after the third
    return InitialState(master, [host for host in MAY_BECOME_MASTER if host != master], env.server(master)["epoch"], probes.record())


def wait_for_master(env: Environment, hosts: list[str], master: str, epoch: int) -> None:
    def follows(host: str) -> bool:
        server = env.server(host)
        return (server["state"], server["master"], server["epoch"]) == ("attached", master, epoch)

    wait_for(lambda: all(follows(host) for host in hosts), f"{hosts} follow {master} in epoch {epoch}")


def master_and_epoch(env: Environment) -> tuple[str, int]:
    env.wait_until_healthy()
    return env.master(), env.server("s1")["epoch"]


def describe(env: Environment, pause: Pause, fault_began: float) -> dict[str, Any]:
    """A pause for the report, with the journal of the host's ssod from the fault to the end of the pause."""
    journal = env.ssh(pause.host, f"journalctl --unit ssod --quiet --output short-precise --since @{fault_began:.0f} --until @{pause.ended + 1:.0f}")
    times = {"began_seconds": round(pause.began - fault_began, 2), "ended_seconds": round(pause.ended - fault_began, 2)}
    return {"host": pause.host, **times, "refusals": pause.refusals, "journal": journal.splitlines()}


def assert_nothing_lost(env: Environment, report: Report, name: str, recording: Recording, survivors: list[str], pause: float) -> Requests:
    requests = recording.read()
    failed, lost = requests.failed("decrypt", survivors), count_lost_values(env, requests, survivors[-1])
    longest = max(requests.longest_pause(host, recording.began) for host in survivors)
    again = max(requests.seconds_until_encrypting(host, recording.began) for host in survivors)
    figures = {
        "refused": len(requests.refused(survivors)),
        "loss_reported_seconds": requests.seconds_until_grace_is_reported(survivors, recording.began),
        "encrypt_again_seconds": round(again, 2),
        "longest_pause_seconds": round(longest, 2),
    }
    pauses = [describe(env, each, recording.began) for host in survivors for each in requests.pauses(host, recording.began)]
    report.add_fault(name, figures | {"failed_decrypts": len(failed), "acknowledged_lost": lost}, pauses=pauses)
    assert failed == []
    assert lost == 0
    report.check_duration(f"{name}: the pause in encryption", longest, pause)
    return requests


def assert_nothing_refused(env: Environment, report: Report, fault: Fault, recording: Recording, survivors: list[str]) -> None:
    requests = assert_nothing_lost(env, report, fault.name, recording, survivors, MAX_PAUSE_SECONDS)
    assert requests.refused(survivors) == []
    if fault.detaches:
        assert requests.seconds_until_grace_is_reported(survivors, recording.began) is not None


def test_nobody_takes_over_while_site_restarts_the_master(env: Environment, require_promotion: Callable[[str], None]) -> None:
    require_promotion("manual")
    expected = master_and_epoch(env)
    env.run_playbook("site", "-e", "sso_promotion=automatic")
    assert master_and_epoch(env) == expected


@pytest.mark.parametrize("fault", LOSSES * FAULT_RUNS, ids=lambda fault: fault.name)
def test_first_standby_replaces_a_lost_master(fault: Fault, env: Environment, probes: Probes, initial: InitialState, report: Report) -> None:
    old, new, epoch = initial.master, initial.standbys[0], initial.epoch + 1
    survivors = [host for host in env.servers if host != old]
    fault.cause(probes, old)
    wait_for_master(env, survivors, new, epoch)
    last = env.status(new)["takeovers"]["last"]
    assert (last["earlier"], last["server"], last["epoch"]) == (old, new, epoch)
    if fault.repair:
        fault.repair(probes, old)
    assert master_and_epoch(env) == (new, epoch)
    assert_nothing_refused(env, report, fault, initial.recording, survivors)


@pytest.mark.parametrize("fault", RESTARTS * FAULT_RUNS, ids=lambda fault: fault.name)
def test_master_that_is_back_at_once_keeps_its_role(fault: Fault, env: Environment, probes: Probes, initial: InitialState, report: Report) -> None:
    fault.cause(probes, initial.master)
    assert master_and_epoch(env) == (initial.master, initial.epoch)
    assert_nothing_refused(env, report, fault, initial.recording, [host for host in env.servers if host != initial.master])


def test_nobody_takes_over_when_the_database_is_lost(env: Environment, initial: InitialState, report: Report) -> None:
    env.power("off", "db1")
    time.sleep(DATABASE_OUTAGE_SECONDS)  # the length of the fault
    assert env.encryption_refusal("s1"), "no takeover is due without the database"
    env.power("on", "db1")
    returned = time.time()
    assert master_and_epoch(env) == (initial.master, initial.epoch)
    report.seconds("encryption_after_the_database", initial.recording.read().latest_first_answer("encrypt", True, returned, env.servers) - returned, target=5)
    assert_nothing_lost(env, report, "database_lost", initial.recording, env.servers, DATABASE_OUTAGE_SECONDS + 30)


def test_second_standby_takes_over_if_the_first_is_lost_too(env: Environment, probes: Probes, initial: InitialState, report: Report) -> None:
    first, second = initial.standbys
    for host in (initial.master, first):
        env.power("off", host)
    wait_for_master(env, ["s1", second], second, initial.epoch + 1)
    for host in (initial.master, first):
        probes.boot(host)
    assert master_and_epoch(env) == (second, initial.epoch + 1)
    assert_nothing_refused(env, report, Fault("master_and_first_standby_lost", power("off")), initial.recording, ["s1", second])
