"""After a restore, collects from the servers' copies what the database may have lost, and has it written back. A copy only says
where to look: the master checks every row.
"""

import asyncio
import itertools
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence

from ssod.access.authorizer import Permit
from ssod.common.ports import PeerFailed
from ssod.core.history import Author, Origin
from ssod.core.newest import Record, RowState
from ssod.core.pending import PENDING_SUFFIX
from ssod.core.rights import RowId
from ssod.db.signing import tables
from ssod.db.signing.tables import SignedTable
from ssod.errors import MSGSPEC_DECODE_ERRORS, DatabaseUnavailable
from ssod.local_copy.evidence import HISTORY_TABLES
from ssod.local_copy.offers import CopyOffers
from ssod.local_copy.rows import COMPARED_TABLES, decode_row
from ssod.local_copy.write_back_repository import Outcome, WriteBackRepository
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.local_copy import CopiedKey, CopiedKeys, CopiedState, NewerRows

# The time limit for one answer (seconds).
COPY_REQUEST_TIMEOUT = 5.0
ROWS_PER_WRITE = 50
# Ask this many servers at a time, because each page is compared with the database.
MAX_SERVERS_AT_ONCE = 20

_FAILURES = (PeerFailed, DatabaseUnavailable, KeyError, ValueError, *MSGSPEC_DECODE_ERRORS)

# For each row, what the servers say whose copies differ from the database.
_Claims = defaultdict[RowId, dict[str, CopiedKey]]


def _batches(table: SignedTable, rows: Sequence[RowId]) -> Iterator[list[RowId]]:
    """NAME and NAME.next stay together."""

    def unit(row: RowId) -> tuple[str, ...]:
        return (*row.key[:-1], row.key[-1].removesuffix(PENDING_SUFFIX))

    batch: list[RowId] = []
    for _unused, group in itertools.groupby(sorted(rows, key=lambda row: (unit(row), row)), unit):
        batch += group
        if len(batch) >= ROWS_PER_WRITE or table is tables.APPLICATIONS:
            yield batch
            batch = []
    yield from [batch] if batch else []


def _decode_state(table: SignedTable, state: CopiedState, authors: Mapping[int, Author]) -> RowState:
    row = None if state.row is None else decode_row(table, state.row)
    return RowState(
        state.stamp, state.rank, state.identity, Record(state.version, state.at), row, state.is_lost, authors.get(state.at)
    )


