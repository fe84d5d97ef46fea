"""Keeps track of the servers that ask this master for the keyring. Each one asks again as soon as it has an answer."""

import asyncio
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

# A server that got an answer asks again within this time (seconds). If it does not, it has stopped, or cannot reach the master.
RECONNECT_SECONDS = 1.0


class FollowerTracker:
    def __init__(self, monotonic: Callable[[], float]) -> None:
        self._monotonic = monotonic
        self._reconnect_deadlines: dict[str, float] = {}
        self._reconnected = asyncio.Event()
        self._attached: defaultdict[str, asyncio.Event] = defaultdict(asyncio.Event)
        self._last_attached_at = float("-inf")
        self._open_requests: Counter[str] = Counter()
        self._last_request_end: dict[str, float] = {}

    @contextmanager
    def track_request(self, peer: str) -> Iterator[None]:
        """Use this in a `with` statement while the server `peer` waits for an answer. After a successful answer,
        `wait_informed_of_stop` waits for the next request from `peer`. After an error, it does not: the error has told `peer` that
        this server does not act as the master.
        """
        self._reconnect_deadlines.pop(peer, None)
        self._reconnected.set()
        self._open_requests[peer] += 1
        try:
            yield
        finally:
            self._open_requests[peer] -= 1
            self._last_request_end[peer] = self._monotonic()
        self._reconnect_deadlines[peer] = self._monotonic() + RECONNECT_SECONDS

    def has_open_request(self, peer: str) -> bool:
        return self._open_requests[peer] > 0

    def is_attached(self, peer: str) -> bool:
        return self._attached[peer].is_set()

    def idle_seconds(self, peer: str) -> float:
        """How long the server `peer` has had no request open here. 0 if it has never asked."""
        ended = self._last_request_end.get(peer)
        return 0.0 if self._open_requests[peer] or ended is None else self._monotonic() - ended

    @contextmanager
    def track_attached(self, peer: str) -> Iterator[None]:
        """Use this in a `with` statement while the server `peer` has the current keyring, and waits for the next one."""
        self._attached[peer].set()
        self._last_attached_at = asyncio.get_running_loop().time()
        try:
            yield
        finally:
            self._attached[peer].clear()

    async def wait_attached(self, peer: str, seconds: float) -> bool:
        """Wait until the server `peer` attaches to this master, for up to `seconds`. This time starts again whenever another server
        attaches. Returns whether `peer` has attached.
        """
        attached, loop = self._attached[peer], asyncio.get_running_loop()
        deadline = loop.time() + seconds
        while not attached.is_set() and loop.time() < deadline:
            with suppress(TimeoutError):
                async with asyncio.timeout_at(deadline):
                    await attached.wait()
            deadline = max(deadline, self._last_attached_at + seconds)
        return attached.is_set()

    async def wait_informed_of_stop(self) -> None:
        """Wait until all other servers know that this master is stopping. Otherwise, they would report it as lost."""
        while self._reconnect_deadlines and (left := max(self._reconnect_deadlines.values()) - self._monotonic()) > 0:
            self._reconnected.clear()
            with suppress(TimeoutError):
                async with asyncio.timeout(left):
                    await self._reconnected.wait()
