# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds out whether this run is a job of AWX or of a CI system. Such a job loses its files at its end."""

import os
import pathlib

# This variable describes the control node, so it is not in the inventory. It is the name of a runner, or says that this is none.
OVERRIDE = "HOLDFAST_RUNNER"
FALSE_WORDS = ("false", "no", "0")
# The variable by which each runner is known. AWX comes before ansible-runner, because it uses that.
RUNNER_MARKS = {
    "AWX_PRIVATE_DATA_DIR": "AWX",
    "GITHUB_ACTIONS": "GitHub Actions",
    "GITLAB_CI": "GitLab CI",
    "JENKINS_URL": "Jenkins",
    "TF_BUILD": "Azure Pipelines",
    "TEAMCITY_VERSION": "TeamCity",
    "AWX_ISOLATED_DATA_DIR": "ansible-runner",
    "CI": "a CI system",
}
# ansible-builder puts this file into every image.
EXECUTION_ENVIRONMENT_MARK = "/opt/builder/bin/entrypoint"


def find_runner() -> str:
    """Return the name of the system that has started this run, or "" on a control node that keeps its files."""
    if override := os.environ.get(OVERRIDE):
        return "" if override.lower() in FALSE_WORDS else override
    if "MOLECULE_EPHEMERAL_DIRECTORY" in os.environ:
        return ""  # the hosts of a test vanish together with its files
    names = (name for mark, name in RUNNER_MARKS.items() if os.environ.get(mark, "").lower() not in ("", *FALSE_WORDS))
    return next(names, "an execution environment" if os.path.exists(EXECUTION_ENVIRONMENT_MARK) else "")


def job_errors(what: str, advice: str = "run this on a workstation") -> list[str]:
    """Return why this run must not write something that only the control node would have."""
    if not (runner := find_runner()):
        return []
    return [
        f"this job of {runner} would write {what}, and lose that at its end. Next: {advice} (docs/operations/awx.md). If this machine keeps its"
        f" files, or the hosts are only for a test, set the environment variable {OVERRIDE}=false"
    ]


def dump_directory_errors(directory: str) -> list[str]:
    """A job may write a dump, but not into its own home."""
    if not pathlib.Path(directory).is_relative_to(pathlib.Path.home()):
        return []
    return job_errors(f"the dump to {directory}", "set sso_environment_backup_dir to a directory on a lasting volume")
