"""Generates the master secret, makes and verifies its backups, restores it, and distributes it to the other servers."""

import asyncio
from collections import OrderedDict
from collections.abc import Collection
from datetime import datetime
from typing import NamedTuple

from msgspec.structs import replace

from ssod.common.ports import Call, MasterNoticeResult
from ssod.core.clock_watch import time_after
from ssod.core.crypto.keyring import Keyring, generate_master_secret
from ssod.core.durations import format_timestamp
from ssod.core.ha.ledger import LEDGER_KIND_CANCEL_PRUNE, Ledger, LedgerBackup, LedgerRecord, sign_ledger_records
from ssod.core.ha.lost_changes import ledger_from_keyring, without_pruned_secrets
from ssod.db.environment import EnvironmentRepository
from ssod.db.records import BackupRecord, Environment, MasterKeyRecord
from ssod.errors import (
    BackupOfAnotherEnvironment,
    BackupTooOld,
    DatabaseRolledBack,
    InvalidValue,
    MasterSecretExists,
    NoMasterSecret,
    RestoreRefused,
    ServerNotFound,
)
from ssod.node.context import ServiceBase, ServiceContext
from ssod.node.keyring_store import with_database_current_key
from ssod.schemas.secret import About
from ssod.secret import backup as backups
from ssod.secret.backup import BackupDecryptionKey
from ssod.secret.repository import SecretRepository
from ssod.system import audit_barrier

MAX_BACKUP_TEST_IDENTITIES = 8


class BackupVerification(NamedTuple):
    keyring: Keyring
    sha256: str


class BackupComparison(NamedTuple):
    """The result of comparing a backup with the database. `reasons` say why the backup does not fit. `recorded`: the database names
    this file as its verified backup.
    """

    keyring: Keyring
    sha256: str
    recorded: bool
    reasons: list[str]


def _describe_missing_secrets(keyring: Keyring, environment: Environment, pruned: Collection[bytes] = ()) -> list[str]:
    """A sentence for each secret that the database needs and this keyring lacks."""
    if failed := keyring.failed_canaries(environment.canaries, pruned):
        return failed
    is_current = environment.current_key_id in {keyring.current.id, *pruned}
    return [] if is_current else ["its current key is not the database's current key"]


