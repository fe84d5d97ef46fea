"""Keeps the local copy current. Each `step` does a limited amount of work, and reads announced changes before all else."""

import asyncio
import itertools
from collections.abc import AsyncIterator, Collection, Mapping, Sequence
from contextlib import suppress
from types import MappingProxyType

from msgspec.structs import replace

from ssod.core.crypto.keyring import Keyring
from ssod.core.newest import Decisions, Known, RowState, find_newer
from ssod.core.pending import PENDING_SUFFIX
from ssod.core.rights import RowId
from ssod.core.withdrawal_keys import DestroyedVersion, Loss, LostField, LostRight, find_records
from ssod.db.changes import Change
from ssod.db.signing import tables
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.tables import SignedTable
from ssod.errors import DatabaseUnavailable
from ssod.local_copy.backlog import Scope, change_of
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.local_copy.file import Entry, shred_copies
from ssod.local_copy.rows import COPIED_TABLES, group_by_table
from ssod.local_copy.source import CopySource
from ssod.local_copy.updates import apply_rows, check_rows, erase_rows, load_batch, mark_rows_stale, update_entry, with_recent
from ssod.node.context import ServiceBase, ServiceContext

ROWS_PER_PAGE = 500
# After an update, collect changes for this long (seconds), so that many writes share one sync of the disk.
UPDATE_PAUSE_SECONDS = 0.2
# Seconds between two steps if nothing was announced.
IDLE_SECONDS = 1.0
# Seconds between two records of the copy's age if nothing changes, and between two comparisons if there are no notifications.
STAMP_INTERVAL = 60.0
# A stop of ssod waits this long for the last update (seconds).
FLUSH_TIMEOUT = 1.0


async def _is_finished(work: AsyncIterator[None]) -> bool:
    """Do its next part."""
    async for _unused in work:
        return False
    return True


def _with_bases(rows: Sequence[RowId]) -> list[RowId]:
    """An activation moves a value from NAME.next to NAME. So the copy reads NAME first, in the same transaction."""
    pairs = ((row._replace(key=(row.key[0], row.key[-1].removesuffix(PENDING_SUFFIX))), row) for row in rows)
    return list(dict.fromkeys(itertools.chain.from_iterable(pairs) if rows[0].table == tables.CONFIGS.name else rows))


def _is_confirmed(before: Known, after: Known) -> bool:
    """Whether the database has the newest row that this server knew. The caches then keep it: the copy may be incomplete."""
    newest, mirror = max(before.states, key=lambda each: each.order, default=None), after.mirror
    if newest is None or mirror is None or after.lost or newest.is_lost:
        return False
    return (newest.order, newest.identity) == (mirror.order, mirror.identity)


def _find_lost_rights(table: SignedTable, lost: RowState, mirror: RowState | None, decisions: Decisions) -> set[Loss]:
    """Nobody can change an application that the database lacks, so its rights need no name."""
    stored = mirror.row if mirror is not None and mirror.identity == lost.identity else None
    if lost.row is None or (stored is None and table is tables.APPLICATIONS):
        return set()
    rights = table.rights_of(lost.row.columns) - (table.rights_of(stored.columns) if stored else set())
    losses: set[Loss] = {LostRight(each) for each in rights if not decisions.has_withdrawn(each, lost.stamp)}
    if stored is not None and table is tables.APPLICATIONS:
        name = stored.columns["name"]
        fields = {each["name"] for each in lost.row.columns["fields"]} - {each["name"] for each in stored.columns["fields"]}
        losses |= {LostField(name, each) for each in fields - decisions.find_removed_fields(name, fields, lost.stamp)}
    return losses


