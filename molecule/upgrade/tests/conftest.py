"""The previous release, and a way to start from it."""

from __future__ import annotations

import pytest
from support import releases
from support.environment import Environment
from support.releases import PREVIOUS, Release


@pytest.fixture(scope="session")
def previous(tmp_path_factory: pytest.TempPathFactory) -> Release:
    return releases.from_git(PREVIOUS, tmp_path_factory.mktemp("previous"))


@pytest.fixture(scope="module")
def _start_from_the_previous_release(env: Environment, previous: Release) -> None:
    with env.using(collections=previous.collections):
        env.run_playbook("site")
