"""The master loses its power, and a person promotes a standby. Probes on every server decrypt and encrypt all the time."""

from __future__ import annotations

import signal
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from support.environment import Environment
from support.hosts import PROJECT
from support.probes import Probes, Recording, count_lost_values
from support.report import Report
from support.waiting import wait_for

pytestmark = pytest.mark.incremental
REFRESH_INTERVAL = 60


@dataclass
class Outage:
    """`epoch` is that of the old master. `promotion_started` is in seconds since 1970."""

    old: str
    new: str
    survivors: list[str]
    epoch: int
    recording: Recording
    promotion_started: float = 0.0


@pytest.fixture(scope="module")
def outage(env: Environment, probes: Probes, require_promotion: Callable[[str], None]) -> Iterator[Outage]:
    """Cut the power of the master."""
    require_promotion("manual")
    old, new = env.master_and_standby()
    state = Outage(old, new, [host for host in env.servers if host != old], env.server(old)["epoch"], probes.record())
    env.power("off", old)
    yield state
    probes.boot(old)


def test_refusal_to_encrypt_names_the_lost_master_and_the_next_step(env: Environment, outage: Outage) -> None:
    for host in outage.survivors:
        problem = wait_for(lambda host=host: env.encryption_refusal(host), f"{host} refuses to encrypt")
        assert problem["type"] == "urn:holdfast:problem:master-lost"
        assert outage.old in problem["detail"]
        assert "promote" in problem["next"]


def test_metrics_and_status_show_the_lost_master(env: Environment, outage: Outage) -> None:
    metrics = env.api(outage.survivors[0], "GET", "/metrics")
    assert "ssod_attached 0.0" in metrics
    assert "ssod_can_decrypt 1.0" in metrics
    assert env.server(outage.survivors[-1])["sentence"].startswith(f"detached: master {outage.old} not seen for")


def test_promoted_standby_is_the_master_of_a_newer_epoch(env: Environment, outage: Outage, tmp_path: Path) -> None:
    """The person has no admin key."""
    outage.promotion_started = env.run_playbook("promote_master", "-e", f"sso_new_master={outage.new} sso_admin_key_file={tmp_path}/admin.key").started
    env.wait_until_healthy(outage.survivors)
    assert env.server(outage.new)["mastership"] == "active"
    assert env.server(outage.new)["epoch"] > outage.epoch


def test_own_playbook_finds_the_new_master_while_the_old_one_is_off(env: Environment, outage: Outage, tmp_path: Path) -> None:
    source = (PROJECT / "plugins/modules/master_secret.py").read_text(encoding="utf-8")
    tasks = yaml.safe_load(source.split('EXAMPLES = r"""')[1].partition('"""')[0])[:2]
    (tmp_path / "own.yml").write_text(yaml.safe_dump([{"hosts": outage.survivors[-1], "gather_facts": False, "tasks": tasks}]), encoding="utf-8")
    last_task = env.run_playbook(tmp_path / "own.yml", "--timeout", "3").output.rpartition("TASK [")[2]
    assert f"ok: [{outage.survivors[-1]}" in last_task
    assert outage.new in last_task.splitlines()[1]


def test_old_master_returns_as_a_standby(env: Environment, probes: Probes, outage: Outage) -> None:
    probes.boot(outage.old)
    env.wait_until_healthy()
    old = env.server(outage.old)
    assert (old["mastership"], old["master"]) == ("passive", outage.new)
    assert old["sealed_key_id"] == env.server(outage.new)["key_id"]
    assert f"has begun (master: {outage.new})" in env.host(outage.old).check_output("journalctl -u ssod -b --no-pager -o cat")


def test_promotion_loses_no_value_and_no_decrypt(env: Environment, outage: Outage, report: Report) -> None:
    requests, began, started = outage.recording.read(), outage.recording.began, outage.promotion_started
    encrypted = requests.latest_first_answer("encrypt", True, started, outage.survivors)
    report.seconds("refusal_seen_after", requests.latest_first_answer("encrypt", False, began, outage.survivors) - began, target=REFRESH_INTERVAL)
    report.seconds("promote", encrypted - started)
    report.seconds("activation_to_last_attached", encrypted - requests.first_claim(outage.new, started), target=10)
    assert requests.seconds_until_grace_is_reported(outage.survivors, began) is None, "a detached server has encrypted"
    assert requests.failed("decrypt", outage.survivors) == []
    assert count_lost_values(env, requests, outage.survivors[-1]) == 0


def test_promoting_the_master_again_changes_nothing(env: Environment, outage: Outage) -> None:
    again = env.run_playbook("promote_master", "-e", f"sso_new_master={outage.new}")
    assert again.changed == 0
    assert "there was nothing to do" in again.output
    assert again.output.count("\nTASK [") <= 10


def test_site_changes_nothing_after_a_promotion(env: Environment) -> None:
    assert env.run_playbook("site").changed == 0


def test_loser_of_two_simultaneous_runs_names_the_winner(env: Environment, outage: Outage) -> None:
    """The first run is frozen after its checks, and wakes up when the second one has ended."""
    loser = next(host for host in ("m1", "m2", "s2") if host not in (outage.old, outage.new))
    with env.start_playbook("promote_master", "-e", f"sso_new_master={loser}") as first:
        first.wait_for_output("Prepare the new master")
        first.process.send_signal(signal.SIGSTOP)
        env.run_playbook("promote_master", "-e", f"sso_new_master={outage.old}")
        first.process.send_signal(signal.SIGCONT)
        assert first.process.wait() == 2
    assert f"{outage.old} has just become the master" in first.output
    assert env.master_and_standby()[0] == outage.old