class CopyFollower(ServiceBase):
    def __init__(self, context: ServiceContext, copy: LocalCopy, source: CopySource) -> None:
        super().__init__(context)
        self._copy = copy
        self._backlog = copy.backlog
        self._source = source
        self._feed = context.feed
        self._warn = context.warn
        self._comparison: AsyncIterator[None] | None = None
        self._check: AsyncIterator[None] | None = None
        # What the last steps have known. A change of it needs another comparison or check.
        self._known: dict[str, object] = {}
        self._stamp_due = float("-inf")
        self._applied_decisions: Decisions | None = None
        self._lock = asyncio.Lock()
        copy.lost_rows.use_database(context.database)
        if copy.is_kept:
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
        """Returns whether a comparison or a check has more to do."""
        async with self._lock:
            try:
                return await self._step()
            except BaseException as error:  # an interrupted comparison or check must begin again
                self._comparison = self._check = None
                self._known.clear()
                if not isinstance(error, CopyFailed):
                    raise
                return False

    async def _step(self) -> bool:
        node, copy = self._node, self._copy
        await copy.destroy_if_removed()
        await copy.check_file()
        can_read = node.view.environment is not None and not copy.is_database_lost and node.keyring is not None
        if not copy.is_kept or copy.is_removed or (copy.header is None and not can_read):
            self._backlog.finish(self._backlog.announced, self._backlog.announced_roles, ())
            self._known.clear()
            return False
        is_new = False
        if can_read and copy.has_more_than_needed:
            copy.start_anew("this server is no longer a standby")
            with self._backlog.ignoring_changes():  # the next read of each cached configuration puts it into the new copy
                self._feed.invalidate([Change("config")])
        if copy.header is None:
            is_new = await copy.create()
            self._known.clear()
        await self._apply_ledger()
        self._notice_changes()
        if is_new:  # each row is checked when it is read
            self._backlog.begin_check()
            self._backlog.end_check(node.key_id)
        try:
            if can_read:
                await self._update()
        except DatabaseUnavailable:  # DatabasePoller reports this
            can_read, self._comparison = False, None
            self._backlog.compare_all()
        if not can_read:
            await self._mark_announced_stale()
        is_comparing = can_read and (self._comparison is not None or bool(self._backlog.scopes))
        is_checking = not is_comparing and await self._continue_check()
        await self._write_header_if_due()
        return is_comparing or is_checking

    def _has_changed(self, name: str, value: object) -> bool:
        known, self._known[name] = self._known.get(name, self), value
        return known is not value and known != value

    def _notice_changes(self) -> None:
        node, environment = self._node, self._node.view.last_known
        if self._has_changed("secrets", (node.key_id, node.rights.signing_key_ids(), self._keyring_to_encrypt() is None)):
            self._backlog.compare_all()
            self._backlog.request_check()
            self._stamp_due = float("-inf")
        minute = None if self._feed.is_connected else node.clock.monotonic() // STAMP_INTERVAL
        if self._has_changed("repairs", (node.ledger.repairs, node.rights.decisions.settled, minute)):
            self._backlog.compare_all()
        if self._has_changed("roster", environment and environment.roster):
            self._backlog.add_scopes(Scope(tables.SERVERS))

    def _keyring_to_encrypt(self) -> Keyring | None:
        node, keyring = self._node, self._node.keyring
        is_own = keyring is not None and keyring.backed_up and not keyring.decrypt_only and node.keyring_holder.expiry is None
        return keyring if keyring is not None and is_own and keyring.current.id not in node.ledger.retired_key_ids else None

    def _has_all(self, table: SignedTable) -> bool:
        return table.values is None or (table is tables.CONFIGS and self._node.settings.may_become_master)

    async def _update(self) -> None:
        started, was_connected = self._node.clock.now(), self._feed.is_connected
        repairs, settled = self._node.ledger.repairs, self._node.rights.decisions.settled
        await self._read_announced()
        was_comparing = self._comparison is not None or bool(self._backlog.scopes)
        if self._comparison is None and self._backlog.scopes:
            self._comparison = self._compare(self._backlog.take_scope())
        if self._comparison is not None and await _is_finished(self._comparison):
            self._comparison = None
        header = self._copy.header
        if self._comparison is not None or self._backlog.scopes or header is None or not (was_connected or was_comparing):
            return
        if was_comparing or self._copy.current_at is None or header.stamp is None:
            self._stamp_due = float("-inf")
        self._copy.mark_current(started)
        if self._feed.is_connected:
            self._backlog.mark_compared()
        has_all_configs = header.has_all_configs or self._has_all(tables.CONFIGS)
        if (new := replace(header, repairs=repairs, settled=settled, has_all_configs=has_all_configs)) != header:
            await self._copy.write_header(new, self._keyring_to_encrypt(), self._random)
            await self._copy.recount()

    async def _announced_rows(self, announced: Collection[RowId], roles: Collection[str]) -> set[RowId]:
        """Those that the copy follows."""
        copy, rows = self._copy, set(announced)
        for role in roles:
            rows |= {each.row for each in await copy.run(copy.file.list_notes, tables.ROLE_MEMBERS, role, None, None)}
        if unsure := {row for row in rows if not self._has_all(tables.SIGNED_TABLES[row.table])}:
            rows -= unsure - (await copy.run(copy.file.read_notes, unsure)).keys()
        return rows

    async def _read_announced(self) -> None:
        copy, backlog = self._copy, self._backlog
        announced, roles, wanted = dict(backlog.announced), dict(backlog.announced_roles), set(backlog.wanted)
        recent, unnoticed = copy.lost_rows.list_news()
        changed = await self._announced_rows(announced, roles)
        # The feed tells the copy of each change of a row that it follows. But it names no rows of a large change.
        is_complete = self._comparison is None and not backlog.scopes
        unsure = wanted | (recent.keys() - changed)
        notes = await copy.run(copy.file.read_notes, unsure) if unsure else {}
        rows = changed | unnoticed | (wanted - notes.keys() if is_complete else wanted) | (wanted & announced.keys())
        has_all = self._has_all(tables.CONFIGS)
        rows |= {row for row, state in recent.items() if (notes[row].signed_at != state.stamp if row in notes else has_all)}
        await self._read_rows(rows, changed, recent)
        for role in roles:
            async for _unused in self._read_unknown(Scope(tables.ROLE_MEMBERS, role)):
                pass
        backlog.finish(announced, roles, wanted)
        copy.lost_rows.forget(recent, unnoticed)

    async def _mark_announced_stale(self) -> None:
        announced, roles = dict(self._backlog.announced), dict(self._backlog.announced_roles)
        if rows := await self._announced_rows(announced, roles):
            await self._copy.run(mark_rows_stale, self._copy.file, rows)
            await self._copy.recount()
        if announced or roles:
            self._backlog.finish(announced, roles, ())
            self._backlog.compare_all()

    async def _apply_ledger(self) -> None:
        """Erase what was destroyed, withdrawn or discarded since the last step."""
        copy, applied, decisions = self._copy, self._applied_decisions, self._node.rights.decisions
        if applied != decisions:
            new = decisions.withdrawals.items() - (applied.withdrawals.items() if applied is not None else ())
            versions = find_records(dict(new), DestroyedVersion)
            destroyed = {RowId(tables.CONFIGS.name, (each.application, each.name)) for each in versions}
            if destroyed or copy.counts.lost:
                await copy.run(erase_rows, copy.file, destroyed, decisions)
                await copy.recount()
        self._applied_decisions = decisions

    async def _read_rows(
        self, rows: Collection[RowId], announced: Collection[RowId] = (), recent: Mapping[RowId, RowState] = MappingProxyType({})
    ) -> None:
        copy, keyring = self._copy, self._node.keyring
        for table, remaining in group_by_table(rows):
            remaining.sort()
            while remaining:
                decisions = self._node.rights.decisions
                before = await copy.run(load_batch, copy.file, table, _with_bases(remaining[:ROWS_PER_PAGE]))
                known = {row: with_recent(each, recent.get(row)) for row, each in before.items()}
                read = await self._executor(self._source.read_rows, table, known)
                after = {row: update_entry(row, known[row], each, decisions) for row, each in read.items()}
                applied = await copy.run(apply_rows, copy.file, table, before, after)
                remaining[:ROWS_PER_PAGE] = [row for row in remaining[:ROWS_PER_PAGE] if row not in read]
                if applied.changed and announced:  # the copy's time must not be before a change that it has
                    self._stamp_due = float("-inf")
                missed = [
                    row for row in applied.changed if row not in announced and not _is_confirmed(known[row], after[row].known)
                ]
                with self._backlog.ignoring_changes():  # the caches have missed these changes too
                    self._feed.invalidate(list(filter(None, map(change_of, missed))))
                self._publish_losses(table, after, decisions)
                self._backlog.add_scopes(*(Scope(each, name) for name in applied.renewed for each in tables.LARGE_TABLES))
                if keyring is not None and applied.key_ids - {keyring.current.id}:
                    self._backlog.request_check()
                await self._read_rows(applied.wanted)
        if rows:
            await copy.recount()

    def _publish_losses(self, table: SignedTable, entries: Mapping[RowId, Entry], decisions: Decisions) -> None:
        """Another server lacks these rows if it was off, or is a plain server. So the ledger names them."""
        ranks, rights = dict[RowId, int](), dict[Loss, tuple[int, str | None]]()
        for row, entry in entries.items():
            newer = find_newer(entry.known, decisions) if entry.known.lost else None
            if newer is not None and newer.row is not None and newer.is_lost:
                ranks |= {row: newer.rank} if table is tables.CONFIGS else {}
                lost = newer.rank, newer.row.columns.get("name" if table is tables.APPLICATIONS else "application")
                rights |= dict.fromkeys(_find_lost_rights(table, newer, entry.known.mirror, decisions), lost)
        if ranks or rights:
            losses = decisions.describe_losses(ranks) | decisions.describe_lost_rights(rights)
            self._node.rights.withdraw(self._node.environment_id, losses)

    async def _compare(self, scope: Scope) -> AsyncIterator[None]:
        """Yields after each page. The two databases sort differently, so each one lists its own keys."""
        copy, after = self._copy, None
        while notes := await copy.run(copy.file.list_notes, *scope, after, ROWS_PER_PAGE):
            found = await self._executor(self._source.read_fingerprints, scope.table, [each.row for each in notes])
            differing = [each for each in notes if each.has_lost or each.is_stale or found.get(each.row) != each.fingerprint]
            await self._read_rows([each.row for each in differing])
            if len(notes) < ROWS_PER_PAGE:
                break
            after = notes[-1].row
            yield
        if self._has_all(scope.table):
            async for _unused in self._read_unknown(scope):
                yield

    async def _read_unknown(self, scope: Scope) -> AsyncIterator[None]:
        """This includes deleted rows that exist again."""
        copy, after = self._copy, None
        while rows := await self._executor(self._source.list_keys, *scope, after, ROWS_PER_PAGE):
            notes = await copy.run(copy.file.read_notes, rows)
            await self._read_rows([row for row in rows if row not in notes or notes[row].fingerprint is None])
            if len(rows) < ROWS_PER_PAGE:
                break
            after = rows[-1]
            yield

    async def _continue_check(self) -> bool:
        if self._check is None and self._backlog.needs_check and self._node.keyring is not None:
            self._backlog.begin_check()
            self._check = self._check_all()
        if self._check is not None and await _is_finished(self._check):
            self._check = None
        return self._check is not None

    async def _check_all(self) -> AsyncIterator[None]:
        """Drop the rows that were changed outside ssod, and re-encrypt the others, so that a prune takes nothing from the copy."""
        copy, damaged, key_id = self._copy, 0, self._node.key_id if self._keyring_to_encrypt() else None
        for table in COPIED_TABLES:
            after = None
            if unknown := await copy.run(copy.file.delete_rows_without_note, table):
                damaged += unknown
                self._backlog.add_scopes(Scope(table))
            while notes := await copy.run(copy.file.list_notes, table, "", after, ROWS_PER_PAGE):
                rows, signer = [each.row for each in notes], RowSigner(self._node.rights)
                checked = await copy.run(check_rows, copy.file, table, rows, signer, self._keyring_to_encrypt(), self._random)
                after, damaged = rows[checked.rows - 1], damaged + checked.damaged
                if checked.dropped:
                    self._backlog.add_scopes(Scope(table))
                if checked.rows == len(rows) < ROWS_PER_PAGE:
                    break
                yield
        await copy.recount()
        self._backlog.end_check(key_id)
        if damaged:
            self._warn(f"{damaged} rows of the local copy {copy.file.path} were changed outside ssod, and are read again")

    async def _write_header_if_due(self) -> None:
        copy, node = self._copy, self._node
        if copy.header is None or copy.current_at is None or node.clock.monotonic() < self._stamp_due:
            return
        header, environment = copy.header, node.view.last_known
        if environment is not None:
            header = replace(header, canaries={key.hex(): canary for key, canary in environment.canaries.items()})
        await copy.write_header(header, self._keyring_to_encrypt(), self._random)
        self._stamp_due = node.clock.monotonic() + min(STAMP_INTERVAL, copy.max_age / 10)
        if copy.header is not None and copy.header.stamp is not None:
            await copy.run(lambda: shred_copies(copy.file.path.parent, except_for=copy.file.path))

    async def flush(self) -> None:
        """Call this before ssod stops."""
        self._stamp_due = float("-inf")
        with suppress(TimeoutError):
            async with asyncio.timeout(FLUSH_TIMEOUT):
                await self.step()
