"""Plans what a repair does with one row whose changes the database has lost (docs/internals/adr/0025).

Afterwards, the database's row has a stamp that is not below any lost one. So every server accepts it, whenever it returns.
"""

from collections.abc import Sequence
from typing import Literal, NamedTuple

from ssod.core.history import Author, Origin
from ssod.core.lost_rows import Found, Loss, LossStatus, is_forked
from ssod.core.pending import PENDING_SUFFIX
from ssod.core.rights import RowId
from ssod.core.row_states import RowState

# What to do with the rows that a restored database lacks.
NewerRowsChoice = Literal["keep", "restore", "discard"]


class RowPlan(NamedTuple):
    """`current` is the row that counts afterwards: the database's, a lost one, or None. `older` are the lost rows that only enter
    the history, oldest first.

    `verdict` says what has happened to the newest lost change:
      restored  its row is current again
      replaced  the database has a later change, which stays
      undone    it was a deletion, and the entry exists
      missing   no server has its row
      given up  a person has chosen the database's row
    """

    verdict: Literal["restored", "replaced", "undone", "missing", "given up"]
    current: RowState | None
    older: Sequence[RowState] = ()
    disables: bool = False


def plan_row(row: RowId, found: Found, losses: Sequence[Loss], choice: NewerRowsChoice) -> RowPlan:
    """`losses` are the open and kept ones, oldest first."""
    stored = found.stored if found.stored is not None and found.stored.row is not None else None
    newest, is_mapping = losses[-1], row.table == "mapping"
    disables = is_mapping and any(each.status == "open" and each.state.takes_away for each in losses)
    if choice != "restore":
        # The lost change may have taken the older account away.
        return RowPlan("given up", stored, disables=disables or (is_mapping and find_account(newest.state) != find_account(stored)))
    newer = [each.state for each in losses if each.state.row is not None and each.outranks(found.stored)]
    if not newest.outranks(found.stored):
        plan = RowPlan("replaced", stored, disables=disables or (is_mapping and is_forked(found, losses)))
    elif newest.state.is_deletion and (stored is None or (row.table == "config" and row.key[1].endswith(PENDING_SUFFIX))):
        plan = RowPlan("restored", None)
    elif newest.state.row is None:
        plan = RowPlan("undone" if newest.state.is_deletion else "missing", newer[-1] if newer else stored, disables=is_mapping)
    else:  # if it was kept, nobody expects that it gives a right. If its user has disabled it, that user may enable it again
        is_disabled = any(each.state.takes_away for each in losses[:-1]) or newest.status == "kept"
        plan = RowPlan("restored", newest.state, disables=is_mapping and is_disabled)
    return plan._replace(older=[each.state for each in losses if each.state.row is not None and each.state is not plan.current])


def find_account(state: RowState | None) -> str:
    """The external account of a mapping, or "" without its row."""
    return str(state.row.columns["external_id"]) if state is not None and state.row is not None else ""


def decide_status(loss: Loss, choice: NewerRowsChoice) -> LossStatus:
    """What a repair makes of a loss of an application, a configuration or a mapping."""
    if (
        choice == "discard"
        or loss.state.is_deletion
        or loss.is_disable_request
        or (choice == "restore" and loss.state.row is not None)
    ):
        return "closed"
    return "kept" if choice == "keep" else "missing"


def find_author(state: RowState) -> Author:
    """The author to record for a row that is written back."""
    return state.author._replace(origin=Origin(state.version, state.stamp))


def choose_version(own: int, highest: int, room: int) -> int:
    """The number of a row that comes back. It keeps its `own` if that is free, and skips no more numbers than the history has
    `room` for. The history's limit counts numbers, so a larger gap would push versions out. One skipped number still shows
    that versions are lost.
    """
    return own if highest < own <= highest + 1 + room else highest + 1 + (own > highest and room > 0)


def adjust_base(base: int, version: int, *, is_staged_later: bool) -> int:
    """Return the version that a pending value is based on, now that its configuration has the number `version`.

    If the configuration has changed after the value was staged, the two must differ, so that nobody activates the value by
    accident.
    """
    return version if is_staged_later else min(base, version - 1)
