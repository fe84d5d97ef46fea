"""The audit log, as the event loop uses it. A separate thread writes the lines, so that a disk that does not answer blocks no other
work.

`AuditLog.trouble` says what is wrong with the log. The status, the health and the metrics show it.
"""

from __future__ import annotations

import asyncio
import os
import time
from collections.abc import Callable
from functools import partial
from typing import TypeVar

from ssod.audit.writer import FileAudit, line_of
from ssod.common.ports import Call
from ssod.core.audit import AuditLine, Head, Trouble
from ssod.core.ha.health_messages import MEND_LOG
from ssod.errors import AuditUnavailable
from ssod.failover.eligibility import LOOK_LIMIT
from ssod.system import audit_barrier
from ssod.system.audit_barrier import Batch
from ssod.system.worker_thread import Worker

T = TypeVar("T")

# How long a request waits until its line is written (seconds). During a snapshot, a disk does not answer for about a second.
PATIENCE = 3.0
# During PATIENCE, check this many times whether the line is written.
LOOKS = 3
# If several callers check the log within this time, they share one check (seconds).
LOOK_PAUSE = 0.5


class AuditLog:
    """`tell` is called when a problem with the log begins, changes or ends. `warn` is called with each problem in the existing
    lines.
    """

    def __init__(
        self,
        file: FileAudit,
        tell: Callable[[Trouble | None], None],
        warn: Callable[[str], None],
        patience: float = PATIENCE,
    ) -> None:
        self.trouble: Trouble | None = None
        self._patience = patience
        silent = f"the audit log cannot be written: this host's disk has not answered for {patience:g} s"
        self._silent = Trouble(silent, refuses=True)
        self._file = file
        self._tell = tell
        self._warn = warn
        self._writer = Worker("ssod-audit")
        # The lines for the next write, and the future for which their requests wait.
        self._lines: list[AuditLine] = []
        self._batch: Batch | None = None
        # The future for the lines that the thread is writing now. `_looks` counts the checks since this write began.
        self._writing: Batch | None = None
        # When the thread has written its lines, or has failed, it sets `_error` (None: no error) and writes to this descriptor.
        # This takes less CPU time than call_soon_threadsafe, which wakes the event loop while the thread still has the GIL.
        self._bell: int | None = None
        self._error: AuditUnavailable | None = None
        self._looks = 0
        self._timer: asyncio.TimerHandle | None = None
        self._looking: asyncio.Task[None] | None = None
        self._looked = float("-inf")
        self._warn_of_findings()

    @property
    def head(self) -> Head:
        return self._file.head

    @property
    def newest(self) -> list[AuditLine]:
        return self._file.newest

    @property
    def anchored(self) -> Head | None:
        return self._file.anchored

    def record(self, call: Call, act: str, subject: str, key_id: str = "", outcome: str = "allowed") -> None:
        if self._writing is not None and self._writing.done():  # the disk does not answer, so refuse this request at once
            raise _unavailable(self._silent.what)
        if self._batch is None:
            loop = asyncio.get_running_loop()
            self._batch = loop.create_future()
            if self._writing is None:
                loop.call_soon(self._write_next)
        self._lines.append(line_of(call, act, subject, key_id, outcome))
        audit_barrier.note(self._batch)

    def _write_next(self) -> None:
        loop = asyncio.get_running_loop()
        lines, self._lines = self._lines, []
        self._writing, self._batch = self._batch, None
        self._looks = 0
        if self._timer is None:  # several writes share a timer, because a timer takes as much CPU time as a line
            self._timer = loop.call_later(self._patience / LOOKS, self._mind_writer)
        if self._bell is None:
            self._bell = os.eventfd(0)
            loop.add_reader(self._bell, self._written, self._bell)
        self._writer.give(partial(self._write, lines, self._bell))

    def _write(self, lines: list[AuditLine], bell: int) -> None:
        error: AuditUnavailable | None = None
        try:
            self._file.write(lines)
        except AuditUnavailable as unavailable:
            error = unavailable
        except Exception as defect:  # otherwise, the requests would wait for ever
            error = _unavailable(f"ssod made a mistake: {type(defect).__name__}: {defect}")
        self._error = error
        os.eventfd_write(bell, 1)

    def _written(self, bell: int) -> None:
        os.eventfd_read(bell)
        error = self._error
        batch, self._writing = self._writing, None
        assert batch is not None  # noqa: S101  only one batch is written at a time
        if self._batch is not None:
            self._write_next()
        if error is not None:
            self._note(Trouble(error.detail, refuses=True))
        elif self.trouble is not None and self.trouble.refuses:
            self._note(None)
        if not batch.done():
            batch.set_result(error)
        self._warn_of_findings()

    def _mind_writer(self) -> None:
        """Give up after several checks, not after one long wait: if this process itself was paused, only one check is late."""
        self._timer = None
        if self._writing is None:
            return
        self._looks += 1
        if self._looks > LOOKS:
            self._give_up()
        else:
            self._timer = asyncio.get_running_loop().call_later(self._patience / LOOKS, self._mind_writer)

    def _give_up(self) -> None:
        """The disk does not answer: refuse all requests that wait for it. Their lines may still be written later."""
        self._note(self._silent)
        for batch in (self._writing, self._batch):
            if batch is not None:
                batch.set_result(_unavailable(self._silent.what))
        self._lines, self._batch = [], None

    def _warn_of_findings(self) -> None:
        while self._file.findings:
            self._warn(self._file.findings.pop(0))

    def _note(self, trouble: Trouble | None) -> None:
        if trouble != self.trouble:
            self.trouble = trouble
            self._tell(trouble)

    async def look(self) -> bool:
        """Check whether the log can be written. Returns False if the disk has not answered within LOOK_LIMIT."""
        if self._looking is None or (self._looking.done() and time.monotonic() - self._looked > LOOK_PAUSE):
            self._looking = asyncio.create_task(self._look())
        if self.trouble != self._silent:
            await asyncio.wait({self._looking}, timeout=LOOK_LIMIT)
        return self._looking.done()

    async def _look(self) -> None:
        looking = asyncio.ensure_future(self._writer.ask(self._file.look))
        for _ in range(LOOKS + 1):  # several short waits, for the reason in `_mind_writer`
            await asyncio.wait({looking}, timeout=self._patience / LOOKS)
        if not looking.done():
            self._note(self._silent)
        self._note(await looking)
        self._looked = time.monotonic()
        self._warn_of_findings()

    async def reopen(self) -> None:
        """Call this after logrotate has moved the file. Raises OSError."""
        await self._ask(self._file.reopen)

    async def expect(self, known: Head, by: str) -> str | None:
        """Like FileAudit.expect. Raises OSError."""
        return await self._ask(partial(self._file.expect, known, by))

    async def _ask(self, question: Callable[[], T]) -> T:
        try:
            async with asyncio.timeout(self._patience):
                return await self._writer.ask(question)
        except TimeoutError:
            raise OSError(self._silent.what) from None

    def close(self) -> None:
        """Call this after the last answer."""
        self._writer.give(self._file.close)
        self._writer.end()


def _unavailable(why: str) -> AuditUnavailable:
    return AuditUnavailable(why, next_step=MEND_LOG)
