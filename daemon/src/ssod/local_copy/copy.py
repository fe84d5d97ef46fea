"""A server's local copy, as the event loop uses it: says whether it may be used, and lets readers use it without the database."""

import sqlite3
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import TypeVar

from msgspec.structs import replace
from sqlalchemy.exc import DBAPIError

from ssod.common.executor import BlockingExecutor
from ssod.common.ports import NotInCopy
from ssod.core.copy_notes import Note, erase_destroyed_rows
from ssod.core.crypto.envelope import CiphertextPlace
from ssod.core.crypto.keyring import Keyring, RandomBytesSource
from ssod.core.durations import format_timestamp
from ssod.core.ha.cache_expiry import MAX_CLOCK_SETBACK_SECONDS
from ssod.core.ha.hints import HINT_START_STANDBY
from ssod.core.ha.state import Instant
from ssod.core.rights import RowId, Verdict
from ssod.core.row_states import RowState
from ssod.db.records import ServerRecord
from ssod.db.servers import server_from_row
from ssod.db.signing import tables
from ssod.db.signing.signer import RowSigner
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import Columns, SignedTable
from ssod.errors import NoKeyring, Rejected
from ssod.local_copy.backlog import Backlog
from ssod.local_copy.conversion import convert_earlier_file, is_disk_error
from ssod.local_copy.file import COPY_FILE_NAME, COPY_FORMAT, CopyFile, Header, shred_copies
from ssod.local_copy.known_rows import CopiedRows
from ssod.node.state import Node
from ssod.system import audit_barrier

T = TypeVar("T")

_LACKS_LAST_CHANGE = "its local copy lacks the last change"


class CopyFailed(Exception):
    """The file cannot be used at the moment. The copy has reported why."""


class _CopySigner(RowSigner):
    """It checks rows like those of the SSO database, but a bad one says nothing about that database. The generation is that of the
    copy, because a later repair may have changed rows that it has not read.
    """

    def __init__(self, state: RightsState, generation: int, on_bad_row: Callable[[], None]) -> None:
        super().__init__(state)
        self.decisions = self.decisions._replace(generation=generation)
        self._on_bad_row = on_bad_row

    def report(self, table: SignedTable, row: Columns, verdict: Verdict) -> Verdict:
        if verdict.cause in {"unsigned", "altered"}:
            self._on_bad_row()
        return verdict


def _list_served(notes: Mapping[RowId, Note]) -> dict[RowId, RowState]:
    return {row: each.state for row, each in notes.items() if each.state and each.state.row and not each.is_stale}


