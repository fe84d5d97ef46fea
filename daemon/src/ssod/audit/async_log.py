"""The audit log, as the event loop uses it. A separate thread writes the lines, so that a disk that does not answer blocks no other
work.

`AuditLog.problem` says what is wrong with the log. The status, the health and the metrics show it.
"""

import asyncio
import os
import time
from collections.abc import Callable
from functools import partial
from typing import TypeVar

from ssod.audit.writer import AuditWriter, new_audit_line
from ssod.common.ports import HEALTH_CHECK_TIMEOUT, Call
from ssod.core.audit import AuditLine, AuditLogHead, AuditProblem
from ssod.core.ha.health_messages import HINT_FIX_AUDIT_LOG
from ssod.errors import AuditUnavailable
from ssod.system import audit_barrier
from ssod.system.audit_barrier import AuditBatch
from ssod.system.worker_thread import WorkerThread

T = TypeVar("T")

# How long a request waits until its line is written (seconds). During a snapshot, a disk does not answer for about a second.
AUDIT_WRITE_TIMEOUT = 3.0
# During AUDIT_WRITE_TIMEOUT, check this many times whether the line is written.
CHECKS_PER_WRITE_TIMEOUT = 3
# If several callers check the log within this time, they share one check (seconds).
AUDIT_CHECK_CACHE_SECONDS = 0.5


