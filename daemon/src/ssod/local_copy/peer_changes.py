"""Lets a server without the database get the newest changes from the copy of a standby, so that it serves nothing outdated."""

import time
from contextlib import suppress

import msgspec

from ssod.common.ports import PeerFailed
from ssod.core.rights import RowId
from ssod.core.row_states import Counts, RowState
from ssod.db.change_records import RecordPlace, list_first_places
from ssod.db.lost_changes import describe_change
from ssod.db.records import ServerRecord
from ssod.db.signing.tables import SIGNED_TABLES
from ssod.db.signing.whole_rows import fit_row, keep_valid_row
from ssod.errors import MSGSPEC_DECODE_ERRORS, DatabaseUnavailable, MalformedRequest
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.local_copy.follower import CopyFollower
from ssod.local_copy.updater import ROWS_PER_PAGE
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas.local_copy import CopiedChanges

# The time limit for one answer (seconds).
CHANGES_TIMEOUT = 5.0
SLOW_DATABASE_SECONDS = 1.5

_encode, _decode = msgspec.msgpack.encode, msgspec.msgpack.Decoder(list[tuple[RowId, RowState]]).decode


class PeerChanges(ServiceBase):
    def __init__(self, context: ServiceContext, copy: LocalCopy, follower: CopyFollower) -> None:
        super().__init__(context)
        self._copy = copy
        self._follower = follower
        self._feed = context.feed
        self._has_open_transaction = context.database.has_open_transaction
        self._peers = context.ha.peers
        self._new_signer = context.database.new_signer
        # The changes up to these counts have come from other servers. The copy's own counts wait for the database.
        self._fetched: dict[str, int] = {}

    async def list_changes(self, counts: Counts, last: bytes | None) -> CopiedChanges:
        """The next changes above `counts`, with their encrypted and signed rows. `last` is that of the page before.

        Raises DatabaseUnavailable and MalformedRequest.
        """
        copy, seen = self._copy, self._node.rights.numbers.seen
        after = _parse_place(last) if last is not None else None
        complete = copy.header.counts if copy.header is not None else {}
        starts = list_first_places(counts, seen) if copy.header is not None else []
        try:
            for start in (each for each in starts if after is None or (each.writer, seen[each.writer]) >= after[:2]):
                if places := await copy.run(copy.file.list_after, max(start, after or start), ROWS_PER_PAGE):
                    notes = await copy.run(copy.file.load, [each.row for each in places])
                    states = [
                        (row, each.state._replace(row=None) if each.is_stale else each.state)
                        for row, each in notes.items()
                        if each.state
                    ]
                    return CopiedChanges(states=_encode(states), last=_encode(places[len(notes) - 1]), counts=complete)
        except CopyFailed:
            raise DatabaseUnavailable("its local copy cannot be read") from None
        return CopiedChanges(states=_encode([]), last=None, counts=complete)

    @property
    def may_miss_changes(self) -> bool:
        """A frozen database counts as lost only after several seconds. Until then, a request to it hangs."""
        is_slow = self._has_open_transaction(time.monotonic() - SLOW_DATABASE_SECONDS)
        return self._copy.is_database_lost or not self._feed.is_connected or is_slow

    async def fetch(self, server: ServerRecord) -> None:
        copy, after, complete = self._copy, None, None
        if copy.header is None or self._node.keyring is None:
            return
        counts = _merge(copy.header.counts, self._fetched)
        with suppress(PeerFailed, CopyFailed, KeyError, *MSGSPEC_DECODE_ERRORS):  # the next call tries again
            while complete is None or after is not None:
                answer = await self._peers.list_copied_changes(server, counts, after, CHANGES_TIMEOUT)
                if states := {row: self._check(row, state) for row, state in _decode(answer.states)}:
                    await self._add(states)
                after, complete = answer.last, answer.counts if complete is None else complete
            self._fetched = _merge(self._fetched, complete)

    async def _add(self, states: dict[RowId, RowState]) -> None:
        """The follower may hold its lock while it waits for a frozen database. So first stop serving the older rows."""
        backlog, updater = self._copy.backlog, self._follower.updater
        notes = await updater.load_records(states)
        newer = [row for row, each in notes.items() if each.with_newer(states[row]) is not each and SIGNED_TABLES[row.table].values]
        self._feed.invalidate([describe_change(row, "") for row in newer])
        announced = {row: backlog.announced[row] for row in newer if row in backlog.announced}
        async with self._follower.lock:
            await updater.add_states(states, are_own=False)
            backlog.finish(announced)

    def _check(self, row: RowId, state: RowState) -> RowState:
        state = state._replace(row=state.row and fit_row(SIGNED_TABLES[row.table], *state.row))
        return keep_valid_row(self._new_signer(), row, state)


def _parse_place(encoded: bytes) -> RecordPlace:
    try:
        return msgspec.msgpack.decode(encoded, type=RecordPlace)
    except MSGSPEC_DECODE_ERRORS:
        raise MalformedRequest("`after` is not the `last` of an answer") from None


def _merge(one: Counts, other: Counts) -> dict[str, int]:
    return {writer: max(one.get(writer, 0), other.get(writer, 0)) for writer in {*one, *other}}
