"""Routes for the master secret, for SSO administrators."""

from typing import cast

from ssod.api.handler import Request
from ssod.api.requests import BackupBody, CompareBody, DistributeBody, Empty, RestoreBody, VerifyBody
from ssod.api.routing import RouteGroup, route
from ssod.core.durations import format_timestamp
from ssod.db.records import BackupRecord, Environment
from ssod.errors import (
    BackupDamaged,
    BackupOfAnotherEnvironment,
    BackupTooOld,
    DatabaseRolledBack,
    InvalidValue,
    MasterSecretExists,
    MastershipUnconfirmed,
    NoMasterSecret,
    NotMaster,
    RestoreRefused,
    ServerNotFound,
    SharesRefused,
    StaleEpoch,
    WrongPassphrase,
)
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas import secret as schemas
from ssod.secret.backup import BackupDecryptionKey
from ssod.secret.service import SecretService
from ssod.servers.answers import notice_answer

UNREADABLE_BACKUP_ERRORS = (InvalidValue, WrongPassphrase, SharesRefused, BackupDamaged)
BAD_BACKUP_ERRORS = (*UNREADABLE_BACKUP_ERRORS, BackupOfAnotherEnvironment, BackupTooOld)


def _backup_key_from_body(body: CompareBody) -> BackupDecryptionKey:
    return BackupDecryptionKey(body.passphrase, body.identity, body.shares)


class SecretRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext, secret: SecretService) -> None:
        super().__init__(context)
        self._secret = secret

    def _secret_answer(self, environment: Environment) -> schemas.Secret:
        current, backup, keyring = environment.current_key_id, environment.backup, self._node.keyring
        keys = [
            schemas.Key(
                key_id=key.key_id.hex(),
                created_at=format_timestamp(key.created_at),
                retired_at=format_timestamp(key.retired_at),
                state="current" if key.key_id == current else "retired",
            )
            for key in environment.keys
        ]
        next_key = environment.next_key
        if next_key is not None:
            created = format_timestamp(next_key.created_at)
            keys.append(schemas.Key(key_id=next_key.key_id.hex(), created_at=created, retired_at=None, state="next"))
        return schemas.Secret(
            environment_id=environment.id,
            current_key_id=current.hex() if current else None,
            epoch=environment.epoch,
            generated_at=next((key.created_at for key in keys if key.state == "current"), None),
            keys=keys,
            held_key_ids=sorted(key.hex() for key in keyring.keys) if keyring else [],
            pruned_key_ids=sorted(key.hex() for key in self._node.pruned_key_ids),
            sealed_key_id=self._node.seal.key_id,
            backup=verified_backup_answer(backup),
        )

    @route("GET", "/v1/secret", "Show the key ids and the backup, never the secret", "manage secret")
    async def show(self, request: Request) -> schemas.Secret:
        return self._secret_answer(await self._secret.read_environment(request.call))

    @route(
        "POST",
        "/v1/secret/generate",
        "Generate the first master secret",
        "manage secret",
        problems=(NotMaster, MasterSecretExists, StaleEpoch, MastershipUnconfirmed, DatabaseRolledBack),
    )
    async def generate(self, request: Request, _body: Empty) -> schemas.Secret:
        return self._secret_answer(await self._secret.generate(request.call))

    @route("POST", "/v1/secret/backup", "Make a backup of the keyring", "manage secret", problems=(NoMasterSecret, InvalidValue))
    async def backup(self, request: Request, body: BackupBody) -> schemas.Backup:
        content, about = await self._secret.backup(request.call, body.passphrase, body.recipients, body.reminder)
        return schemas.Backup(backup=content, about=about)

    @route(
        "POST",
        "/v1/secret/backup/verify",
        "Decrypt a backup, and compare its key ids",
        "manage secret",
        problems=(NoMasterSecret, *BAD_BACKUP_ERRORS, NotMaster, StaleEpoch, MastershipUnconfirmed, DatabaseRolledBack),
    )
    async def verify_backup(self, request: Request, body: VerifyBody) -> schemas.BackupVerified:
        result = await self._secret.verify_backup(
            request.call, body.backup, _backup_key_from_body(body), body.place, record=body.record
        )
        return schemas.BackupVerified(
            environment_id=result.keyring.environment,
            current_key_id=result.keyring.current.id.hex(),
            key_ids=sorted(key.hex() for key in result.keyring.keys),
            sha256=result.sha256,
        )

    @route(
        "POST",
        "/v1/secret/backup/compare",
        "Check whether a backup fits this database",
        "manage secret",
        problems=UNREADABLE_BACKUP_ERRORS,
    )
    async def compare_backup(self, request: Request, body: CompareBody) -> schemas.BackupCompared:
        result = await self._secret.compare_backup_to_database(request.call, body.backup, _backup_key_from_body(body))
        return schemas.BackupCompared(
            environment_id=result.keyring.environment,
            current_key_id=result.keyring.current.id.hex(),
            key_ids=sorted(key.hex() for key in result.keyring.keys),
            sha256=result.sha256,
            recorded=result.recorded,
            fits=not result.reasons,
            reasons=result.reasons,
        )

    @route(
        "POST",
        "/v1/secret/restore",
        "Restore the keyring of a backup",
        "manage secret",
        problems=(RestoreRefused, *BAD_BACKUP_ERRORS),
    )
    async def restore(self, request: Request, body: RestoreBody) -> schemas.Restored:
        changed, keyring, left_out = await self._secret.restore(
            request.call, body.backup, _backup_key_from_body(body), dry_run=body.dry_run, keep_prunes=body.keep_prunes
        )
        return schemas.Restored(
            changed=changed,
            current_key_id=keyring.current.id.hex(),
            key_ids=sorted(key.hex() for key in keyring.keys.keys() - left_out),
            left_out_key_ids=sorted(key.hex() for key in left_out),
        )

    @route(
        "POST",
        "/v1/secret/distribute",
        "Make servers fetch the keyring, and wait for them",
        "manage secret",
        problems=(NotMaster, MastershipUnconfirmed, ServerNotFound),
    )
    async def distribute(self, request: Request, body: DistributeBody) -> schemas.Distributed:
        notices = await self._secret.distribute(request.call, body.servers, body.timeout)
        environment = self._node.view.environment
        next_key = environment.next_key if environment else None
        return schemas.Distributed(
            key_id=self._node.key_id,
            next_key_id=next_key.key_id.hex() if next_key else None,
            servers=[notice_answer(each) for each in notices],
        )


def verified_backup_answer(backup: BackupRecord | None) -> schemas.VerifiedBackup | None:
    return backup and schemas.VerifiedBackup(
        key_id=backup.key_id.hex(),
        verified_at=format_timestamp(backup.verified_at),
        place=backup.place,
        sha256=backup.sha256,
        protection=cast("schemas.BackupProtection", backup.protection),
    )
