"""The fixtures that all scenarios share, and the order of their tests."""

from __future__ import annotations

import json
import logging
import os
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

pytest.register_assert_rewrite("support")

from needs import require
from support.cluster import Cluster
from support.environment import Environment, state_directory
from support.hosts import PROJECT
from support.leaks import LeakSearch
from support.probes import Probes, running_probes
from support.report import REPORTS, Report
from support.scenario import Scenario

# How the names of the variables begin that say how a host is reached. The last ones exist on a team's hosts.
REACHING = ("ansible_", "testhosts_host", "sso_address", "sso_database_host", "sso_cluster_link_address", "sso_database_member_address")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Apply the markers `order` and `incremental`, before pytest applies -k."""
    items.sort(key=lambda item: item.get_closest_marker("order", pytest.mark.order(0).mark).args[0])
    for index, item in enumerate(items):
        if item.get_closest_marker("incremental"):
            item.extra_keyword_matches.update(later.name for later in items[index:] if later.path == item.path)


@pytest.fixture(scope="session")
def scenario(request: pytest.FixtureRequest) -> Scenario:
    names = {item.path.parents[1].name for item in request.session.items}
    if len(names) > 1:
        pytest.exit("each scenario has its own hosts: run one, as in `scripts/test molecule SCENARIO`", pytest.ExitCode.USAGE_ERROR)
    return Scenario(os.environ.get("MOLECULE_SCENARIO_NAME") or names.pop())


@pytest.fixture(scope="session")
def ansible_config() -> Path:
    """The ansible.cfg for the playbooks that the tests run."""
    return PROJECT / "ansible.cfg"


@pytest.fixture(scope="session")
def env(request: pytest.FixtureRequest, scenario: Scenario, ansible_config: Path) -> Iterator[Environment]:
    """The scenario's converged hosts. After a failure, their journals are kept in reports/logs."""
    require("root")
    if not state_directory(scenario.environment).exists():
        pytest.fail(f"the scenario has no hosts: run `molecule converge -s {scenario.name}` first", pytrace=False)
    REPORTS.mkdir(exist_ok=True)
    progress = logging.FileHandler(REPORTS / f"{scenario.name}.log", mode="w", encoding="utf-8")
    progress.setFormatter(logging.Formatter("%(asctime)s %(message)s", "%H:%M:%S"))
    logging.getLogger("support").addHandler(progress)
    environment = Environment(scenario.environment, *scenario.inventories, config=ansible_config)
    environment.install_tools()
    yield environment
    if request.session.testsfailed:
        environment.save_journals(REPORTS / "logs" / scenario.name)


@pytest.fixture(scope="session")
def report(scenario: Scenario) -> Iterator[Report]:
    """The figures of the run, for reports/SCENARIO.json."""
    figures = Report(scenario.name, {platform["name"]: platform["release"] for platform in scenario.platforms})
    yield figures
    figures.write()


@pytest.fixture(scope="session")
def cluster(env: Environment) -> Cluster:
    return Cluster(env)


@pytest.fixture(scope="session")
def write_inventory(env: Environment) -> Callable[..., Path]:
    """A function that writes an inventory with only the hosts of these groups."""

    def write(name: str, variables: dict[str, Any], **groups: list[str]) -> Path:
        hosts = {host: {key: value for key, value in env.variables[host].items() if key.startswith(REACHING)} for each in groups.values() for host in each}
        children = {group: {"hosts": dict.fromkeys(members)} for group, members in groups.items()}
        path = env.state / f"{name}.yml"
        path.write_text(json.dumps({"all": {"vars": variables, "hosts": hosts, "children": children}}), encoding="utf-8")
        return path

    return write


@pytest.fixture(scope="module")
def probes(env: Environment) -> Iterator[Probes]:
    """A probe on every server, until the end of the test file."""
    env.wait_until_healthy()
    # A cluster may fence a member that has just come back, so no test can know when to start the member's probe again.
    with running_probes(env, env.servers, at_boot="sso_cluster" in env.groups) as running:
        yield running


@pytest.fixture(scope="session")
def leak_search(env: Environment) -> Iterator[LeakSearch]:
    with LeakSearch(env) as search:
        yield search


@pytest.fixture(scope="session", autouse=True)
def _start_leak_search(request: pytest.FixtureRequest) -> None:
    """The search must watch the processes of all tests, so start it before the first one."""
    if any("leak_search" in getattr(item, "fixturenames", ()) for item in request.session.items):
        request.getfixturevalue("leak_search")


@pytest.fixture(autouse=True)
def _log_test_name(request: pytest.FixtureRequest, env: Environment) -> None:
    logging.getLogger("support").info("=== %s", request.node.name)
