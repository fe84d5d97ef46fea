"""One run holds the environment's lock, and a colleague starts another one on a second laptop."""

from __future__ import annotations

import json
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
from support import admin_key
from support.administrators import Administrator
from support.environment import Environment, RunningPlaybook
from support.waiting import wait_for

LEASE = "/run/holdfast-lease"


@pytest.fixture(scope="module")
def colleague(env: Environment) -> Administrator:
    return Administrator(env, admin_key.key_file(env))


@pytest.fixture
def ending(tmp_path: Path) -> Path:
    """The run with the lock ends when this file exists. It fails if the file `fail` is beside it."""
    return tmp_path / "end"


@pytest.fixture
def holder(env: Environment, ending: Path) -> Iterator[RunningPlaybook]:
    tasks = [
        {"ansible.builtin.wait_for": {"path": str(ending), "timeout": 900}},
        {"ansible.builtin.fail": {}, "when": f"'{ending.with_name('fail')}' is exists"},
    ]
    plays = [{"import_playbook": "holdfast.sso.control_node"}, {"name": "Wait for the test", "hosts": "localhost", "gather_facts": False, "tasks": tasks}]
    (playbook := ending.with_name("long_run.yml")).write_text(json.dumps(plays), encoding="utf-8")
    try:
        with env.start_playbook(playbook) as running:
            running.wait_for_output("Wait for the test")
            yield running
    finally:
        ending.touch()  # the module outlives a playbook that is killed


def wait_until_released(env: Environment) -> None:
    """A lease that has only expired still begins with its time."""
    wait_for(lambda: all(env.ssh(host, f"cat {LEASE}").startswith("0 ") for host in env.servers), "the run has released its lease")


def test_colleague_is_refused_during_a_run_and_admitted_after_it(env: Environment, holder: RunningPlaybook, ending: Path, colleague: Administrator) -> None:
    for command in (["rotate_secret"], ["restore_secret", "-e", "sso_restore_host=m1"]):
        refusal = colleague.run_failing_playbook(*command)
        reason = refusal.text.partition("another run is changing this environment")[2]
        assert (f"long_run.yml (process {holder.process.pid} of user" in reason, refusal.changes) == (True, []), refusal.output
    ending.touch()
    assert holder.process.wait() == 0, holder.output
    wait_until_released(env)
    colleague.run_playbook("control_node")


def test_colleague_is_admitted_after_a_failed_run(env: Environment, holder: RunningPlaybook, ending: Path, colleague: Administrator) -> None:
    ending.with_name("fail").touch()
    ending.touch()
    assert holder.process.wait() == 2, holder.output
    wait_until_released(env)
    colleague.run_playbook("control_node")


def test_colleague_is_admitted_after_a_killed_run(env: Environment, holder: RunningPlaybook, colleague: Administrator) -> None:
    holder.process.kill()
    wait_until_released(env)
    colleague.run_playbook("control_node")


def test_run_stops_if_another_one_has_had_its_lease(env: Environment, holder: RunningPlaybook) -> None:
    """A laptop finds this lease when it wakes up, if a colleague's run has begun and ended meanwhile."""
    env.ssh("m1", f"flock {LEASE} tee {LEASE}", stdin=b"0 another-run site.yml of a colleague\n")
    assert wait_for(holder.process.poll, "the run has stopped") == -signal.SIGTERM
    assert "it has lost the environment's lock to site.yml of a colleague" in holder.output
    wait_until_released(env)
