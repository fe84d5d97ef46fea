# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The lock that lets only one run at a time change an environment.

It is a flock on a file in the environment's folder. So it works between containers that mount the folder, and the kernel releases it if its
holder dies. An action runs in a worker that ends with its task, so the action passes the open file to lock_holder.py.
"""

import contextlib
import datetime
import fcntl
import os
import pathlib
import socket
import subprocess
import sys
import typing as t

from ansible import constants as C
from ansible import context
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import find_runner
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.turns import take_turn
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal

HOLDER = pathlib.Path(__file__).with_name("lock_holder.py")
LOCK_FILE = ".lock"
# The number or name of the job in AWX, GitHub Actions, GitLab CI and Jenkins.
JOB_VARIABLES = ("JOB_ID", "GITHUB_RUN_ID", "CI_JOB_ID", "BUILD_TAG")


def lock_environment(control_dir: str, pki_dir: str) -> dict[str, t.Any]:
    """Take the lock until this run of Ansible ends, unless the run has it already. Returns members for the result of the action."""
    # Environments with the same name have the same default folder, but each has its own CA.
    directory = control_dir if pathlib.PurePath(pki_dir).is_relative_to(control_dir) else pki_dir
    path = os.path.join(directory, LOCK_FILE)
    runner = find_runner()
    result = {}
    if runner and runner.why_not_lasting(os.path.realpath(directory)):
        result = {"warnings": [f"other jobs are not locked out, because {directory} is not on a writable volume that they share (docs/operations/awx.md)"]}
        if not os.path.exists(path):  # if it exists, people may use this folder from a shell
            return result
    # Ansible makes this directory for each run. Process ids and host names repeat in containers.
    run_id = os.path.basename(C.DEFAULT_LOCAL_TMP)
    try:
        with take_turn("lock"):
            holder = _take(path, run_id, _describe_run(runner.name if runner else ""))
    except OSError as error:
        return {"warnings": [f"other runs are not locked out, because {path} cannot be locked: {error.strerror}"]}
    if holder is None:
        return result
    reasons = [
        f"another run is changing this environment, and holds {path}: {holder}",
        "next: run this again when that run has ended, or stop it. The lock ends with it, so do not delete the file."
        " status.yml and promote_master.yml work meanwhile",
    ]
    return refusal(reasons)


def _describe_run(runner: str) -> str:
    playbooks = " ".join(os.path.basename(each) for each in context.CLIARGS.get("args") or ["ansible"])
    jobs = [f"job {os.environ[name]} of {runner}, " for name in JOB_VARIABLES if runner and name in os.environ]
    user = os.environ.get("SUDO_USER") or os.environ.get("USER") or os.getuid()
    now = datetime.datetime.now(datetime.UTC)
    return f"{playbooks} ({''.join(jobs[:1])}process {os.getppid()} of user {user} on {socket.gethostname()}), since {now:%Y-%m-%d %H:%M:%S} UTC"


def _copy_permissions(folder: os.stat_result, descriptor: int) -> None:
    """Whoever may write to the folder may lock it, also after a run with sudo."""
    with contextlib.suppress(OSError):  # another user has made the file, or only root may give it away
        os.fchmod(descriptor, folder.st_mode & 0o666)
        os.fchown(descriptor, -1, folder.st_gid)
        os.fchown(descriptor, folder.st_uid, -1)


def _take(path: str, run_id: str, description: str) -> str | None:
    """Returns the description of another run that has the lock. None if this run has it."""
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    with open(os.open(path, os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600), "r+", encoding="utf-8", errors="replace") as file:
        _copy_permissions(os.stat(os.path.dirname(path)), file.fileno())
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            holder_id, _unused, holder = file.read().partition("\n")
            return None if holder_id == run_id else holder.strip() or "it has just begun"
        file.truncate()
        file.write(f"{run_id}\n{description}\n")
        file.flush()
        # The holder has a session of its own, so that a signal for this worker's process group does not end it.
        subprocess.Popen(  # noqa: S603
            [sys.executable, "-I", "-S", str(HOLDER), str(os.getppid())],
            stdin=file,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            cwd="/",
            start_new_session=True,
        )
    return None
