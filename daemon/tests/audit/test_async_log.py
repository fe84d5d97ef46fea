"""No request continues before its audit line is in the file. A hanging disk stops only requests that need a line."""

from __future__ import annotations

import asyncio
import shutil
import threading
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import pytest

from ssod.audit.async_log import AuditLog
from ssod.audit.writer import AuditWriter
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.audit import AuditLine, AuditProblem
from ssod.errors import AuditUnavailable
from ssod.system import audit_barrier

CALL = Call(Caller("user:admin", frozenset()), "t-1")


class SlowFile(AuditWriter):
    """A log on a disk that answers when `answers` is set. `writes` contains the number of lines in each write."""

    def __init__(self, directory: Path) -> None:
        super().__init__(str(directory / "audit.log"), directory / "anchor", reserve=0)
        self.answers = threading.Event()
        self.writes: list[int] = []

    def write(self, lines: Sequence[AuditLine]) -> None:
        self.answers.wait()
        super().write(lines)
        self.writes.append(len(lines))

    def check_writable(self) -> AuditProblem | None:
        self.answers.wait()
        return super().check_writable()


class LogHarness:
    def __init__(self, directory: Path, patience: float = 60.0) -> None:
        self.path = directory / "audit.log"
        self.file = SlowFile(directory)
        self.told: asyncio.Queue[AuditProblem | None] = asyncio.Queue()
        self.audit = AuditLog(self.file, self.told.put_nowait, self.file.warnings.append, patience)

    async def act(self, subject: str) -> str:
        """Do something that changes the database, as a request or as a loop of the server."""
        self.audit.record(CALL, "change", subject)
        return await BlockingExecutor(1)(self.lines)

    def lines(self) -> str:
        return self.path.read_text()


async def run_event_loop() -> None:
    """Give all other tasks time to continue."""
    for _ in range(20):
        await asyncio.sleep(0)


def test_requests_wait_until_their_audit_line_is_written(tmp_path: Path) -> None:
    """The lines of simultaneous requests are written together, in their order."""

    async def scenario() -> None:
        log = LogHarness(tmp_path)
        acts = [asyncio.create_task(log.act(f"subject {number}")) for number in range(5)]
        await run_event_loop()
        assert not any(act.done() for act in acts)
        assert log.lines() == ""
        log.file.answers.set()
        for number, seen in enumerate(await asyncio.gather(*acts)):
            assert f"subject {number}" in seen
        assert log.file.writes == [5]
        assert [line.subject for line in log.audit.recent_lines] == [f"subject {number}" for number in range(5)]

    asyncio.run(scenario())


def test_cancelled_request_does_not_cancel_a_shared_write(tmp_path: Path) -> None:
    """Several requests wait for the same write. Cancelling one of them must not cancel the write."""

    async def scenario() -> None:
        log = LogHarness(tmp_path)
        gone, stays = (asyncio.create_task(log.act(name)) for name in ("gone", "stays"))
        await run_event_loop()
        gone.cancel()
        await run_event_loop()
        log.file.answers.set()
        assert "stays" in await stays

    asyncio.run(scenario())


def test_requests_are_refused_while_the_disk_hangs(tmp_path: Path) -> None:
    """This includes requests that arrive during a write for others. When the disk answers again, everything continues by itself."""

    async def scenario() -> None:
        log = LogHarness(tmp_path, patience=0.05)
        first = asyncio.create_task(log.act("first"))
        await run_event_loop()
        second = asyncio.create_task(log.act("second"))
        for waiting in (first, second):
            with pytest.raises(AuditUnavailable, match="has not answered"):
                await waiting
        with pytest.raises(AuditUnavailable):
            log.audit.record(CALL, "change", "third")
        assert log.audit.problem == await log.told.get()
        log.file.answers.set()
        assert await log.told.get() is None
        assert "fourth" in await log.act("fourth")
        assert [line.subject for line in log.audit.recent_lines] == ["first", "fourth"]

    asyncio.run(scenario())


def test_busy_host_is_not_taken_for_a_hanging_disk(tmp_path: Path) -> None:
    class BusyFile(AuditWriter):
        def write(self, lines: Sequence[AuditLine]) -> None:
            end = time.monotonic() + 1.0
            while time.monotonic() < end:
                pass
            super().write(lines)

    async def scenario() -> None:
        problems: list[object] = []
        audit = AuditLog(
            BusyFile(str(tmp_path / "audit.log"), tmp_path / "anchor", reserve=0), problems.append, problems.append, 0.5
        )
        audit.record(CALL, "change", "first")
        await audit_barrier.wait_for_audit_lines()
        assert ([line.subject for line in audit.recent_lines], problems) == (["first"], [])

    asyncio.run(scenario())


def test_idle_server_reports_a_hanging_disk(tmp_path: Path) -> None:
    """The status reports the problem even if no request writes anything."""

    async def scenario() -> None:
        log = LogHarness(tmp_path, patience=0.05)
        looking = asyncio.create_task(log.audit.check_writable())
        assert await log.told.get() == AuditProblem(
            "the audit log cannot be written: this host's disk has not answered for 0.05 s", True
        )
        assert not await log.audit.check_writable()  # without waiting
        log.file.answers.set()
        await looking
        assert log.audit.problem is None

    asyncio.run(scenario())


def test_request_cannot_continue_after_a_failed_audit_line(tmp_path: Path) -> None:
    """Code that ignores the error cannot continue, unless it says explicitly that it may."""

    folder = tmp_path / "log"
    folder.mkdir()

    async def scenario() -> None:
        log = LogHarness(folder)
        log.file.answers.set()
        shutil.rmtree(folder)
        audit_barrier.begin_audit_tracking()
        log.audit.record(CALL, "change", "subject")
        with suppress(AuditUnavailable):
            await BlockingExecutor(1)(list)
        with pytest.raises(AuditUnavailable, match="No such file"):
            await BlockingExecutor(1)(list)
        audit_barrier.forget_audit_batches()
        assert await BlockingExecutor(1)(list) == []

    asyncio.run(scenario())
