"""The fixtures of the scenario monitoring."""

from __future__ import annotations

import pytest
from support.environment import Environment
from support.prometheus import Prometheus


@pytest.fixture(scope="session")
def prometheus(env: Environment) -> Prometheus:
    instance = Prometheus(env)
    instance.wait_until_healthy()
    return instance