class AuditLog:
    """`on_problem` is called when a problem with the log begins, changes or ends. `warn` is called with each problem in the
    existing lines.
    """

    def __init__(
        self,
        file: AuditWriter,
        on_problem: Callable[[AuditProblem | None], None],
        warn: Callable[[str], None],
        timeout: float = AUDIT_WRITE_TIMEOUT,
    ) -> None:
        self.problem: AuditProblem | None = None
        self._timeout = timeout
        message = f"the audit log cannot be written: this host's disk has not answered for {timeout:g} s"
        self._timeout_problem = AuditProblem(message, blocks_requests=True)
        self._file = file
        self._on_problem = on_problem
        self._warn = warn
        self._thread = WorkerThread("ssod-audit")
        # The lines for the next write, and the batch for which their requests wait.
        self._lines: list[AuditLine] = []
        self._batch: AuditBatch | None = None
        # The batch of the lines that the thread is writing now. `_ticks` counts the checks since this write began.
        self._writing: AuditBatch | None = None
        # When the thread has written its lines, or has failed, it sets `_error` (None: no error) and writes to this descriptor.
        # This takes less CPU time than call_soon_threadsafe, which wakes the event loop while the thread still has the GIL.
        self._done_fd: int | None = None
        self._error: AuditUnavailable | None = None
        self._ticks = 0
        self._timer: asyncio.TimerHandle | None = None
        self._check_task: asyncio.Task[None] | None = None
        self._checked_at = float("-inf")
        self._log_warnings()

    @property
    def head(self) -> AuditLogHead:
        return self._file.head

    @property
    def recent_lines(self) -> list[AuditLine]:
        return self._file.recent_lines

    @property
    def last_checkpoint(self) -> AuditLogHead | None:
        return self._file.last_checkpoint

    def record(self, call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> None:
        if self._writing is not None and self._writing.is_done:  # the disk does not answer, so refuse this request at once
            raise _audit_unavailable_error(self._timeout_problem.message)
        if self._batch is None:
            self._batch = AuditBatch()
            if self._writing is None:
                asyncio.get_running_loop().call_soon(self._write_next_batch)
        self._lines.append(new_audit_line(call, act, subject, key_id, outcome))
        audit_barrier.track_audit_batch(self._batch)

    def _write_next_batch(self) -> None:
        loop = asyncio.get_running_loop()
        lines, self._lines = self._lines, []
        self._writing, self._batch = self._batch, None
        self._ticks = 0
        if self._timer is None:  # several writes share a timer, because a timer takes as much CPU time as a line
            self._timer = loop.call_later(self._timeout / CHECKS_PER_WRITE_TIMEOUT, self._check_write_timeout)
        if self._done_fd is None:
            self._done_fd = os.eventfd(0)
            loop.add_reader(self._done_fd, self._on_written, self._done_fd)
        self._thread.submit(partial(self._write, lines, self._done_fd))

    def _write(self, lines: list[AuditLine], done_fd: int) -> None:
        error: AuditUnavailable | None = None
        try:
            self._file.write(lines)
        except AuditUnavailable as unavailable:
            error = unavailable
        except Exception as defect:  # otherwise, the requests would wait for ever
            error = _audit_unavailable_error(f"internal error: {type(defect).__name__}: {defect}")
        self._error = error
        os.eventfd_write(done_fd, 1)

    def _on_written(self, done_fd: int) -> None:
        os.eventfd_read(done_fd)
        error = self._error
        batch, self._writing = self._writing, None
        assert batch is not None  # noqa: S101  only one batch is written at a time
        if self._batch is not None:
            self._write_next_batch()
        if error is not None:
            self._set_problem(AuditProblem(error.detail, blocks_requests=True))
        elif self.problem is not None and self.problem.blocks_requests:
            self._set_problem(None)
        if not batch.is_done:
            batch.finish(error)
        self._log_warnings()

    def _check_write_timeout(self) -> None:
        """Give up after several checks, not after one long wait: if this process itself was paused, only one check is late.

        A thread that waits for the disk uses no CPU time. If it has used some, only this host is slow.
        """
        self._timer = None
        if self._writing is None:
            return
        self._ticks = 1 if self._thread.clock.lap() else self._ticks + 1
        if self._ticks > CHECKS_PER_WRITE_TIMEOUT:
            self._fail_pending()
        else:
            self._timer = asyncio.get_running_loop().call_later(self._timeout / CHECKS_PER_WRITE_TIMEOUT, self._check_write_timeout)

    def _fail_pending(self) -> None:
        """The disk does not answer: refuse all requests that wait for it. Their lines may still be written later."""
        self._set_problem(self._timeout_problem)
        batches, self._lines, self._batch = (self._writing, self._batch), [], None
        for batch in batches:
            if batch is not None:
                batch.finish(_audit_unavailable_error(self._timeout_problem.message))

    def _log_warnings(self) -> None:
        while self._file.warnings:
            self._warn(self._file.pop_warning())

    def _set_problem(self, problem: AuditProblem | None) -> None:
        if problem != self.problem:
            self.problem = problem
            self._on_problem(problem)

    async def check_writable(self) -> bool:
        """Check whether the log can be written. Returns False if the disk has not answered within HEALTH_CHECK_TIMEOUT."""
        if self._check_task is None or (
            self._check_task.done() and time.monotonic() - self._checked_at > AUDIT_CHECK_CACHE_SECONDS
        ):
            self._check_task = asyncio.create_task(self._run_writable_check())
        if self.problem != self._timeout_problem:
            await asyncio.wait({self._check_task}, timeout=HEALTH_CHECK_TIMEOUT)
        return self._check_task.done()

    async def _run_writable_check(self) -> None:
        checking = asyncio.ensure_future(self._thread.call(self._file.check_writable))
        for _unused in range(CHECKS_PER_WRITE_TIMEOUT + 1):  # several short waits, for the reason in `_check_write_timeout`
            await asyncio.wait({checking}, timeout=self._timeout / CHECKS_PER_WRITE_TIMEOUT)
        if not checking.done() and self._writing is None:  # otherwise, it waits behind a write, which has its own limit
            self._set_problem(self._timeout_problem)
        self._set_problem(await checking)
        self._checked_at = time.monotonic()
        self._log_warnings()

    async def reopen(self) -> None:
        """Call this after logrotate has moved the file. Raises OSError."""
        await self._call_in_thread(self._file.reopen)

    async def verify_head(self, known: AuditLogHead, source: str) -> str | None:
        """Like AuditWriter.verify_head. Raises OSError."""
        return await self._call_in_thread(partial(self._file.verify_head, known, source))

    async def _call_in_thread(self, function: Callable[[], T]) -> T:
        try:
            async with asyncio.timeout(self._timeout):
                return await self._thread.call(function)
        except TimeoutError:
            raise OSError(self._timeout_problem.message) from None

    def close(self) -> None:
        """Call this after the last answer."""
        self._thread.submit(self._file.close)
        self._thread.stop()


def _audit_unavailable_error(why: str) -> AuditUnavailable:
    return AuditUnavailable(why, next_step=HINT_FIX_AUDIT_LOG)
