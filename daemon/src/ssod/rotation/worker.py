"""Re-encrypts values after a rotation, in a worker process with low priority, so that requests to `ssod` need not wait."""

import os
import sys

import msgspec

from ssod.core.crypto.keyring import Keyring
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.engine.silence import SilenceLimit
from ssod.errors import DatabaseUnavailable, StaleEpoch, VersionConflict
from ssod.rotation.batch import Batch, BatchReEncryptor, ReEncryptionBatchResult
from ssod.system.worker_process import lower_priority, serve_requests

# The nice value of this process. With the lowest priority, the process would hold its database locks for too long.
RE_ENCRYPTION_NICENESS = 10
# One thread holds a lock in the database while the other one encrypts, so it must not wait long for its turn.
THREAD_SWITCH_SECONDS = 0.0002
# A batch fails if the database is silent for this long (seconds). It is longer than the database's own limits.
RE_ENCRYPTION_SILENCE_LIMIT = 20.0


class ReEncryptionRequest(msgspec.Struct, frozen=True):
    """A request to re-encrypt one batch in the database at `url`. `keyring` is a keyring document."""

    url: str
    password_file: str | None
    keyring: bytes
    batch: Batch


class _Session:
    """Keeps the connection to the database and the keyring from one batch to the next."""

    def __init__(self) -> None:
        self._database: Database | None = None
        self._limit: SilenceLimit | None = None
        self._keyring: Keyring | None = None
        self._document = b""

    def re_encrypt(self, request: ReEncryptionRequest) -> ReEncryptionBatchResult:
        if self._database is None or self._limit is None:
            self._database = Database(create_database_engine(request.url, request.password_file))
            self._limit = SilenceLimit(self._database.engine, RE_ENCRYPTION_SILENCE_LIMIT)
            lower_priority(RE_ENCRYPTION_NICENESS)
            sys.setswitchinterval(THREAD_SWITCH_SECONDS)
        if self._keyring is None or request.keyring != self._document:
            self._document, self._keyring = request.keyring, Keyring.from_document(request.keyring)
        with self._limit.enforced():
            return BatchReEncryptor(self._database, os.urandom)(self._keyring, request.batch)

    def close(self) -> None:
        if self._database is not None:
            self._database.dispose()


def main() -> None:
    session, errors = _Session(), (StaleEpoch, VersionConflict, DatabaseUnavailable)
    serve_requests(ReEncryptionRequest, session.re_encrypt, errors=errors, on_end=session.close)


if __name__ == "__main__":
    main()
