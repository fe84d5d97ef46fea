"""The playbooks on a single host. They run with -vvv and --diff, so that the search for leaks sees everything that they can print."""

from __future__ import annotations

import json
import secrets
from pathlib import Path

import pytest
import yaml
from support.admin_key import key_file
from support.environment import Environment, Run
from support.report import Report

VERBOSE = ("-vvv", "--diff")


@pytest.fixture(scope="module")
def check_run(env: Environment) -> Run:
    return env.run_playbook("site", "--check", *VERBOSE)


def test_check_mode_predicts_no_change_on_a_converged_host(check_run: Run) -> None:
    assert check_run.changed == 0


def test_site_runs_few_tasks_and_warns_of_nothing(check_run: Run) -> None:
    """Skipped tasks count too, if Ansible prints them. A count does not depend on the machine."""
    assert check_run.output.count("\nTASK [") <= 42
    assert check_run.output.count("\nUsing module file ") <= 8
    assert "[WARNING]" not in check_run.output


def test_site_ends_with_what_a_person_must_know(env: Environment, check_run: Run) -> None:
    summary = check_run.output.partition("SUMMARY of environment")[2]
    end = env.ssh("sso1", 'date -u +%F -d "$(openssl x509 -in /etc/ssod/tls/server.pem -noout -enddate | cut -d= -f2)"').strip()
    key = f"the admin key, apart from the snapshots: {key_file(env)}"
    lines = ["server sso1: works", "/srv/snapshots %h: works", "Outside these hosts: not known", "Notified of problems: NOBODY", f"to expire: {end}"]
    assert [each for each in [key, *lines] if each not in summary] == []


def test_the_key_for_snapshots_is_not_shown(env: Environment, check_run: Run) -> None:
    (recipient,) = json.loads(env.ssh("sso1", "cat /etc/ssod/snapshot-key.json"))["recipients"]
    assert recipient not in check_run.output


@pytest.mark.parametrize("playbook", ["site", "backup_secret", "status"])
def test_verbose_run_changes_nothing(playbook: str, env: Environment, report: Report) -> None:
    run = env.run_playbook(playbook, *VERBOSE)
    report.seconds(f"{playbook}_second_run", run.seconds)
    assert run.changed == 0


def test_site_needs_no_package_that_a_minimal_host_lacks(env: Environment) -> None:
    """The package of sshd depends on procps, so only its program can go."""
    env.ssh("sso1", "dpkg --purge logrotate && mv /usr/bin/kill /root/kill")
    try:
        env.run_playbook("site")
        env.ssh("sso1", "logrotate --debug /etc/logrotate.d/ssod && systemctl reload ssod")
    finally:
        env.ssh("sso1", "mv /root/kill /usr/bin/kill")


@pytest.mark.usefixtures("password")
def test_sample_is_predicted_then_stored_once(env: Environment, sample: Path) -> None:
    application = yaml.safe_load(sample.with_name("sftp-receive-location.yml").read_text(encoding="utf-8"))["port_application"]
    name = f"sftp-{secrets.token_hex(4)}"  # other tests may have stored the sample already
    options = [*VERBOSE, "-e", json.dumps({"port_application": application | {"name": name}})]
    assert env.run_playbook(sample, "--check", *options).changed == 2
    assert env.request("sso1", "GET", f"/v1/applications/{name}")[0] == 404
    assert env.run_playbook(sample, *options).changed == 2
    assert env.run_playbook(sample, *options).changed == 0
    env.api("sso1", "DELETE", f"/v1/applications/{name}?with_data=true")
    assert "could decrypt its ciphertexts" in env.run_failing_playbook(sample, "--check", *options).text
