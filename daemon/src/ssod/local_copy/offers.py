"""Answers the master, which asks after a restore what this server's copy has. Rows stay encrypted and signed."""

from collections.abc import Sequence

from ssod.core.newest import RowState
from ssod.core.rights import RowId
from ssod.db.signing.state import RightsState
from ssod.db.signing.tables import SignedTable
from ssod.errors import DatabaseUnavailable, InvalidValue
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.local_copy.evidence import HISTORY_TABLES
from ssod.local_copy.file import Note
from ssod.local_copy.rows import COMPARED_TABLES, RESTORED_TABLES, encode_row
from ssod.local_copy.updates import load_batch, with_recent
from ssod.schemas.local_copy import CopiedAuthor, CopiedAuthors, CopiedKey, CopiedKeys, CopiedState, CopiedStates

KEYS_PER_PAGE = 2000


def _find_table(name: str, keys: Sequence[Sequence[str]], allowed: Sequence[SignedTable] = RESTORED_TABLES) -> SignedTable:
    for table in allowed:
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

    def __init__(self, copy: LocalCopy, rights: RightsState) -> None:
        self._copy = copy
        self._rights = rights

    async def list_keys(self, name: str, after: Sequence[str] | None) -> CopiedKeys:
        """Also lists the rows that this server has only seen, so that the master can name those that nobody can write back."""
        copy, table, notes = self._copy, _find_table(name, [after] if after else [], COMPARED_TABLES), list[Note]()
        if copy.header is None and copy.disk_problem is not None:
            raise DatabaseUnavailable("its local copy cannot be read")
        recent, _unused = copy.lost_rows.list_news()
        try:
            if copy.header is not None:
                notes = await copy.run(copy.file.list_notes, table, "", RowId(name, tuple(after)) if after else None, KEYS_PER_PAGE)
        except CopyFailed:
            raise DatabaseUnavailable("its local copy cannot be read") from None
        times = {each.row.key: (each.signed_at, each.deleted_at) for each in notes}
        for key, seen in self._rights.list_seen(name).items() if table in HISTORY_TABLES else ():
            if key > tuple(after or ()) and seen.signed_at > max(times.get(key, (0, 0))):
                times[key] = (seen.signed_at, 0) if seen.content else (0, seen.signed_at)
        page, twice = sorted(times)[:KEYS_PER_PAGE], {each.row.key for each in notes if each.has_lost or each.row in recent}
        keys = [
            CopiedKey(key=list(key), signed_at=times[key][0], deleted_at=times[key][1])
            for key in page
            for _unused in range(2 if key in twice else any(times[key]))
        ]
        return CopiedKeys(keys=keys, last=list(page[-1]) if len(page) == KEYS_PER_PAGE else None)

    async def read_states(self, name: str, keys: Sequence[Sequence[str]]) -> CopiedStates:
        states = [list(map(_encode_state, each)) for each in await self._load(name, keys)]
        return CopiedStates(states=states, has_rows_to_re_encrypt=self._copy.has_rows_to_re_encrypt)

    async def read_authors(self, name: str, keys: Sequence[Sequence[str]]) -> CopiedAuthors:
        authors = {state.record.at: state.author for each in await self._load(name, keys) for state in each if state.author}
        return CopiedAuthors(
            authors=[
                CopiedAuthor(at=at, caller=caller, server=server, first_version=origin.version, made_at=origin.at)
                for at, (caller, server, origin) in authors.items()
                if origin is not None
            ]
        )

    async def _load(self, name: str, keys: Sequence[Sequence[str]]) -> list[list[RowState]]:
        """Answers for the first keys, and for all unless their rows are large."""
        copy, table = self._copy, _find_table(name, keys)
        rows, (recent, _unused) = [RowId(name, tuple(key)) for key in keys], copy.lost_rows.list_news()
        try:
            entries = dict.fromkeys(rows) if copy.header is None or not rows else await copy.run(load_batch, copy.file, table, rows)
        except CopyFailed:
            raise DatabaseUnavailable("its local copy cannot be read") from None
        return [sorted(with_recent(each, recent.get(row)).states, key=lambda each: each.order) for row, each in entries.items()]