class WriteBackService(ServiceBase):
    def __init__(self, context: ServiceContext, offers: CopyOffers, repository: WriteBackRepository) -> None:
        super().__init__(context)
        self._peers = context.ha.peers
        self._offers = offers
        self._repository = repository
        self._comparing = asyncio.Lock()

    async def run(self, permit: Permit, *, dry_run: bool) -> tuple[NewerRows, int]:
        """With `dry_run`, only list what would be written. Otherwise, this server must be able to encrypt. Also returns the
        highest rank of a lost row.
        """
        total, silent = Outcome(), list[str]()
        began_at = await self._executor(self._repository.read_last_change)
        for table in COMPARED_TABLES:
            claims: _Claims = defaultdict(dict)
            servers = [name for name in sorted(self._node.view.enrolled) if name not in silent]
            for start in range(0, len(servers), MAX_SERVERS_AT_ONCE):
                some = servers[start : start + MAX_SERVERS_AT_ONCE]
                answered = await asyncio.gather(*(self._collect(name, table, claims, total.outdated) for name in some))
                if table is not tables.MAPPINGS:  # nobody writes them back
                    silent += [name for name, has_answered in zip(some, answered, strict=True) if not has_answered]
            for batch in _batches(table, list(claims) if table is not tables.MAPPINGS else []):
                offered = await self._fetch_states(table, {row: claims[row] for row in batch}, silent)
                outcome = await self._executor(self._repository.write, table, offered, None, total.returning)
                if outcome.written and not dry_run:
                    self._audit(permit, "restore row", outcome.written)
                    audited = {row: offered[row] for row in outcome.written}
                    done = await self._executor(self._repository.write, table, audited, self._author(permit), {})
                    outcome = outcome.corrected_by(done)
                total.add(outcome)
        destroyed = await self._executor(self._repository.destroy_again, None)
        if destroyed and not dry_run:
            self._audit(permit, "destroy version again", list(destroyed))
            destroyed = await self._executor(self._repository.destroy_again, self._author(permit), list(destroyed))
        written = await self._executor(self._repository.list_written, total.last_lost_at, began_at) if total.last_lost_at else []
        return total.describe(destroyed, silent, written), total.highest_rank

    def _audit(self, permit: Permit, action: str, rows: Sequence[RowId]) -> None:
        key_id = self._node.keyring_for_encryption().current.id.hex()
        for row in rows:
            permit.audit(action, str(row), key_id)

    async def _list_keys(self, server: str, table: SignedTable, after: list[str] | None) -> CopiedKeys:
        if server == self._node.state.server:
            return await self._offers.list_keys(table.name, after)
        return await self._peers.list_copied_keys(self._node.view.enrolled[server], table.name, after, COPY_REQUEST_TIMEOUT)

    async def _collect(self, server: str, table: SignedTable, claims: _Claims, outdated: dict[RowId, int]) -> bool:
        """Add the rows in which this server's copy differs from the database. `outdated` gets those of which it knows a later
        change, with its time. Returns whether the server has answered.
        """
        after = None
        while True:
            try:
                page = await self._list_keys(server, table, after)
            except _FAILURES:
                return False
            listed = {RowId(table.name, tuple(each.key)): each for each in page.keys if len(each.key) == len(table.key_columns)}
            async with self._comparing:
                stamps, stored = await self._executor(self._repository.read_stamps, table, listed) if listed else ({}, ())
            counts = Counter(tuple(each.key) for each in page.keys)
            for row, each in listed.items():
                stamp, has_lost = max(each.signed_at, each.deleted_at), counts[row.key] > 1
                if has_lost or stamp != stamps[row]:
                    claims[row][server] = each
                is_later = stamp > stamps[row] and (each.signed_at > 0 or row in stored)
                if table in HISTORY_TABLES and (is_later or (has_lost and table is tables.MAPPINGS)):
                    outdated[row] = max(outdated.get(row, 0), stamp * is_later)
            if (after := page.last) is None:
                return True

    async def _fetch_states(
        self, table: SignedTable, claims: dict[RowId, dict[str, CopiedKey]], silent: list[str]
    ) -> dict[RowId, list[RowState]]:
        """Adds the servers that fail to `silent`."""
        states: dict[RowId, list[RowState]] = {row: [] for row in claims}
        for server in sorted({name for each in claims.values() for name in each}.difference(silent)):
            keys = {row: each[server] for row, each in claims.items() if server in each}
            try:
                while keys:
                    if not (first := await self._fetch_first(server, table, keys)):
                        raise PeerFailed(f"{server} has answered for no row")
                    for row, found in first.items():
                        states[row] += [each for each in found if each not in states[row]]
                        del keys[row]
            except _FAILURES:
                silent.append(server)
        return states

    async def _fetch_first(self, server: str, table: SignedTable, keys: dict[RowId, CopiedKey]) -> dict[RowId, list[RowState]]:
        wanted = [list(row.key) for row in keys]
        if server == self._node.state.server:
            answer = await self._offers.read_states(table.name, wanted)
            authors = (await self._offers.read_authors(table.name, wanted)).authors
        else:
            request = self._node.view.enrolled[server], table.name, wanted, COPY_REQUEST_TIMEOUT
            answer = await self._peers.read_copied_states(*request)
            authors = (await self._peers.read_copied_authors(*request)).authors
        by_time = {each.at: Author(each.caller, each.server, Origin(each.first_version, each.made_at)) for each in authors}
        return {row: [_decode_state(table, one, by_time) for one in each] for row, each in zip(keys, answer.states, strict=False)}
