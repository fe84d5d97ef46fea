"""The sealed cache: the keyring in an encrypted file, on a server that cannot become the master. If such a server restarts while
the master is lost, it can decrypt with this keyring for a limited time.

A server never encrypts with a keyring from this cache. Without a restart, a server needs no cache, because it has the keyring in
memory.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import NamedTuple

from ssod.common.executor import Offload
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha import cache_expiry, health_messages
from ssod.core.ha.cache_expiry import TooOld, Vouched
from ssod.node.state import Node
from ssod.seal.sealed_file import SealBroken, SealedCopy

# The cache records when the master last confirmed the keyring, and how much time has passed since then. WRITE_PAUSE is the usual
# time between two writes of the cache (seconds).
WRITE_PAUSE = 60.0


class Using(NamedTuple):
    """A cache that is in use while the master is lost. `vouched` and `age` are its state and age at the monotonic time `since`."""

    vouched: Vouched
    since: float
    age: float


class SealedCache:
    def __init__(self, node: Node, copy: SealedCopy, disk: Offload, warn: Callable[[str], None], max_age: float) -> None:
        """`max_age` is in seconds."""
        self._node = node
        self.copy = copy
        self._disk = disk
        self._warn = warn
        self.max_age = max_age
        self.vouched: Vouched | None = None
        self._using: Using | None = None
        self._written: tuple[str, float] | None = None
        self._one_at_a_time = asyncio.Lock()

    async def open(self, fitting: Callable[[Keyring], Keyring | None]) -> None:
        """Use the cached keyring if it is not too old. If it cannot be used, the status says why. `fitting` returns None if the
        keyring does not fit the database.
        """
        node = self._node
        async with self._one_at_a_time:
            if self._is_removed():
                return
            try:
                kept = await self._disk(self.copy.read)
            except (SealBroken, OSError) as error:
                self._refuse(f"the sealed cache of the keyring is of no use: {error}")
                return
            if kept is None or kept.vouched is None:
                return
            node.sealed_under = kept.key
            now = node.clock.now()
            try:
                left = cache_expiry.seconds_left(kept.vouched, self.max_age, now)
            except TooOld as reason:
                self._refuse(str(reason))
                return
            keyring = fitting(kept.keyring)
            if keyring is None or node.keyring is not None:
                return
            self.vouched = kept.vouched
            self._using = Using(kept.vouched, now.monotonic, self.max_age - left)
            node.seal_problem = None
            node.sealed_key_id = keyring.current.id.hex()
            node.borrow(keyring, now.monotonic + left, cache_expiry.until(kept.vouched, self.max_age))
            # Record the age now. Otherwise, the cache would look younger if the clock is set back before the next start.
            await self._write(kept.keyring, cache_expiry.aged(kept.vouched, self.max_age - left))

    def _refuse(self, reason: str) -> None:
        if reason != self._node.cache_refusal:  # `open` runs at every read of the database, so warn only once
            self._warn(reason)
        self._node.cache_refusal = reason

    async def confirm(self) -> None:
        """Call this when the master has just confirmed the keyring that this server uses."""
        node = self._node
        keyring = node.keyring
        if keyring is None or not node.attached:
            return
        node.keep_borrowed()
        self._using = None
        now = node.clock.now()
        written = (keyring.etag, now.monotonic)
        if self._written is not None and self._written[0] == written[0] and written[1] - self._written[1] < WRITE_PAUSE:
            return
        async with self._one_at_a_time:
            if not self._is_removed() and await self._write(keyring, cache_expiry.vouched_now(now)):
                self._written = written

    async def note_use(self) -> None:
        """Record the age of a cache that is in use. Without this, the cache would look younger if the clock is set back before the
        next start.
        """
        async with self._one_at_a_time:
            using, keyring = self._using, self._node.keyring
            if using is not None and keyring is not None:
                age = using.age + self._node.clock.monotonic() - using.since
                await self._write(keyring, cache_expiry.aged(using.vouched, age))

    async def destroy_if_removed(self, *, is_revoked: bool) -> None:
        """Destroy the cache if this server's certificate is revoked. `is_revoked`: the master says so. It is not enough that the
        database does not name this server: it may be a restored one, and the cache may have the last copy of a secret.
        """
        if is_revoked or self._is_removed():
            await self.forget()

    async def forget(self) -> None:
        """Destroy the cache. If this server has its keyring only from the cache, stop using the keyring."""
        async with self._one_at_a_time:
            if self._using is not None:
                self._using = None
                self._node.give_back("this server was removed from the environment, and its sealed cache is destroyed")
            self._written = self.vouched = None
            try:
                await self._disk(self.copy.destroy)
            except OSError as error:
                self._warn(f"the sealed cache of the keyring cannot be destroyed: {error.strerror or error}")
                return
            self._node.sealed_key_id = self._node.sealed_under = None

    def _is_removed(self) -> bool:
        return self._node.removed is not None or health_messages.refused_by_database(self._node.state) is not None

    async def _write(self, keyring: Keyring, vouched: Vouched) -> bool:
        node = self._node
        try:
            written = await self._disk(self.copy.write, keyring, vouched)
        except OSError as error:
            reason = f"the keyring could not be sealed on this host's disk: {error.strerror or error}"
            if reason != node.seal_problem:
                self._warn(reason)
            node.seal_problem = reason
            return False
        node.seal_problem = written.problem
        node.sealed_under, node.sealed_key_id = written.key, keyring.current.id.hex()
        self.vouched = vouched
        return True
