"""Routes for the master secret, for SSO administrators."""

from __future__ import annotations

from typing import Any

from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import RouteSpec
from ssod.db.records import BackupRecord, Environment
from ssod.errors import (
    BackupDamaged,
    BackupOfAnotherEnvironment,
    BackupTooOld,
    DatabaseRolledBack,
    InvalidValue,
    MastershipUnconfirmed,
    NoSecret,
    NotMaster,
    RestoreRefused,
    SecretExists,
    ServerNotFound,
    SharesRefused,
    StaleEpoch,
    WrongPassphrase,
)
from ssod.node.context import Component, Context
from ssod.schemas import secret as w
from ssod.schemas.base import format_timestamp
from ssod.secret.backup import BackupKey
from ssod.secret.service import SecretService
from ssod.servers.answers import noticed_documents

UNOPENED = (InvalidValue, WrongPassphrase, SharesRefused, BackupDamaged)
BAD_BACKUP = (*UNOPENED, BackupOfAnotherEnvironment, BackupTooOld)


def _opener(body: d.CompareBody) -> BackupKey:
    return BackupKey(body.passphrase, body.identity, body.shares)


class SecretRoutes(Component):
    def __init__(self, context: Context, secret: SecretService) -> None:
        super().__init__(context)
        self._secret = secret
        self._backup_body = body_decoder(d.BackupBody)
        self._verify_body = body_decoder(d.VerifyBody)
        self._compare_body = body_decoder(d.CompareBody)
        self._restore_body = body_decoder(d.RestoreBody)
        self._distribute_body = body_decoder(d.DistributeBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/secret",
                self.show,
                RouteSpec("Show the key ids and the backup, never the secret", "manage secret", w.Secret),
            ),
            Route(
                "POST",
                "/v1/secret/generate",
                self.generate,
                RouteSpec(
                    "Generate the first master secret",
                    "manage secret",
                    w.Secret,
                    d.Empty,
                    problems=(NotMaster, SecretExists, StaleEpoch, MastershipUnconfirmed, DatabaseRolledBack),
                ),
            ),
            Route(
                "POST",
                "/v1/secret/backup",
                self.backup,
                RouteSpec(
                    "Make a backup of the keyring", "manage secret", w.Backup, d.BackupBody, problems=(NoSecret, InvalidValue)
                ),
            ),
            Route(
                "POST",
                "/v1/secret/backup/verify",
                self.verify,
                RouteSpec(
                    "Decrypt a backup, and compare its key ids",
                    "manage secret",
                    w.BackupVerified,
                    d.VerifyBody,
                    problems=(NoSecret, *BAD_BACKUP, NotMaster, StaleEpoch, MastershipUnconfirmed, DatabaseRolledBack),
                ),
            ),
            Route(
                "POST",
                "/v1/secret/backup/compare",
                self.compare,
                RouteSpec(
                    "Check whether a backup fits this database",
                    "manage secret",
                    w.BackupCompared,
                    d.CompareBody,
                    problems=UNOPENED,
                ),
            ),
            Route(
                "POST",
                "/v1/secret/restore",
                self.restore,
                RouteSpec(
                    "Restore the keyring of a backup",
                    "manage secret",
                    w.Restored,
                    d.RestoreBody,
                    problems=(RestoreRefused, *BAD_BACKUP),
                ),
            ),
            Route(
                "POST",
                "/v1/secret/distribute",
                self.distribute,
                RouteSpec(
                    "Make servers fetch the keyring, and wait for them",
                    "manage secret",
                    w.Distributed,
                    d.DistributeBody,
                    problems=(NotMaster, MastershipUnconfirmed, ServerNotFound),
                ),
            ),
        ]

    def _document(self, environment: Environment) -> dict[str, Any]:
        current, backup, keyring = environment.current_key_id, environment.backup, self._node.keyring
        keys = [
            {
                "key_id": key.key_id.hex(),
                "created_at": format_timestamp(key.created_at),
                "retired_at": format_timestamp(key.retired_at),
                "state": "current" if key.key_id == current else "retired",
            }
            for key in environment.keys
        ]
        coming = environment.next_key
        if coming is not None:
            created = format_timestamp(coming.created_at)
            keys.append({"key_id": coming.key_id.hex(), "created_at": created, "retired_at": None, "state": "next"})
        return {
            "environment_id": environment.id,
            "current_key_id": current.hex() if current else None,
            "epoch": environment.epoch,
            "generated_at": next((key["created_at"] for key in keys if key["state"] == "current"), None),
            "keys": keys,
            "held_key_ids": sorted(key.hex() for key in keyring.keys) if keyring else [],
            "sealed_key_id": self._node.seal.key_id,
            "backup": backup and backup_document(backup),
        }

    async def show(self, request: Request) -> Response:
        return json_response(self._document(await self._secret.read_environment(request.call)))

    async def generate(self, request: Request) -> Response:
        body_decoder(d.Empty)(request.body)
        return json_response(self._document(await self._secret.generate(request.call)))

    async def backup(self, request: Request) -> Response:
        body = self._backup_body(request.body)
        content, about = await self._secret.backup(request.call, body.passphrase, body.recipients, body.reminder)
        return json_response({"backup": content, "about": about})

    async def verify(self, request: Request) -> Response:
        body = self._verify_body(request.body)
        found = await self._secret.verify(request.call, body.backup, _opener(body), body.place, record=body.record)
        return json_response(
            {
                "environment_id": found.keyring.environment,
                "current_key_id": found.keyring.current.id.hex(),
                "key_ids": sorted(key.hex() for key in found.keyring.keys),
                "sha256": found.sha256,
            }
        )

    async def compare(self, request: Request) -> Response:
        body = self._compare_body(request.body)
        found = await self._secret.compare(request.call, body.backup, _opener(body))
        return json_response(
            {
                "environment_id": found.keyring.environment,
                "current_key_id": found.keyring.current.id.hex(),
                "key_ids": sorted(key.hex() for key in found.keyring.keys),
                "sha256": found.sha256,
                "recorded": found.recorded,
                "fits": not found.reasons,
                "reasons": found.reasons,
            }
        )

    async def restore(self, request: Request) -> Response:
        body = self._restore_body(request.body)
        changed, keyring = await self._secret.restore(request.call, body.backup, _opener(body), dry_run=body.dry_run)
        return json_response(
            {
                "changed": changed,
                "current_key_id": keyring.current.id.hex(),
                "key_ids": sorted(key.hex() for key in keyring.keys),
            }
        )

    async def distribute(self, request: Request) -> Response:
        body = self._distribute_body(request.body)
        noticed = await self._secret.distribute(request.call, body.servers, body.timeout)
        environment = self._node.view.environment
        coming = environment.next_key if environment else None
        return json_response(
            {
                "key_id": self._node.key_id,
                "next_key_id": coming.key_id.hex() if coming else None,
                "servers": noticed_documents(noticed),
            }
        )


def backup_document(backup: BackupRecord) -> dict[str, Any]:
    return backup._asdict() | {"key_id": backup.key_id.hex(), "verified_at": format_timestamp(backup.verified_at)}
