"""After a restore, finds the configurations and rights in the servers' copies that are newer than the database, and writes them
back. A copy only says where to look: the master checks every row.
"""

import asyncio
from collections import defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from ssod.access.authorizer import Permit
from ssod.common.ports import PeerFailed, PeerTooOld
from ssod.core.rights import RowId
from ssod.db.signing import tables
from ssod.db.signing.tables import SignedTable
from ssod.errors import MSGSPEC_DECODE_ERRORS, DatabaseUnavailable
from ssod.local_copy.offers import CopyOffers
from ssod.local_copy.rows import RESTORED_TABLES, SignedRow, decode_row
from ssod.local_copy.write_back_repository import CopiedRow, WriteBackRepository
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.local_copy import CopiedKeys, NewerRows

# The time limit for one answer (seconds).
COPY_REQUEST_TIMEOUT = 5.0
ROWS_PER_WRITE = 100
# Ask this many servers at a time, because each page is compared with the database.
MAX_SERVERS_AT_ONCE = 20

_NOUNS = {"role_member": "role member", "application": "application", "config": "configuration", "unit_credential": "grant"}


class _Claim(NamedTuple):
    """What a server says: it has a row from this time, or it has seen the row's deletion."""

    at: int
    is_deletion: bool
    server: str


def _describe(row: RowId) -> str:
    return f"{_NOUNS[row.table]} {'/'.join(row.key)}"


