"""Lets a command wait for a server that has just booted, and has not reached the database or the master yet."""

import time
from collections.abc import Callable
from typing import TypeVar

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import CliError, ProblemError
from ssod.cli.common.output import warn
from ssod.core.units import UNIT_BOOT_WAIT_SECONDS
from ssod.errors import DatabaseUnavailable, NoKeyring

# Seconds between two attempts.
STARTUP_RETRY_SECONDS = 0.5
_RETRYABLE_STARTUP_PROBLEMS = frozenset({NoKeyring.problem, DatabaseUnavailable.problem})

T = TypeVar("T")


def retry_during_startup(client: SsodClient, request: Callable[[], T]) -> T:
    """Return the result of `request`. If ssod refuses because it is not ready yet, repeat `request` for a limited time."""
    deadline, is_waiting = time.monotonic() + UNIT_BOOT_WAIT_SECONDS, False
    while True:
        try:
            return request()
        except ProblemError as refusal:
            if refusal.name not in _RETRYABLE_STARTUP_PROBLEMS or time.monotonic() >= deadline:
                raise
            if not is_waiting:
                if not _is_ssod_starting(client):
                    break
                warn(f"{refusal}; waiting for up to {UNIT_BOOT_WAIT_SECONDS:g} s")
                is_waiting = True
        time.sleep(STARTUP_RETRY_SECONDS)  # nothing reports that ssod is ready
    return request()  # ssod may have become ready between the two requests


def _is_ssod_starting(client: SsodClient) -> bool:
    """A server that can decrypt has completed its start, so a refusal then means an outage."""
    from ssod.schemas.status import Status  # it takes long to load, and is rarely needed

    try:
        return not client.get(api_path("status"), Status).document.server.can_decrypt
    except CliError:
        return False
