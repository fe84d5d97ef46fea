"""The fixtures of the scenario patroni."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from support.environment import Environment
from support.patroni import Patroni
from support.probes import Probes, running_probes


@pytest.fixture(scope="session")
def patroni(env: Environment) -> Patroni:
    return Patroni(env)


@pytest.fixture(scope="session")
def probes(env: Environment) -> Iterator[Probes]:
    env.wait_until_healthy()
    with running_probes(env, env.servers) as running:
        yield running
