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
from ssod.node.keyring_store import with_database_current_key
from ssod.recovery.adoption import adopt_all_rows
from ssod.recovery.repository import RecoveryRepository
from ssod.recovery.service import require_signed_data, take_over_restored_database, verify_dump_against_backup
from ssod.rights.repository import RightsRepository
from ssod.schemas.recovery import TakeOverReport, VerificationReport
from ssod.secret.backup import BackupDecryptionKey, decrypt_backup
from ssod.system.worker_process import serve_requests


class RecoveryRequest(msgspec.Struct, forbid_unknown_fields=True):
    """`url` is the address of the restored database. `renamed` has new names for principals. Only the act "take over" uses
    `renamed` and `adopts`. Only "prove" uses `ledgers`, which are those of existing servers.
    """

    act: Literal["prove", "take over"]
    url: str
    backup: bytes
    opener: BackupDecryptionKey
    sample: int = 0
    renamed: dict[str, str] = {}
    adopts: bool = False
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
        if not request.adopts:
            require_signed_data(repository)
        result = take_over_restored_database(repository, keyring, request.renamed, os.urandom, datetime.now(UTC))
        database.use_keyring(with_database_current_key(keyring, repository.read_environment()))
        adopted = adopt_all_rows(RightsRepository(database)) if request.adopts else []
        return TakeOverReport(keyring.environment, result.epoch, result.removed_servers, result.moved, adopted)
    finally:
        database.dispose()


def main() -> None:
    serve_requests(RecoveryRequest, _handle_recovery_request)


if __name__ == "__main__":
    main()
