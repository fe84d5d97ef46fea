"""Opens what a server uses outside its event loop: the database, the audit log, and threads for blocking calls."""

import asyncio
import os
import time
from contextlib import AsyncExitStack, closing
from pathlib import Path

from ssod.audit.async_log import AuditLog
from ssod.audit.journald import AuditJournalMirror
from ssod.audit.writer import AuditMirror, AuditWriter, no_audit_mirror
from ssod.common.executor import BlockingExecutor, database_timeout_error, disk_timeout_error
from ssod.config import Config
from ssod.core.audit import AuditProblem
from ssod.core.ha.health_messages import HINT_FIX_AUDIT_LOG
from ssod.db.database import Database
from ssod.db.engine import create_database_engine
from ssod.db.environment_lock import USES_ADVISORY_LOCK_MARK
from ssod.errors import SsodError
from ssod.node.instance import register_daemon_instance
from ssod.system import log
from ssod.system.clock import SystemClock

# Warn if it takes longer than this (seconds) to sync the audit log to the disk. No request waits for the sync.
AUDIT_CHECKPOINT_TIMEOUT = 5.0
# A request waits this long for a login to the database, which then goes on in the background (seconds).
LOGIN_WAIT_SECONDS = 2.0
# A transaction that is this old hangs (seconds). It has had the time to wait for a lock, and for a slow commit.
HANGING_TRANSACTION_SECONDS = 8.0


class DaemonResources:
    """`cleanup` closes them."""

    def __init__(self, config: Config, cleanup: AsyncExitStack) -> None:
        directory = Path(config.server.state_directory)
        instance = register_daemon_instance(directory / "instance", os.urandom(16).hex() + USES_ADVISORY_LOCK_MARK)
        engine = create_database_engine(config.database.url, config.database.password_file, login_wait=LOGIN_WAIT_SECONDS)
        self.database = Database(engine, instance)
        self._audit_writer = AuditWriter(
            config.audit.file, directory / "audit.anchor", _create_journal_mirror(config.audit.journal)
        )
        self.audit = AuditLog(self._audit_writer, _log_audit_problem, log.warning)
        cleanup.callback(self.audit.close)
        cleanup.callback(self.database.dispose)
        # Set when the master, its secrets, the enrolled servers or the revocations may have changed. It wakes DatabasePoller.
        self.environment_changed = asyncio.Event()
        # A sync to a busy disk may take long. It has its own thread and time limit. Otherwise, a slow sync would look like a disk
        # that does not answer.
        self._fsync_executor = cleanup.enter_context(closing(BlockingExecutor(1, AUDIT_CHECKPOINT_TIMEOUT, disk_timeout_error)))
        self.disk_executor = cleanup.enter_context(closing(BlockingExecutor(1, timeout_error=disk_timeout_error)))
        self.copy_executor = cleanup.enter_context(closing(BlockingExecutor(1, timeout_error=disk_timeout_error)))
        self.listener_executor = cleanup.enter_context(closing(BlockingExecutor(1)))
        # DatabaseSync has its own threads, because all other database threads may be waiting for a lost database.
        self.sync_executor = cleanup.enter_context(closing(BlockingExecutor(6, timeout_error=self._on_database_timeout)))
        # If a call is slow, the database may have moved to another host. DatabasePoller checks this and closes the old connections.
        executor = BlockingExecutor(timeout_error=self._on_database_timeout, on_slow=self.environment_changed.set)
        self.database_executor = cleanup.enter_context(closing(executor))

    def _on_database_timeout(self, seconds: float) -> SsodError | OSError:
        # Without this, a thread would stay blocked, even when the database is back. But the call may only have waited for a thread.
        if self.database.has_open_transaction(before=time.monotonic() - HANGING_TRANSACTION_SECONDS):
            self.database.close_connections()
        return database_timeout_error(seconds)

    async def checkpoint_audit_log(self) -> None:
        """Record on this host which line of the audit log is the last."""
        try:
            await self._fsync_executor(self._audit_writer.write_checkpoint)
        except (SsodError, OSError) as error:
            log.warning(f"the end of the audit log cannot be recorded: {getattr(error, 'strerror', None) or error}")


def _create_journal_mirror(journal: str) -> AuditMirror:
    if journal == "nothing":
        return no_audit_mirror
    return AuditJournalMirror(everything=journal == "everything", monotonic=SystemClock().monotonic)


def _log_audit_problem(problem: AuditProblem | None) -> None:
    if problem is None:
        log.info("the audit log can be written again")
    else:
        log.warning(problem.message, next=HINT_FIX_AUDIT_LOG)
