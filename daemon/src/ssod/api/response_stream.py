"""Sends large answers in parts, as fast as their clients read them, and limits the memory that unread answers take."""

import time
from collections.abc import Awaitable, Callable
from typing import Final, NamedTuple

from ssod.core.limits import MAX_UNREAD_RESPONSE_BYTES

# The size of one part (bytes). Besides the answer itself, a connection needs little more memory than this.
RESPONSE_CHUNK_BYTES: Final = 64 << 10
# A client that has read nothing for this time counts as stalled (seconds).
STALLED_READER_SECONDS: Final = 1.0

AbortConnection = Callable[[], None]


class _ClientReadProgress(NamedTuple):
    size: int
    last_read: float


class ResponseMemoryBudget:
    """If unread answers take too much memory, the clients that have read nothing for the longest time are disconnected."""

    def __init__(self, capacity: int = MAX_UNREAD_RESPONSE_BYTES) -> None:
        self._free_bytes = capacity
        # The key is the function that ends the connection. The client that has read nothing for the longest time comes first.
        self._readers: dict[AbortConnection, _ClientReadProgress] = {}

    async def send_in_chunks(self, answer: bytes, write: Callable[[bytes], Awaitable[None]], abort: AbortConnection) -> None:
        """Send an answer in parts. `write` waits until the client has read enough for another part. The last part is empty."""
        self._free_bytes -= len(answer)
        self._evict_stalled_if_full()
        try:
            for start in range(0, len(answer) + RESPONSE_CHUNK_BYTES, RESPONSE_CHUNK_BYTES):
                self._readers.pop(abort, None)
                self._readers[abort] = _ClientReadProgress(len(answer), time.monotonic())
                await write(answer[start : start + RESPONSE_CHUNK_BYTES])
        finally:
            self._readers.pop(abort, None)
            self._free_bytes += len(answer)

    def disconnect_stalled(self) -> None:
        """Disconnect the clients that read nothing. Otherwise they would delay the end of this server."""
        for abort, reader in list(self._readers.items()):
            if time.monotonic() - reader.last_read >= STALLED_READER_SECONDS:
                abort()

    def _evict_stalled_if_full(self) -> None:
        missing = -self._free_bytes
        for abort, reader in list(self._readers.items()):
            if missing <= 0 or time.monotonic() - reader.last_read < STALLED_READER_SECONDS:
                return
            missing -= reader.size
            abort()


# Shared by all connections of this process.
response_budget = ResponseMemoryBudget()