class SecretService(ServiceBase):
    def __init__(self, context: ServiceContext, environment: EnvironmentRepository, repository: SecretRepository) -> None:
        super().__init__(context)
        self._fetcher = context.ha.fetcher
        self._keyring_store = context.ha.keyring_store
        self._ledger_sync = context.ha.ledger_sync
        self._notifier = context.ha.notifier
        self._environment = environment
        self._repository = repository
        self._test_identities: OrderedDict[str, str] = OrderedDict()
        self._lock = asyncio.Lock()

    async def read_environment(self, call: Call) -> Environment:
        self._authorizer.authorize(call, "manage secret", audit="never")
        return await self._executor(self._environment.read)

    async def generate(self, call: Call) -> Environment:
        """Generate the first master secret of the environment. Raises NotMaster, MasterSecretExists."""
        permit = self._authorizer.authorize(call, "manage secret", audit="later")
        async with self._lock:
            self._node.require_master()
            await self._node_sync.sync_and_wait()
            self._node.view.lost_changes.raise_if_repair_needed(self._node.keyring)
            environment = await self._executor(self._environment.read)
            if environment.current_key_id is not None:
                raise MasterSecretExists(
                    f"the environment has the master secret {environment.current_key_id.hex()}",
                    next_step="nothing to do; to change it, rotate it",
                )
            if self._node.ledger.secrets:  # the first secret signs whatever enrolments the database has
                raise DatabaseRolledBack(
                    "the SSO database has no master secret, but this server has seen one in this environment",
                    next_step=self._node.view.lost_changes.repair_hint(self._node.keyring),
                )
            now = self._node.clock.now().utc
            secret = generate_master_secret(self._random, format_timestamp(now))
            permit.audit("generate secret", "", secret.id.hex())
            # An earlier, interrupted attempt to generate a secret may have left one in the sealed copy. Keep that secret, because
            # the database may record it later.
            sealed = await self._keyring_store.read_sealed()
            earlier = sealed.keys.values() if sealed is not None and sealed.environment == environment.id else ()
            keyring = Keyring(environment.id, self._node.state.epoch, secret, earlier, backed_up=False)
            # First store the secret on this host's disk, then record it in the database, and then distribute it. So a crash in
            # between loses no secret that the database names.
            await self._keyring_store.seal(keyring)
            key = MasterKeyRecord(secret.id, secret.make_canary(self._random), now)
            await self._executor(self._repository.add_first_secret, self._node.state.server, self._node.state.epoch, key, keyring)
            self._node.keyring_holder.set_keyring(keyring)
            await self._node_sync.sync()
            return await self._executor(self._environment.read)

    def _require_keyring(self) -> Keyring:
        self._node.require_not_removed()
        if self._node.keyring is None:
            raise NoMasterSecret("this server holds no keyring", next_step="generate the secret first, or restore a backup")
        return self._node.keyring

    def _next_backup_time(self) -> datetime:
        """The database, the ledgers and the control node take the backup with the latest time for the newest."""
        return time_after(self._node.utc_now(), *self._node.ledger.backup_times)

    async def backup(self, call: Call, passphrase: str | None, recipients: list[str], reminder: str | None) -> tuple[bytes, About]:
        """Return the whole keyring as an encrypted age file. This file counts as a backup only after somebody has verified it."""
        permit = self._authorizer.authorize(call, "manage secret", audit="later")
        keyring = self._require_keyring()
        if passphrase is not None and reminder is not None and passphrase in reminder:
            raise InvalidValue(
                "the reminder contains the passphrase", next_step="everyone can read the reminder, so give only a hint"
            )
        permit.audit("backup secret", "", keyring.current.id.hex())
        content, identity = await backups.encrypt_backup(keyring, passphrase, recipients)
        digest = backups.sha256_hex(content)
        if identity is not None:
            self._test_identities[digest] = identity
            while len(self._test_identities) > MAX_BACKUP_TEST_IDENTITIES:
                self._test_identities.popitem(last=False)
        return content, About(
            backups.KEYRING_BACKUP_FORMAT,
            keyring.environment,
            keyring.current.id.hex(),
            sorted(key.hex() for key in keyring.keys),
            format_timestamp(self._next_backup_time()),
            self._node.state.server,
            "passphrase" if passphrase is not None else "recipients",
            reminder,
            digest,
        )

    async def verify_backup(
        self, call: Call, content: bytes, opener: BackupDecryptionKey, place: str, *, record: bool
    ) -> BackupVerification:
        """Verify a backup that was read back: decrypt it, and check that it has all secrets. With `record`, the database then
        counts it as verified.
        """
        permit = self._authorizer.authorize(call, "manage secret", audit="later")
        own_keyring = self._require_keyring()
        digest = backups.sha256_hex(content)
        protection = "passphrase" if opener.passphrase is not None else "recipients"
        if opener == BackupDecryptionKey() and digest in self._test_identities:
            opener = BackupDecryptionKey(identity=self._test_identities[digest])
        permit.audit("verify backup", place, own_keyring.current.id.hex())
        keyring = await backups.decrypt_backup(content, opener)
        if keyring.environment != own_keyring.environment:
            raise BackupOfAnotherEnvironment(
                f"the backup belongs to environment {keyring.environment}, this is {own_keyring.environment}"
            )
        missing = sorted(key.hex() for key in own_keyring.keys.keys() - keyring.keys.keys())
        if missing:
            raise BackupTooOld(
                f"the backup of {keyring.current.id.hex()} lacks {len(missing)} of the keys of this server's keyring",
                next_step="make a new backup",
                conditions=[f"key id {key} is not in the backup" for key in missing],
            )
        if record:
            self._node.require_master()
            self._node.view.lost_changes.raise_if_repair_needed(own_keyring)
            entry = BackupRecord(digest, own_keyring.current.id, self._next_backup_time(), place, protection)
            await self._executor(
                self._repository.record_backup, self._node.state.server, self._node.state.epoch, entry, frozenset(keyring.keys)
            )
            await self._node_sync.sync()
        return BackupVerification(keyring, digest)

    async def compare_backup_to_database(self, call: Call, content: bytes, opener: BackupDecryptionKey) -> BackupComparison:
        """Decrypt a backup, and check whether it has the secrets that this database needs. Raises the errors of
        `decrypt_backup`.
        """
        permit = self._authorizer.authorize(call, "manage secret", audit="later")
        environment = await self._executor(self._environment.read)
        permit.audit("compare backup")
        keyring = await backups.decrypt_backup(content, opener)
        digest = backups.sha256_hex(content)
        reasons = [f"it is of environment {keyring.environment}, and this is {environment.id}"]
        if keyring.environment == environment.id:
            keyring = with_database_current_key(keyring, environment)
            reasons = _describe_missing_secrets(keyring, environment)
        recorded = environment.backup is not None and environment.backup.sha256 == digest
        return BackupComparison(keyring, digest, recorded, reasons)

    async def restore(
        self, call: Call, content: bytes, opener: BackupDecryptionKey, *, dry_run: bool, keep_prunes: bool = True
    ) -> tuple[bool, Keyring, frozenset[bytes]]:
        """Let this server use the keyring from a backup, if it fits the database. Returns whether anything changed, the
        keyring, and its secrets that stay pruned. With `keep_prunes`, a pruned secret comes back only if the database needs it.

        If an error is raised, nothing has changed. Raises WrongPassphrase, BackupDamaged, BackupOfAnotherEnvironment, BackupTooOld.
        """
        permit = self._authorizer.authorize(call, "manage secret", audit="later")
        if not self._node.settings.may_become_master:
            raise RestoreRefused(
                "this server may not become master, so it keeps no keyring of its own",
                next_step="restore on the master or on a standby (server.may_become_master), or run promote_master.yml for this one",
            )
        environment = await self._executor(self._environment.read)
        permit.audit("restore secret", "dry run" if dry_run else "")
        keyring = await backups.decrypt_backup(content, opener)
        if keyring.environment != environment.id:
            raise BackupOfAnotherEnvironment(
                f"the backup belongs to environment {keyring.environment}; this database is environment {environment.id}",
                next_step="look for the backup of this environment: the .about.json beside a backup names its environment",
            )
        protection = "passphrase" if opener.passphrase is not None else "recipients"
        verified = LedgerBackup(
            self._node.clock.now().utc, backups.sha256_hex(content), f"restored on {self._node.state.server}", protection
        )
        rotation = ledger_from_keyring(
            keyring, verified, environment.current_key_id, {*environment.canaries, *self._node.ledger.retired_key_ids}
        )
        keyring, own_keyring = with_database_current_key(keyring, environment), self._node.keyring
        # The secrets whose prune the restore cancels. A pruned secret signs nothing, even if the server still has it.
        restored = keyring.keys.keys() & environment.canaries.keys() if keep_prunes else set(keyring.keys)
        others, pruned = keyring.keys.keys() - restored, self._node.ledger.pruned_key_ids
        left_out = pruned & others
        new = keyring.keys.keys() - left_out - (own_keyring.keys.keys() if own_keyring is not None else set())
        merged = with_database_current_key(keyring.with_secrets_of(own_keyring), environment).without_secrets(left_out)
        changed = bool(new or pruned & restored)
        # An older backup is of use too, if it has a lost or pruned secret, and this server has the rest.
        recovered = (new & self._node.view.lost_changes.needed) | (pruned & restored)
        if missing_secrets := _describe_missing_secrets(merged if recovered else keyring, environment, pruned):
            undo = ". To bring back its pruned secrets, use `ssoctl secret restore --undo-prunes`" if left_out else ""
            raise BackupTooOld(
                f"the backup was made on {keyring.current.created_at} or later, and lacks a key that the database needs",
                next_step=f"restore a newer backup{undo}",
                conditions=missing_secrets,
            )
        if changed and not dry_run:
            await self._adopt_restored_keyring(
                merged.with_epoch(environment.epoch).with_backed_up_flag(environment.backup is not None), restored, rotation
            )
        return changed, keyring, self._node.ledger.pruned_key_ids & others  # without a keyring, it may not have known of a prune

    async def _adopt_restored_keyring(self, keyring: Keyring, restored: Collection[bytes], rotation: Ledger) -> None:
        """Use the keyring. If one of the `restored` secrets was pruned, cancel the prune, so that no server drops it again."""
        await self._keyring_store.update(keyring.with_secrets_of)
        await self._node_sync.sync_and_wait()  # with the keyring, this server can check the records of prunes
        prunes = [each for each in self._node.ledger.active_prunes if bytes.fromhex(each.subject) in restored]
        if records := [LedgerRecord(LEDGER_KIND_CANCEL_PRUNE, each.subject, each.at) for each in prunes]:
            await self._executor(
                self._repository.add_ledger_records, sign_ledger_records(records, self._require_keyring(), self._random)
            )
        await self._ledger_sync.add_and_sync(replace(rotation, records=tuple(records)))
        await self._keyring_store.update(without_pruned_secrets(keyring, self._node.ledger, restored).with_secrets_of)
        await self._fetcher.refresh()

    async def distribute(self, call: Call, names: list[str] | None, timeout: float) -> list[MasterNoticeResult]:
        """Ask servers to fetch the keyring again. Returns which secrets each one has afterwards, including this server."""
        permit = self._authorizer.authorize(call, "manage secret", audit="later")
        self._node.require_master()
        await self._node_sync.sync()
        enrolled = self._node.view.enrolled
        unknown = sorted(set(names or ()) - enrolled.keys())
        if unknown:
            raise ServerNotFound(f"not enrolled: {', '.join(unknown)}", next_step="enrol them, or name only enrolled servers")
        permit.audit("distribute secret", ",".join(names or ["all"]), self._node.key_id or "")
        await audit_barrier.wait_for_audit_lines()
        targets = names or sorted(enrolled)
        return await self._notifier.notify_and_wait(targets, timeout)
