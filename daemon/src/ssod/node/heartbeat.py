"""Writes this server's state to the database, together with the number and chain of the last line in its audit log."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping

from ssod import __version__
from ssod.common.executor import Offload
from ssod.common.ports import Audit
from ssod.core.audit import Head
from ssod.core.ha.staleness import REPORT_SECONDS
from ssod.db.database import TableLocked
from ssod.db.environment import ServerRepository
from ssod.db.records import ServerRecord, ServerReport
from ssod.errors import DatabaseUnavailable
from ssod.node.state import Node

# After this time (seconds), a slow write continues in the background, for example if the table is locked.
PATIENCE = 1.0


class Reports:
    def __init__(
        self,
        node: Node,
        servers: ServerRepository,
        audit: Audit,
        offload: Offload,
        warn: Callable[[str], None],
        note_certificate: Callable[[], None],
    ) -> None:
        """`note_certificate` records this server's certificate in the database, if the server is enrolled. This function blocks."""
        self._node = node
        self._servers = servers
        self._audit = audit
        self._offload = offload
        self._warn = warn
        self._note_certificate = note_certificate
        self._audit_compared = False
        self._audit_reported: Head | None = None
        self._reported: ServerReport | None = None
        self._reported_at = float("-inf")
        self._reporting: asyncio.Task[None] | None = None
        self._is_requested = False
        self._is_locked = False

    async def compare_audit(self, enrolled: Mapping[str, ServerRecord]) -> None:
        """Check that the audit log still has the last line that the database knows. This runs once, before the first report of a
        newer line.
        """
        known = enrolled.get(self._node.state.server)
        if self._audit_compared or known is None:
            return
        self._audit_compared = True
        if known.audit_sequence is not None and known.audit_head is not None:
            try:
                missing = await self._audit.expect(Head(known.audit_sequence, known.audit_head), "the SSO database")
            except OSError:  # the log reports this as its `trouble`
                self._audit_compared = False
                return
            if missing is not None:
                self._warn(missing)

    async def report(self) -> None:
        """Write this server's state to the database if it has changed, or if the last report is a minute old."""
        if self._due() is None:
            return
        if self._reporting is None or self._reporting.done():
            self._reporting = asyncio.create_task(self._write_while_due())
        reporting = self._reporting
        await asyncio.wait({reporting}, timeout=PATIENCE)
        if reporting.done():
            reporting.result()  # if the task failed with an unexpected exception, raise it here

    def _due(self) -> ServerReport | None:
        """The report that must be written now, if any."""
        node = self._node
        if node.state.elsewhere is not None:
            return None  # another machine with this name writes the reports
        report = ServerReport(node.attached, node.key_id, node.sealed_key_id, node.state.epoch, __version__)
        is_recent = node.clock.monotonic() - self._reported_at < REPORT_SECONDS
        return None if report == self._reported and is_recent and not self._is_requested else report

    async def _write_while_due(self) -> None:
        """Only this task writes, so an older report cannot replace a newer one. The state may change during a write."""
        while (report := self._due()) is not None:
            self._reported, self._is_requested = None, False
            if not await self._write(report):
                return

    async def report_audit(self) -> None:
        """Write the number and chain of the last audit line to the database, unless the database already has them."""
        anchored = self._audit.anchored
        if self._audit_compared and anchored is not None and anchored != self._audit_reported:
            await self.report_again()

    async def report_again(self) -> None:
        self._is_requested = True
        await self.report()

    async def _write(self, report: ServerReport) -> bool:
        anchored = self._audit.anchored if self._audit_compared else None
        # Each report also has the number and chain of the last audit line. Add them only here, after `report` has checked whether
        # the state has changed. Otherwise, each new line would count as a change.
        whole = report._replace(audit_sequence=anchored.sequence, audit_head=anchored.chain) if anchored else report
        try:
            await self._offload(self._servers.report, self._node.state.server, whole)
            await self._offload(self._note_certificate)
        except TableLocked as error:
            if not self._is_locked:
                self._warn(f"this server cannot report how it is: {error.detail}")
            self._is_locked = True
            return False
        except DatabaseUnavailable as error:
            self._node.lose_database(error)
            return False
        self._is_locked = False
        self._reported, self._audit_reported = report, anchored
        self._reported_at = self._node.clock.monotonic()
        return True
