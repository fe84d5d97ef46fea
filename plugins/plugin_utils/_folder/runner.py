# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides whether this run is a job of AWX or of a CI system, and which directories outlast such a job. It reads no file."""

import dataclasses
import pathlib
import re
import typing as t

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
# These variables name directories that are made for one job, even if they are mounted from outside its container.
JOB_DIRECTORY_VARIABLES = (
    *("HOME", "TMPDIR", "AWX_PRIVATE_DATA_DIR", "AWX_ISOLATED_DATA_DIR", "GITHUB_WORKSPACE", "RUNNER_TEMP", "CI_BUILDS_DIR", "WORKSPACE"),
    *("PIPELINE_WORKSPACE", "BUILDKITE_BUILD_CHECKOUT_PATH", "BITBUCKET_CLONE_DIR"),
)
# Podman mounts a path with the option :O as an overlay, and discards what was written to it.
TEMPORARY_FILE_SYSTEMS = ("tmpfs", "ramfs", "devtmpfs", "overlay", "fuse.fuse-overlayfs")


@dataclasses.dataclass(frozen=True)
class Mount:
    """A line of /proc/self/mountinfo. `source` is the directory of the file system that is mounted at `point`."""

    point: str
    file_system: str
    source: str = "/"
    is_read_only: bool = False


def parse_mounts(mountinfo: str) -> list[Mount]:
    """The mounts in the order of the file, in which a later one hides an earlier one."""
    mounts = []
    for line in mountinfo.splitlines():
        fields = [re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), each) for each in line.split(" ")]
        mounts.append(Mount(fields[4], fields[fields.index("-") + 1], fields[3], "ro" in fields[5].split(",")))
    return mounts


def runner_name(variables: t.Mapping[str, str], is_execution_environment: bool) -> str:
    """The runner that has started this run, according to the environment variables. Empty for a control node that keeps its files."""
    if override := variables.get(OVERRIDE):
        return "" if override.lower() in FALSE_WORDS else override
    if "MOLECULE_EPHEMERAL_DIRECTORY" in variables:
        return ""  # the hosts of a test vanish together with its files
    names = (name for mark, name in RUNNER_MARKS.items() if variables.get(mark, "").lower() not in ("", *FALSE_WORDS))
    return next(names, "an execution environment" if is_execution_environment else "")


def job_directories(variables: t.Mapping[str, str]) -> list[str]:
    """The directories that the runner has made for this job, as far as its environment variables tell."""
    directories = ["/tmp", *filter(None, map(variables.get, JOB_DIRECTORY_VARIABLES))]  # noqa: S108  nothing is written there
    artifacts = pathlib.PurePath(variables.get("AWX_ISOLATED_DATA_DIR", "")).parent  # PRIVATE_DATA_DIR/artifacts
    return [*directories, *([str(artifacts.parent)] if artifacts.name == "artifacts" else [])]


@dataclasses.dataclass(frozen=True)
class Runner:
    """The runner of this job. All paths are absolute and have no links."""

    name: str
    mounts: t.Sequence[Mount]
    job_directories: t.Sequence[str]

    def why_not_lasting(self, path: str) -> str:
        """Why a file at this path would not outlast the job. Empty if it is on a volume that can keep it."""
        place = pathlib.PurePath(path)
        mount = next((each for each in reversed(self.mounts) if place.is_relative_to(each.point)), Mount("/", ""))
        if mount.point == "/":
            return "is on no mounted volume"
        # A volume that is mounted below a directory of the job is not part of that directory.
        owners = [each for each in self.job_directories if place.is_relative_to(each) and pathlib.PurePath(each).is_relative_to(mount.point)]
        if owners:
            return f"is in {owners[0]}, which belongs to this job"
        if mount.file_system in TEMPORARY_FILE_SYSTEMS:
            return f"is on a temporary file system ({mount.file_system} at {mount.point})"
        if "kubernetes.io~empty-dir" in mount.source:
            return f"is on an emptyDir volume ({mount.point})"
        return f"is on a read-only volume ({mount.point})" if mount.is_read_only else ""


@dataclasses.dataclass(frozen=True)
class LastingFile:
    """Something that a run is about to write, and that must not get lost."""

    what: str
    path: str
    is_secret: bool = False


def lasting_file_errors(runner: Runner, wanted: t.Sequence[LastingFile], has_vault_password: bool) -> list[str]:
    """Why this job must not write these files, and what to do."""
    reasons = [(each, runner.why_not_lasting(each.path)) for each in wanted]
    errors = [f"{each.what} would not outlast this job of {runner.name}: {each.path} {reason}" for each, reason in reasons if reason]
    steps = ["mount a lasting volume into every job, and set sso_control_dir to a folder on it"] if errors else []
    if not has_vault_password and (secrets := [each.what for each in wanted if each.is_secret]):
        errors.append(f"this job of {runner.name} has no vault password, so {' and '.join(secrets)} would be stored in plain text")
        steps.append("give the job a vault password (in AWX, a Vault credential)")
    if not errors:
        return []
    return [
        *errors,
        f"next: {'; '.join(steps)}. See docs/operations/awx.md",
        f"if this machine keeps its files like a workstation, or if the hosts are only for a test, set the environment variable {OVERRIDE}=false",
    ]
