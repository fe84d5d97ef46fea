"""Lets a write without an expected version succeed, although it depends on what is stored."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import TypeVar

from ssod.errors import VersionConflict

T = TypeVar("T")

# An attempt fails only if another write has succeeded. So this limit ends only a loop with a database that contradicts itself.
MAX_ATTEMPTS = 200


class Replanner:
    """Such a write reads the stored version, decides, audits, and stores only if the version is still the same. A lock in the
    database cannot cover these steps, because it would have to wait for the audit log.
    """

    def __init__(self) -> None:
        self._lock = asyncio.Lock()

    async def run(self, attempt: Callable[[], Awaitable[T]]) -> T:
        """Call `attempt` until nobody else has written first."""
        with suppress(VersionConflict):
            return await attempt()
        async with self._lock:  # otherwise, the waiting requests of this server would keep overtaking each other
            for _unused in range(MAX_ATTEMPTS):
                with suppress(VersionConflict):
                    return await attempt()
            return await attempt()
