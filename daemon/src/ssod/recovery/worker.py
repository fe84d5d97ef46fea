"""Checks that a restored database and a backup of the master secret belong together, or prepares the database for other servers.

It runs as a worker process, and needs no running ssod. When the process ends, no key is left in memory.
"""

import asyncio
import os
from datetime import UTC, datetime
from typing import Literal

import msgspec

from ssod.core.ha.ledger import Ledger
from ssod.core.ha.own_environment import match_ledgers
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.schema_version import find_schema_incompatibility
from ssod.errors import DatabaseSchemaRefused
from ssod.recovery.repository import RecoveryRepository
from ssod.recovery.service import take_over_restored_database, verify_dump_against_backup
from ssod.schemas.recovery import TakeOverReport, VerificationReport
from ssod.secret.backup import BackupDecryptionKey, decrypt_backup
from ssod.system.worker_process import serve_requests


class RecoveryRequest(msgspec.Struct, forbid_unknown_fields=True):
    """`url` is the address of the restored database. `renamed` has new names for principals. Only the act "take over" uses
    `renamed`. Only "prove" uses `ledgers`, which are those of existing servers.
    """

    act: Literal["prove", "take over"]
    url: str
    backup: bytes
    opener: BackupDecryptionKey
    sample: int = 0
    renamed: dict[str, str] = {}
    ledgers: list[Ledger] | None = None


def _handle_recovery_request(request: RecoveryRequest) -> VerificationReport | TakeOverReport:
    keyring = asyncio.run(decrypt_backup(request.backup, request.opener))
    database = Database(create_database_engine(request.url, no_timeouts=True, restored=True))
    try:
        version = database.read_schema_version()
        error = find_schema_incompatibility(version)
        if error is not None:
            migrate_hint = "bring the restored copy to this version: ssoctl database migrate --database URL"
            raise DatabaseSchemaRefused(error.detail, next_step=migrate_hint if version.is_behind else error.next_step)
        repository = RecoveryRepository(database)
        if request.act == "prove":
            if request.ledgers is not None:
                environment = repository.read_environment()
                match_ledgers(request.ledgers, environment.id, environment.canaries)
            return verify_dump_against_backup(repository, version.revision or "", keyring, request.sample)
        result = take_over_restored_database(repository, keyring, request.renamed, os.urandom, datetime.now(UTC))
        return TakeOverReport(keyring.environment, result.epoch, result.removed_servers, result.moved)
    finally:
        database.dispose()


def main() -> None:
    serve_requests(RecoveryRequest, _handle_recovery_request)


if __name__ == "__main__":
    main()
