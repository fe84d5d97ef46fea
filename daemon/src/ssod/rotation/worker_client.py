"""Starts the process that re-encrypts values (worker.py), sends it the batches, and ends it after the last one."""

import asyncio
import sys

import msgspec

from ssod.core.crypto.keyring import Keyring
from ssod.errors import MSGSPEC_DECODE_ERRORS, DatabaseUnavailable, SsodError, StaleEpoch, VersionConflict
from ssod.rotation.batch import Batch, ReEncryptionBatchResult
from ssod.rotation.worker import ReEncryptionRequest
from ssod.schemas.worker import WorkerAnswer, WorkerError

# If there is no new batch within this time, end the process, because it has key bytes in memory (seconds).
WORKER_IDLE_TIMEOUT_SECONDS = 5.0
# The time limit for a batch (seconds). It only ends a process that hangs: the worker itself notices a silent database.
RE_ENCRYPT_BATCH_TIMEOUT_SECONDS = 150.0
# The greatest size of an answer (bytes). An answer lists the damaged values, and all values of a batch may be damaged.
MAX_WORKER_RESPONSE_BYTES = 1 << 24


def _to_exception(error: WorkerError) -> SsodError:
    if error.stale_epoch is not None:
        return StaleEpoch(*error.stale_epoch)
    kind = VersionConflict if error.problem == VersionConflict.problem else DatabaseUnavailable
    return kind(error.detail, next_step=error.next_step)


class ReEncryptionWorkerClient:
    """Use it only from the event loop's thread."""

    program = (sys.executable, "-I", "-m", "ssod.rotation.worker")

    def __init__(self, url: str, password_file: str | None) -> None:
        self._url = url
        self._password_file = password_file
        self._process: asyncio.subprocess.Process | None = None
        self._lock = asyncio.Lock()
        self._idle_timer: asyncio.TimerHandle | None = None

    async def __call__(self, keyring: Keyring, batch: Batch) -> ReEncryptionBatchResult:
        """Re-encrypt one batch. Raises StaleEpoch, VersionConflict, DatabaseUnavailable."""
        request = ReEncryptionRequest(self._url, self._password_file, keyring.to_document(), batch)
        async with self._lock:
            if self._idle_timer is not None:
                self._idle_timer.cancel()
            try:
                async with asyncio.timeout(RE_ENCRYPT_BATCH_TIMEOUT_SECONDS):
                    answer = WorkerAnswer.decode(await self._request_batch(request))
            except (OSError, TimeoutError, *MSGSPEC_DECODE_ERRORS) as error:
                self.kill_process()
                raise DatabaseUnavailable(
                    f"the process that re-encrypts has not answered: {getattr(error, 'strerror', None) or type(error).__name__}",
                    next_step="look at the database host and the journal of ssod, then run this again",
                ) from None
            except BaseException:  # end the process, so that its late answer is not taken for the answer to the next batch
                self.kill_process()
                raise
            self._idle_timer = asyncio.get_running_loop().call_later(WORKER_IDLE_TIMEOUT_SECONDS, self.kill_process)
        return answer.unwrap(ReEncryptionBatchResult, _to_exception)

    async def _request_batch(self, request: ReEncryptionRequest) -> bytes:
        if self._process is None or self._process.returncode is not None:
            self._process = await asyncio.create_subprocess_exec(
                *self.program, stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE, limit=MAX_WORKER_RESPONSE_BYTES
            )
        assert self._process.stdin is not None and self._process.stdout is not None  # noqa: S101  they are pipes
        self._process.stdin.write(msgspec.json.encode(request) + b"\n")
        return await self._process.stdout.readline()

    def kill_process(self) -> None:
        """Kill the process. The database then undoes the batch that was not finished."""
        process, self._process = self._process, None
        if process is not None and process.returncode is None:
            process.kill()
