"""The fixtures of the scenario default."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

import pytest
from support.environment import Environment
from support.hosts import PROJECT
from support.leaks import LeakSearch


@pytest.fixture(scope="session")
def sample() -> Path:
    """The playbook that stores the sample's application and configuration."""
    return PROJECT / "samples" / "store_port_configuration.yml"


@pytest.fixture(scope="session")
def play_with_roles(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The playbook of docs/operations/master-secret.md."""
    page = (PROJECT / "docs/operations/master-secret.md").read_text(encoding="utf-8")
    (text,) = re.findall(r"## In your own playbook\n.*?```yaml\n(.*?)```", page, re.DOTALL)
    path = tmp_path_factory.mktemp("page") / "roles.yml"
    path.write_text(text, encoding="utf-8")
    return path


@pytest.fixture(scope="session")
def password(leak_search: LeakSearch) -> str:
    """The sample's, from samples/sftp-receive-location.yml."""
    value = "sample-Blue-Harbour-42"
    leak_search.secrets["the sample's password"] = value.encode()
    return value


@pytest.fixture
def read_password(env: Environment, sample: Path) -> Callable[[], str]:
    """Stores the sample if it is missing. Returns a function that reads its password."""
    path = "/v1/applications/sftp-receive/config/orders-in?reveal=true"
    if env.request("sso1", "GET", path)[0] == 404:
        env.run_playbook(sample)
    return lambda: env.api("sso1", "GET", path)["properties"]["password"]
