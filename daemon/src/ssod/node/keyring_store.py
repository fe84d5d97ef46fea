"""Changes the keyring of this server. A server that may become the master also writes it to its disk, as an encrypted file: the
sealed copy.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from pathlib import Path

from ssod.common.executor import BlockingExecutor
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.events import KeyringUnsealed
from ssod.core.ha.lost_changes import replace_retired_current_secret
from ssod.core.ha.state import Mastership
from ssod.db.records import Environment
from ssod.errors import ConfigurationRefused
from ssod.node.sealed_cache import SealedCache
from ssod.node.state import Node
from ssod.seal.files import shred_file
from ssod.seal.keys import SealingKey, SealingKeyUnavailable
from ssod.seal.sealed_file import SealedCopy, UnsealedKeyring, UnsealError, is_sealed_cache_file


def with_database_current_key(keyring: Keyring, environment: Environment) -> Keyring:
    """The database decides which secret is current. Return the keyring with this secret as its current one. If the keyring does not
    have this secret, return it unchanged.
    """
    current = environment.current_key_id
    if current is None or keyring.environment != environment.id or current == keyring.current.id or current not in keyring.keys:
        return keyring
    return keyring.with_current_secret(current).with_backed_up_flag(environment.backup is not None)


NO_KEYRING_MESSAGE = (
    "this host holds no keyring, neither cached nor sealed: restore the backup first (`ssoctl secret restore FILE`)"
)


def keyring_problems(keyring: Keyring | None, environment: Environment, pruned: Collection[bytes] = ()) -> list[str]:
    """Why this keyring does not fit the database. Empty if it does. It does not matter which secret the keyring marks as current,
    because the database decides that. The keyring may lack `pruned` secrets, which a restored database still names.
    """
    if environment.current_key_id is None:
        return []
    if keyring is None:
        return [NO_KEYRING_MESSAGE]
    keyring = with_database_current_key(keyring, environment)
    failed = keyring.failed_canaries(environment.canaries, pruned)
    if keyring.environment != environment.id:
        failed.append("the keyring belongs to another environment")
    if environment.current_key_id not in {keyring.current.id, *pruned}:
        failed.append(f"the current key id is {keyring.current.id.hex()}, the database needs {environment.current_key_id.hex()}")
    return failed


def match_keyring_to_database(keyring: Keyring, environment: Environment | None) -> Keyring | None:
    """Check a keyring from this host's disk. Returns None if the keyring does not belong to this database. Otherwise, returns the
    result of `with_database_current_key`.
    """
    if environment is None:
        return keyring
    keys = keyring.keys
    opened = [name for name, canary in environment.canaries.items() if name in keys and keys[name].can_open_canary(canary)]
    if keyring.environment != environment.id or not opened:
        return None
    return with_database_current_key(keyring, environment) if environment.current_key_id in opened else keyring


def create_keyring_store(
    node: Node,
    disk: BlockingExecutor,
    warn: Callable[[str], None],
    path: Path,
    keys: Callable[[], Sequence[SealingKey]],
    cache_max_age: float,
) -> KeyringStore:
    """Decide what this server keeps in the file `path`: the sealed copy if it may become the master, otherwise the sealed cache. If
    `cache_max_age` is 0, there is no cache, and an existing one is destroyed. `keys` returns the keys that encrypt the file.
    """
    if node.settings.may_become_master:
        return KeyringStore(node, SealedCopy(path, keys()), disk, warn)
    if cache_max_age:
        return KeyringStore(node, None, disk, warn, SealedCache(node, SealedCopy(path, keys()), disk, warn, cache_max_age))
    store = KeyringStore(node, None, disk, warn)
    if is_sealed_cache_file(path):
        shred_file(path)
    elif path.exists():
        store.retire_sealed_copy(lambda: SealedCopy(path, keys()))  # a plain server must start without its sealing key
    return store


class KeyringStore:
    def __init__(
        self,
        node: Node,
        copy: SealedCopy | None,
        disk: BlockingExecutor,
        warn: Callable[[str], None],
        cache: SealedCache | None = None,
    ) -> None:
        """A server has a `copy`, or a `cache`, or neither of them."""
        self._node = node
        self._copy = copy
        self._retired_copy: Callable[[], SealedCopy] | None = None
        self.cache = self._configured_cache = cache
        self._disk = disk
        self._warn = warn
        # Changes of the keyring run one after the other, so that none of them is lost.
        self._lock = asyncio.Lock()

    @property
    def sealing_key_name(self) -> str | None:
        """The name of the key that encrypts the sealed copy or the cache. None if this server has neither."""
        copy = self.cache.copy if self.cache is not None else self._copy
        return copy.sealing_key_name if copy is not None else None

    async def start_sealed_copy(self, copy: SealedCopy) -> None:
        """Keep a sealed copy from now on, because this plain server will be a standby after its restart."""
        async with self._lock:
            if self._copy is None and self._node.keyring is not None and not self._node.health.server_removed_message:
                self._copy, self._retired_copy, self.cache = copy, None, None
                await self._seal_and_use(self._node.keyring)

    async def stop_sealed_copy(self) -> None:
        """Undo `start_sealed_copy`, because this server stays a plain one after all."""
        async with self._lock:
            if (copy := self._copy) is not None:
                self._copy, self.cache = None, self._configured_cache
                self._node.seal.set_key_id(None)
                self._node.seal.set_sealing_key(None)
                if self.cache is None:
                    self._retired_copy = lambda: copy
                else:
                    await self.cache.replace_sealed_copy()
        await self._destroy_retired_copy()

    def retire_sealed_copy(self, open_copy: Callable[[], SealedCopy]) -> None:
        """The copy is from this server's time as a standby. It is destroyed once a master has sent all its secrets."""
        self._retired_copy = open_copy

    async def _destroy_retired_copy(self) -> None:
        node = self._node
        async with self._lock:
            if self._retired_copy is None or node.keyring is None or not node.is_attached:
                return
            expendable = node.keyring.keys.keys() | node.pruned_key_ids
            with suppress(UnsealError, OSError, ConfigurationRefused):  # the next check tries again
                copy = await self._disk(self._retired_copy)
                self._retired_copy = lambda: copy  # a token's key remembers a wrong PIN, and does not try it again
                content = await self._disk(copy.read)
                if content is not None and content.keyring.keys.keys() <= expendable:
                    await self._disk(copy.destroy)
                    self._retired_copy = None

    async def _read_sealed_copy(self) -> tuple[UnsealedKeyring | None, bool]:
        """Return the content of the sealed copy, and whether a new copy may replace it. If the copy cannot be read only because its
        key is unavailable at the moment, the copy must stay.
        """
        if self._copy is None:
            return None, False
        try:
            content = await self._disk(self._copy.read)
        except (UnsealError, OSError) as error:
            self._node.seal.set_problem(f"the sealed copy of the keyring cannot be used: {error}", self._warn)
            self._node.seal.set_sealing_key(None)
            return None, not isinstance(error, SealingKeyUnavailable)
        self._node.seal.set_sealing_key(content.key_name if content is not None else None)
        if content is None or content.key_name == self.sealing_key_name:
            self._node.seal.set_problem(None)
        return content, True

    def drop_if_other_environment(self, environment: Environment) -> None:
        if (keyring := self._node.keyring) is not None and keyring.environment != environment.id:
            self._warn("the keyring of this host belongs to another environment and is not used")
            self._node.keyring_holder.set_keyring(None)

    async def destroy_cache_if_removed(self) -> None:
        if self.cache is not None:
            await self.cache.destroy_if_removed()

    async def read_sealed(self) -> Keyring | None:
        """The keyring from the sealed copy. None if there is no copy, or if it cannot be decrypted."""
        content, _unused = await self._read_sealed_copy()
        return content.keyring if content is not None else None

    async def load(self, environment: Environment | None = None) -> None:
        """Use the keyring on this host's disk, so that a standby can decrypt before it has reached another server.

        `environment` is what the database says, or None if that is unknown. The keyring must fit the database. If the copy was
        encrypted with another sealing key than the configured one, write it again. So a restart is enough to change the sealing
        key.
        """
        if self._node.keyring is not None:
            return
        if self.cache is not None:
            await self.cache.load(lambda keyring: match_keyring_to_database(keyring, environment))
            return
        content, _unused = await self._read_sealed_copy()
        keyring = match_keyring_to_database(content.keyring, environment) if content is not None else None
        if content is None or keyring is None or self._node.keyring is not None:
            return
        self._node.keyring_holder.set_keyring(keyring)
        self._node.seal.set_key_id(keyring.current.id)
        self._node.apply_event(KeyringUnsealed(keyring.epoch))
        if content.key_name != self.sealing_key_name:
            try:
                await self.seal(content.keyring)
            except OSError as error:
                self._node.seal.set_write_error(error, self._warn)

    async def refresh_sealed_copy(self) -> None:
        """Check the sealed copy on the disk. Write a new one if it is missing or outdated, or if it is encrypted with another key
        than the configured one.
        """
        node = self._node
        if self._copy is None:
            await self._destroy_retired_copy()
            return
        content, replaceable = await self._read_sealed_copy()
        keyring = node.keyring
        node.seal.set_key_id(content.keyring.current.id if content is not None else None)
        if keyring is None or not replaceable:
            return
        if content is not None and content.keyring.current.id == keyring.current.id:
            if keyring.keys.keys() - content.keyring.keys.keys():
                node.seal.set_key_id(None)  # a copy that lacks a retired secret counts as missing
            elif content.key_name == self.sealing_key_name and content.keyring.keys.keys() == keyring.keys.keys():
                return
        async with self._lock:
            if node.keyring is not None:
                await self._seal_and_use(node.keyring)

    async def seal(self, keyring: Keyring) -> None:
        """Write the keyring to the sealed copy, if this server has one. The copy keeps its other secrets. Raises OSError."""
        async with self._lock:
            await self._write_sealed_copy(await self._with_sealed_secrets(keyring))

    async def _with_sealed_secrets(self, keyring: Keyring) -> Keyring:
        """Add the secrets that only the sealed copy has, for example because its key was unavailable when ssod started. Raises
        OSError if the copy must not be replaced now.
        """
        if self._copy is None:
            return keyring
        try:
            content = await self._disk(self._copy.read)
        except UnsealError:
            return keyring
        if content is not None and content.keyring.environment != keyring.environment:
            new_path = await self._disk(self._copy.move_aside, content.keyring)
            self._warn(f"the sealed copy belongs to environment {content.keyring.environment}, and was moved to {new_path}")
        return keyring.with_secrets_of(content.keyring if content is not None else None, self._node.ledger.pruned_key_ids)

    async def _write_sealed_copy(self, keyring: Keyring) -> None:
        if self._copy is not None:
            written = await self._disk(self._copy.write, keyring)
            self._node.seal.set_key_id(keyring.current.id)
            self._node.seal.set_sealing_key(written.key_name)
            problem = f"the sealed copy is still encrypted with {written.key_name}, because {self.sealing_key_name} cannot be used"
            self._node.seal.set_problem(f"{problem}: {written.problem}" if written.problem is not None else None, self._warn)

    async def update_if_present(self, change: Callable[[Keyring], Keyring]) -> None:
        """Change the present keyring with the function `change`, and use the result. Write it to the sealed copy, if this server
        has one. If the disk is full, use the keyring without a copy.
        """
        async with self._lock:
            if (keyring := self._node.keyring) is not None:
                await self._replace_if_changed(change(keyring))

    async def update(self, change: Callable[[Keyring | None], Keyring]) -> None:
        """Like `update_if_present`, but also if this server has no keyring yet."""
        async with self._lock:
            self._node.keyring_holder.drop_if_expired()  # otherwise the new keyring would keep the expiry of the cached one
            await self._replace_if_changed(change(self._node.keyring))

    async def use_if_missing(self, keyring: Keyring) -> bool:
        """Use a borrowed keyring, unless the master has answered meanwhile. A plain server does not write it to its disk."""
        async with self._lock:
            self._node.keyring_holder.drop_if_expired()
            if self._node.keyring is not None:
                return False
            self._node.keyring_holder.set_keyring(keyring)
            return True

    async def update_backup_flag(self) -> None:
        """Mark the keyring as backed up if the database has a verified backup. Only the master does this. The other servers get the
        keyring from the master.
        """

        def mark(keyring: Keyring) -> Keyring:
            environment = self._node.view.last_known  # the newest read, so that a slow older one cannot undo it
            if environment is None or keyring.current.id != environment.current_key_id:
                return keyring
            return keyring.with_backed_up_flag(environment.backup is not None and environment.backup.key_id == keyring.current.id)

        if self._node.mastership is Mastership.ACTIVE:
            await self.update_if_present(mark)

    async def add_secrets(self, other: Keyring) -> bool:
        """Add the secrets of another server's keyring, except pruned ones. Returns whether this server lacked one."""
        node = self._node
        async with self._lock:
            self._node.keyring_holder.drop_if_expired()
            before, unwanted = node.held_key_ids, node.ledger.pruned_key_ids - node.view.lost_changes.needed
            await self._replace_if_changed((node.keyring or other).with_secrets_of(other, unwanted))
            return node.held_key_ids != before

    async def _replace_if_changed(self, keyring: Keyring) -> None:
        keyring, held = replace_retired_current_secret(keyring, self._node.ledger), self._node.keyring
        if held is None or held.etag != keyring.etag:
            await self._seal_and_use(keyring)

    async def _seal_and_use(self, keyring: Keyring) -> None:
        try:
            keyring = await self._with_sealed_secrets(keyring)
            await self._write_sealed_copy(keyring)
        except OSError as error:
            self._node.seal.set_key_id(None)
            self._node.seal.set_write_error(error, self._warn)
        self._node.keyring_holder.set_keyring(keyring)
