"""Counts running operations, so that a caller can wait until all are finished. Use it only from the event loop's thread."""

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager


class InFlightCounter:
    def __init__(self) -> None:
        self._count = 0
        self._finished = asyncio.Event()

    @contextmanager
    def track(self) -> Iterator[None]:
        self._count += 1
        try:
            yield
        finally:
            self._count -= 1
            self._finished.set()

    async def wait_idle(self) -> None:
        while self._count:
            self._finished.clear()
            await self._finished.wait()
