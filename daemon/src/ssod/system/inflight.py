"""Counts running operations, so that a caller can wait until all are finished. Use it only from the event loop's thread."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager


class UnderWay:
    def __init__(self) -> None:
        self._count = 0
        self._over = asyncio.Event()

    @contextmanager
    def one(self) -> Iterator[None]:
        self._count += 1
        try:
            yield
        finally:
            self._count -= 1
            self._over.set()

    async def over(self) -> None:
        while self._count:
            self._over.clear()
            await self._over.wait()
