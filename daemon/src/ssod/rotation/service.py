"""Rotates the master secret: replaces the current one, while requests continue without waiting.

Each step is a separate request. The database records which steps are done. So after a crash, this master or another one can
continue with the next step.

1. `prepare`: generates the next secret, and adds it to the keyring, which all servers then get. No value is encrypted with it yet.
   If a server is removed before step 3, it may have this secret. So the secret is abandoned, and the rotation begins again here.
2. An administrator makes a backup that contains the next secret, and verifies it (secret/service.py).
3. `switch_to_next_secret`: checks that every server has the next secret, and makes it the current one in the database.
4. `re_encrypt`: finds values and old versions that are still under a retired secret, and encrypts them with the current one. Each
   call does this for one batch, and for a batch of the signatures of rows.
5. `prune`, much later: removes retired secrets from the keyrings if nothing needs them any more.
"""

import asyncio
from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from typing import NamedTuple, Protocol

import msgspec

from ssod.common.ports import Call, MasterNoticeResult
from ssod.core.clock_watch import time_after
from ssod.core.crypto.keyring import Keyring, generate_master_secret
from ssod.core.durations import format_timestamp
from ssod.core.ha.ledger import LEDGER_KIND_PRUNE, Ledger, LedgerRecord, format_ledger_time, sign_ledger_records
from ssod.core.ha.lost_changes import HINT_REPAIR_DATABASE
from ssod.core.rotation import make_next_canary, predates_removal
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import Environment, MasterKeyRecord, NextKey
from ssod.errors import DatabaseRolledBack, DatabaseUnavailable, NoMasterSecret, RotationRefused, ServerNotFound
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.ha.ledger_sync import LEDGER_PULL_TIMEOUT
from ssod.node.keyring_store import with_database_current_key
from ssod.rotation.batch import Batch, ReEncryptionBatchResult
from ssod.rotation.old_versions import OldVersionKey
from ssod.rotation.progress import ReEncryptionCounter
from ssod.rotation.repository import RotationRepository, ValuePlace
from ssod.system import audit_barrier
from ssod.write_back.service import WriteBackService

# How long to wait for a server to answer which secret it uses (seconds).
PEER_KEY_QUERY_TIMEOUT_SECONDS = 10.0
# The size of the batches that re-encrypt the last signatures.
SIGNATURE_BATCH_ROWS = 2000
UNKNOWN_AGE = "its age is uncertain until the master has seen steady clocks for 24 hours: prune it then, or with --days 0"


class RotationProgress(NamedTuple):
    """The progress of a re-encryption. `counts` has the number of values under each secret, and `old_versions` that of the
    readable old versions. `predates_removal` is about the next secret, or about the current one if there is no next one.
    """

    environment: Environment
    counts: dict[bytes, int]
    old_versions: dict[bytes, int]
    is_rolled_back: bool = False
    predates_removal: bool = False

    @property
    def remaining(self) -> int:
        """After a rollback, nothing can be re-encrypted until a repair or a new rotation."""
        if self.is_rolled_back:
            return 0
        return sum(
            count for key, count in (*self.counts.items(), *self.old_versions.items()) if key != self.environment.current_key_id
        )


class RotationPrepareResult(NamedTuple):
    changed: bool
    current: bytes
    next_key_id: bytes


class SecretSwitchResult(NamedTuple):
    """The result of `switch_to_next_secret`. `servers` has the secrets that each server had before. It is empty if there was
    nothing to do.
    """

    changed: bool
    current: bytes
    servers: list[MasterNoticeResult]


class SecretKeptFromPrune(NamedTuple):
    """A retired secret that `prune` does not remove, and the reason."""

    key_id: bytes
    reason: str


class SecretPruneResult(NamedTuple):
    pruned: list[bytes]
    kept: list[SecretKeptFromPrune]


