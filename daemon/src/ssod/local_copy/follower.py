"""Keeps the local copy current, and hands in what the database has lost. Each `step` does a limited amount of work."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import suppress

from msgspec.structs import replace

from ssod.core.crypto.keyring import Keyring
from ssod.core.decisions import Decisions
from ssod.core.rights import RowId
from ssod.core.withdrawal_keys import DestroyedVersion, find_notes
from ssod.db.changes import Change
from ssod.db.database import TableLocked
from ssod.db.signing import tables
from ssod.errors import DatabaseUnavailable
from ssod.local_copy.backlog import Scope
from ssod.local_copy.check import FileCheck
from ssod.local_copy.comparison import Comparison
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.local_copy.file import shred_copies
from ssod.local_copy.source import CopySource
from ssod.local_copy.updater import NoteUpdater
from ssod.node.context import ServiceBase, ServiceContext
from ssod.system.tasks import spawn_background_task

# After an update, collect changes for this long (seconds), so that many writes share one sync of the disk.
UPDATE_PAUSE_SECONDS = 0.2
# Seconds between two steps if nothing was announced.
IDLE_SECONDS = 1.0
# Seconds between two reads of the records while there are changes. The rows that the copy keeps do not wait for that.
RECORDS_INTERVAL = 1.0
# The same if nothing was announced, for a standby and for a plain server. A restore into the running database announces nothing.
STANDBY_COUNTS_INTERVAL, COUNTS_INTERVAL = 5.0, 20.0
# Seconds between two records of the copy's age if nothing changes, and between two comparisons if there are no notifications.
STAMP_INTERVAL = 60.0
# A repair gets an answer after this time (seconds), even if the comparison goes on.
COMPARISON_WAIT_SECONDS = 3.0
# A stop of ssod waits this long for the last update (seconds).
FLUSH_TIMEOUT = 1.0


class _Work:
    """Long work that is done in parts."""

    def __init__(self) -> None:
        self._parts: AsyncIterator[None] | None = None

    def __bool__(self) -> bool:
        return self._parts is not None

    def start(self, parts: AsyncIterator[None]) -> None:
        self._parts = parts

    def cancel(self) -> None:
        self._parts = None

    async def do_next_part(self) -> None:
        if self._parts is not None and await anext(self._parts, self) is self:
            self._parts = None


class CopyFollower(ServiceBase):
    def __init__(self, context: ServiceContext, copy: LocalCopy, source: CopySource) -> None:
        super().__init__(context)
        self._copy = copy
        self._backlog = copy.backlog
        self._feed = context.feed
        self.updater = NoteUpdater(context, copy, source)
        self._comparison = Comparison(context, copy, source, self.updater)
        self._file_check = FileCheck(context, copy)
        self._following, self._comparing, self._checking = _Work(), _Work(), _Work()
        self._scope = Scope(tables.SERVERS)  # of `_comparing`
        self._followed_at = self._stamp_due = float("-inf")
        # What the last steps have known. A change of it needs another comparison or check.
        self._known: dict[str, object] = {}
        self._applied_decisions: Decisions | None = None
        self._has_failed = False
        self._full_comparison: asyncio.Task[bool] | None = None
        # Whoever changes the notes holds it.
        self.lock = asyncio.Lock()
        context.feed.subscribe(copy.backlog)

    async def run(self) -> None:
        """Call this again and again."""
        self._backlog.begin_step()
        if await self.step():
            return
        await asyncio.sleep(UPDATE_PAUSE_SECONDS)  # limits the load on the disk
        with suppress(TimeoutError):
            async with asyncio.timeout(IDLE_SECONDS):
                await self._backlog.wait_for_work()

    async def step(self) -> bool:
        """Returns whether there is more to do at once."""
        async with self.lock:
            self._has_failed = True
            try:
                return await self._step()
            except BaseException as error:  # interrupted work must begin again
                for work in (self._following, self._comparing, self._checking):
                    work.cancel()
                self._known.clear()
                if not isinstance(error, CopyFailed):
                    raise
                return False

    async def compare_everything(self, seconds: float) -> bool | None:
        """For a repair: hand in all that the database has lost. Returns whether that has worked.

        None means that it takes longer than `seconds`. The next call then waits for the same comparison.
        """

        async def compare() -> bool:
            self._backlog.compare_all()
            self._followed_at = float("-inf")
            while await self.step() and self._is_comparing_tables:  # under traffic, there is always other work
                pass
            return not self._has_failed

        task = self._full_comparison = self._full_comparison or spawn_background_task(compare())
        await asyncio.wait({task}, timeout=seconds)
        if not task.done():
            return None
        self._full_comparison = None
        return task.result()

    @property
    def _is_comparing_tables(self) -> bool:
        scopes = {*self._backlog.scopes, *([self._scope] if self._comparing else [])}
        return self._node.rights.numbers.is_behind or any(not each.prefix for each in scopes)

    async def _step(self) -> bool:
        node, copy, backlog = self._node, self._copy, self._backlog
        await copy.destroy_if_removed()
        await copy.check_file()
        can_read = node.view.environment is not None and not copy.is_database_lost
        if copy.is_removed or (copy.header is None and not (can_read and node.keyring is not None)):
            backlog.finish(backlog.announced)
            self._known.clear()
            return False
        if can_read and copy.has_more_than_needed:
            copy.start_anew("this server is no longer a standby")
            with backlog.ignoring_changes():  # the next read of each cached value puts it into the new copy
                self._feed.invalidate([Change("config"), Change("mapping")])
        is_new = copy.header is None and await copy.create()
        if is_new:
            self._known.clear()
        await self._apply_ledger()
        self._notice_changes()
        if is_new:
            backlog.take_check()  # each row is checked when it is read
        must_repeat = False
        try:
            if can_read:
                await self._update()
        except DatabaseUnavailable as error:  # DatabasePoller reports this
            # Several servers may hand in the same rows at once. Then only the first one succeeds.
            can_read, must_repeat = False, isinstance(error, TableLocked)
            self._following.cancel()
            self._comparing.cancel()
            backlog.compare_all()
        if not (can_read or must_repeat):
            await self._go_without_database()
        is_reading = must_repeat or (can_read and bool(self._following or self._comparing or backlog.scopes or backlog.wanted))
        if not is_reading:
            await self._continue_check()
        await self._write_header_if_due()
        self._has_failed = not (can_read or must_repeat)
        return is_reading or bool(self._checking)

    def _has_changed(self, name: str, value: object) -> bool:
        known, self._known[name] = self._known.get(name, self), value
        return known is not value and known != value

    def _notice_changes(self) -> None:
        node, environment = self._node, self._node.view.last_known
        if self._has_changed("secrets", (node.key_id, node.rights.signing_key_ids(), self._keyring_to_encrypt() is None)):
            self._backlog.compare_all()
            self._backlog.request_check()
            self._stamp_due = float("-inf")
        if self._has_changed("minute", None if self._feed.is_connected else node.clock.monotonic() // STAMP_INTERVAL):
            self._backlog.compare_all()
        if self._has_changed("roster", environment and environment.roster):
            self._backlog.add_scopes(Scope(tables.SERVERS))

    def _keyring_to_encrypt(self) -> Keyring | None:
        node, keyring = self._node, self._node.keyring
        is_own = keyring is not None and keyring.backed_up and not keyring.decrypt_only and node.keyring_holder.expiry is None
        return keyring if keyring is not None and is_own and keyring.current.id not in node.ledger.retired_key_ids else None

    def _are_records_due(self) -> bool:
        node, waited = self._node, self._node.clock.monotonic() - self._followed_at
        if node.rights.numbers.is_behind or self._backlog.scopes:
            return node.rights.numbers.is_behind or self._backlog.has_new_records
        idle_interval = STANDBY_COUNTS_INTERVAL if node.settings.may_become_master else COUNTS_INTERVAL
        return waited >= (RECORDS_INTERVAL if self._backlog.has_new_records else idle_interval)

    async def _update(self) -> None:
        copy, backlog = self._copy, self._backlog
        started, was_connected, generation = self._node.clock.now(), self._feed.is_connected, self._node.rights.generation
        await self._read_announced()
        if not self._following and self._are_records_due():
            self._following.start(self._comparison.follow_records())
            self._followed_at = started.monotonic
        await self._following.do_next_part()
        was_comparing = bool(self._comparing or backlog.scopes)
        if not self._following:
            if not self._comparing and backlog.scopes:
                self._scope = backlog.take_scope()
                self._comparing.start(self._comparison.compare(self._scope))
            await self._comparing.do_next_part()
        is_complete = not (self._following or self._comparing or backlog.scopes or backlog.unnamed)
        if not is_complete or copy.header is None or self._node.keyring is None or not (was_connected or was_comparing):
            return
        header = replace(
            copy.header, repairs=generation, has_all_configs=copy.header.has_all_configs or copy.keeps_all(tables.CONFIGS)
        )
        if was_comparing or copy.current_at is None or header.stamp is None or header != copy.header:
            self._stamp_due = float("-inf")
        copy.header, backlog.is_compared = header, self._feed.is_connected
        copy.mark_current(started)

    async def _read_announced(self) -> None:
        backlog = self._backlog
        announced, wanted, suspects = dict(backlog.announced), set(backlog.wanted), set(backlog.suspects)
        changed = await self.updater.list_followed({*announced, *self._copy.known_rows.list_own()})
        # A copy serves a mapping only if it knows all that could apply. So even a standby notes the rows that do not exist.
        new = {row for row, each in (await self.updater.load_records(wanted)).items() if not each.is_followed}
        await self.updater.read_rows(changed | new | suspects, new)
        backlog.finish(announced)
        backlog.wanted -= wanted
        backlog.suspects -= suspects

    async def _go_without_database(self) -> None:
        announced, own = dict(self._backlog.announced), self._copy.known_rows.list_own()
        await self.updater.add_states(own, are_own=True)
        self._copy.known_rows.forget(own)
        await self.updater.mark_stale(announced)
        self._backlog.finish(announced)
        if announced or own:
            self._backlog.compare_all()

    async def _apply_ledger(self) -> None:
        """Erase what was destroyed since the last step."""
        applied, decisions = self._applied_decisions, self._node.rights.decisions
        if applied != decisions and self._copy.is_kept:
            new = decisions.withdrawals.items() - (applied.withdrawals.items() if applied is not None else ())
            keys = {(each.application, each.name) for each in find_notes(dict(new), DestroyedVersion)}
            await self.updater.erase_destroyed([RowId(table.name, key) for table in tables.LARGE_TABLES for key in keys])
        self._applied_decisions = decisions

    async def _continue_check(self) -> None:
        if not self._checking and self._node.keyring is not None and self._backlog.take_check():
            self._checking.start(self._file_check.check_all(self._keyring_to_encrypt))
        await self._checking.do_next_part()

    async def _write_header_if_due(self) -> None:
        """The copy's time must not stay long before a change that it has."""
        copy, node, now = self._copy, self._node, self._node.clock.monotonic()
        interval = min(STAMP_INTERVAL, copy.max_age / 10) if copy.is_kept else STAMP_INTERVAL
        is_due = now >= self._stamp_due or (copy.has_new_notes and now >= self._stamp_due - interval + RECORDS_INTERVAL)
        if copy.header is None or copy.current_at is None or not is_due:
            return
        header, environment = copy.header, node.view.last_known
        if environment is not None:
            header = replace(header, canaries={key.hex(): canary for key, canary in environment.canaries.items()})
        await copy.write_header(header, self._keyring_to_encrypt(), self._random)
        self._stamp_due = now + interval
        if copy.header is not None and copy.header.stamp is not None:
            await copy.run(lambda: shred_copies(copy.file.path.parent, except_for=copy.file.path))

    async def flush(self) -> None:
        """Call this before ssod stops."""
        self._followed_at = self._stamp_due = float("-inf")
        with suppress(TimeoutError):
            async with asyncio.timeout(FLUSH_TIMEOUT):
                await self.step()
