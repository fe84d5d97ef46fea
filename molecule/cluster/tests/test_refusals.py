"""Input that cannot work is refused, and changes nothing in the cluster."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest
from support.cluster import Cluster
from support.environment import Environment


@pytest.fixture(autouse=True)
def _assert_unchanged(env: Environment, cluster: Cluster) -> Iterator[None]:
    def state() -> tuple[str, int]:
        return env.ssh("c1", "cibadmin --query --scope configuration"), env.server("s1")["epoch"]

    cluster.wait_until_healthy()
    before = state()
    yield
    assert state() == before


def test_member_refuses_to_be_activated_by_hand(env: Environment, cluster: Cluster) -> None:
    done = env.host(cluster.master_and_standby()[1]).run("ssoctl master activate")
    assert done.failed
    assert "managed by the cluster" in done.stderr


def test_other_topology_is_refused_while_the_cluster_manages_the_master(env: Environment) -> None:
    assert "still manages the master" in env.run_failing_playbook("site", "-e", "sso_topology=standby_promotion").text


def test_promotion_of_a_host_outside_the_cluster_is_refused(env: Environment) -> None:
    assert "not a member of the cluster" in env.run_failing_playbook("promote_master", "-e", "sso_new_master=s1").text


def test_fence_device_that_does_not_answer_is_refused(env: Environment) -> None:
    silent = {"ip": "127.0.0.1", "ipport": 1, "username": "u", "password": "p", "systems_uri": "/{{ inventory_hostname }}"}
    assert "does not answer" in env.run_failing_playbook("site", "--check", "-e", json.dumps({"sso_fence_parameters": silent})).text
