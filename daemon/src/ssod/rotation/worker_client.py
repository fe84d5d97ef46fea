"""Starts the process that re-encrypts values (re_encryption_process.py), sends it the batches, and ends it after the last one."""

from __future__ import annotations

import asyncio
import sys

import msgspec

from ssod.core.crypto.keyring import Keyring
from ssod.errors import UNREADABLE, DatabaseUnavailable, StaleEpoch, VersionConflict
from ssod.rotation.batch import Batch
from ssod.rotation.repository import ValuePlace
from ssod.rotation.worker import BatchAnswer, BatchRequest, Where

# If there is no new batch within this time, end the process, because it has key bytes in memory (seconds).
IDLE_SECONDS = 5.0
# The time limit for a batch (seconds). It is longer than the limits of the database driver.
LIMIT_SECONDS = 20.0
# The greatest size of an answer (bytes). An answer lists the damaged values, and all values of a batch may be damaged.
LONGEST = 1 << 24


class ReEncryption:
    """Use it only from the event loop's thread."""

    program = (sys.executable, "-I", "-m", "ssod.rotation.worker")

    def __init__(self, url: str, password_file: str | None) -> None:
        self._where = Where(url, password_file)
        self._process: asyncio.subprocess.Process | None = None
        self._one_at_a_time = asyncio.Lock()
        self._ending: asyncio.TimerHandle | None = None

    async def __call__(self, keyring: Keyring, server: str, epoch: int, after: ValuePlace | None, limit: int) -> Batch:
        """Re-encrypt one batch. Raises StaleEpoch, VersionConflict, DatabaseUnavailable."""
        request = BatchRequest(keyring.document(), server, epoch, after, limit)
        async with self._one_at_a_time:
            if self._ending is not None:
                self._ending.cancel()
            try:
                async with asyncio.timeout(LIMIT_SECONDS):
                    answer = await self._ask(request)
            except (OSError, TimeoutError, *UNREADABLE) as error:
                self.end()
                raise DatabaseUnavailable(
                    f"the process that re-encrypts has not answered: {getattr(error, 'strerror', None) or type(error).__name__}",
                    next_step="look at the database host and the journal of ssod, then run this again",
                ) from None
            except BaseException:  # end the process, so that its late answer is not taken for the answer to the next batch
                self.end()
                raise
            self._ending = asyncio.get_running_loop().call_later(IDLE_SECONDS, self.end)
        if answer.stale is not None:
            raise StaleEpoch(*answer.stale)
        if answer.conflict is not None:
            raise VersionConflict(answer.conflict.detail, next_step=answer.conflict.next_step)
        if answer.unavailable is not None:
            raise DatabaseUnavailable(answer.unavailable.detail, next_step=answer.unavailable.next_step)
        return Batch(answer.re_encrypted, answer.last, answer.damaged)

    async def _ask(self, request: BatchRequest) -> BatchAnswer:
        if self._process is None or self._process.returncode is not None:
            self._process = await asyncio.create_subprocess_exec(
                *self.program, stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE, limit=LONGEST
            )
            self._send(self._process, self._where)
        self._send(self._process, request)
        assert self._process.stdout is not None  # noqa: S101  it is a pipe
        return msgspec.json.decode(await self._process.stdout.readline(), type=BatchAnswer)

    @staticmethod
    def _send(process: asyncio.subprocess.Process, message: msgspec.Struct) -> None:
        assert process.stdin is not None  # noqa: S101  it is a pipe
        process.stdin.write(msgspec.json.encode(message) + b"\n")

    def end(self) -> None:
        """Kill the process. The database then undoes the batch that was not finished."""
        process, self._process = self._process, None
        if process is not None and process.returncode is None:
            process.kill()
