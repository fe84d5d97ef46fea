"""Rotates the master secret twice under load. In the middle of each phase of a rotation, the master loses its power. The standby is
promoted and continues the rotation. At the end, a database dump from before both rotations is restored and can be decrypted.
"""

from __future__ import annotations

import shlex
import signal
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

import pytest
from support.environment import Environment
from support.hosts import TOOLS
from support.probes import APPLICATION, SLOW_PERIOD, Probes, Recording, count_lost_values, running_probes
from support.report import Report
from support.waiting import wait_for

pytestmark = pytest.mark.incremental
MAPPINGS = 6000
DUMP = "/var/tmp/before.dump"
CONFIG = "/v1/applications/kept/config/in"
# Evaluates a condition thirty times a second. `r` is the state of the rotation.
POLL = f"""
import sys, time
sys.path.insert(0, '{TOOLS}')
from probe import Client
client = Client()
while not ((answer := client.request('GET', '/v1/secret/rotation'))[0] == 200 and eval(sys.argv[1], dict(r=answer[1]))):
    time.sleep(0.03)  # between two checks of the condition
print('now')
"""
# For each phase, a condition that becomes true in its middle.
FIRST_ROTATION = {
    "generate": "r['next']",
    "distribute": "r['next'] and r['next']['backup']",
    "switch": "r['current_key_id'] != {old!r}",
    "re-encrypt": "r['current_key_id'] != {old!r} and 0 < r['left'] < {values} // 2",
}


@dataclass
class InitialState:
    """The state in the dump. `later_key_ids` collects the secrets of the rotations."""

    key_id: str
    values: int
    recording: Recording
    later_key_ids: list[str] = field(default_factory=list)


def rotation(env: Environment) -> Any:
    return env.api("s1", "GET", "/v1/secret/rotation")


def passwords(env: Environment) -> set[str]:
    return {env.api(host, "GET", f"{CONFIG}?reveal=true")["properties"]["password"] for host in env.servers}


def wait_for_local_copies(env: Environment) -> None:
    """A change reaches the local copies a moment after its commit."""
    since = time.time()

    def is_current(host: str) -> bool:
        current_at = env.api(host, "GET", "/v1/status")["local_copy"].get("current_at")
        return bool(current_at) and datetime.fromisoformat(current_at).timestamp() > since

    wait_for(lambda: all(map(is_current, env.servers)), "all local copies are current")


@pytest.fixture(scope="module")
def probes(env: Environment) -> Iterator[Probes]:
    with running_probes(env, env.servers, SLOW_PERIOD) as running:
        yield running


@pytest.fixture(scope="module", autouse=True)
def initial(env: Environment, probes: Probes) -> Iterator[InitialState]:
    """Store many values, and dump the database. Afterwards, m1 is the master again."""
    recording = probes.record()
    access = {"enabled": True, "administrators": ["group:probe"], "users": ["group:probe"], "data_loss": "accept"}
    env.api("m1", "PUT", "/v1/applications/kept", access | {"fields": [{"name": "password", "masked": True}]})
    env.api("s1", "PUT", CONFIG, {"properties": {"password": "from before"}})
    env.api("m1", "PUT", "/v1/applications/people", access | {"type": "individual", "fields": [{"name": name, "masked": True} for name in ("password", "pin")]})
    people = "principal,external_id,password,pin\n" + "".join(f"user:u{n},account{n},password{n},{n}\n" for n in range(MAPPINGS))
    env.ssh("s1", "ssoctl mapping load people --format csv -", stdin=people.encode())
    stored = f"/v1/applications/{APPLICATION}/config/probe-"
    wait_for(lambda: all(env.request("s1", "GET", stored + host)[0] == 200 for host in env.servers), "every probe has stored its value")
    env.ssh("db1", f"runuser -u postgres -- pg_dump --format=custom --file={DUMP} sso")
    state = rotation(env)
    yield InitialState(state["current_key_id"], sum(state["values"].values()), recording)
    env.run_playbook("promote_master", "-e", "sso_new_master=m1")
    for name in ("kept", "people"):
        env.api("m1", "DELETE", f"/v1/applications/{name}?with_data=true")


def lose_master_when(condition: str, probes: Probes) -> dict[str, Any]:
    """Start or continue the rotation, cut the master's power when the condition is true, and promote the standby. Returns how far it got."""
    env = probes.env
    old, new = env.master_and_standby()
    poll = f"timeout 30 python3 -c {shlex.quote(POLL)} {shlex.quote(condition)}"
    # The rate is low enough for an interruption in the middle. Without the master the playbook hangs, and a person would stop it.
    with env.start_playbook("rotate_secret", "-e", f"sso_rotate_rate={MAPPINGS // 4}", stop=signal.SIGTERM) as playbook:
        wait_for(lambda: "now" in env.ssh("s1", poll, check=False) or playbook.require_running(), condition, interval=0.01)
        env.power("off", old)
    state = rotation(env)
    env.run_playbook("promote_master", "-e", f"sso_new_master={new}")
    probes.boot(old)
    assert env.master_and_standby() == (new, old)
    return {"next": bool(state["next"]), "backed_up": bool(state["next"] and state["next"]["backup"]), "left": state["left"]}


