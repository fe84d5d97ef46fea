"""Lets a command wait for a server that has just booted, and has not reached the database or the master yet."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TypeVar

from ssod.cli.common.client import Client, path_of
from ssod.cli.common.errors import CliError, ProblemAnswer
from ssod.cli.common.output import warn
from ssod.core.units import START_SECONDS
from ssod.errors import DatabaseUnavailable, NoKeyring
from ssod.schemas.status import Status

# Seconds between two attempts.
PAUSE = 0.5
_AT_A_START = frozenset({NoKeyring.problem, DatabaseUnavailable.problem})

T = TypeVar("T")


def after_start(client: Client, ask: Callable[[], T]) -> T:
    """Return the result of `ask`. If ssod refuses because it is not ready yet, repeat `ask` for up to START_SECONDS."""
    deadline, waits = time.monotonic() + START_SECONDS, False
    while True:
        try:
            return ask()
        except ProblemAnswer as refusal:
            if refusal.name not in _AT_A_START or time.monotonic() >= deadline:
                raise
            if not waits:
                if not _is_starting(client):
                    break
                warn(f"{refusal}; waiting for up to {START_SECONDS:g} s")
                waits = True
        time.sleep(PAUSE)  # nothing reports that ssod is ready
    return ask()  # ssod may have become ready between the two requests


def _is_starting(client: Client) -> bool:
    """A server that can decrypt has completed its start, so a refusal then means an outage."""
    try:
        return not client.read(path_of("status"), Status).document.server.can_decrypt
    except CliError:
        return False
