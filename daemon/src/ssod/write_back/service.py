"""Lets the servers hand in what the database has lost, and then carries out a person's decision about it."""

import asyncio
from collections.abc import AsyncIterator, Collection
from contextlib import suppress

from ssod.access.authorizer import Permit
from ssod.common.ports import PeerFailed
from ssod.core.crypto.keyring import Keyring
from ssod.core.ha.state import Mastership
from ssod.core.lost_rows import LossStatus, behind_error
from ssod.core.rights import RowId
from ssod.core.write_back import NewerRowsChoice
from ssod.db.signing.tables import RECORDED_TABLES, SignedTable
from ssod.errors import DatabaseRolledBack, DatabaseUnavailable
from ssod.local_copy.follower import COMPARISON_WAIT_SECONDS, CopyFollower
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.local_copy import NewerRows
from ssod.write_back.batch import Report, describe_row
from ssod.write_back.repository import WriteBackRepository

# The time limit for one answer (seconds).
COMPARISON_TIMEOUT = COMPARISON_WAIT_SECONDS + 5.0
# This many servers compare their copies with the database at a time.
MAX_SERVERS_AT_ONCE = 20
# The master checks this many batches at a time for changes that the database has again.
BATCHES_PER_CHECK = 4


class WriteBackService(ServiceBase):
    def __init__(self, context: ServiceContext, follower: CopyFollower, repository: WriteBackRepository) -> None:
        super().__init__(context)
        self._peers = context.ha.peers
        self._follower = follower
        self._repository = repository
        self._returned: AsyncIterator[tuple[SignedTable, list[RowId]]] | None = None

    async def _list_batches(self, *statuses: LossStatus) -> AsyncIterator[tuple[SignedTable, list[RowId]]]:
        for table in RECORDED_TABLES:
            after = None
            while rows := await self._executor(self._repository.list_rows, table, statuses, after):
                yield table, rows
                after = rows[-1]

    async def compare_copies(self) -> list[str]:
        """Returns the servers that could not compare their copies."""
        slots = asyncio.Semaphore(MAX_SERVERS_AT_ONCE)

        async def compare(name: str) -> bool:
            async with slots:
                is_complete = None
                with suppress(PeerFailed, KeyError):
                    while is_complete is None:
                        is_complete = await self._compare_copy(name)
                return bool(is_complete)

        names = sorted(self._node.view.enrolled)
        return [
            name for name, is_complete in zip(names, await asyncio.gather(*map(compare, names)), strict=True) if not is_complete
        ]

    async def _compare_copy(self, name: str) -> bool | None:
        if name == self._node.state.server:
            return await self._follower.compare_everything(COMPARISON_WAIT_SECONDS)
        return (await self._peers.compare_copy(self._node.view.enrolled[name], COMPARISON_TIMEOUT)).is_complete

    async def decide(self, permit: Permit, choice: NewerRowsChoice, *, dry_run: bool) -> tuple[NewerRows, bool]:
        """Also returns whether there was anything to do. Unless it is a dry run, this server must be able to encrypt."""
        total, has_changed = Report(), False
        async for table, rows in self._list_batches("open") if choice == "keep" else self._list_batches("open", "kept"):
            if dry_run:
                report = await self._executor(self._repository.decide, table, rows, choice, None, total)
            else:
                self._audit(permit, f"{choice} row", list(map(str, rows)))
                report = await self._executor(self._repository.decide, table, rows, choice, self._author(permit), total)
            total.add(report)
            has_changed |= len(report.lists.get("skipped", ())) < len(rows) or bool(self._node.rights.holds)
        destroyed = await self._executor(self._repository.destroy_again, None)
        if destroyed and not dry_run:
            self._audit(permit, "destroy version again", [f"{each.kind} {each}" for each in destroyed])
            destroyed = await self._executor(self._repository.destroy_again, self._author(permit), destroyed)
        total.lists["destroyed"] = [
            f"version {number} of {describe_row(RowId(entry.kind, entry.key))}"
            for entry, numbers in destroyed.items()
            for number in numbers
        ]
        return total.describe(), has_changed or bool(destroyed)

    def _audit(self, permit: Permit, action: str, subjects: Collection[str]) -> None:
        key_id = self._node.keyring_for_encryption().current.id.hex()
        for each in subjects:
            permit.audit(action, each, key_id)

    async def close_returned(self) -> None:
        """Call this regularly. The master ends a hold by itself if the database has all its changes again."""
        node = self._node
        if not node.rights.holds or node.mastership is not Mastership.ACTIVE or not node.health.can_encrypt:
            self._returned = None
            return
        batches, self._returned = self._returned or self._list_batches("open"), None
        with suppress(DatabaseUnavailable, DatabaseRolledBack):  # the next call begins again
            for _unused in range(BATCHES_PER_CHECK):
                if (batch := await anext(batches, None)) is None:
                    return
                await self._executor(self._repository.close_returned, *batch)
            self._returned = batches

    async def renew(self, keyring: Keyring) -> None:
        """Call this before a prune, so that no lost row needs a retired secret. Raises DatabaseRolledBack."""
        await self.compare_copies()  # after the prune, no server could hand in a row that has that secret
        if self._node.rights.numbers.is_behind:
            raise behind_error()
        async for table, rows in self._list_batches("open", "kept", "missing"):
            await self._executor(self._repository.renew, table, rows, keyring)
