"""Answers the master, which asks after a restore what this server's copy has. Rows stay encrypted and signed."""

from collections.abc import Sequence

from ssod.core.newest import RowState
from ssod.core.rights import RowId
from ssod.db.signing.tables import SignedTable
from ssod.errors import DatabaseUnavailable, InvalidValue
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.local_copy.rows import RESTORED_TABLES, encode_row
from ssod.local_copy.updates import load_batch, with_recent
from ssod.schemas.local_copy import CopiedKey, CopiedKeys, CopiedRows, CopiedState, CopiedStates

KEYS_PER_PAGE = 2000


def _find_table(name: str, keys: Sequence[Sequence[str]]) -> SignedTable:
    for table in RESTORED_TABLES:
        if table.name == name and all(len(key) == len(table.key_columns) for key in keys):
            return table
    raise InvalidValue(f"a repair restores no table {name!r} with such keys")


def _encode_state(state: RowState) -> CopiedState:
    return CopiedState(
        stamp=state.stamp,
        rank=state.rank,
        identity=state.identity,
        version=state.record.version,
        at=state.record.at,
        row=None if state.row is None else encode_row(state.row),
        is_lost=state.is_lost,
    )


class CopyOffers:
    """Its methods raise DatabaseUnavailable. An expired copy answers too, because the master checks every row."""

    def __init__(self, copy: LocalCopy) -> None:
        self._copy = copy

    async def list_keys(self, name: str, after: Sequence[str] | None) -> CopiedKeys:
        copy, table = self._copy, _find_table(name, [after] if after else [])
        if copy.header is None:
            if copy.disk_problem is not None:
                raise DatabaseUnavailable("its local copy cannot be read")
            return CopiedKeys(keys=[], last=None)
        recent, _unused = copy.lost_rows.list_news()
        try:
            notes = await copy.run(copy.file.list_notes, table, "", RowId(name, tuple(after)) if after else None, KEYS_PER_PAGE)
        except CopyFailed:
            raise DatabaseUnavailable("its local copy cannot be read") from None
        keys = [
            CopiedKey(key=list(each.row.key), signed_at=each.signed_at, deleted_at=each.deleted_at)
            for each in notes
            for _unused in range(2 if each.has_lost or each.row in recent else bool(each.signed_at or each.deleted_at))
        ]
        return CopiedKeys(keys=keys, last=list(notes[-1].row.key) if len(notes) == KEYS_PER_PAGE else None)

    async def read_rows(self, name: str, keys: Sequence[Sequence[str]]) -> CopiedRows:
        return CopiedRows(rows=[each[-1].row if each else None for each in (await self.read_states(name, keys)).states])

    async def read_states(self, name: str, keys: Sequence[Sequence[str]]) -> CopiedStates:
        """Answers for the first keys, and for all unless their rows are large."""
        copy, table = self._copy, _find_table(name, keys)
        rows, (recent, _unused) = [RowId(name, tuple(key)) for key in keys], copy.lost_rows.list_news()
        try:
            entries = dict.fromkeys(rows) if copy.header is None or not rows else await copy.run(load_batch, copy.file, table, rows)
        except CopyFailed:
            raise DatabaseUnavailable("its local copy cannot be read") from None
        ordered = [sorted(with_recent(each, recent.get(row)).states, key=lambda each: each.order) for row, each in entries.items()]
        states = [list(map(_encode_state, each)) for each in ordered]
        return CopiedStates(states=states, has_rows_to_re_encrypt=copy.has_rows_to_re_encrypt)
