"""Decides what a server's local copy does with a row that it has read from the SSO database (docs/internals/adr/0021)."""

from typing import Literal, NamedTuple

# What to do with the rows that a copy has and a restored database lacks.
NewerRowsChoice = Literal["keep", "restore", "discard"]

#   take       the database's row replaces that of the copy, even if there is none
#   delete     the row was deleted on purpose
#   set aside  the copy's row may be outdated: keep it for a restore, but do not serve it
#   keep       the database has gone back: go on serving the copy's row
#   go back    an administrator has accepted that: serve the database's row, and keep the newer one for a restore
CopyUpdate = Literal["take", "delete", "set aside", "keep", "go back"]


class RowFinding(NamedTuple):
    """What the database has. `signed_at` is None unless it has a valid row. `is_unchecked`: a secret is missing to tell."""

    signed_at: int | None = None
    is_unchecked: bool = False
    is_deleted: bool = False


def choose_copy_update(newest: int, finding: RowFinding, *, accepts_older: bool) -> CopyUpdate:
    """`newest` is the time of the newest signature that the copy has seen for this row, or 0."""
    if finding.is_unchecked:
        return "set aside"
    if finding.is_deleted:
        return "delete"
    if (finding.signed_at or 0) >= newest:
        return "take"
    return "go back" if accepts_older else "keep"
