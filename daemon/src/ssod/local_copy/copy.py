"""A server's local copy, as the event loop uses it: says whether it may be used, and lets the repositories read it."""

import sqlite3
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import TypeVar

from msgspec.structs import replace
from sqlalchemy.exc import DBAPIError

from ssod.common.executor import BlockingExecutor
from ssod.common.ports import NotInCopy
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.durations import format_timestamp
from ssod.core.ha.cache_expiry import MAX_CLOCK_SETBACK_SECONDS
from ssod.core.ha.hints import HINT_START_STANDBY
from ssod.core.ha.state import Instant
from ssod.core.newest import RowState, choose, erase
from ssod.core.rights import RowId, Verdict
from ssod.db.database import Database
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import SIGNED_TABLES, Columns, SignedTable
from ssod.errors import NoKeyring, Rejected
from ssod.local_copy.backlog import Backlog
from ssod.local_copy.conversion import convert_earlier_file, is_disk_error
from ssod.local_copy.file import COPY_FILE_NAME, COPY_FORMAT, CopyCounts, CopyFile, Header, shred_copies
from ssod.local_copy.lost_rows import LiveLostRows, StoredLostRows
from ssod.node.state import Node
from ssod.system import audit_barrier

T = TypeVar("T")

_LACKS_LAST_CHANGE = "its local copy lacks the last change"


class CopyFailed(Exception):
    """The file cannot be used at the moment. The copy has reported why."""


class _CopySigner(RowSigner):
    """It checks rows like those of the SSO database, but a bad one says nothing about that database. The decisions are those
    that the copy has applied, because a later repair may have written back rows that it has not read.
    """

    def __init__(self, state: RightsState, file: CopyFile, on_bad_row: Callable[[], None]) -> None:
        super().__init__(state)
        self.decisions = self.decisions._replace(generation=file.generation, settled=file.settled)
        self.lost_rows = StoredLostRows(file)
        self._on_bad_row = on_bad_row

    def report(self, table: SignedTable, row: Columns, verdict: Verdict) -> Verdict:
        if verdict.cause in {"unsigned", "altered"}:
            self._on_bad_row()
        return verdict


class _CopyDatabase(Database):
    def __init__(self, file: CopyFile, on_bad_row: Callable[[], None]) -> None:
        super().__init__(file.engine)
        self._file = file
        self._on_bad_row = on_bad_row

    def new_signer(self) -> RowSigner:
        return _CopySigner(self.rights, self._file, self._on_bad_row)


