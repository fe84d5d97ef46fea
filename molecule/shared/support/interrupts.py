"""Runs a playbook with the callback `interrupt`, which kills it again and again, each time at a new point."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .environment import Environment
from .hosts import HostError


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
