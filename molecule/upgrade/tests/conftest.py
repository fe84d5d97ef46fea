"""Earlier releases, and ways to start from them."""

from __future__ import annotations

import pytest
from support import releases
from support.environment import Environment
from support.releases import PREVIOUS, Release

# Release 0.2.0 keeps no dates, generates no values, and opens its ports itself.
UNDATED = "9a3ff198"
# Release 0.1.0 signs no rights, and keeps no history and no ledger.
UNSIGNED = "db66aa6"


@pytest.fixture(scope="session")
def previous(tmp_path_factory: pytest.TempPathFactory) -> Release:
    return releases.from_git(PREVIOUS, tmp_path_factory.mktemp("previous"))


@pytest.fixture(scope="session")
def undated(tmp_path_factory: pytest.TempPathFactory) -> Release:
    return releases.from_git(UNDATED, tmp_path_factory.mktemp("undated"))


@pytest.fixture(scope="session")
def unsigned(tmp_path_factory: pytest.TempPathFactory) -> Release:
    return releases.from_git(UNSIGNED, tmp_path_factory.mktemp("unsigned"))


@pytest.fixture(scope="module")
def _start_from_the_previous_release(env: Environment, previous: Release) -> None:
    with env.using(collections=previous.collections):
        env.run_playbook("site")


@pytest.fixture(scope="module")
def _start_from_the_unsigned_release(env: Environment, unsigned: Release) -> None:
    """That release has no ledger. One that an earlier test has left would say that rights were checked before."""
    with env.using(collections=unsigned.collections):
        env.run_playbook("site")
    for host in env.servers:
        env.ssh(host, "rm -f /var/lib/ssod/ledger.json")
