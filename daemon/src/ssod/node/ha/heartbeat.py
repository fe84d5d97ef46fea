"""Writes this server's state to the database, together with the number and chain of the last line in its audit log."""

import asyncio
from collections.abc import Callable

from ssod import __version__
from ssod.common.executor import BlockingExecutor
from ssod.common.ports import AuditLogStatus
from ssod.core.audit import AuditLogHead
from ssod.core.ha.staleness import SERVER_REPORT_INTERVAL_SECONDS
from ssod.db.database import TableLocked
from ssod.db.records import ServerReport
from ssod.db.servers import ServerRepository
from ssod.errors import DatabaseUnavailable
from ssod.node.state import Node

# After this time (seconds), a slow write continues in the background, for example if the table is locked.
HEARTBEAT_WRITE_WAIT_SECONDS = 1.0


class Heartbeat:
    def __init__(
        self,
        node: Node,
        servers: ServerRepository,
        audit: AuditLogStatus,
        executor: BlockingExecutor,
        warn: Callable[[str], None],
        record_certificate: Callable[[], None],
    ) -> None:
        """`record_certificate` records this server's certificate in the database, if the server is enrolled. This function
        blocks.
        """
        self._node = node
        self._servers = servers
        self._audit = audit
        self._executor = executor
        self._warn = warn
        self._record_certificate = record_certificate
        self._is_audit_verified = False
        self._reported_head: AuditLogHead | None = None
        self._last_report: ServerReport | None = None
        self._reported_at = float("-inf")
        self._write_task: asyncio.Task[None] | None = None
        self._is_forced = False
        self._is_table_locked = False

    async def verify_audit_head(self) -> None:
        """Check that the audit log still has the last line that the database knows. This runs once, before the first report of a
        newer line.
        """
        own_record = self._node.view.enrolled.get(self._node.state.server)
        if self._is_audit_verified or own_record is None:
            return
        self._is_audit_verified = True
        if own_record.audit_sequence is not None and own_record.audit_head is not None:
            try:
                missing = await self._audit.verify_head(
                    AuditLogHead(own_record.audit_sequence, own_record.audit_head), "the SSO database"
                )
            except OSError:  # the log reports this as its `problem`
                self._is_audit_verified = False
                return
            if missing is not None:
                self._warn(missing)

    async def report(self) -> None:
        """Write this server's state to the database if it has changed, or if the last report is a minute old."""
        if self._due_report() is None:
            return
        if self._write_task is None or self._write_task.done():
            self._write_task = asyncio.create_task(self._write_while_due())
        task = self._write_task
        await asyncio.wait({task}, timeout=HEARTBEAT_WRITE_WAIT_SECONDS)
        if task.done():
            task.result()  # if the task failed with an unexpected exception, raise it here

    def _due_report(self) -> ServerReport | None:
        """The report that must be written now, if any."""
        node = self._node
        if node.state.duplicate is not None:
            return None  # another machine with this name writes the reports
        report = ServerReport(node.is_attached, node.key_id, node.seal.key_id, node.state.epoch, __version__)
        is_recent = node.clock.monotonic() - self._reported_at < SERVER_REPORT_INTERVAL_SECONDS
        return None if report == self._last_report and is_recent and not self._is_forced else report

    async def _write_while_due(self) -> None:
        """Only this task writes, so an older report cannot replace a newer one. The state may change during a write."""
        while (report := self._due_report()) is not None:
            self._last_report, self._is_forced = None, False
            if not await self._write(report):
                return

    async def report_audit_head(self) -> None:
        """Write the number and chain of the last audit line to the database, unless the database already has them."""
        head = self._audit.last_checkpoint
        if self._is_audit_verified and head is not None and head != self._reported_head:
            await self.force_report()

    async def force_report(self) -> None:
        self._is_forced = True
        await self.report()

    async def _write(self, report: ServerReport) -> bool:
        head = self._audit.last_checkpoint if self._is_audit_verified else None
        # Each report also has the number and chain of the last audit line. Add them only here, after `report` has checked whether
        # the state has changed. Otherwise, each new line would count as a change.
        full_report = report._replace(audit_sequence=head.sequence, audit_head=head.chain) if head else report
        try:
            await self._executor(self._servers.store_report, self._node.state.server, full_report)
            await self._executor(self._record_certificate)
        except TableLocked as error:
            if not self._is_table_locked:
                self._warn(f"this server cannot report its state: {error.detail}")
            self._is_table_locked = True
            return False
        except DatabaseUnavailable as error:
            self._node.record_write(has_failed=True)
            self._node.record_database_error(error)
            return False
        self._node.record_write(has_failed=False)
        self._is_table_locked = False
        self._last_report, self._reported_head = report, head
        self._reported_at = self._node.clock.monotonic()
        return True