class WriteBackService(ServiceBase):
    def __init__(self, context: ServiceContext, offers: CopyOffers, repository: WriteBackRepository) -> None:
        super().__init__(context)
        self._peers = context.ha.peers
        self._offers = offers
        self._repository = repository
        self._comparing = asyncio.Lock()

    async def run(self, permit: Permit, *, dry_run: bool) -> NewerRows:
        """With `dry_run`, only list what would be written. Otherwise, this server must be able to encrypt."""
        result = NewerRows()
        for table in RESTORED_TABLES:
            claims: defaultdict[RowId, list[_Claim]] = defaultdict(list)
            present: set[RowId] = set()
            servers = [name for name in sorted(self._node.view.enrolled) if name not in result.silent_servers]
            for start in range(0, len(servers), MAX_SERVERS_AT_ONCE):
                some = servers[start : start + MAX_SERVERS_AT_ONCE]
                answered = await asyncio.gather(*(self._collect(name, table, claims, present) for name in some))
                result.silent_servers.extend(name for name, has_answered in zip(some, answered, strict=True) if not has_answered)
            await self._write_table(permit, table, claims, present, result, dry_run=dry_run)
        return result

    async def _list_keys(self, server: str, table: SignedTable, after: list[str] | None) -> CopiedKeys:
        if server == self._node.state.server:
            return await self._offers.list_keys(table.name, after)
        return await self._peers.list_copied_keys(self._node.view.enrolled[server], table.name, after, COPY_REQUEST_TIMEOUT)

    async def _collect(self, server: str, table: SignedTable, claims: dict[RowId, list[_Claim]], present: set[RowId]) -> bool:
        """Add this server's claims that are newer than the database, and note which of these rows the database has. Returns
        whether the server has answered.
        """
        after = None
        while True:
            try:
                page = await self._list_keys(server, table, after)
            except (PeerFailed, DatabaseUnavailable, KeyError) as error:
                return isinstance(error, PeerTooOld)  # an earlier version has no copy
            listed = {RowId(table.name, tuple(each.key)): each for each in page.keys if len(each.key) == len(table.key_columns)}
            async with self._comparing:
                stored = await self._executor(self._repository.read_stored, table, listed) if listed else {}
            for row, each in listed.items():
                if (at := max(each.signed_at, each.deleted_at)) > stored[row].changed_at:
                    claims[row].append(_Claim(at, at > each.signed_at, server))
                    present.update([row] * stored[row].exists)
            if (after := page.last) is None:
                return True

    async def _write_table(
        self,
        permit: Permit,
        table: SignedTable,
        claims: dict[RowId, list[_Claim]],
        present: set[RowId],
        result: NewerRows,
        *,
        dry_run: bool,
    ) -> None:
        """Try the newest claim of each row, and the next one if its server has no valid row."""
        remaining = {row: sorted(each) for row, each in sorted(claims.items())}
        while remaining:
            by_server = defaultdict(list)
            for row, (*_, newest) in list(remaining.items()):
                if not newest.is_deletion:
                    by_server[newest.server].append(row)
                    continue
                del remaining[row]
                # The repair removes the rights that a ledger has withdrawn.
                if row in present and table in (tables.CONFIGS, tables.APPLICATIONS):
                    result.deleted.append(_describe(row))
            for server, rows in by_server.items():
                while rows:
                    asked, valid = await self._fetch_valid(
                        server, table, {row: remaining[row][-1].at for row in rows[:ROWS_PER_WRITE]}
                    )
                    await self._write(permit, table, valid, result, dry_run=dry_run)
                    for row in rows[:asked]:
                        remaining[row].pop()
                        if row not in valid and not remaining[row]:
                            result.skipped.append(f"{_describe(row)}: no server has it with a valid signature")
                        if row in valid or not remaining[row]:
                            del remaining[row]
                    del rows[:asked]

    async def _fetch(self, server: str, table: SignedTable, rows: Sequence[RowId]) -> dict[RowId, SignedRow | None]:
        """The first of these rows. If the server fails, it has none of them."""
        keys = [list(row.key) for row in rows]
        try:
            if server == self._node.state.server:
                answer = await self._offers.read_rows(table.name, keys)
            else:
                answer = await self._peers.read_copied_rows(
                    self._node.view.enrolled[server], table.name, keys, COPY_REQUEST_TIMEOUT
                )
            found = [None if each is None else decode_row(table, each) for each in answer.rows]
            return dict(zip(rows, found, strict=False)) or dict.fromkeys(rows)
        except (PeerFailed, DatabaseUnavailable, KeyError, *MSGSPEC_DECODE_ERRORS):
            return dict.fromkeys(rows)

    async def _fetch_valid(self, server: str, table: SignedTable, claimed: dict[RowId, int]) -> tuple[int, dict[RowId, CopiedRow]]:
        """Also returns for how many of the rows the server has answered."""
        fetched = await self._fetch(server, table, list(claimed))
        rows = {row: each for row, each in fetched.items() if each is not None}
        verdicts = await self._executor(self._repository.judge, table, rows)
        rows = {row: each for row, each in rows.items() if (valid := verdicts[row].signature) and valid.signed_at >= claimed[row]}
        if table not in (tables.CONFIGS, tables.UNIT_GRANTS):
            return len(fetched), {row: CopiedRow(each) for row, each in rows.items()}
        owner_of = {row: RowId("application", (each.columns["application"],)) for row, each in rows.items()}
        owners = await self._fetch(server, tables.APPLICATIONS, sorted(set(owner_of.values()))) if rows else {}
        return len(fetched), {
            row: CopiedRow(each, owner.columns["created_at"]) for row, each in rows.items() if (owner := owners.get(owner_of[row]))
        }

    async def _write(
        self, permit: Permit, table: SignedTable, rows: dict[RowId, CopiedRow], result: NewerRows, *, dry_run: bool
    ) -> None:
        if not rows:
            return
        if not dry_run:
            key_id = self._node.keyring_for_encryption().current.id.hex()
            for row in rows:
                permit.audit("restore row", str(row), key_id)
        author, now = self._author(permit), self._node.utc_now()
        for row, problem in (await self._executor(self._repository.write, table, rows, author, now, dry_run=dry_run)).items():
            if problem is None:
                result.rows.append(_describe(row))
            else:
                result.skipped.append(f"{_describe(row)}: {problem}")
