"""With sso_strict, the exit code says whether the environment needs attention."""

from __future__ import annotations

import pytest
from support.environment import Environment

STRICT = ("-e", "sso_strict=true")


@pytest.mark.parametrize("playbook", ["site", "status"])
def test_healthy_environment_passes(env: Environment, playbook: str) -> None:
    assert "Ask every host for its state" in env.run_playbook(playbook, *STRICT).output


def test_master_that_is_a_plain_server_in_the_inventory_needs_attention(env: Environment) -> None:
    assert "sso1 is the master, but a plain server" in env.run_failing_playbook("status", *STRICT, "-e", "sso_may_become_master=false").text


def test_stopped_master_fails_only_a_strict_run(env: Environment) -> None:
    env.ssh("sso1", "systemctl stop ssod")
    try:
        env.run_playbook("status")
        run = env.run_failing_playbook("status", *STRICT)
    finally:
        env.ssh("sso1", "systemctl start ssod")
        env.wait_until_healthy()
    assert run.code == 2
    assert "no active master" in run.text
