"""Runs as a separate process, and needs no running ssod. Checks that a restored database and a backup of the master secret belong
together, or prepares the database for other servers.

The process reads one JSON request from standard input and writes one JSON answer to standard output. So the passphrase goes through
a pipe, never through argv or the environment. When the process ends, no key is left in memory.
"""

import asyncio
import os
import sys
from datetime import UTC, datetime
from typing import Literal

import msgspec

from ssod.core.ha.ledger import Ledger
from ssod.core.ha.own_environment import match_ledgers
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.schema_version import find_schema_incompatibility
from ssod.errors import SsodError
from ssod.recovery.repository import RecoveryRepository
from ssod.recovery.service import take_over_restored_database, verify_dump_against_backup
from ssod.schemas.recovery import RecoveryErrorDetails, RecoveryResponse, TakeOverReport
from ssod.secret.backup import BackupDecryptionKey, decrypt_backup
from ssod.system.memory import protect_memory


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


def _handle_recovery_request(request: RecoveryRequest) -> RecoveryResponse:
    keyring = asyncio.run(decrypt_backup(request.backup, request.opener))
    database = Database(create_database_engine(request.url, no_timeouts=True, restored=True))
    try:
        version = database.read_schema_version()
        error = find_schema_incompatibility(version)
        if error is not None:
            migrate_hint = "bring the restored copy to this version: ssoctl database migrate --database URL"
            return RecoveryResponse(
                refusal=RecoveryErrorDetails(
                    error.problem, error.detail, migrate_hint if version.is_behind else error.next_step, ()
                )
            )
        repository = RecoveryRepository(database)
        if request.act == "prove":
            if request.ledgers is not None:
                environment = repository.read_environment()
                match_ledgers(request.ledgers, environment.id, environment.canaries)
            return RecoveryResponse(proof=verify_dump_against_backup(repository, version.revision or "", keyring, request.sample))
        result = take_over_restored_database(repository, keyring, request.renamed, os.urandom, datetime.now(UTC))
        return RecoveryResponse(taken=TakeOverReport(keyring.environment, result.epoch, result.removed_servers, result.moved))
    finally:
        database.dispose()


def main() -> None:
    protect_memory()
    request = msgspec.json.decode(sys.stdin.buffer.read(), type=RecoveryRequest)
    try:
        response = _handle_recovery_request(request)
    except SsodError as error:
        response = RecoveryResponse(refusal=RecoveryErrorDetails(error.problem, error.detail, error.next_step, error.conditions))
    sys.stdout.buffer.write(msgspec.json.encode(response))
    sys.stdout.buffer.flush()
    # Exit at once. A normal exit would first delete all Python modules, which takes a fifth of this process's CPU time.
    os._exit(0)


if __name__ == "__main__":
    main()
