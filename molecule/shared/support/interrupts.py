"""Kills a playbook at a chosen point: between two tasks, with the callback `interrupt`, or around the storing of the environment's state."""

from __future__ import annotations

import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from .admin_key import DIRECTORY
from .environment import Environment, RunningPlaybook
from .hosts import HostError
from .waiting import wait_for

# A script that stores the state waits in the directory for its lock. The scripts of the lease run flock in another directory.
FIND_WAITING_WRITER = f'for each in $(pgrep --exact flock); do [ "$(readlink /proc/$each/cwd)" != {DIRECTORY} ] || echo $each; done'


@contextmanager
def _interrupting(env: Environment, **settings: str) -> Iterator[Path]:
    points, previous = env.state / "interrupted", env.environ
    env.environ = previous | {
        "ANSIBLE_CALLBACK_PLUGINS": str(Path(__file__).parents[1] / "callback"),
        "ANSIBLE_CALLBACKS_ENABLED": "interrupt",
        "HOLDFAST_INTERRUPTED": str(points),
        **settings,
    }
    try:
        yield points
    finally:
        env.environ = previous


def kill_after_tasks(env: Environment, count: int, playbook: str, *arguments: str) -> str | None:
    """Returns the name of the last task that has run. None if the playbook has fewer tasks, and has succeeded."""
    with _interrupting(env, HOLDFAST_INTERRUPT=str(count)) as points:
        run = env.run_playbook(playbook, *arguments, check=False)
    if run.code not in (0, -signal.SIGKILL):
        raise HostError(f"{playbook} failed:\n{run.output[-6000:]}")
    return points.read_text(encoding="utf-8").splitlines()[-1] if run.code else None


def kill_until_it_finishes(env: Environment, playbook: str = "site", *arguments: str, after_every_change: bool = False) -> Iterator[str]:
    """Yields the point of each kill, before the next run starts. The last run must succeed."""
    with _interrupting(env, **({"HOLDFAST_INTERRUPT": "all"} if after_every_change else {})) as points:
        if after_every_change:
            points.unlink(missing_ok=True)
        while (run := env.run_playbook(playbook, *arguments, check=False)).code == -signal.SIGKILL:
            yield points.read_text(encoding="utf-8").splitlines()[-1]
    if run.code != 0:
        raise HostError(f"{playbook} failed:\n{run.output[-6000:]}")


def _kill_with_workers(playbook: RunningPlaybook) -> None:
    """Each worker of Ansible has its own process group. So it would outlive the playbook, and finish its task."""
    playbook.require_running()
    playbook.process.send_signal(signal.SIGSTOP)
    workers = subprocess.run(["pgrep", "--parent", str(playbook.process.pid)], capture_output=True, text=True, check=False).stdout.split()
    for group in (playbook.process.pid, *map(int, workers)):
        with suppress(ProcessLookupError):
            os.killpg(group, signal.SIGKILL)
    playbook.process.wait()


def kill_while_storing(env: Environment, host: str, playbook: str, *arguments: str) -> None:
    """Kill the playbook when the servers before `host` have got a new state. That host does not get it."""
    env.ssh(host, f"mkdir -p {DIRECTORY} && systemd-run --quiet --collect --unit hold-state flock {DIRECTORY} sleep infinity")
    try:
        wait_for(lambda: env.ssh(host, f"flock --nonblock {DIRECTORY} true || echo locked"), f"the directory on {host} is locked")
        with env.start_playbook(playbook, *arguments) as running:

            def find_writer() -> str:
                running.require_running()
                return env.ssh(host, FIND_WAITING_WRITER).strip()

            writer = wait_for(find_writer, f"the playbook stores the state on {host}")
            _kill_with_workers(running)
        env.ssh(host, f"kill -KILL {writer}")
    finally:
        env.ssh(host, "systemctl stop hold-state")


def kill_after_storing(env: Environment, host: str, playbook: str, *arguments: str) -> None:
    """Kill the playbook as soon as `host` has the mark which says that every server has got a new state."""

    def list_marks() -> str:
        return env.ssh(host, f"find {DIRECTORY} -maxdepth 1 -name 'stored-*' | sort")

    before = list_marks()
    with env.start_playbook(playbook, *arguments) as running:

        def has_new_mark() -> bool:
            running.require_running()
            return list_marks() != before

        wait_for(has_new_mark, "every server has the state", interval=0.1)
        _kill_with_workers(running)
    env.wait_for_modules(env.servers)
