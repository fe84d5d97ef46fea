"""Runs a playbook with the callback `interrupt`, which kills it again and again, each time at a new point."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from pathlib import Path

from .environment import Environment
from .hosts import HostError


def kill_until_it_finishes(env: Environment, playbook: str = "site", *arguments: str) -> Iterator[str]:
    """Yields the point of each kill, before the next run starts. The last run must succeed."""
    points, previous = env.state / "interrupted", env.environ
    env.environ = previous | {
        "ANSIBLE_CALLBACK_PLUGINS": str(Path(__file__).parents[1] / "callback"),
        "ANSIBLE_CALLBACKS_ENABLED": "interrupt",
        "HOLDFAST_INTERRUPTED": str(points),
    }
    try:
        while (run := env.run_playbook(playbook, *arguments, check=False)).code == -signal.SIGKILL:
            yield points.read_text(encoding="utf-8").splitlines()[-1]
    finally:
        env.environ = previous
    if run.code != 0:
        raise HostError(f"{playbook} failed:\n{run.output[-6000:]}")
