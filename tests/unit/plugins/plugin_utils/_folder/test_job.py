# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which runs are jobs, and what a job refuses to write because it would lose it."""

import os
import pathlib

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder import job
from ansible_collections.holdfast.sso.tests.unit.support.admin_world import Failed, World


@pytest.mark.parametrize(
    ("variables", "name"),
    [
        ({"HOME": "/home/alice"}, ""),
        ({"AWX_PRIVATE_DATA_DIR": "/tmp/awx_17_x", "AWX_ISOLATED_DATA_DIR": "/runner/artifacts/17"}, "AWX"),
        ({"AWX_ISOLATED_DATA_DIR": "/runner/artifacts/1"}, "ansible-runner"),
        ({"CI": "true", "GITHUB_ACTIONS": "true"}, "GitHub Actions"),
        ({"CI": "true", "GITLAB_CI": "true"}, "GitLab CI"),
        ({"JENKINS_URL": "https://ci.example.com/"}, "Jenkins"),
        ({"CI": "woodpecker"}, "a CI system"),
        ({"CI": "False"}, ""),
        ({"CI": "true", "MOLECULE_EPHEMERAL_DIRECTORY": "/tmp/molecule"}, ""),
        ({"CI": "true", "HOLDFAST_RUNNER": "false"}, ""),
        ({"CI": "true", "HOLDFAST_RUNNER": ""}, "a CI system"),
        ({"HOLDFAST_RUNNER": "Rundeck"}, "Rundeck"),
    ],
)
def test_runner_is_known_by_its_variables(monkeypatch: pytest.MonkeyPatch, variables: dict[str, str], name: str) -> None:
    monkeypatch.setattr(os, "environ", variables)
    assert job.find_runner() == name


def test_execution_environment_is_known_without_ansible_runner(monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(os, "environ", {})
        patch.setattr(os.path, "exists", "/opt/builder/bin/entrypoint".__eq__)
        name = job.find_runner()
    assert name == "an execution environment"


def test_job_writes_no_dump_below_its_home(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_RUNNER", "Rundeck")
    assert "sso_environment_backup_dir" in job.dump_directory_errors(f"{pathlib.Path.home()}/dumps")[0]
    assert job.dump_directory_errors(f"{pathlib.Path.home()}-volume/dumps") == []
    monkeypatch.setenv("HOLDFAST_RUNNER", "false")
    assert job.dump_directory_errors(f"{pathlib.Path.home()}/dumps") == []


@pytest.mark.parametrize("source", ["environment_ca", "files"])
def test_job_begins_no_environment(world: World, monkeypatch: pytest.MonkeyPatch, source: str) -> None:
    monkeypatch.setenv("HOLDFAST_RUNNER", "Rundeck")
    with pytest.raises(Failed, match=r"this job of Rundeck would write the admin key of a new environment.*HOLDFAST_RUNNER=false"):
        world.alice.begin("site", sso_certificate_source=source)
    assert not world.alice.folder.exists()


def test_job_needs_only_the_key_and_no_folder_that_it_can_write_to(running: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_RUNNER", "Rundeck")
    key = running.bob.key
    running.bob.variables |= {"sso_admin_key_file": str(running.bob.key_file), "sso_control_dir": running.bob.write("no folder", "")}
    running.bob.rotate_ca("trust", "issue", "drop")
    running.bob.backup_secret(sso_backup_recipients=["age1ann"])
    assert (running.backups[-1].opener, len(running.alice.state.former), running.bob.key) == (["age1ann"], 1, key)


def test_job_makes_neither_a_new_key_nor_shares(running: World, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_RUNNER", "Rundeck")
    before = running.read_disks()
    with pytest.raises(Failed, match="would write a new admin key"):
        running.bob.change_passphrase()
    with pytest.raises(Failed, match="would write the shares"):
        running.bob.backup_secret(sso_backup_shares={"threshold": 2, "holders": {"ann": "age1ann", "bob": "age1bob"}})
    running.bob.key_file.unlink()
    with pytest.raises(Failed, match=r"would write admin\.key"):
        running.bob.rotate_ca("trust", sso_ca_key_is_lost=True)
    assert running.read_disks() == before
