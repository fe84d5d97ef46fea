"""Rotates the master secret: replaces the current one, while requests continue without waiting.

Each step is a separate request. The database records which steps are done. So after a crash, this master or another one can
continue with the next step.

1. `prepare`: generates the next secret, and adds it to the keyring, which all servers then get. No value is encrypted with it yet.
2. An administrator makes a backup that contains the next secret, and verifies it (secret/service.py).
3. `switch`: checks that every server has the next secret, and makes it the current one in the database.
4. `re_encrypt`: finds values that are still encrypted with a retired secret, and encrypts them with the current one. Each call does
   this for one batch.
5. `prune`, much later: removes retired secrets from the keyrings if nothing needs them any more.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from typing import NamedTuple, Protocol

from ssod.access.authorizer import Authority
from ssod.common.executor import Offload
from ssod.common.ports import Audit, Call, Noticed
from ssod.core.crypto.keyring import Keyring, Random, generate
from ssod.core.ha.ledger import PRUNE, Ledger, LedgerRecord, record_time, sign
from ssod.core.ha.rollback import REPAIR
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import Environment, KeyRecord, NextKey
from ssod.errors import DatabaseRolledBack, DatabaseUnavailable, NoSecret, RotationRefused, ServerNotFound
from ssod.node.keyring_store import as_the_database_says
from ssod.node.state import Node
from ssod.node.sync import Membership
from ssod.rotation.batch import Batch
from ssod.rotation.progress import Tally
from ssod.rotation.repository import RotationRepository, ValuePlace
from ssod.secret.service import instant_text
from ssod.system import audit_barrier

# How long to wait for a server to answer which secret it uses (seconds).
ASK_SECONDS = 10.0


class Progress(NamedTuple):
    """The progress of a re-encryption. `counts` has the number of values under each secret."""

    environment: Environment
    counts: dict[bytes, int]
    is_rolled_back: bool = False

    @property
    def left(self) -> int:
        """After a rollback, nothing can be re-encrypted until a repair or a new rotation."""
        if self.is_rolled_back:
            return 0
        return sum(count for key, count in self.counts.items() if key != self.environment.current_key_id)


class Prepared(NamedTuple):
    changed: bool
    current: bytes
    coming: bytes


class Switched(NamedTuple):
    """The result of `switch`. `servers` has the secrets that each server had before. It is empty if there was nothing to do."""

    changed: bool
    current: bytes
    servers: list[Noticed]


class Kept(NamedTuple):
    """A retired secret that `prune` does not remove, and the reason."""

    key_id: bytes
    reason: str


class Pruned(NamedTuple):
    pruned: list[bytes]
    kept: list[Kept]


class ReEncryption(Protocol):
    async def __call__(self, keyring: Keyring, server: str, epoch: int, after: ValuePlace | None, limit: int) -> Batch:
        """Re-encrypt one batch, like `re_encryption.re_encrypt`. Raises StaleEpoch, VersionConflict, DatabaseUnavailable."""


class Rotation:
    def __init__(
        self,
        node: Node,
        membership: Membership,
        environment: EnvironmentRepository,
        repository: RotationRepository,
        authority: Authority,
        audit: Audit,
        offload: Offload,
        random: Random,
        tally: Tally,
        re_encryption: ReEncryption,
    ) -> None:
        self._node = node
        self._membership = membership
        self._environment = environment
        self._repository = repository
        self._authority = authority
        self._audit = audit
        self._offload = offload
        self._random = random
        self._tally = tally
        self._re_encryption = re_encryption
        self._one_at_a_time = asyncio.Lock()

    def _may(self, call: Call) -> None:
        self._authority.everywhere(call.caller, "manage secret")

    async def progress(self, call: Call) -> Progress:
        self._may(call)
        before = self._tally.re_encrypted
        environment = await self._offload(self._environment.read)
        progress = Progress(environment, await self._offload(self._repository.counts), self._node.rollback.undoes_rotation)
        if environment.current_key_id is not None:
            self._tally.know(environment.current_key_id, progress.left, before)
        return progress

    async def _begin(self, call: Call) -> tuple[Environment, Keyring, bytes]:
        """Return what each step needs: the environment, the keyring, and the id of the current secret."""
        self._may(call)
        self._node.require_master()
        await self._membership.observe_whole()
        self._node.require_master()
        self._node.rollback.require_repair(self._node.keyring)
        environment, keyring = self._node.environment, self._node.keyring
        if environment is None:
            raise DatabaseUnavailable(
                f"a rotation is written down in the SSO database, which cannot be reached: {self._node.state.database_lost}",
                next_step=f"{self._node.detached_step}. Then run this again to continue",
            )
        if keyring is None or environment.current_key_id is None:
            raise NoSecret("there is no master secret to rotate", next_step="generate it: run site.yml")
        return environment, keyring, environment.current_key_id

    async def prepare(self, call: Call) -> Prepared:
        """Generate the next secret, unless this master already has it. Returns whether a new one was generated. Raises NotMaster,
        NoSecret.
        """
        async with self._one_at_a_time:
            environment, keyring, current = await self._begin(call)
            if environment.next_key is not None and self._is_usable(environment.next_key, keyring):
                return Prepared(False, current, environment.next_key.key_id)
            # If an earlier master was lost before it distributed its next secret, generate another one. Nothing is encrypted with
            # the lost secret.
            now = self._node.clock.now().utc
            secret = generate(self._random, instant_text(now))
            self._audit.record(call, "prepare rotation", "", secret.id.hex())
            # First store the secret on this host's disk, then record it in the database, and then distribute it.
            try:
                await self._membership.sealing.seal(keyring.with_secret(secret))
            except OSError as error:
                raise RotationRefused(
                    f"the next secret cannot be sealed on this master's disk, and nothing was changed: {error.strerror or error}",
                    next_step="make room there, then run this again",
                ) from None
            key = KeyRecord(secret.id, secret.canary(self._random), now)
            await self._offload(self._repository.prepare, self._node.state.server, self._node.state.epoch, key)
            await self._membership.sealing.alter(lambda held: held.with_secret(secret))
            await self._membership.observe()
            return Prepared(True, current, secret.id)

    def _is_usable(self, coming: NextKey, keyring: Keyring) -> bool:
        """In a restored database, the next secret may be one that is retired by now."""
        return coming.key_id in keyring.keys and coming.key_id not in self._node.ledger.retired

    async def switch(self, call: Call, without: Sequence[str], timeout: float, *, dry_run: bool) -> Switched:
        """Make the next secret the current one. If there is no next secret, do nothing.

        If a server does not have the next secret, nothing changes, and the error lists every such server.

        Raises NotMaster, RotationRefused, ServerNotFound, StaleEpoch.
        """
        async with self._one_at_a_time:
            environment, keyring, current = await self._begin(call)
            enrolled = self._membership.enrolled
            unknown = sorted(set(without) - enrolled.keys())
            if unknown:
                raise ServerNotFound(f"not enrolled: {', '.join(unknown)}", next_step="leave out only servers that are enrolled")
            coming = environment.next_key
            if coming is None:
                return Switched(False, current, [])
            wanted = sorted(enrolled.keys() - set(without))
            noticed = await self._membership.notices.ask(wanted, timeout)
            failed = [*self._not_ready(coming, keyring), *self._without_next(coming.key_id.hex(), noticed)]
            if failed:
                raise RotationRefused(
                    f"the next secret {coming.key_id.hex()} does not become current yet, and nothing was changed: {failed[0]}",
                    next_step="fix every condition and run it again; to continue without a server, add --without SERVER",
                    conditions=failed,
                )
            if dry_run:
                return Switched(True, current, noticed)
            self._audit.record(call, "rotate secret", ",".join(without), coming.key_id.hex())
            await self._offload(
                self._repository.switch,
                self._node.state.server,
                self._node.state.epoch,
                current,
                coming.key_id,
                self._node.clock.now().utc,
            )
            # This server must use the new secret before it answers, because the next step needs it. So do not wait for the next
            # regular read of the database.
            switched = await self._offload(self._environment.read)
            await self._membership.sealing.alter(lambda held: as_the_database_says(held, switched))
            await self._membership.observe_whole()
            return Switched(True, coming.key_id, noticed)

    def _not_ready(self, coming: NextKey, keyring: Keyring) -> list[str]:
        if coming.key_id in self._node.ledger.retired:
            return ["it is retired already: the database was rolled back. Prepare the rotation once more"]
        secret = keyring.keys.get(coming.key_id)
        if secret is None or not secret.opens_canary(coming.canary):
            return ["this master does not hold it: another master made it. Prepare the rotation once more"]
        return [] if coming.backup is not None else ["no verified backup holds it"]

    def _without_next(self, key_id: str, noticed: Iterable[Noticed]) -> list[str]:
        """A sentence for each server that could not decrypt values under the next secret."""
        failed = []
        for each in noticed:
            if not each.reachable:
                failed.append(f"{each.name} cannot be asked: {each.detail}")
            elif key_id not in each.held_key_ids:
                failed.append(f"{each.name} does not hold it{f': {each.detail}' if each.detail else ''}")
            elif self._membership.enrolled[each.name].may_become_master and each.sealed_key_id is None:
                failed.append(f"{each.name} may become master, and has no whole sealed copy of its keyring")
        return failed

    async def _behind(self, current: bytes) -> str | None:
        """A sentence about the first server that may still use an earlier secret. None if all servers use the current one."""
        for each in await self._membership.notices.ask(sorted(self._membership.enrolled), ASK_SECONDS):
            if not each.reachable:
                return f"{each.name} cannot be asked whether it uses the current one: {each.detail}; bring it back, or remove it"
            if each.key_id != current.hex():
                return f"{each.name} uses {each.key_id or 'no secret'} still: see `ssoctl status` there"
        return None

    async def re_encrypt(self, call: Call, after: ValuePlace | None, limit: int) -> Batch:
        """Re-encrypt one batch of values under the current secret. Raises NotMaster, StaleEpoch, VersionConflict."""
        self._may(call)
        self._node.require_master()
        keyring = self._node.keyring
        if keyring is None:
            raise NoSecret("this master holds no keyring", next_step="see `ssoctl status`")
        if (refusal := self._node.rollback.encrypt_refusal(keyring)) is not None:
            raise refusal
        self._audit.record(call, "re-encrypt values", f"up to {limit}", keyring.current.id.hex())
        await audit_barrier.written()
        batch = await self._re_encryption(keyring, self._node.state.server, self._node.state.epoch, after, limit)
        for place in batch.damaged:
            self._audit.record(call, "re-encrypt values", "/".join(place[1:]), outcome="ciphertext-rejected")
        self._tally.batch(batch.re_encrypted, len(batch.damaged), first=after is None)
        return batch

    async def prune(self, call: Call, days: int, count: int, *, dry_run: bool) -> Pruned:
        """Remove retired secrets from the keyrings. Keeps the last `count` ones, those retired less than `days` days ago, and those
        that a value or a server may still use. Raises NotMaster, StaleEpoch.
        """
        async with self._one_at_a_time:
            environment, keyring, current = await self._begin(call)
            if self._node.rollback.undoes_rotation:
                raise DatabaseRolledBack("the database names a retired secret as the current one", next_step=REPAIR)
            counts, now = await self._offload(self._repository.counts), self._node.clock.now().utc
            since = _retired_since(environment, keyring, self._node.ledger)
            pruned, kept = _sorted_out(since, counts, now - timedelta(days=days), count)
            behind = await self._behind(current) if pruned else None
            if behind is not None:
                # The server that is behind may still encrypt with one of these secrets, or have a cached value under it. So keep
                # them all.
                pruned, kept = [], [*(Kept(key, behind) for key in pruned), *kept]
            if pruned and not dry_run:
                for key_id in pruned:
                    self._audit.record(call, "prune secret", "", key_id.hex())
                tags = sign([LedgerRecord(PRUNE, key_id.hex(), record_time(now)) for key_id in pruned], keyring, self._random)
                await self._offload(self._repository.prune, self._node.state.server, self._node.state.epoch, tags)
                await self._membership.observe_whole()
            return Pruned(pruned, kept)


def _retired_since(environment: Environment, keyring: Keyring, ledger: Ledger) -> dict[bytes, datetime]:
    """When each retired secret was retired, or created if that is unknown. This includes secrets that no server has any more."""
    staying = {environment.current_key_id, environment.next_key.key_id if environment.next_key else None}
    retired = {key.key_id: key.retired_at or key.created_at for key in environment.keys}
    held = {key.id: datetime.fromisoformat(key.created_at) for key in keyring.keys.values()}
    seen = {bytes.fromhex(each.key_id): each.retired_at or each.created_at for each in ledger.secrets}
    unpruned = {key: seen[key] for key in seen.keys() - ledger.pruned}
    return {key: moment for key, moment in {**held, **unpruned, **retired}.items() if key not in staying}


def _sorted_out(
    since: dict[bytes, datetime], counts: dict[bytes, int], before: datetime, count: int
) -> tuple[list[bytes], list[Kept]]:
    """Sort the retired secrets: those that may be removed, and those that stay, each with the reason."""
    newest = sorted(since, key=lambda key: since[key], reverse=True)
    pruned, kept = [], []
    for number, key in enumerate(newest):
        if counts.get(key):
            kept.append(Kept(key, f"{counts[key]} values are sealed under it: re-encrypt them first"))
        elif number < count:
            kept.append(Kept(key, f"it is one of the {count} that were retired last"))
        elif since[key] > before:
            kept.append(Kept(key, f"it is retired since {instant_text(since[key])} only"))
        else:
            pruned.append(key)
    return pruned, kept
