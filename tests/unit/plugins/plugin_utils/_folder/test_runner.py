# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which runs are jobs, and which of their directories last."""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import (
    LastingFile,
    Runner,
    job_directories,
    lasting_file_errors,
    parse_mounts,
    runner_name,
)

AWX = {"AWX_PRIVATE_DATA_DIR": "/tmp/awx_17_x", "AWX_ISOLATED_DATA_DIR": "/runner/artifacts/17", "HOME": "/home/runner"}
MOUNTINFO = r"""
700 600 0:60 / / rw,relatime - overlay overlay rw,lowerdir=/a
701 700 0:61 / /dev/shm rw,nosuid shared:2 master:1 - tmpfs shm rw
702 700 8:1 /tmp/awx_17_x /runner rw,relatime - xfs /dev/sda1 rw
703 702 0:62 /export /runner/volume rw - nfs4 nas:/export rw
704 700 8:1 /srv/holdfast /srv/holdfast rw - xfs /dev/sda1 rw
705 700 0:63 / /srv/discarded rw - overlay overlay rw
706 700 8:1 /var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/x /scratch rw - xfs /dev/sda1 rw
707 700 8:1 /srv/holdfast /readable ro,relatime - xfs /dev/sda1 rw
708 700 8:1 /a /my\040volume rw - xfs /dev/sda1 rw
709 700 8:2 / /home rw - xfs /dev/sda2 rw
710 700 8:1 /b /hidden rw - xfs /dev/sda1 rw
711 710 0:64 / /hidden rw - tmpfs tmpfs rw
712 700 8:3 / /tmp rw - xfs /dev/sda3 rw
"""
RUNNER = Runner("AWX", parse_mounts(MOUNTINFO.strip()), job_directories(AWX))


@pytest.mark.parametrize(
    ("variables", "name"),
    [
        ({"HOME": "/home/alice"}, ""),
        (AWX, "AWX"),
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
def test_runner_is_known_by_its_variables(variables: dict[str, str], name: str) -> None:
    assert runner_name(variables, is_execution_environment=False) == name


def test_execution_environment_is_known_without_ansible_runner() -> None:
    assert runner_name({}, is_execution_environment=True) == "an execution environment"


@pytest.mark.parametrize(
    ("path", "reason"),
    [
        ("/srv/holdfast/production", ""),
        ("/runner/volume/production", ""),
        ("/my volume/production", ""),
        ("/home/shared/production", ""),
        ("/srv/holdfast2/production", "is on no mounted volume"),
        ("/home/runner/.config/holdfast", "is in /home/runner, which belongs to this job"),
        ("/runner/project/.holdfast", "is in /runner, which belongs to this job"),
        ("/tmp/production", "is in /tmp, which belongs to this job"),
        ("/dev/shm/production", "is on a temporary file system (tmpfs at /dev/shm)"),
        ("/srv/discarded/production", "is on a temporary file system (overlay at /srv/discarded)"),
        ("/hidden/production", "is on a temporary file system (tmpfs at /hidden)"),
        ("/scratch/production", "is on an emptyDir volume (/scratch)"),
        ("/readable/production", "is on a read-only volume (/readable)"),
    ],
)
def test_only_a_writable_volume_outside_the_job_lasts(path: str, reason: str) -> None:
    assert RUNNER.why_not_lasting(path) == reason


def test_nothing_lasts_if_the_mounts_are_not_known() -> None:
    assert Runner("GitHub Actions", [], []).why_not_lasting("/Volumes/holdfast") != ""


def test_refusal_names_every_file_and_every_next_step() -> None:
    wanted = [LastingFile("the key", "/srv/holdfast/pki", is_secret=True), LastingFile("the backups", "/opt/backup")]
    place, vault, steps, override = lasting_file_errors(RUNNER, wanted, has_vault_password=False)
    assert place == "the backups would not outlast this job of AWX: /opt/backup is on no mounted volume"
    assert "the key would be stored in plain text" in vault
    assert "sso_control_dir" in steps and "Vault credential" in steps and "HOLDFAST_RUNNER=false" in override


def test_only_a_secret_needs_a_vault_password() -> None:
    assert lasting_file_errors(RUNNER, [LastingFile("the backups", "/srv/holdfast/backup")], has_vault_password=False) == []
    assert lasting_file_errors(RUNNER, [LastingFile("the key", "/srv/holdfast/pki", is_secret=True)], has_vault_password=True) == []
