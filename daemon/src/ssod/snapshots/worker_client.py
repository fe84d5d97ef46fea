"""Starts the worker (worker.py) for one job, and waits for its result."""

import asyncio
import os
import signal
import sys
from contextlib import suppress
from typing import TypeVar

import msgspec

from ssod.errors import SnapshotFailed
from ssod.schemas.worker import WorkerAnswer
from ssod.snapshots.jobs import Job

T = TypeVar("T")


async def run_in_worker(job: Job, result_type: type[T], timeout: float) -> T:
    """Raises SnapshotFailed. After `timeout` seconds, or if the caller is cancelled, the worker and its rclone are killed."""
    try:
        process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-I", "-m", "ssod.snapshots.worker"),
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            start_new_session=True,
        )
    except OSError as error:
        raise SnapshotFailed(f"the process for snapshots cannot be started: {error.strerror}") from None
    try:
        async with asyncio.timeout(timeout):
            output, _unused = await process.communicate(msgspec.json.encode(job))
    except TimeoutError:
        raise SnapshotFailed(f"it has not finished within {timeout:.0f} s", next_step="check the storage and the network") from None
    finally:
        if process.returncode != 0:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
    if process.returncode != 0:
        raise SnapshotFailed(
            f"the process for snapshots ended with status {process.returncode}", next_step="see the journal of ssod"
        )
    return WorkerAnswer.decode(output).unwrap(result_type, lambda error: SnapshotFailed(error.detail, next_step=error.next_step))
