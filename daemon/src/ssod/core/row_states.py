"""Describes one change of a signed row, as a server remembers it and as the database records it (docs/internals/adr/0025).

All times are microseconds since 1970.
"""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Any, Literal, NamedTuple

from ssod.core.history import UNKNOWN_AUTHOR, Author

# What a change has done to its row. "partial": it has kept some of the earlier values.
Effect = Literal["whole", "partial", "disabled", "deleted"]
# For each writer, the number of its last transaction.
Counts = Mapping[str, int]

# A record is not signed. Its stamp counts only up to here, so that a later signature still fits into 64 bits.
MAX_STAMP = 1 << 62

_EPOCH = datetime.fromtimestamp(0, UTC)


class ChangeNumber(NamedTuple):
    """The transaction that has made a change. It is empty for a change of release 0.5.0 or earlier."""

    writer: str = ""
    commit: int = 0

    def is_in(self, counts: Counts) -> bool:
        return self.commit <= counts.get(self.writer, 0)


class SignedRow(NamedTuple):
    columns: dict[str, Any]
    values: dict[str, bytes]


class RowState(NamedTuple):
    """A row after one change. `row` is None if the change was a deletion, or if only its record is known.

    `stamp` is the time of the signature. `application` is "" for a role member and for the SSO switch. `identity` is `created_at`
    of that application, if it is known.
    """

    stamp: int
    effect: Effect
    application: str = ""
    number: ChangeNumber = ChangeNumber()
    version: int = 0
    value_count: int = 0
    author: Author = UNKNOWN_AUTHOR
    identity: int | None = None
    row: SignedRow | None = None

    @property
    def is_deletion(self) -> bool:
        return self.effect == "deleted"

    @property
    def takes_away(self) -> bool:
        return self.effect in {"disabled", "deleted"}

    @property
    def order(self) -> tuple[int, bool]:
        """Sorts the states of one row from the oldest to the newest."""
        return self.stamp, not self.is_deletion

    @property
    def updated_at(self) -> int:
        """When the row was written, by the clock of its writer. 0 without a row, and in a table without this column."""
        moment = self.row.columns.get("updated_at") if self.row is not None else None
        return (moment - _EPOCH) // timedelta(microseconds=1) if moment else 0

    @property
    def fields(self) -> frozenset[str]:
        return frozenset(self.row.values if self.row is not None else ())

    def is_older_than(self, other: "RowState") -> bool:
        """A signature stays valid if values vanish from its row. Such a row counts as older than the complete one."""
        if (self.order, self.version) == (other.order, other.version):
            return self.value_count < other.value_count
        return self.order < other.order


def lacks_changes(counts: Counts, seen: Counts) -> bool:
    """Whether a database with these `counts` has gone back behind what a server has `seen`."""
    return any(counts.get(writer, 0) < commit for writer, commit in seen.items())
