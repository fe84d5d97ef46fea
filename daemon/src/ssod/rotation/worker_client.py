"""Starts the process that re-encrypts values (worker.py), sends it the batches, and ends it after the last one."""

import asyncio
import sys

import msgspec

from ssod.core.crypto.keyring import Keyring
from ssod.errors import MSGSPEC_DECODE_ERRORS, DatabaseUnavailable, StaleEpoch, VersionConflict
from ssod.rotation.batch import Batch, ReEncryptionBatchResult
from ssod.rotation.worker import DatabaseAddress, ReEncryptionRequest, ReEncryptionResponse

# If there is no new batch within this time, end the process, because it has key bytes in memory (seconds).
WORKER_IDLE_TIMEOUT_SECONDS = 5.0
# The time limit for a batch (seconds). It is longer than the limits of the database driver.
RE_ENCRYPT_BATCH_TIMEOUT_SECONDS = 20.0
# The greatest size of an answer (bytes). An answer lists the damaged values, and all values of a batch may be damaged.
MAX_WORKER_RESPONSE_BYTES = 1 << 24


class ReEncryptionWorkerClient:
    """Use it only from the event loop's thread."""

    program = (sys.executable, "-I", "-m", "ssod.rotation.worker")

    def __init__(self, url: str, password_file: str | None) -> None:
        self._address = DatabaseAddress(url, password_file)
        self._process: asyncio.subprocess.Process | None = None
        self._lock = asyncio.Lock()
        self._idle_timer: asyncio.TimerHandle | None = None

    async def __call__(self, keyring: Keyring, batch: Batch) -> ReEncryptionBatchResult:
        """Re-encrypt one batch. Raises StaleEpoch, VersionConflict, DatabaseUnavailable."""
        request = ReEncryptionRequest(keyring.to_document(), batch)
        async with self._lock:
            if self._idle_timer is not None:
                self._idle_timer.cancel()
            try:
                async with asyncio.timeout(RE_ENCRYPT_BATCH_TIMEOUT_SECONDS):
                    response = await self._request_batch(request)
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
        if response.stale is not None:
            raise StaleEpoch(*response.stale)
        if response.conflict is not None:
            raise VersionConflict(response.conflict.detail, next_step=response.conflict.next_step)
        if response.unavailable is not None:
            raise DatabaseUnavailable(response.unavailable.detail, next_step=response.unavailable.next_step)
        return response.result

    async def _request_batch(self, request: ReEncryptionRequest) -> ReEncryptionResponse:
        if self._process is None or self._process.returncode is not None:
            self._process = await asyncio.create_subprocess_exec(
                *self.program, stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE, limit=MAX_WORKER_RESPONSE_BYTES
            )
            self._send(self._process, self._address)
        self._send(self._process, request)
        assert self._process.stdout is not None  # noqa: S101  it is a pipe
        return msgspec.json.decode(await self._process.stdout.readline(), type=ReEncryptionResponse)

    @staticmethod
    def _send(process: asyncio.subprocess.Process, message: msgspec.Struct) -> None:
        assert process.stdin is not None  # noqa: S101  it is a pipe
        process.stdin.write(msgspec.json.encode(message) + b"\n")

    def kill_process(self) -> None:
        """Kill the process. The database then undoes the batch that was not finished."""
        process, self._process = self._process, None
        if process is not None and process.returncode is None:
            process.kill()
