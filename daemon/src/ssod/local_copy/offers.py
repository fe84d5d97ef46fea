"""Answers the master, which asks after a restore what this server's copy has. Rows stay encrypted and signed."""

from collections.abc import Sequence

from ssod.core.rights import RowId
from ssod.db.entries import take_batch
from ssod.db.signing.tables import SignedTable
from ssod.errors import DatabaseUnavailable, InvalidValue
from ssod.local_copy.copy import CopyFailed, LocalCopy
from ssod.local_copy.rows import RESTORED_TABLES, encode_row
from ssod.schemas.local_copy import CopiedKey, CopiedKeys, CopiedRows

KEYS_PER_PAGE = 2000


def _find_table(name: str, keys: Sequence[Sequence[str]]) -> SignedTable:
    for table in RESTORED_TABLES:
        if table.name == name and all(len(key) == len(table.key_columns) for key in keys):
            return table
    raise InvalidValue(f"a repair restores no table {name!r} with such keys")


class CopyOffers:
    """Its methods raise DatabaseUnavailable. An expired copy answers too, because the master checks every row."""

    def __init__(self, copy: LocalCopy) -> None:
        self._copy = copy

    async def list_keys(self, name: str, after: Sequence[str] | None) -> CopiedKeys:
        copy, table = self._copy, _find_table(name, [after] if after else [])
        if copy.header is None:
            return CopiedKeys(keys=[], last=None)
        try:
            notes = await copy.run(copy.file.list_notes, table, "", RowId(name, tuple(after)) if after else None, KEYS_PER_PAGE)
        except CopyFailed:
            raise DatabaseUnavailable("its local copy cannot be read") from None
        keys = [
            CopiedKey(key=list(each.row.key), signed_at=each.signed_at, deleted_at=each.deleted_at)
            for each in notes
            if each.signed_at or each.deleted_at
        ]
        return CopiedKeys(keys=keys, last=list(notes[-1].row.key) if len(notes) == KEYS_PER_PAGE else None)

    async def read_rows(self, name: str, keys: Sequence[Sequence[str]]) -> CopiedRows:
        """Answers for the first keys, and for all unless their rows are large."""
        copy, table = self._copy, _find_table(name, keys)

        def read() -> list[bytes | None]:
            rows = take_batch(copy.file.measure(table, [RowId(name, tuple(key)) for key in keys]))
            entries = copy.file.load(table, rows)
            newest = {row: each.kept if each.kept_at > each.newest else each.row or each.kept for row, each in entries.items()}
            return [encode_row(found) if (found := newest.get(row)) is not None else None for row in rows]

        try:
            return CopiedRows(rows=[None] * len(keys) if copy.header is None else await copy.run(read))
        except CopyFailed:
            raise DatabaseUnavailable("its local copy cannot be read") from None
