"""Keeps track of the servers that ask this master for the keyring. Each one asks again as soon as it has an answer."""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

# A server that got an answer asks again within this time (seconds). If it does not, it has stopped, or cannot reach the master.
RETURN_SECONDS = 1.0


class Followers:
    def __init__(self, monotonic: Callable[[], float]) -> None:
        self._monotonic = monotonic
        self._expected: dict[str, float] = {}
        self._returned = asyncio.Event()
        self._attached: defaultdict[str, asyncio.Event] = defaultdict(asyncio.Event)
        self._latest = float("-inf")
        self._open: Counter[str] = Counter()
        self._ended: dict[str, float] = {}

    @contextmanager
    def asking(self, peer: str) -> Iterator[None]:
        """Use this in a `with` statement while the server `peer` waits for an answer. After a successful answer, `informed` waits
        for the next request from `peer`. After an error, it does not: the error has told `peer` that this server does not act as
        the master.
        """
        self._expected.pop(peer, None)
        self._returned.set()
        self._open[peer] += 1
        try:
            yield
        finally:
            self._open[peer] -= 1
            self._ended[peer] = self._monotonic()
        self._expected[peer] = self._monotonic() + RETURN_SECONDS

    def is_asking(self, peer: str) -> bool:
        return self._open[peer] > 0

    def away_seconds(self, peer: str) -> float:
        """How long the server `peer` has had no request open here. 0 if it has never asked."""
        return 0.0 if self._open[peer] or peer not in self._ended else self._monotonic() - self._ended[peer]

    @contextmanager
    def attached(self, peer: str) -> Iterator[None]:
        """Use this in a `with` statement while the server `peer` has the current keyring, and waits for the next one."""
        self._attached[peer].set()
        self._latest = asyncio.get_running_loop().time()
        try:
            yield
        finally:
            self._attached[peer].clear()

    async def attaches(self, peer: str, seconds: float) -> bool:
        """Wait until the server `peer` attaches to this master, for up to `seconds`. This time starts again whenever another server
        attaches. Returns whether `peer` has attached.
        """
        attached, loop = self._attached[peer], asyncio.get_running_loop()
        deadline = loop.time() + seconds
        while not attached.is_set() and loop.time() < deadline:
            with suppress(TimeoutError):
                async with asyncio.timeout_at(deadline):
                    await attached.wait()
            deadline = max(deadline, self._latest + seconds)
        return attached.is_set()

    async def informed(self) -> None:
        """Wait until all other servers know that this master is stopping. Otherwise, they would report it as lost."""
        while self._expected and (left := max(self._expected.values()) - self._monotonic()) > 0:
            self._returned.clear()
            with suppress(TimeoutError):
                async with asyncio.timeout(left):
                    await self._returned.wait()
