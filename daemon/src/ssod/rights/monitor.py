"""Keeps this server's knowledge of signed rows up to date, and reports the rows that it rejects."""

import asyncio
from contextlib import suppress

from ssod.access.authorizer import NO_ROLE_REQUIRED
from ssod.common.ports import Call
from ssod.core.access import Caller
from ssod.core.ha.state import Mastership
from ssod.core.ha.takeover import SYSTEM_CALLER
from ssod.core.lost_rows import ROLES
from ssod.core.rights import CAUSE_DESCRIPTIONS, Cause, RowId
from ssod.core.withdrawal_keys import RemovedField, find_notes
from ssod.db.changes import APPLICATION_CHANGE_KINDS, Change
from ssod.db.pagination import Key
from ssod.db.signing.tables import LARGE_TABLES
from ssod.errors import AuditUnavailable, DatabaseUnavailable
from ssod.node.context import ServiceBase, ServiceContext
from ssod.rights.repository import RightsRepository
from ssod.system.tasks import spawn_background_task

# One check reads the small tables, and this many configurations and mappings. The next check continues there.
ROWS_PER_CHECK = 200
# After a check, wait at least this long (seconds), and at least CHECK_BACKOFF_FACTOR times its duration.
MIN_CHECK_PAUSE_SECONDS = 0.5
CHECK_BACKOFF_FACTOR = 20
# A request for the status waits this long for a check (seconds). A table may be locked.
CHECK_WAIT_SECONDS = 0.5

_OWN_CALL = Call(Caller(SYSTEM_CALLER, frozenset()), "")


class RightsMonitor(ServiceBase):
    def __init__(self, context: ServiceContext, repository: RightsRepository) -> None:
        super().__init__(context)
        self._repository = repository
        self._rights = context.node.rights
        self._ledger_sync = context.ha.ledger_sync
        self._feed = context.feed
        self._warn = context.warn
        self._news = asyncio.Event()
        self._reported: dict[RowId, Cause] = {}
        self._applied_withdrawals = self._rights.withdrawals
        self._applied_repair = self._rights.decisions.last_repair
        self._applied_key_ids: frozenset[bytes] = frozenset()
        self._applied_holds = set[str]()
        self._cursors: dict[str, Key | None] = {}
        self._check_task: asyncio.Task[None] | None = None
        self._next_check_at = float("-inf")

    def subscribe(self) -> None:
        """Call this in the event loop, after the ledger and the keyring are read from the disk."""
        loop = asyncio.get_running_loop()
        self._applied_withdrawals, self._applied_key_ids = self._rights.withdrawals, self._rights.signing_key_ids()
        self._rights.subscribe(lambda: loop.call_soon_threadsafe(self._news.set))

    async def handle_news(self) -> None:
        await self._news.wait()
        self._news.clear()
        await self.apply_news()

    async def apply_news(self) -> None:
        """Report rejected rows, spread own withdrawals, and check cached rights again if their basis has changed."""
        self._report_rejected_rows()
        withdrawals, key_ids, applied = self._rights.withdrawals, self._rights.signing_key_ids(), self._applied_withdrawals
        new = dict(withdrawals.items() - applied.items()) if withdrawals is not applied else {}
        has_new_keys = not key_ids <= self._applied_key_ids
        self._applied_withdrawals, self._applied_key_ids = withdrawals, key_ids
        applied_repair, self._applied_repair = self._applied_repair, self._rights.decisions.last_repair
        is_decided = applied_repair != self._applied_repair
        if is_decided and self._feed.is_connected:
            self._feed.mark_connected()  # any value may be served differently now, and nobody has announced that
        removed = {each.application for each in find_notes(new, RemovedField)}
        self._feed.invalidate([Change(kind, name) for name in removed for kind in ("config", "mapping")])
        if held := self._applied_holds ^ self._rights.holds.keys():  # a read may have come before the rights had the hold
            self._applied_holds = set(self._rights.holds)
            self._feed.invalidate([Change(kind, name) for name in held - {ROLES} for kind in APPLICATION_CHANGE_KINDS])
        if new:
            self._policy.apply_withdrawals(new)  # the read below may hang or fail, and nobody must keep a right in that way
            await self._ledger_sync.publish_withdrawals()
        if not (new or has_new_keys or is_decided):
            return
        # Somebody may have put a row back before the withdrawal arrived here.
        parts = [right.split("/") for right in new]
        self._feed.invalidate(
            [Change("unit-credential", "", "/".join(each[1:3])) for each in parts if each[0] == "unit_credential"]
        )
        with suppress(DatabaseUnavailable):
            if not await self._policy.reload_from_copy():
                names = {each[1] for each in parts if each[0] == "application"}
                await self._policy.reload(None if has_new_keys or is_decided else names)
                if is_decided:
                    self._feed.wake()
        if has_new_keys:
            await self._node_sync.sync()  # this checks the enrolments again

    def _report_rejected_rows(self) -> None:
        problems = self._rights.problems
        self._reported = {row: cause for row, cause in self._reported.items() if row in problems}
        permit = self._authorizer.authorize(_OWN_CALL, NO_ROLE_REQUIRED, audit="later")
        with suppress(AuditUnavailable):  # the status reports that, and the next check tries again
            for row, cause in sorted(problems.items() - self._reported.items()):
                permit.audit("reject row", str(row), outcome=cause)
                self._warn(f"the row {str(row)!r} of the SSO database is rejected: {CAUSE_DESCRIPTIONS[cause]}")
                self._reported[row] = cause

    async def check_in_background(self) -> None:
        """One server is enough to find the rows that nobody uses. The others only check whether their findings are gone."""
        if self._node.mastership is Mastership.ACTIVE or self._rights.problems:
            await self.check_if_due()

    async def check_if_due(self) -> None:
        if self._node.keyring is None or self._node.view.environment is None:
            return
        if self._check_task is None or self._check_task.done():
            if self._node.clock.monotonic() < self._next_check_at:
                return
            self._check_task = spawn_background_task(self._check())
        check = self._check_task
        await asyncio.wait({check}, timeout=CHECK_WAIT_SECONDS)
        if check.done():
            check.result()  # if the task failed with an unexpected exception, raise it here

    async def _check(self) -> None:
        started, before = self._node.clock.monotonic(), self._rights.problems
        try:
            await self._executor(self._repository.check_small_tables)
            if before:
                await self._executor(self._repository.check_rejected_values)
            for table in LARGE_TABLES:
                name = table.name
                page = await self._executor(self._repository.check_page, table, self._cursors.get(name), ROWS_PER_CHECK)
                self._cursors[name] = page.last
            if self._rights.problems != before:
                await self._policy.reload()  # whoever edits the database announces nothing
        except DatabaseUnavailable:
            pass  # DatabasePoller reports this
        finally:
            ended = self._node.clock.monotonic()
            self._next_check_at = ended + max(MIN_CHECK_PAUSE_SECONDS, CHECK_BACKOFF_FACTOR * (ended - started))
        self._report_rejected_rows()
