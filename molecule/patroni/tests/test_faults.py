"""Patroni changes the primary. No decryption fails, and the servers soon encrypt again."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from support.environment import Environment
from support.patroni import PORTS, Patroni
from support.probes import APPLICATION, Probes, Recording, Requests, count_lost_values
from support.report import FAULT_RUNS, Report
from support.runbooks import runbook
from support.waiting import wait_for

TARGET_SECONDS = 10  # from the new primary to the end of the last pause in encryption
CONFIG = f"/v1/applications/{APPLICATION}/config/lost"

pytestmark = pytest.mark.parametrize("_run", range(FAULT_RUNS))


@pytest.fixture(scope="module", params=PORTS)
def route(request: pytest.FixtureRequest, patroni: Patroni, probes: Probes) -> str:
    patroni.use_route(request.param)
    probes.wait_for_encryption()
    return str(request.param)


def write_or_decide(env: Environment, host: str) -> bool:
    """The probes write all the time. So an asynchronous failover may lose a write, and then the application is held."""
    path = f"/v1/applications/{APPLICATION}/config/at-{time.time_ns()}"
    status, answer = env.request(host, "PUT", path, {"properties": {"password": host}})
    if status != 200 and env.status(host)["held"] and env.server(env.master())["can_encrypt"]:
        assert answer["type"].endswith((":database-rolled-back", ":database-unavailable", ":master-lost")), answer
        env.ssh(env.master(), "ssoctl database repair --newer-rows restore")
    return status == 200


def wait_for_writes(env: Environment) -> None:
    """A server may still encrypt although it has not found the new primary. So wait until each one has written to it."""
    for host in env.servers:
        wait_for(lambda host=host: write_or_decide(env, host), f"{host} writes")


def judge(name: str, env: Environment, recording: Recording, report: Report, since: float) -> Requests:
    """Report how long after `since` the servers encrypted again, and check what must hold in every fault."""
    wait_for_writes(env)
    env.wait_until_healthy()
    requests = recording.read()
    seconds = max(requests.seconds_until_encrypting(host, since) for host in env.servers)
    encryptions = Requests({host: [line for line in lines if line["op"] == "encrypt"] for host, lines in requests.lines.items()})
    figures = {
        "encrypts_again_seconds": round(seconds, 2),
        "longest_pause_seconds": round(max(requests.longest_pause(host, recording.began) for host in env.servers), 2),
        "decrypts": requests.count("decrypt"),
        "failed_decrypts": len(requests.failed("decrypt")),
        "unreadable_ciphertexts": count_lost_values(env, encryptions, "s1"),
    }
    report.add_fault(name, figures)
    assert requests.failed("decrypt") == []
    assert figures["unreadable_ciphertexts"] == 0
    assert requests.max_concurrent_masters() <= 1
    report.check_duration(name, seconds, TARGET_SECONDS)
    return requests


def test_switchover_loses_nothing(_run: int, route: str, env: Environment, patroni: Patroni, probes: Probes, report: Report) -> None:
    recording = probes.record()
    requests = judge(f"switchover_{route}", env, recording, report, patroni.switch_over())
    assert count_lost_values(env, requests, "s1") == 0
    patroni.restore()


def test_primary_loses_its_power(_run: int, route: str, env: Environment, patroni: Patroni, probes: Probes, report: Report) -> None:
    recording = probes.record()
    judge(f"power_cut_{route}", env, recording, report, patroni.cut_power())
    patroni.restore()


def read_everywhere(env: Environment) -> set[str]:
    return {env.api(host, "GET", f"{CONFIG}?reveal=true", user="probe")["properties"]["password"] for host in env.servers}


def test_lost_value_is_served_until_somebody_decides(_run: int, route: str, env: Environment, patroni: Patroni, probes: Probes, report: Report) -> None:
    env.api("s1", "PUT", CONFIG, {"properties": {"password": "old"}})
    recording = probes.record()
    patroni.stop_replication()
    env.api("s1", "PUT", CONFIG, {"properties": {"password": "lost"}})
    wait_for(lambda: read_everywhere(env) == {"lost"}, "all servers have the value")
    promoted = patroni.cut_power()
    wait_for(lambda: all(env.status(host)["held"] == [APPLICATION] and env.server(host)["can_encrypt"] for host in env.servers), "all servers hold it")
    assert env.request("s1", "PUT", CONFIG, {"properties": {"password": "new"}})[1]["type"].endswith(":database-rolled-back")
    assert f"the newer configuration {APPLICATION}/lost" in env.ssh(env.master(), "ssoctl database repair")
    assert read_everywhere(env) == {"lost"}
    choice, password = ("restore", "lost") if route == "direct" else ("discard", "old")
    env.ssh(env.master(), f"ssoctl database repair --newer-rows {choice}")
    wait_for(lambda: read_everywhere(env) == {password}, "all servers follow the decision")
    judge(f"lost_values_{route}", env, recording, report, promoted)
    patroni.restore()


@pytest.mark.parametrize("route", ["direct"], indirect=True)
def test_synchronous_mode_loses_no_acknowledged_write(_run: int, route: str, env: Environment, patroni: Patroni, probes: Probes, report: Report) -> None:
    """The replica stops receiving before the power cut. Without this mode, the writes of that time are acknowledged and lost."""
    with patroni.synchronous_mode():
        env.api("s1", "PUT", CONFIG, {"properties": {"password": "replicated"}})
        recording = probes.record()
        patroni.stop_replication()
        with ThreadPoolExecutor() as pool:
            write = pool.submit(env.request, "s1", "PUT", CONFIG, {"properties": {"password": "not replicated"}})
            wait_for(patroni.has_waiting_commit, "a commit waits for the replica")
            promoted = patroni.cut_power()
        assert write.result()[0] == 503
        requests = judge(f"synchronous_power_cut_{route}", env, recording, report, promoted)
        assert count_lost_values(env, requests, "s1") == 0
        assert read_everywhere(env) == {"replicated"}
        assert [env.status(host).get("rollback") for host in env.servers] == [None] * len(env.servers)
        patroni.restore()


@pytest.mark.parametrize("route", ["pgbouncer"], indirect=True)
def test_lost_change_of_master_is_repaired_by_a_takeover(_run: int, route: str, env: Environment, patroni: Patroni, probes: Probes, report: Report) -> None:
    standby = env.master_and_standby()[1]
    recording = probes.record()
    patroni.stop_replication()
    env.run_playbook("promote_master", "-e", f"sso_new_master={standby}")
    lost_epoch = env.server(standby)["epoch"]
    promoted = patroni.cut_power()
    assert int(env.sql(patroni.replica, "SELECT epoch FROM holdfast.environment")) != lost_epoch
    wait_for(lambda: env.server("s1")["epoch"] > lost_epoch, "a standby has begun a new epoch")
    judge(f"lost_change_of_master_{route}", env, recording, report, promoted)
    patroni.restore()


@pytest.mark.parametrize("route", ["direct"], indirect=True)
def test_lost_rotation_stops_encryption_until_the_repair(_run: int, route: str, env: Environment, patroni: Patroni, probes: Probes, report: Report) -> None:
    """A person must repair this. So the time counts from the beginning of the repair."""
    master = env.master_and_standby()[0]
    recording = probes.record()
    patroni.stop_replication()
    env.run_playbook("rotate_secret")
    probes.wait_for_encryption()
    key_id = env.server(master)["key_id"]
    patroni.cut_power()
    for host in env.servers:
        wait_for(lambda host=host: (env.encryption_refusal(host) or {}).get("type", "").endswith(":database-rolled-back"), f"{host} refuses")
        assert env.status(host)["rollback"]["lost"] == [f"the rotation to secret {key_id}"]
    began = time.time()
    with runbook("rolled-back", env, report) as book:
        book.run(master)
        book.run(master)
    judge(f"lost_rotation_{route}", env, recording, report, began)
    assert {env.server(host)["key_id"] for host in env.servers} == {key_id}
    patroni.restore()