class LocalCopy:
    """Implements `CopyReader`. With a `max_age` of 0 (seconds), there is no copy. `thread` must have one thread."""

    def __init__(
        self, node: Node, directory: Path, max_age: float, thread: BlockingExecutor, warn: Callable[[str], None], *, has_file: bool
    ) -> None:
        self.max_age = max_age
        self.file = CopyFile(directory / COPY_FILE_NAME)
        self.backlog = Backlog()
        self.header: Header | None = None
        self.counts = CopyCounts()
        # When the copy was last known to be current.
        self.current_at: Instant | None = None
        self.disk_problem: str | None = None
        self.damage: str | None = None
        self._is_destroyed = False
        self.is_kept = has_file and max_age > 0
        self._node = node
        self._thread = thread
        self._warn = warn
        self._database = _CopyDatabase(self.file, self.backlog.request_check)
        self._database.use_rights(node.rights)
        self._must_replace_file = False
        self.lost_rows = LiveLostRows(self, self.backlog.request_check)
        node.rights.use_lost_rows(self.lost_rows)

    @property
    def is_removed(self) -> bool:
        return self._node.health.server_removed_message is not None

    @property
    def is_usable(self) -> bool:
        return self.header is not None and self._node.keyring is not None

    @property
    def has_newer_rows(self) -> bool:
        return self.counts.newer > 0

    @property
    def has_rows_to_re_encrypt(self) -> bool:
        may_have_newer = self.has_newer_rows or (self.is_usable and not self.backlog.is_compared_since_connect)
        return may_have_newer and (self.backlog.needs_check or self.backlog.checked_key_id != self._node.key_id)

    @property
    def may_have_lost_rows(self) -> bool:
        return self.header is not None and (self.counts.lost > 0 or not self.backlog.is_compared)

    @property
    def has_more_than_needed(self) -> bool:
        """A former standby keeps all configurations until a comparison has shown that the database has them."""
        is_former_standby = self.header is not None and self.header.has_all_configs and not self._node.settings.may_become_master
        return is_former_standby and not (self.lost_rows.is_likely or self.backlog.scopes or self.backlog.announced)

    @property
    def is_database_lost(self) -> bool:
        return self._node.state.database_error is not None

    @property
    def ends_at(self) -> datetime | None:
        return self.current_at.utc + timedelta(seconds=self.max_age) if self.current_at is not None else None

    async def run(self, function: Callable[..., T], *arguments: object) -> T:
        """Run a function that uses the file. Raises CopyFailed. If the file is damaged, the next update makes it anew."""
        await audit_barrier.wait_for_audit_lines()  # its error says nothing about the file
        try:
            result, is_changed = await self._thread(lambda: self.file.run(function, *arguments))
        except Exception as error:  # an edited file can cause any error
            cause = error.orig if isinstance(error, DBAPIError) else error
            if cause is not None and is_disk_error(cause):
                problem = f"{self.file.path} cannot be written: {getattr(cause, 'strerror', None) or cause}"
                if problem != self.disk_problem:
                    self._warn(f"the local copy gets old, because {problem}")
                self.disk_problem = problem
            else:
                self.start_anew(f"it is damaged ({cause if isinstance(cause, sqlite3.Error) else type(cause).__name__})")
            raise CopyFailed from None
        if is_changed:
            self.backlog.request_check()
        return result

    async def check_file(self) -> None:
        """Call this regularly, so that the status does not promise a start from a file that was deleted or cut off."""
        if self.header is not None and await self.run(self.file.read_header) is None:
            self._give_up("it was deleted")

    def start_anew(self, reason: str) -> None:
        """The next update replaces the file."""
        self._must_replace_file = True
        self._give_up(reason)

    def _give_up(self, reason: str) -> None:
        self._warn(f"the local copy {self.file.path} will be made anew from the database, because {reason}")
        self.header, self.current_at, self.counts, self.damage = None, None, CopyCounts(), reason

    async def open(self) -> None:
        """Call this at the start, after the ledger is read."""
        with suppress(CopyFailed):
            if not self.is_kept:
                await self.run(shred_copies, self.file.path.parent)
            elif not await self._open_existing() and self.damage is None and self.file.path.exists():
                self._give_up("it belongs to another server, or this server has lost its ledger")

    async def _open_existing(self) -> bool:
        """The file may have rows that exist nowhere else, so it is made anew only if it is damaged or foreign."""
        environment, server = self._node.ledger.environment, self._node.state.server
        if not self.file.path.exists():
            await self.run(convert_earlier_file, self.file.path, environment, server)
        header = await self.run(self.file.read_header)
        if header is None or (header.format, header.environment, header.server) != (COPY_FORMAT, environment, server):
            return False
        self.header, self.counts = header, await self.run(self.file.count)
        return True

    async def create(self) -> bool:
        """Returns whether the file is new."""
        node = self._node
        if not self._must_replace_file:
            await self._open_existing()  # the ledger may be back by now
        if self.header is None:
            header = Header(
                format=COPY_FORMAT,
                environment=node.ledger.environment,
                server=node.state.server,
                has_all_configs=node.settings.may_become_master,
                repairs=node.ledger.repairs,
                settled=node.rights.decisions.settled,
            )
            await self.run(self.file.create, header)
            self.header, self._must_replace_file = header, False
            return True
        return False

    async def destroy_if_removed(self) -> None:
        if not self.is_removed:
            self._is_destroyed = False
        elif not self._is_destroyed or self.header is not None:
            self.header, self.current_at, self.counts = None, None, CopyCounts()
            with suppress(CopyFailed):
                await self.run(self.file.destroy)
                await self.run(shred_copies, self.file.path.parent)
                self.disk_problem, self._is_destroyed = None, True

    def _stamp_place(self) -> CiphertextPlace:
        return CiphertextPlace("", "local copy", self._node.state.server, "")

    def mark_current(self, at: Instant) -> None:
        self.current_at, self.damage = at, None

    async def write_header(self, header: Header, keyring: Keyring | None, random: RandomBytesSource) -> None:
        """Also records how old the copy is. That time is encrypted, so that nobody can extend the copy's life. Without `keyring`,
        the earlier time stays.
        """
        if self.current_at is not None and keyring is not None:
            stamp = keyring.encrypt(self._stamp_place(), repr(self.current_at.utc.timestamp()).encode(), random)
            header = replace(header, stamp=stamp, age=0.0)
        if self.current_at is not None:
            header = replace(header, age=max(header.age, self._node.clock.monotonic() - self.current_at.monotonic))
        await self.run(self.file.write_header, header)
        if self.header is not None:
            self.header, self.disk_problem = header, None

    async def recount(self) -> None:
        self.counts = await self.run(self.file.count)

    def problem(self) -> str | None:
        """Why this server cannot serve from its copy, or None."""
        node = self._node
        if not self.is_kept:
            return "it keeps no local copy"
        if self.is_removed:
            return "it was removed from the environment, and its local copy is destroyed"
        if self.header is None or (self.header.stamp is None and self.current_at is None):
            reason = self.disk_problem or self.damage
            return f"its local copy must be made anew: {reason}" if reason else "its local copy is not complete yet"
        if self.current_at is None and (problem := self._read_stamp(self.header)):
            return problem
        assert self.current_at is not None  # noqa: S101  for the type checker
        if node.clock.monotonic() - self.current_at.monotonic >= self.max_age:
            return f"its local copy ended at {format_timestamp(self.ends_at)} (offline.max_age)"
        return None

    def _read_stamp(self, header: Header) -> str | None:
        """After a start, only the clock tells the age. So a wrong clock must not fix it: it may be right again soon."""
        keyring, now = self._node.keyring, self._node.clock.now()
        if keyring is None:
            return "it has no keyring to check its local copy"
        try:
            at = float(keyring.without_secrets(self._node.pruned_key_ids).decrypt(self._stamp_place(), header.stamp or b""))
        except Rejected:
            return "its local copy was changed outside ssod, or its master secret is pruned or missing"
        age, since = now.utc.timestamp() - at, datetime.fromtimestamp(at, UTC)
        if age < header.age - MAX_CLOCK_SETBACK_SECONDS:
            return "its clock has gone back, so the age of its local copy is unknown: set the clock"
        if max(age, header.age) >= self.max_age:
            return f"its local copy ended at {format_timestamp(since + timedelta(seconds=self.max_age))} (offline.max_age)"
        self.current_at = Instant(now.monotonic - max(age, header.age), since)
        return None

    @property
    def last_discard(self) -> int:
        return self._node.rights.decisions.discarded_before if self.is_usable else 0

    def follow(self, rows: Sequence[RowId]) -> None:
        if self.is_kept:
            self.backlog.add_wanted(rows)

    def find_problem(self) -> NotInCopy | None:
        node, problem = self._node, self.problem()
        if problem is None:
            return None
        return NotInCopy(problem if self.is_kept else None, HINT_START_STANDBY if node.health.could_borrow_keyring else None)

    async def read_state(
        self, row: RowId, identity: int | None, function: Callable[[RowSigner, RowState], T]
    ) -> tuple[T, datetime]:
        def read() -> T:
            entry = self.file.load(SIGNED_TABLES[row.table], [row])[row]
            if entry.is_stale:
                raise NotInCopy(_LACKS_LAST_CHANGE)
            signer = self._database.new_signer()
            known = erase(row, entry.known, signer.decisions)
            if (served := choose(known, signer.decisions, identity)) is None:
                raise LookupError
            if served.row is None:
                raise NotInCopy(
                    "its local copy says that this was deleted", "if it must exist, write it again when the database is back"
                )
            return function(signer, served)

        return await self._read([row], read)

    async def read(
        self, rows: Sequence[RowId], function: Callable[[Database], T], identity: int | None = None
    ) -> tuple[T, datetime]:
        def read() -> T:
            notes = self.file.read_notes(rows)
            if any(each.is_stale for each in notes.values()):
                raise NotInCopy(_LACKS_LAST_CHANGE)
            if identity is not None and any(each.has_row and each.identity != identity for each in notes.values()):
                raise LookupError  # it is of another application with this name
            if any(row.table == "mapping" and (row not in notes or notes[row].has_lost) for row in rows):
                raise LookupError  # the caller could get the account of another mapping
            return function(self._database)

        return await self._read(rows, read)

    async def _read(self, rows: Sequence[RowId], read: Callable[[], T]) -> tuple[T, datetime]:
        if (problem := self.find_problem()) is not None:
            raise problem
        if self.current_at is None or self.backlog.blocks(rows, can_write=self.disk_problem is None):
            raise NotInCopy(_LACKS_LAST_CHANGE)
        as_of = self.current_at.utc
        try:
            return await self._thread(read), as_of
        except (NoKeyring, NotInCopy):
            raise
        except Exception:  # even "not found" says nothing about the database, and an edited file can cause any error
            is_partial = not self._node.settings.may_become_master and any(row.table == "config" for row in rows)
            next_step = "ask a standby, which has all configurations, or bring the database back" if is_partial else None
            raise NotInCopy("its local copy does not have this", next_step) from None

    async def read_unchecked(self, function: Callable[[Database], T]) -> T:
        """For the list of servers, which a server needs to get its keyring. Raises CopyFailed."""
        return await self.run(function, self._database)
