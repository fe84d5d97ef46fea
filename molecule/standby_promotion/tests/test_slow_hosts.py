"""Slow is not dead: the playbooks work through a slow bastion, with a distant database, and with a slow master."""

from __future__ import annotations

import json
import shlex
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from support.environment import Environment
from support.hosts import TOOLS
from support.probes import Probes
from support.report import Report

pytestmark = [pytest.mark.slow, pytest.mark.order(40)]
LOGIN_SECONDS = 5
DATABASE_DELAY_SECONDS = 0.15
SLOW_PYTHON = "/usr/local/bin/slow-python"


@contextmanager
def changed_inventory(env: Environment, hosts: dict[str, dict[str, Any]]) -> Iterator[None]:
    """Playbooks get these variables of hosts, and find no open connection of an earlier run."""
    with tempfile.TemporaryDirectory() as sockets:
        path = env.state / "slow.yml"
        path.write_text(json.dumps({"all": {"vars": {"ansible_control_path_dir": sockets}, "hosts": hosts}}), encoding="utf-8")
        with env.using(inventories=[*env.inventories, path]):
            yield


def slow_bastion(env: Environment) -> dict[str, dict[str, str]]:
    """Each host is its own bastion."""

    def arguments(host: str) -> str:
        jump = shlex.join(["ssh", *env.ssh_options(host), "-W", "localhost:22", f"root@{env.address(host)}"])
        proxy = shlex.join(["sh", "-c", f"sleep {LOGIN_SECONDS}; exec {jump}"])
        return f"{env.variables[host]['ansible_ssh_common_args']} -o {shlex.quote(f'ProxyCommand={proxy}')}"

    return {host: {"ansible_ssh_common_args": arguments(host)} for host in env.variables}


@pytest.fixture(scope="module", autouse=True)
def _manual_promotion(env: Environment, require_promotion: Callable[[str], None]) -> None:
    if not env.are_containers:
        pytest.skip("the hosts of HOLDFAST_INVENTORY have no spare address")
    require_promotion("manual")


@pytest.fixture
def distant_database(env: Environment) -> Iterator[None]:
    """Each server takes the database's address for a relay, which reaches the database at a second address."""
    address, second = env.address("db1"), env.variables["db1"]["testhosts_floating"][0]
    relay = f"python3 -I -S {TOOLS}/delay.py {address} {second.partition('/')[0]} 5432 {DATABASE_DELAY_SECONDS}"
    end_sessions = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'ssod'"
    env.ssh("db1", f"ip address add {second} dev host0")
    try:
        for host in env.servers:
            env.ssh(host, f"ip address add {address}/32 dev lo && systemd-run --collect --unit delay {relay}")
        env.sql("db1", end_sessions)
        env.wait_until_healthy()
        yield
    finally:
        for host in env.servers:
            env.ssh(host, f"systemctl stop delay; ip address delete {address}/32 dev lo", check=False)
        env.ssh("db1", f"ip address delete {second} dev host0")
    env.wait_until_healthy()


@pytest.mark.usefixtures("distant_database")
def test_site_rotation_and_promotions_work_with_slow_logins_and_a_distant_database(env: Environment, probes: Probes, report: Report) -> None:
    def run(figure: str, *command: str) -> str:
        with changed_inventory(env, slow_bastion(env)):
            done = env.run_playbook(*command)
        assert done.seconds > LOGIN_SECONDS
        report.seconds(figure, done.seconds)
        return done.text

    first, second = env.master_and_standby()
    key_id = env.server(first)["key_id"]
    assert "UNREACHABLE" not in run("slow_site", "site")
    assert "NO ANSWER" not in run("slow_status", "status")

    run("slow_rotation", "rotate_secret")
    env.wait_until_healthy()
    assert env.server(first)["key_id"] != key_id

    run("slow_move", "promote_master", "-e", f"sso_new_master={second}")
    assert env.master_and_standby()[0] == second

    env.power("off", second)
    try:
        run("slow_promotion", "promote_master", "-e", f"sso_new_master={first}")
        env.wait_until_healthy([host for host in env.servers if host != second])
        assert env.server(first)["mastership"] == "active"
    finally:
        probes.boot(second)


def test_master_that_needs_16_seconds_for_a_module_is_slow_and_not_dead(env: Environment) -> None:
    master, _standby = env.master_and_standby()
    script = '#!/bin/sh\nsleep 16\nexec /usr/bin/python3 "$@"\n'
    env.ssh(master, f"cat >{SLOW_PYTHON} && chmod 755 {SLOW_PYTHON}", stdin=script.encode())
    try:
        with changed_inventory(env, {master: {"ansible_python_interpreter": SLOW_PYTHON}}):
            run = env.run_playbook("backup_secret", "--check")
    finally:
        env.ssh(master, f"rm {SLOW_PYTHON}")
    assert f"{master} is slow: it has answered after" in run.text


@pytest.mark.parametrize("playbook", ["rotate_secret", "site", "status"])
def test_no_promotion_is_advised_if_only_ansible_does_not_reach_the_master(env: Environment, playbook: str) -> None:
    master, _standby = env.master_and_standby()
    with changed_inventory(env, {master: {"ansible_port": 1}}):
        run = env.run_playbook(playbook, check=False)
    assert "promote_master" not in run.text
    if playbook != "status":
        assert run.code != 0
        assert "Connection refused" in run.text
        assert "attached to it" in run.text