def test_check_mode_predicts_a_rotation_and_starts_none(env: Environment) -> None:
    assert "would be rotated" in env.run_playbook("rotate_secret", "--check").output
    assert rotation(env)["next"] is None


@pytest.mark.parametrize("phase", FIRST_ROTATION)
def test_standby_takes_over_in_the_middle_of_a_phase(phase: str, env: Environment, probes: Probes, initial: InitialState, report: Report) -> None:
    report.add_fault(phase, lose_master_when(FIRST_ROTATION[phase].format(old=initial.key_id, values=initial.values), probes))
    assert passwords(env) == {"from before"}


def test_next_run_finishes_the_rotation(env: Environment, initial: InitialState) -> None:
    if (state := rotation(env))["left"] or state["next"]:
        assert "every value is encrypted with it" in env.run_playbook("rotate_secret").output
    state = rotation(env)
    assert state["current_key_id"] != initial.key_id
    assert not state["left"]
    initial.later_key_ids.append(state["current_key_id"])


def test_second_rotation_survives_a_loss_before_it_retires_the_old_secret(env: Environment, probes: Probes, initial: InitialState, report: Report) -> None:
    report.add_fault("retire", lose_master_when(f"r['current_key_id'] != {initial.later_key_ids[0]!r} and r['left'] == 0", probes))
    state = rotation(env)
    assert state["current_key_id"] not in {initial.key_id, *initial.later_key_ids}
    assert not state["left"]
    initial.later_key_ids.append(state["current_key_id"])


def test_secret_that_is_younger_than_the_limit_is_not_rotated(env: Environment) -> None:
    assert env.run_playbook("rotate_secret", "-e", "sso_rotate_max_age=30").changed == 0


def test_verified_backup_holds_the_newest_secret(env: Environment, initial: InitialState) -> None:
    env.run_playbook("backup_secret")
    assert env.api(env.master(), "GET", "/v1/secret")["backup"]["key_id"] == initial.later_key_ids[-1]


def test_rotations_refuse_no_write_and_lose_no_value(env: Environment, initial: InitialState) -> None:
    requests = initial.recording.read()
    assert [line for line in requests.failed("encrypt") if "master-lost" not in str(line.get("problem"))] == []
    assert count_lost_values(env, requests, "s1") == 0


def test_dump_from_before_both_rotations_can_be_restored(env: Environment, initial: InitialState) -> None:
    env.api("s1", "PUT", CONFIG, {"properties": {"password": "from after"}})
    wait_for(lambda: passwords(env) == {"from after"}, "all servers have the value")
    wait_for_local_copies(env)
    # A server that reads the database's tables during the restore would cause a deadlock.
    env.sql("db1", "ALTER ROLE ssod NOLOGIN; SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'ssod'")
    env.ssh("db1", f"runuser -u postgres -- pg_restore --clean --if-exists --single-transaction --dbname=sso {DUMP}")
    env.sql("db1", "ALTER ROLE ssod LOGIN")
    wait_for(lambda: not env.server("s1")["can_encrypt"], "the older copy of the database is noticed")
    env.run_playbook("promote_master", "-e", "sso_new_master=m2")
    env.wait_until_healthy()
    assert rotation(env)["current_key_id"] == env.server("s1")["key_id"] == initial.later_key_ids[-1]
    assert passwords(env) == {"from after"}
    assert "NOT KNOWN: the database was restored" in env.run_playbook("exposure", "-e", "sso_principal=user:root").text


def test_prune_keeps_the_secret_that_the_restored_values_need(env: Environment, initial: InitialState) -> None:
    wait_for_local_copies(env)
    printed = env.host("m2").check_output("ssoctl secret prune --days 0 --keep 0 --yes")
    expected_key_ids = sorted([initial.key_id, initial.later_key_ids[-1]])
    assert env.server("m2")["held_key_ids"] == expected_key_ids, printed
    wait_for(lambda: all(env.server(host)["held_key_ids"] == expected_key_ids for host in env.servers), "no server holds the others any more")
    assert passwords(env) == {"from after"}


def test_repair_ends_the_hold_and_finishes_the_re_encryption(env: Environment, initial: InitialState) -> None:
    env.ssh("m2", "ssoctl database repair --newer-rows discard")
    wait_for(lambda: passwords(env) == {"from before"}, "all servers have heard of the decision")
    assert (rotation(env)["left"], sum(rotation(env)["values"].values())) == (0, initial.values)


def test_no_decrypt_failed(initial: InitialState, report: Report) -> None:
    requests = initial.recording.read()
    report.figures |= {"rotated_values": initial.values, "decrypts_during_rotations": requests.count("decrypt")}
    assert requests.failed("decrypt") == []
