"""Kills site.yml between two tasks, again and again, and then lets it finish. The result must be the same as after one complete run.

The playbook is killed just before a change takes effect. With HOLDFAST_INTERRUPT=all, it is killed after every task that changed something.
The next run must complete these changes, although it did not make them.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from typing import Any

import pytest
from support.environment import Environment
from support.hosts import ON_HOST
from support.interrupts import kill_until_it_finishes
from support.report import Report
from support.scenario import Scenario

pytestmark = pytest.mark.incremental
HOST = "all1"


@pytest.fixture(scope="module")
def interrupted_env(scenario: Scenario, empty_environment: Callable[..., AbstractContextManager[Environment]]) -> Iterator[Environment]:
    with empty_environment("killed", scenario.platforms) as second:
        yield second


def effective_config(env: Environment) -> Any:
    """What runs on the host, without the names and addresses that differ between two environments."""
    text = env.ssh(HOST, "python3 -", stdin=(ON_HOST / "effective_config.py").read_bytes())
    config = json.loads(text.replace(env.address(HOST), "ADDRESS").replace(env.name, "ENVIRONMENT"))
    # The name of a record has the hash of its content.
    return config | {"files": {re.sub(r"^(/etc/ssod/admin/\w+)-[0-9a-f]+", r"\1-HASH", line) for line in config["files"]}}


def test_site_finishes_after_it_was_killed_at_every_point(interrupted_env: Environment, report: Report) -> None:
    points = list(kill_until_it_finishes(interrupted_env))
    report.figures["killed_at"] = points
    assert points


def test_another_run_changes_nothing(interrupted_env: Environment) -> None:
    assert interrupted_env.run_playbook("site").changed == 0


def test_result_is_the_same_as_after_one_complete_run(env: Environment, interrupted_env: Environment) -> None:
    interrupted, complete = effective_config(interrupted_env), effective_config(env)
    assert not interrupted["files"] ^ complete["files"], sorted(interrupted["files"] ^ complete["files"])
    assert interrupted == complete
