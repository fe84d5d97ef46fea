# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""The lock that lets only one run at a time change an environment: a lease in /run on a few servers.

An action runs in a worker that ends with its task. So the worker forks a process that renews the lease, and releases it when the run ends.
"""

import atexit
import contextlib
import datetime
import multiprocessing
import os
import pathlib
import shlex
import signal
import socket
import time
import typing as t

from ansible import constants as C
from ansible import context
from ansible.errors import AnsibleError
from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import find_runner
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.turns import run_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.inventory import Groups

FILE = "/run/holdfast-lease"
# By the server's uptime, so that no clock matters.
SECONDS = 45
RENEW_SECONDS = 5
RELEASE_SECONDS = 3
MAX_KEEPERS = 5
# The number or name of the job in AWX, GitHub Actions, GitLab CI and Jenkins.
JOB_VARIABLES = ("JOB_ID", "GITHUB_RUN_ID", "CI_JOB_ID", "BUILD_TAG")

# Each script prints the line of another run that keeps it from its work. A released lease keeps its run's id.
_SCRIPT = """umask 077
exec 9>>{file} && flock 9 || exit
read -r now _ </proc/uptime
now=${{now%.*}}
read -r until id holder <{file} || true
if [ -n "$id" ] && [ "$id" != {id} ] && {is_kept_out}; then
  echo "$until $holder"
else
  printf '%s %s %s\\n' "{until}" {id} {holder} >{file}
fi
exec 9>&-
"""


def order_servers(groups: Groups) -> list[str]:
    """Return the servers in the same order for every administrator. The first MAX_KEEPERS get the lease."""
    preferred = {name for group in ("sso_master", "sso_standbys", "sso_cluster") for name in groups.get(group, ())}
    return sorted(groups.get("sso_servers", ()), key=lambda name: (name not in preferred, name))


def describe_run() -> str:
    playbooks = " ".join(os.path.basename(each) for each in context.CLIARGS.get("args") or ["ansible"])
    job = next((f"job {os.environ[name]} of {find_runner()}, " for name in JOB_VARIABLES if find_runner() and name in os.environ), "")
    user, now = os.environ.get("SUDO_USER") or os.environ.get("USER") or os.getuid(), datetime.datetime.now(datetime.UTC)
    return " ".join(f"{playbooks} ({job}process {os.getppid()} of user {user} on {socket.gethostname()}), since {now:%Y-%m-%d %H:%M:%S} UTC".split())


def make_script(act: t.Literal["take", "renew", "release"], holder: str) -> str:
    # Ansible makes this directory for each run. Process ids and host names repeat in containers.
    run_id = os.path.basename(C.DEFAULT_LOCAL_TMP)
    return _SCRIPT.format(
        file=FILE,
        id=shlex.quote(run_id),
        holder=shlex.quote(holder),
        is_kept_out=f'[ "$until" -gt "$now" ] && [ "$until" -le $((now + {SECONDS})) ]' if act == "take" else "true",
        until="0" if act == "release" else f"$((now + {SECONDS}))",
    )


def keep_in_background(server: str, run_script: t.Callable[[str], str], holder: str) -> None:
    """Fork the process that renews the lease on this server, unless the run has one. Call this in a worker of Ansible."""
    run_path("leases").mkdir(exist_ok=True)
    sign_of_life = run_path("leases") / server.encode().hex()[:200]
    if sign_of_life.exists():
        return
    sign_of_life.touch()
    # If the run was killed a moment ago, os.getppid() names a process that never ends.
    run = getattr(multiprocessing.parent_process(), "pid", None) or os.getppid()
    if os.fork():
        return
    try:
        os.setsid()  # a signal for the worker's process group must not end this process
        for each in (signal.SIGINT, signal.SIGTERM):
            signal.signal(each, signal.SIG_DFL)
        _drop_descriptors()
        _keep(run_script, holder, run)
    finally:
        with contextlib.suppress(OSError):
            sign_of_life.unlink()
        os._exit(0)


@atexit.register
def release_before_exit() -> None:
    """A job's container kills all its processes when Ansible ends. So Ansible's main process, which loads every action, waits for the release."""
    if multiprocessing.parent_process() is None and run_path("leases").is_dir():
        run_path("ended").touch()
        for _unused in poll(RELEASE_SECONDS, 0.01):
            if not any(run_path("leases").iterdir()):
                return


def _drop_descriptors() -> None:
    """Otherwise, Ansible and the worker's locks would wait for this process. The numbers stay taken, because Python's objects still use them."""
    null = os.open(os.devnull, os.O_RDWR)
    for name in os.listdir("/dev/fd"):
        os.dup2(null, int(name))


def _keep(run_script: t.Callable[[str], str], holder: str, run: int) -> None:
    renewed = time.monotonic()
    while _is_running(run) and not run_path("ended").exists():
        time.sleep(0.05)  # between two checks, because only a parent can wait for a process on every system
        if time.monotonic() - renewed >= RENEW_SECONDS:
            renewed = time.monotonic()
            with contextlib.suppress(AnsibleError):  # the server may be restarting
                if other := run_script(make_script("renew", holder)).strip():
                    _stop(run, other.partition(" ")[2])
                    return
    run_script(make_script("release", holder))


def _stop(run: int, other: str) -> None:
    """The run was suspended or cut off for so long that another one has come between. So what it has read may be old."""
    with contextlib.suppress(OSError), open(f"/proc/{run}/fd/2", "a", encoding="utf-8") as stream:
        stream.write(f"\n[ERROR]: this run stops, because it has lost the environment's lock to {other}. Run it again\n")
    os.kill(run, signal.SIGTERM)


def _is_running(process: int) -> bool:
    """A zombie has ended. In a container without an init, it may stay for ever."""
    try:
        if not os.path.exists("/proc/self/stat"):
            os.kill(process, 0)
            return True
        return pathlib.Path(f"/proc/{process}/stat").read_bytes().rpartition(b")")[2].split()[0] != b"Z"
    except FileNotFoundError, ProcessLookupError:
        return False
