"""Answers from the ledger what people have taken away, and when they have last decided about a restore."""

from collections.abc import Iterable
from functools import lru_cache
from typing import NamedTuple

from ssod.core import withdrawal_keys as keys
from ssod.core.rights import NEVER_WITHDRAWN, RowId, Withdrawals, row_right, source_right
from ssod.core.row_states import RowState


@lru_cache(maxsize=1024)  # each read of a value asks for it
def _removal_key(application: str, field: str) -> str:
    return keys.to_key(keys.RemovedField(application, field))


class Decisions(NamedTuple):
    """`generation` is the time of the last `keep` or `discard`. Only these two let a reader go back to an older value."""

    generation: int
    withdrawals: Withdrawals

    @property
    def last_repair(self) -> int:
        return self.withdrawals.get(keys.to_key(keys.LastRepair()), NEVER_WITHDRAWN).at

    def has_withdrawn(self, right: str | keys.LedgerNote, time: int) -> bool:
        withdrawal = self.withdrawals.get(right if isinstance(right, str) else keys.to_key(right), NEVER_WITHDRAWN)
        return withdrawal.is_active and withdrawal.at >= time

    def has_destroyed(self, row: RowId, state: RowState, since: int = 0) -> bool:
        """Whether somebody has destroyed this version of a configuration or mapping, at the time `since` or later."""
        if row.table not in {"config", "mapping"} or state.row is None:
            return False
        version = keys.DestroyedVersion(row.key[0], row.key[1], state.identity or 0, state.updated_at, len(state.fields))
        whole = keys.DestroyedVersion(row.key[0], row.key[1], state.identity or 0)
        return self.has_withdrawn(version, since) or (state.stamp > 0 and self.has_withdrawn(whole, state.stamp))

    def has_voided(self, row: RowId, state: RowState) -> bool:
        """Whether somebody has withdrawn this grant or role member since it was signed."""
        if row.table not in {"role_member", "unit_credential"} or state.is_deletion:
            return False
        rights = [row_right(row)]
        if row.table == "unit_credential" and state.row is not None:
            rights.append(source_right(row_right(row), state.row.columns))
        return any(self.has_withdrawn(right, state.stamp) for right in rights)

    def find_removal(self, application: str, field: str) -> int:
        """When somebody has last removed a field with this name. 0 if nobody has, or if a rollback has undone that."""
        removal = self.withdrawals.get(_removal_key(application, field), NEVER_WITHDRAWN)
        return removal.at if removal.is_active else 0

    def find_removed_fields(self, application: str, fields: Iterable[str], stamp: int) -> set[str]:
        """The fields of a row that somebody has removed since it was written. A later field with the same name is another one."""
        return {each for each in fields if 0 < stamp <= self.find_removal(application, each)}
