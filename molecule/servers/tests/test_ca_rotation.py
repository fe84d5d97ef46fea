"""Replaces the CA. The playbook is killed twice on the way."""

from __future__ import annotations

import re
import socket
import ssl
from typing import Any

import pytest
from support import admin_key
from support.administrators import Administrator
from support.environment import Environment
from support.report import Report
from support.waiting import wait_for

pytestmark = [pytest.mark.incremental, pytest.mark.usefixtures("unrestarted_servers")]


def certificates(env: Environment) -> dict[str, Any]:
    return {host: env.server(host)["certificate"] for host in env.servers}


def kill_rotation_at_step(step: str, env: Environment, *options: str) -> None:
    """Start the rotation, and kill the playbook after it has stored the step, while it changes the first hosts."""
    with env.start_playbook("rotate_ca", "-e", "sso_ca_rotate=now", *options) as playbook:

        def has_reached_step() -> bool:
            playbook.require_running()
            is_stored, play = admin_key.read_state(env)["step"] == step, playbook.output.rpartition("PLAY [")[2]
            return is_stored and play.startswith("Apply the step") and "TASK" in play

        wait_for(has_reached_step, f"the rotation is in the step {step}")


def test_rotation_is_refused_while_a_server_is_down(env: Environment, unrestarted_servers: list[str]) -> None:
    unrestarted_servers.remove("m2")
    env.ssh("m2", "systemctl stop ssod")
    refusal = env.run_failing_playbook("rotate_ca", "-e", "sso_ca_rotate=now")
    env.ssh("m2", "systemctl start ssod")
    env.wait_until_healthy()
    assert "m2 does not answer" in refusal.text
    assert refusal.changed == 0


def test_rotation_stops_before_it_locks_out_the_program_of_a_colleague(env: Environment) -> None:
    colleague = Administrator(env, admin_key.key_file(env))
    folder = colleague.folder / "programs/job.example.com"
    colleague.run_playbook("issue_certificate", "-e", "sso_program=job.example.com")
    try:
        refusal = env.run_failing_playbook("rotate_ca", "-e", "sso_ca_rotate=now")
        assert re.search(r"unless they trust the new CA: (\S+, )*job\.example\.com", refusal.text), refusal.output
        context = ssl.create_default_context(cafile=folder / "ca.pem")
        context.load_cert_chain(folder / "client.pem", folder / "client.key")
        for host in env.servers:
            with socket.create_connection((env.address(host), 7443), timeout=30) as connection:
                context.wrap_socket(connection, server_hostname=host).close()
    finally:
        env.run_playbook("undo_rotate_ca")


def test_interrupted_rotation_can_be_undone(env: Environment) -> None:
    before = certificates(env)
    kill_rotation_at_step("trust", env)
    env.run_playbook("undo_rotate_ca")
    assert certificates(env) == before


def test_interrupted_rotation_continues_until_both_cas_are_trusted(env: Environment, report: Report) -> None:
    before = certificates(env)
    kill_rotation_at_step("issue", env, "-e", "sso_ca_programs_trust=true")
    report.seconds("both_cas", env.run_playbook("rotate_ca").seconds)
    for host, certificate in certificates(env).items():
        assert len(certificate["authorities"]) == 2
        assert certificate["issuer"] != before[host]["issuer"]


def test_old_ca_is_dropped_on_request(env: Environment) -> None:
    before = certificates(env)
    env.run_playbook("rotate_ca", "-e", "sso_ca_drop=true")
    assert {host: each["authorities"] for host, each in certificates(env).items()} == {host: [each["issuer"]] for host, each in before.items()}
    env.wait_until_healthy()


def test_ca_that_is_valid_for_years_is_not_replaced(env: Environment) -> None:
    assert env.run_playbook("rotate_ca").changed == 0
