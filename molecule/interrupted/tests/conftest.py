"""The fixtures of the scenario interrupted."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

import pytest
from support.environment import Environment
from support.hosts import TESTHOSTS
from support.scenario import Scenario


@pytest.fixture(scope="session")
def empty_environment(env: Environment, scenario: Scenario) -> Callable[..., AbstractContextManager[Environment]]:
    """A function that gives a second environment, whose hosts no playbook has touched."""

    @contextmanager
    def start(suffix: str, hosts: list[dict[str, Any]]) -> Iterator[Environment]:
        name = f"{env.name}-{suffix}"
        subprocess.run([TESTHOSTS, "down", name], check=True)
        try:
            subprocess.run([TESTHOSTS, "up", name, "--spec", "/dev/stdin"], input=json.dumps({"hosts": hosts}), text=True, check=True)
            second = Environment(name, *scenario.inventories)
            second.install_tools()
            yield second
        finally:
            subprocess.run([TESTHOSTS, "down", name], check=True)

    return start
