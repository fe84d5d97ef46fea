"""The fixtures of the scenario standby_promotion."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from support.environment import Environment
from support.hosts import PROJECT
from support.probes import Probes, Recording, running_probes


@pytest.fixture(scope="session")
def ansible_config() -> Path:
    """Run the playbooks as a user who has configured nothing."""
    return PROJECT / "molecule" / "shared" / "empty.cfg"


@pytest.fixture(scope="session")
def probes(env: Environment) -> Iterator[Probes]:
    env.wait_until_healthy()
    with running_probes(env, env.servers) as running:
        yield running


@pytest.fixture(scope="session", autouse=True)
def session_recording(probes: Probes) -> Recording:
    return probes.record()


@pytest.fixture(scope="session")
def require_promotion(env: Environment) -> Callable[[str], None]:
    """Sets sso_promotion, unless the hosts have this value already."""

    def require(mode: str) -> None:
        if env.settings("m1")["master"].get("promotion", "manual") != mode:
            env.run_playbook("site", "-e", f"sso_promotion={mode}")

    return require