class ReEncryptor(Protocol):
    async def __call__(self, keyring: Keyring, batch: Batch) -> ReEncryptionBatchResult:
        """Re-encrypt one batch, like `BatchReEncryptor`. Raises StaleEpoch, VersionConflict, DatabaseUnavailable."""


class RotationService(ServiceBase):
    def __init__(
        self,
        context: ServiceContext,
        environment: EnvironmentRepository,
        repository: RotationRepository,
        counter: ReEncryptionCounter,
        re_encryption: ReEncryptor,
        write_back: WriteBackService,
    ) -> None:
        super().__init__(context)
        self._keyring_store, self._ledger_sync = context.ha.keyring_store, context.ha.ledger_sync
        self._notifier, self._write_back = context.ha.notifier, write_back
        self._environment = environment
        self._repository = repository
        self._counter = counter
        self._re_encryption = re_encryption
        self._lock = asyncio.Lock()
        # Where the re-encryption of signatures continues. None means the beginning.
        self._last_signature: ValuePlace | None = None
        self._has_signatures_left = True

    async def progress(self, call: Call) -> RotationProgress:
        self._authorizer.authorize(call, "manage secret", audit="never")
        before = self._counter.re_encrypted
        environment = await self._executor(self._environment.read)
        await self._node_sync.sync_and_wait()  # another server may just have removed one
        progress = await self._count(environment)
        if environment.current_key_id is not None:
            self._counter.set_remaining(environment.current_key_id, progress.remaining, before)
        return progress

    async def _count(self, environment: Environment) -> RotationProgress:
        values = await self._executor(self._repository.count_values_by_key_id)
        old_versions = await self._executor(self._repository.count_old_versions, self._node.rights.signing_key_ids())
        newest = environment.next_key or next((key for key in environment.keys if key.key_id == environment.current_key_id), None)
        is_exposed = newest is not None and predates_removal(newest.canary, self._node.ledger)
        return RotationProgress(environment, values, old_versions, self._node.view.lost_changes.undoes_rotation, is_exposed)

    async def _sync_and_require_master(self) -> tuple[Environment, Keyring, bytes]:
        """Return what each step needs: the environment, the keyring, and the id of the current secret."""
        self._node.require_master()
        await self._node_sync.sync_and_wait()
        self._node.require_master()
        self._node.view.lost_changes.raise_if_repair_needed(self._node.keyring)
        environment, keyring = self._node.view.environment, self._node.keyring
        if environment is None:
            raise DatabaseUnavailable(
                f"a rotation is recorded in the SSO database, which cannot be reached: {self._node.state.database_error}",
                next_step=f"{self._node.health.detached_hint}. Then run this again to continue",
            )
        if keyring is None or environment.current_key_id is None:
            raise NoMasterSecret("there is no master secret to rotate", next_step="generate it: run site.yml")
        return environment, keyring, environment.current_key_id

    async def prepare_next_secret(self, call: Call) -> RotationPrepareResult:
        """Generate the next secret, unless there is one that may become current. Returns whether a new one was generated. Raises
        NotMaster, NoMasterSecret.
        """
        async with self._lock:
            permit = self._authorizer.authorize(call, "manage secret", audit="later")
            environment, keyring, current = await self._sync_and_require_master()
            if environment.next_key is not None and self._why_abandoned(environment.next_key, keyring) is None:
                return RotationPrepareResult(False, current, environment.next_key.key_id)
            # Nothing is encrypted with an abandoned secret. It stays in the keyrings until a prune.
            now = self._next_rotation_time()
            secret = generate_master_secret(self._random, format_timestamp(now))
            key = MasterKeyRecord(secret.id, make_next_canary(secret, self._node.ledger), now)
            permit.audit("prepare rotation", "", secret.id.hex())
            # First store the secret on this host's disk, then record it in the database, and then distribute it.
            try:
                await self._keyring_store.seal(keyring.with_secret(secret))
            except OSError as error:
                raise RotationRefused(
                    f"the next secret cannot be sealed on this master's disk, and nothing was changed: {error.strerror or error}",
                    next_step="make room there, then run this again",
                ) from None
            await self._executor(self._repository.set_next_secret, self._node.state.server, self._node.state.epoch, key)
            await self._keyring_store.update_if_present(lambda in_keyring: in_keyring.with_secret(secret))
            await self._node_sync.sync()
            return RotationPrepareResult(True, current, secret.id)

    def _next_rotation_time(self, after: datetime | None = None) -> datetime:
        """These times say which secret is the newest, and for how long a prune keeps a retired one."""
        return time_after(self._node.clock_guard.time_to_record(), after, *self._node.ledger.rotation_times)

    def _why_abandoned(self, next_key: NextKey, keyring: Keyring) -> str | None:
        """Why this master never switches to the next secret. None if it may."""
        if next_key.key_id in self._node.ledger.retired_key_ids:
            return "it is retired already: the database was rolled back"
        secret = keyring.keys.get(next_key.key_id)
        if secret is None or not secret.can_open_canary(next_key.canary):
            return "this master does not hold it: another master made it"
        if predates_removal(next_key.canary, self._node.ledger):
            return "a removed server may have it"
        return None

    async def switch_to_next_secret(
        self, call: Call, without: Sequence[str], timeout: float, *, dry_run: bool
    ) -> SecretSwitchResult:
        """Make the next secret the current one. If there is no next secret, do nothing.

        If a server does not have the next secret, nothing changes, and the error lists every such server.

        Raises NotMaster, RotationRefused, ServerNotFound, StaleEpoch.
        """
        async with self._lock:
            permit = self._authorizer.authorize(call, "manage secret", audit="later")
            environment, keyring, current = await self._sync_and_require_master()
            enrolled = self._node.view.enrolled
            unknown = sorted(set(without) - enrolled.keys())
            if unknown:
                raise ServerNotFound(f"not enrolled: {', '.join(unknown)}", next_step="leave out only servers that are enrolled")
            next_key = environment.next_key
            if next_key is None:
                return SecretSwitchResult(False, current, [])
            targets = sorted(enrolled.keys() - set(without))
            # Only the ledger of another server may have a removal: after a rollback, or if that server could not sign it.
            replies, _unused = await asyncio.gather(
                self._notifier.notify_and_wait(targets, timeout), self._ledger_sync.pull_from_all(min(timeout, LEDGER_PULL_TIMEOUT))
            )
            failed = [*self._next_key_problems(next_key, keyring), *self._server_readiness_problems(next_key.key_id.hex(), replies)]
            if failed:
                raise RotationRefused(
                    f"the next secret {next_key.key_id.hex()} does not become current yet: {failed[0]}",
                    next_step="fix every condition and run it again; to continue without a server, add --without SERVER to ssoctl, "
                    "or run rotate_secret.yml -e sso_rotate_without=SERVER",
                    conditions=failed,
                )
            if dry_run:
                return SecretSwitchResult(True, current, replies)
            permit.audit("rotate secret", ",".join(without), next_key.key_id.hex())
            await self._executor(
                self._repository.switch_to_next_secret,
                self._node.state.server,
                self._node.state.epoch,
                current,
                next_key.key_id,
                self._next_rotation_time(next_key.created_at),
                environment.roster,
            )
            # This server must use the new secret before it answers, because the next step needs it. So do not wait for the next
            # regular read of the database.
            switched = await self._executor(self._environment.read)
            await self._keyring_store.update_if_present(lambda in_keyring: with_database_current_key(in_keyring, switched))
            await self._node_sync.sync_and_wait()
            return SecretSwitchResult(True, next_key.key_id, replies)

    def _next_key_problems(self, next_key: NextKey, keyring: Keyring) -> list[str]:
        if (reason := self._why_abandoned(next_key, keyring)) is not None:
            return [f"{reason}. Prepare the rotation once more"]
        return [] if next_key.backup is not None else ["no verified backup holds it"]

    def _server_readiness_problems(self, key_id: str, replies: Iterable[MasterNoticeResult]) -> list[str]:
        """A sentence for each server that could not decrypt values under the next secret."""
        failed = []
        for each in replies:
            if not each.reachable:
                failed.append(f"{each.name} cannot be asked: {each.detail}")
            elif key_id not in each.held_key_ids:
                failed.append(f"{each.name} does not hold it{f': {each.detail}' if each.detail else ''}")
            elif self._node.view.enrolled[each.name].may_become_master and each.sealed_key_id is None:
                failed.append(f"{each.name} may become master, and has no complete sealed copy of its keyring")
        return failed

    async def _describe_outdated_server(self, current: bytes) -> str | None:
        """A sentence about the first server that may still use an earlier secret. None if all servers use the current one."""
        for each in await self._notifier.notify_and_wait(sorted(self._node.view.enrolled), PEER_KEY_QUERY_TIMEOUT_SECONDS):
            if not each.reachable:
                return f"{each.name} cannot be asked whether it uses the current one: {each.detail}; bring it back, or remove it"
            if each.key_id != current.hex():
                return f"{each.name} still uses {each.key_id or 'no secret'}: see `ssoctl status` there"
        return None

    async def re_encrypt(self, call: Call, after: ValuePlace | OldVersionKey | None, limit: int) -> ReEncryptionBatchResult:
        """Re-encrypt one batch of values or old versions. Raises NotMaster, StaleEpoch, VersionConflict."""
        permit = self._authorizer.authorize(call, "manage secret", audit="later")
        self._node.require_master()
        keyring = self._node.keyring
        if keyring is None:
            raise NoMasterSecret("this master holds no keyring", next_step="see `ssoctl status`")
        if (refusal := self._node.view.lost_changes.encrypt_refusal(keyring)) is not None:
            raise refusal
        permit.audit("re-encrypt values", f"up to {limit}", keyring.current.id.hex())
        await audit_barrier.wait_for_audit_lines()
        value, old_version = (None, after) if isinstance(after, OldVersionKey) else (after, None)
        if after is None:
            self._last_signature, self._has_signatures_left = None, True
        wanted = msgspec.structs.replace(
            self._signature_batch(self._last_signature, limit),
            values=True,
            after=value,
            after_old_version=old_version,
            signatures=self._has_signatures_left,
        )
        batch = await self._re_encryption(keyring, wanted)
        self._last_signature, self._has_signatures_left = batch.last_signature, batch.last_signature is not None
        for place in batch.damaged:
            permit.audit("re-encrypt values", "/".join(place[1:]), outcome="ciphertext-rejected")
        for key in batch.unreadable:
            permit.audit("re-encrypt values", f"{key.application}/{key.name} version {key.version}", outcome="ciphertext-rejected")
        self._counter.add_batch(batch, first=after is None)
        if batch.last is None:
            await self._re_encrypt_signatures(keyring, self._last_signature)
        return batch

    def _signature_batch(self, after: ValuePlace | None, limit: int) -> Batch:
        state, pruned = self._node.state, self._node.pruned_key_ids
        return Batch(state.server, state.epoch, limit, pruned=pruned, values=False, signatures=True, after_signature=after)

    async def _re_encrypt_signatures(self, keyring: Keyring, after: ValuePlace | None) -> None:
        while after := (await self._re_encryption(keyring, self._signature_batch(after, SIGNATURE_BATCH_ROWS))).last_signature:
            pass

    async def prune(self, call: Call, days: int, count: int, *, dry_run: bool) -> SecretPruneResult:
        """Remove retired secrets from the keyrings. Keeps the last `count` ones, those retired less than `days` days ago, and those
        that a value, an old version or a server may still use. Raises NotMaster, StaleEpoch.
        """
        async with self._lock:
            permit = self._authorizer.authorize(call, "manage secret", audit="later")
            environment, keyring, current = await self._sync_and_require_master()
            if self._node.view.lost_changes.undoes_rotation:
                raise DatabaseRolledBack("the database names a retired secret as the current one", next_step=HINT_REPAIR_DATABASE)
            progress, now = await self._count(environment), self._node.clock.now().utc
            retired_at = _secret_retirement_times(environment, keyring, self._node.ledger)
            pruned, kept = _select_prunable_secrets(retired_at, progress, now - timedelta(days=days) if days else None, count)
            if days and self._node.clock_guard.is_expiry_paused:
                pruned, kept = [], [*(SecretKeptFromPrune(key, UNKNOWN_AGE) for key in pruned), *kept]
            outdated = await self._describe_outdated_server(current) if pruned else None
            if outdated is not None:
                # The server that is behind may still encrypt with one of these secrets, or have a cached value under it. So keep
                # them all.
                pruned, kept = [], [*(SecretKeptFromPrune(key, outdated) for key in pruned), *kept]
            if pruned and not dry_run:
                for key_id in pruned:
                    permit.audit("prune secret", "", key_id.hex())
                await audit_barrier.wait_for_audit_lines()
                # There may have been no value to re-encrypt, or a server may have signed a row before it learned of the rotation.
                await self._re_encrypt_signatures(keyring, None)
                await self._write_back.renew(keyring)
                tags = sign_ledger_records(
                    [LedgerRecord(LEDGER_KIND_PRUNE, key_id.hex(), format_ledger_time(now)) for key_id in pruned],
                    keyring,
                    self._random,
                )
                state, usable = self._node.state, self._node.rights.signing_key_ids()
                await self._executor(self._repository.prune_retired_secrets, state.server, state.epoch, tags, usable)
                await self._node_sync.sync_and_wait()
            return SecretPruneResult(pruned, kept)


