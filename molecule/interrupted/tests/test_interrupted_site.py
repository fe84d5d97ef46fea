"""Kills site.yml between two tasks, again and again, and then lets it finish. The result must be the same as after one complete run.

The playbook is killed just before a change takes effect. With HOLDFAST_INTERRUPT=all, it is killed after every task that changed something.
The next run must complete these changes, although it did not make them.
"""

from __future__ import annotations

import json
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support.environment import Environment
from support.hosts import ON_HOST, TESTHOSTS
from support.report import Report
from support.scenario import Scenario

pytestmark = pytest.mark.incremental
HOST = "all1"


@pytest.fixture(scope="module")
def killed(env: Environment, scenario: Scenario) -> Iterator[Environment]:
    """A second environment with an empty host. Its playbooks kill themselves, each time at a new point."""
    name = f"{env.name}-killed"
    subprocess.run([TESTHOSTS, "down", name], check=True)
    try:
        subprocess.run([TESTHOSTS, "up", name, "--spec", "/dev/stdin"], input=json.dumps({"hosts": scenario.platforms}), text=True, check=True)
        second = Environment(name, *scenario.inventories)
        second.install_tools()
        second.environ |= {
            "ANSIBLE_CALLBACK_PLUGINS": str(Path(__file__).parents[1] / "callback"),
            "ANSIBLE_CALLBACKS_ENABLED": "interrupt",
            "HOLDFAST_INTERRUPTED": str(second.state / "interrupted"),
        }
        yield second
    finally:
        subprocess.run([TESTHOSTS, "down", name], check=True)


def effective_config(env: Environment) -> Any:
    """What runs on the host, without the names and addresses that differ between two environments."""
    text = env.ssh(HOST, "python3 -", stdin=(ON_HOST / "effective_config.py").read_bytes())
    return json.loads(text.replace(env.address(HOST), "ADDRESS").replace(env.name, "ENVIRONMENT"))


def test_site_finishes_after_it_was_killed_at_every_point(killed: Environment, report: Report) -> None:
    while (run := killed.run_playbook("site", check=False)).code == -signal.SIGKILL:
        pass
    points = (killed.state / "interrupted").read_text(encoding="utf-8").splitlines()
    report.figures["killed_at"] = points
    assert points
    assert run.code == 0, run.output[-4000:]


def test_another_run_changes_nothing(killed: Environment) -> None:
    assert killed.run_playbook("site").changed == 0


def test_result_is_the_same_as_after_one_complete_run(env: Environment, killed: Environment) -> None:
    assert effective_config(killed) == effective_config(env)
