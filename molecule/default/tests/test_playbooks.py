"""The playbooks on a single host. They run with -vvv and --diff, so that the search for leaks sees everything that they can print."""

from __future__ import annotations

from pathlib import Path

import pytest
from support.environment import Environment
from support.report import Report

VERBOSE = ("-vvv", "--diff")


def test_check_mode_predicts_no_change_on_a_converged_host(env: Environment) -> None:
    assert env.run_playbook("site", "--check", *VERBOSE).changed == 0


@pytest.mark.parametrize("playbook", ["site", "backup_secret", "status"])
def test_verbose_run_changes_nothing(playbook: str, env: Environment, report: Report) -> None:
    run = env.run_playbook(playbook, *VERBOSE)
    report.seconds(f"{playbook}_second_run", run.seconds)
    assert run.changed == 0


@pytest.mark.usefixtures("password")
def test_sample_is_predicted_then_stored_once(env: Environment, sample: Path) -> None:
    env.request("sso1", "DELETE", "/v1/applications/sftp-receive?with_data=true")
    assert env.run_playbook(sample, "--check", *VERBOSE).changed == 2
    assert env.request("sso1", "GET", "/v1/applications/sftp-receive")[0] == 404
    assert env.run_playbook(sample, *VERBOSE).changed == 2
    assert env.run_playbook(sample, *VERBOSE).changed == 0