class LocalCopy:
    """Implements `CopyReader`. Every server has the file, but it keeps values only if `is_kept`. `max_age` is in seconds, and
    `thread` must have one thread.
    """

    def __init__(
        self, node: Node, directory: Path, max_age: float, thread: BlockingExecutor, warn: Callable[[str], None], *, is_remote: bool
    ) -> None:
        """Unless the database `is_remote`, it is on the same disk, and a second copy of its values would not help."""
        self.max_age = max_age
        self.file = CopyFile(directory / COPY_FILE_NAME)
        self.backlog = Backlog()
        self.header: Header | None = None
        self.config_count = 0
        # When the copy was last known to be current.
        self.current_at: Instant | None = None
        self.disk_problem: str | None = None
        self.damage: str | None = None
        # Whether the notes have changed since the header was written.
        self.has_new_notes = False
        self._is_destroyed = False
        self.is_kept = is_remote and max_age > 0
        self._node = node
        self._thread = thread
        self._warn = warn
        self._must_replace_file = False
        self.known_rows = CopiedRows(self.file, self.backlog, lambda: self.header is not None)
        node.rights.use_known_rows(self.known_rows)

    @property
    def is_removed(self) -> bool:
        return self._node.health.server_removed_message is not None

    def keeps_all(self, table: SignedTable) -> bool:
        """Otherwise, it keeps the records of this table, and the rows that it was told to follow."""
        return table.values is None or (self.is_kept and self._node.settings.may_become_master)

    @property
    def has_more_than_needed(self) -> bool:
        """A former standby keeps all values until a comparison has shown that the database has them."""
        is_former_standby = self.header is not None and self.header.has_all_configs and not self._node.settings.may_become_master
        is_busy = self._node.rights.has_lost_changes or self.backlog.scopes or self.backlog.announced
        return is_former_standby and self.backlog.is_compared and not is_busy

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

    async def save(self, notes: Mapping[RowId, Note], renewed: Iterable[str] = ()) -> None:
        if notes:
            self._node.rights.numbers.see(dict(sorted(each.state.number for each in notes.values() if each.state is not None)))
            await self.run(self.file.save, notes, renewed)
            self.has_new_notes = True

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
        self.header, self.current_at, self.config_count, self.damage = None, None, 0, reason

    async def open(self) -> None:
        """Call this at the start, after the ledger is read."""
        with suppress(CopyFailed):
            if not await self._open_existing() and self.damage is None and self.file.path.exists():
                self._give_up("it belongs to another server, or this server has lost its ledger")
            if not self.is_kept and (self.header is None or self.header.has_values):
                self.header, self._must_replace_file = None, True
                await self.run(self.file.destroy)
                await self.run(shred_copies, self.file.path.parent)

    async def _open_existing(self) -> bool:
        """The file may have rows that exist nowhere else, so it is made anew only if it is damaged or foreign."""
        ledger, server = self._node.ledger, self._node.state.server
        if not self.file.path.exists() and self.is_kept:
            await self.run(convert_earlier_file, self.file.path, ledger, server)
        header = await self.run(self.file.read_header)
        if header is None or (header.format, header.environment, header.server) != (COPY_FORMAT, ledger.environment, server):
            return False
        if self.is_kept and not header.has_values:
            header = replace(header, has_values=True, stamp=None)
            await self.run(self.file.write_header, header)
        for counts in (header.counts, await self.run(self.file.read_highest_numbers)):
            self._node.rights.numbers.see(counts)
        self.header, self.config_count = header, await self.run(self.file.count_configs)
        return True

    async def create(self) -> bool:
        """Returns whether the file is new."""
        node = self._node
        if not self._must_replace_file and await self._open_existing():  # the ledger may be back by now
            return False
        header = Header(
            format=COPY_FORMAT,
            environment=node.ledger.environment,
            server=node.state.server,
            has_all_configs=self.keeps_all(tables.CONFIGS),
            has_values=self.is_kept,
        )
        await self.run(self.file.create, header)
        self.header, self._must_replace_file = header, False
        return True

    async def destroy_if_removed(self) -> None:
        if not self.is_removed:
            self._is_destroyed = False
        elif not self._is_destroyed or self.header is not None:
            self.header, self.current_at, self.config_count = None, None, 0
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
        if self.has_new_notes:
            self.config_count, self.has_new_notes = await self.run(self.file.count_configs), False
        if self.header is not None:
            self.header, self.disk_problem = header, None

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

    def follow(self, rows: Sequence[RowId]) -> None:
        if self.is_kept:
            self.backlog.add_wanted(rows)

    def find_problem(self) -> NotInCopy | None:
        node, problem = self._node, self.problem()
        if problem is None:
            return None
        return NotInCopy(problem if self.is_kept else None, HINT_START_STANDBY if node.health.could_borrow_keyring else None)

    def _new_signer(self) -> RowSigner:
        return _CopySigner(self._node.rights, self.header.repairs if self.header is not None else 0, self.backlog.request_check)

    async def read(
        self, rows: Sequence[RowId], function: Callable[[RowSigner, dict[RowId, RowState]], T], identity: int | None = None
    ) -> tuple[T, datetime]:
        def read() -> T:
            signer = self._new_signer()
            notes = {row: erase_destroyed_rows(row, self.file.load([row])[row], signer.decisions) for row in rows}
            if any(not each.is_followed and row.table != tables.UNIT_GRANTS.name for row, each in notes.items()):
                raise LookupError  # the caller could get the account of another mapping
            served, deleted = _list_served(notes), {row for row, each in notes.items() if each.state and each.state.is_deletion}
            if any(each.is_stale or (each.state and row not in served and row not in deleted) for row, each in notes.items()):
                raise NotInCopy(_LACKS_LAST_CHANGE)
            if identity is not None and any(each.identity != identity for each in served.values()):
                raise LookupError  # it is of another application with this name
            if deleted and not served:
                raise NotInCopy(
                    "its local copy says that this was deleted", "if it must exist, write it again when the database is back"
                )
            return function(signer, served)

        return await self._read(rows, read)

    async def read_rights(self, function: Callable[[RowSigner, dict[RowId, RowState]], T]) -> T:
        def read() -> T:
            wanted = (tables.SSO_SWITCH, tables.ROLE_MEMBERS, tables.APPLICATIONS)
            return function(
                self._new_signer(), {row: each for one in wanted for row, each in _list_served(self.file.load_table(one)).items()}
            )

        return (await self._read((), read))[0]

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

    async def read_servers(self) -> tuple[ServerRecord, ...]:
        """This works even if the copy has expired, because a server needs them to get its keyring. Raises CopyFailed."""

        def read() -> tuple[ServerRecord, ...]:
            signer, states = self._new_signer(), _list_served(self.file.load_table(tables.SERVERS))
            return tuple(server_from_row(signer, each.row.columns) for _unused, each in sorted(states.items()) if each.row)

        return await self.run(read)
