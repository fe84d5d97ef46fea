"""Re-encrypts values after a rotation, in a separate process with low priority, so that requests to `ssod` need not wait.

The process reads lines of JSON from standard input: first the address of the database, then one request for each batch. It answers
each request with one line. The process ends when its input ends, for example if `ssod` ends. Key bytes go through a pipe, never
through argv or the environment.
"""

import os
import sys
from contextlib import suppress

import msgspec

from ssod.core.crypto.keyring import Keyring
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.errors import DatabaseUnavailable, SsodError, StaleEpoch, VersionConflict
from ssod.rotation.batch import Batch, BatchReEncryptor, ReEncryptionBatchResult
from ssod.system.memory import protect_memory

# The nice value of this process. With the lowest priority, the process would hold its database locks for too long.
RE_ENCRYPTION_NICENESS = 10
# One thread holds a lock in the database while the other one encrypts, so it must not wait long for its turn.
THREAD_SWITCH_SECONDS = 0.0002


class DatabaseAddress(msgspec.Struct, frozen=True):
    url: str
    password_file: str | None


class ReEncryptionRequest(msgspec.Struct, frozen=True):
    """A request to re-encrypt one batch. `keyring` is a keyring document."""

    keyring: bytes
    batch: Batch


class ReEncryptionErrorDetails(msgspec.Struct, frozen=True):
    detail: str
    next_step: str | None


class ReEncryptionResponse(msgspec.Struct, frozen=True, omit_defaults=True):
    """The result of a batch, or the error. `stale` has the arguments for the exception StaleEpoch."""

    result: ReEncryptionBatchResult = ReEncryptionBatchResult()
    stale: tuple[int, int, str | None] | None = None
    conflict: ReEncryptionErrorDetails | None = None
    unavailable: ReEncryptionErrorDetails | None = None


def _handle_re_encryption_request(database: Database, keyring: Keyring, request: ReEncryptionRequest) -> ReEncryptionResponse:
    re_encrypt = BatchReEncryptor(database, os.urandom)
    try:
        return ReEncryptionResponse(re_encrypt(keyring, request.batch))
    except StaleEpoch as error:
        return ReEncryptionResponse(stale=(error.ours, error.database, error.master))
    except VersionConflict as error:
        return ReEncryptionResponse(conflict=_to_error_details(error))
    except DatabaseUnavailable as error:
        return ReEncryptionResponse(unavailable=_to_error_details(error))


def _to_error_details(error: SsodError) -> ReEncryptionErrorDetails:
    return ReEncryptionErrorDetails(error.detail, error.next_step)


def main() -> None:
    protect_memory()
    lines = sys.stdin.buffer
    address = msgspec.json.decode(lines.readline(), type=DatabaseAddress)
    database = Database(create_database_engine(address.url, address.password_file))
    with suppress(OSError):  # if the priority cannot be changed, continue with the present one
        os.nice(RE_ENCRYPTION_NICENESS)
    sys.setswitchinterval(THREAD_SWITCH_SECONDS)
    document, keyring = b"", None
    for line in lines:
        request = msgspec.json.decode(line, type=ReEncryptionRequest)
        if keyring is None or request.keyring != document:
            document, keyring = request.keyring, Keyring.from_document(request.keyring)
        sys.stdout.buffer.write(msgspec.json.encode(_handle_re_encryption_request(database, keyring, request)) + b"\n")
        sys.stdout.buffer.flush()
    database.dispose()
    # Exit at once. A normal exit would first delete all Python modules, which takes a fifth of this process's CPU time.
    os._exit(0)


if __name__ == "__main__":
    main()
