"""The sealed cache: the keyring in an encrypted file, on a server that cannot become the master. If such a server restarts while
the master is lost, it can decrypt with this keyring for a limited time.

A server never encrypts with a keyring from this cache. Without a restart, a server needs no cache, because it has the keyring in
memory.
"""

import asyncio
from collections.abc import Callable
from typing import NamedTuple

from ssod.common.executor import BlockingExecutor
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha import cache_expiry
from ssod.core.ha.cache_expiry import KeyringConfirmation, SealedCacheExpired
from ssod.core.ha.state import Instant
from ssod.node.state import Node
from ssod.seal.sealed_file import SealedCopy, UnsealError

# The cache records when the master last confirmed the keyring, and how much time has passed since then. SEALED_CACHE_WRITE_INTERVAL
# is the usual time between two writes of the cache (seconds).
SEALED_CACHE_WRITE_INTERVAL = 60.0


class SealedCacheInUse(NamedTuple):
    """A cache that is in use while the master is lost. It had `confirmed` and `age` at the monotonic time `since`."""

    confirmed: KeyringConfirmation
    since: float
    age: float


class SealedCache:
    def __init__(self, node: Node, copy: SealedCopy, disk: BlockingExecutor, warn: Callable[[str], None], max_age: float) -> None:
        """`max_age` is in seconds."""
        self._node = node
        self.copy = copy
        self._disk = disk
        self._warn = warn
        self.max_age = max_age
        self.last_confirmed: KeyringConfirmation | None = None
        self._use: SealedCacheInUse | None = None
        self._last_write: tuple[str, float] | None = None
        self._lock = asyncio.Lock()

    async def load(self, match_to_database: Callable[[Keyring], Keyring | None]) -> None:
        """Use the cached keyring if it is not too old. If it cannot be used, the status says why. `match_to_database` returns None
        if the keyring does not fit the database.
        """
        node = self._node
        async with self._lock:
            if self._node.health.server_removed_message:
                return
            try:
                content = await self._disk(self.copy.read)
            except (UnsealError, OSError) as error:
                self._report_unusable(f"the sealed cache of the keyring cannot be used: {error}")
                return
            if content is None or content.confirmed is None:
                return
            node.seal.set_sealing_key(content.key_name)
            now = node.clock.now()
            try:
                left = cache_expiry.require_cache_seconds_left(content.confirmed, self.max_age, now)
            except SealedCacheExpired as reason:
                self._report_unusable(str(reason))
                return
            keyring = match_to_database(content.keyring)
            if keyring is None or node.keyring is not None:
                return
            self.last_confirmed = content.confirmed
            self._use = SealedCacheInUse(content.confirmed, now.monotonic, self.max_age - left)
            node.seal.set_problem(None)
            node.seal.set_key_id(keyring.current.id)
            expiry = Instant(now.monotonic + left, cache_expiry.sealed_cache_expires_at(content.confirmed, self.max_age))
            node.keyring_holder.set_from_sealed_cache(keyring, expiry)
            # Record the age now. Otherwise, the cache would look younger if the clock is set back before the next start.
            await self._write(content.keyring, cache_expiry.confirmation_with_min_age(content.confirmed, self.max_age - left))

    def _report_unusable(self, reason: str) -> None:
        if reason != self._node.keyring_holder.cache_problem:  # `load` runs at every read of the database, so warn only once
            self._warn(reason)
        if self._node.keyring is None:  # another call of `load` may have succeeded meanwhile
            self._node.keyring_holder.drop_cached(reason)

    async def record_master_confirmation(self) -> None:
        """Call this when the master has just confirmed the keyring that this server uses."""
        node = self._node
        keyring = node.keyring
        if keyring is None or not node.is_attached:
            return
        node.keyring_holder.clear_cache_expiry()
        self._use = None
        now = node.clock.now()
        written = (keyring.etag, now.monotonic)
        if (
            self._last_write is not None
            and self._last_write[0] == written[0]
            and written[1] - self._last_write[1] < SEALED_CACHE_WRITE_INTERVAL
        ):
            return
        async with self._lock:
            if self._last_write is None and await self._is_copy_with_more_secrets(keyring):
                node.seal.set_problem(
                    "there is no sealed cache, because this former standby's copy has a secret that the master lacks", self._warn
                )
            elif not self._node.health.server_removed_message and await self._write(
                keyring, cache_expiry.new_keyring_confirmation(now)
            ):
                self._last_write = written

    async def replace_sealed_copy(self) -> None:
        """The file was a sealed copy for a while. It becomes a cache again as soon as this server is attached."""
        self._last_write = None
        await self.record_master_confirmation()

    async def _is_copy_with_more_secrets(self, keyring: Keyring) -> bool:
        try:
            content = await self._disk(self.copy.read)
        except (UnsealError, OSError):
            return False
        if content is None or content.confirmed is not None or content.keyring.environment != keyring.environment:
            return False
        return bool(content.keyring.keys.keys() - keyring.keys.keys() - self._node.pruned_key_ids)

    async def record_age(self) -> None:
        """Record the age of a cache that is in use. Without this, the cache would look younger if the clock is set back before the
        next start.
        """
        async with self._lock:
            use, keyring = self._use, self._node.keyring
            if use is not None and keyring is not None:
                age = use.age + self._node.clock.monotonic() - use.since
                await self._write(keyring, cache_expiry.confirmation_with_min_age(use.confirmed, age))

    async def destroy_if_removed(self) -> None:
        """Destroy the cache if this server's certificate is revoked. It is not enough that the database does not name this
        server: it may be a restored one, and the cache may have the last copy of a secret.
        """
        if self._node.health.server_removed_message:
            await self.destroy()

    async def destroy(self) -> None:
        """Destroy the cache. If this server has its keyring only from the cache, stop using the keyring."""
        async with self._lock:
            if self._use is not None:
                self._use = None
                self._node.keyring_holder.drop_cached(
                    "this server was removed from the environment, and its sealed cache is destroyed"
                )
            self._last_write = self.last_confirmed = None
            try:
                await self._disk(self.copy.destroy)
            except OSError as error:
                self._warn(f"the sealed cache of the keyring cannot be destroyed: {error.strerror or error}")
                return
            self._node.seal.set_key_id(None)
            self._node.seal.set_sealing_key(None)

    async def _write(self, keyring: Keyring, confirmed: KeyringConfirmation) -> bool:
        node = self._node
        try:
            written = await self._disk(self.copy.write, keyring, confirmed)
        except OSError as error:
            node.seal.set_write_error(error, self._warn)
            return False
        node.seal.set_problem(written.problem)
        node.seal.set_sealing_key(written.key_name)
        node.seal.set_key_id(keyring.current.id)
        self.last_confirmed = confirmed
        return True