def _secret_retirement_times(environment: Environment, keyring: Keyring, ledger: Ledger) -> dict[bytes, datetime]:
    """When each retired secret was retired, or created if that is unknown. This includes secrets that no server has any more."""
    in_use = {environment.current_key_id, environment.next_key.key_id if environment.next_key else None}
    retired = {key.key_id: key.retired_at or key.created_at for key in environment.keys}
    in_keyring = {key.id: datetime.fromisoformat(key.created_at) for key in keyring.keys.values()}
    in_ledger = {bytes.fromhex(each.key_id): each.retired_at or each.created_at for each in ledger.secrets}
    unpruned = {key: in_ledger[key] for key in in_ledger.keys() - ledger.pruned_key_ids}
    return {key: moment for key, moment in {**in_keyring, **unpruned, **retired}.items() if key not in in_use}


def _select_prunable_secrets(
    retired_at: dict[bytes, datetime], progress: RotationProgress, before: datetime | None, count: int
) -> tuple[list[bytes], list[SecretKeptFromPrune]]:
    """Sort the retired secrets: those that may be removed, and those that stay, each with the reason."""
    newest = sorted(retired_at, key=lambda key: retired_at[key], reverse=True)
    pruned, kept = [], []
    for number, key in enumerate(newest):
        counts = {"values": progress.counts.get(key), "old versions": progress.old_versions.get(key)}
        if in_use := " and ".join(f"{amount} {what}" for what, amount in counts.items() if amount):
            kept.append(SecretKeptFromPrune(key, f"{in_use} are sealed under it: re-encrypt them first"))
        elif number < count:
            kept.append(SecretKeptFromPrune(key, f"it is one of the {count} that were retired last"))
        elif before is not None and retired_at[key] > before:
            kept.append(SecretKeptFromPrune(key, f"it was retired only at {format_timestamp(retired_at[key])}"))
        else:
            pruned.append(key)
    return pruned, kept
