"""The fixtures of the scenario lost_database."""

from __future__ import annotations

import pytest
from support.environment import Environment
from support.snapshots import create_application, store


@pytest.fixture(scope="session", autouse=True)
def _granted_password(env: Environment) -> None:
    create_application(env, "first")
    store(env, "first", "job", "of the job")
    env.ssh("first", "ssoctl unit-credential set payroll job.service password job password")
