"""Plans what `--newer-rows restore` writes into the database. It copies rows, and makes none newer, so the result is the same
whenever the servers answer, and however often it runs.
"""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from ssod.core.history import UNKNOWN_AUTHOR, Author, HistoryLimits, Origin
from ssod.core.newest import Decisions, Known, RowState
from ssod.core.rights import RowId, row_right


class RowPlan(NamedTuple):
    """What a repair writes back for one row, and what it leaves out.

    Write the `steps` in this order, so that the last one is current. `newer` is the lost row that becomes current, and `older` are
    those that enter the history. `unfit` ones stay lost, because the history would not keep them. `deletion` is a lost one, which
    is only reported.
    """

    steps: Sequence[RowState] = ()
    newer: RowState | None = None
    older: Sequence[RowState] = ()
    unfit: Sequence[RowState] = ()
    deletion: RowState | None = None


def plan_row(known: Known, limits: HistoryLimits | None = None, fields: Collection[str] = ()) -> RowPlan:
    """Plan which lost states of one row to write back, within the limits of the history.

    `known` has what the database has, and the lost states of all servers. Without `limits`, only the newest row counts. `fields`
    are those of the application. Removing another one from a row takes a version.
    """
    if not known.lost:
        return RowPlan()
    newest, current = max(known.states, key=lambda each: each.order), known.mirror
    is_lost, exists = newest is not current, current is not None and current.row is not None
    newer = newest if is_lost and newest.row is not None else None
    deletion = newest if is_lost and newest.row is None and exists else None
    older = sorted((each for each in known.lost if each.row is not None and each is not newer), key=lambda each: each.order)
    if limits is None:
        return RowPlan([newer] if newer else [], newer, deletion=deletion)
    last = newer or (current if current is not None and exists else newest)
    # The last step needs a version, unless it is a deletion. The database's row needs one if another row replaces it.
    room = limits.versions - 1 - bool(newer and exists) if last.row is not None else limits.versions * bool(limits.days)
    if newer is not None and not newer.fields.issubset(fields):
        if limits.versions <= 1:
            return RowPlan(unfit=[*older, newer])
        room -= 1
    room = max(0, room)
    unfit, older = older[: max(0, len(older) - room)], older[max(0, len(older) - room) :]
    return RowPlan([*older, last] if older or newer else [], newer, older, unfit, deletion)


def plan_application(row: RowId, known: Known, decisions: Decisions) -> RowPlan:
    """Plan which lost definition of an application to write back.

    Several applications may have had the name. The newest one returns, unless the database has another one that is not deleted. The
    others are `unfit`.
    """
    current = known.mirror
    plans = {
        identity: plan_row(Known(current if current and current.identity == identity else None, _of(known.lost, identity)))
        for identity in {each.identity for each in known.lost}
    }
    candidates = sorted((plan.newer for plan in plans.values() if plan.newer is not None), key=lambda each: each.order)
    is_taken = current is not None and current.row is not None and not decisions.has_withdrawn(row_right(row), current.stamp)
    fitting = [each for each in candidates if current is None or not is_taken or each.identity == current.identity]
    newer = fitting[-1] if fitting else None
    deletion = None if newer or current is None else plans.get(current.identity, RowPlan()).deletion
    return RowPlan([newer] if newer else [], newer, unfit=[each for each in candidates if each is not newer], deletion=deletion)


def _of(states: Sequence[RowState], identity: int | None) -> tuple[RowState, ...]:
    return tuple(each for each in states if each.identity == identity)


def find_author(state: RowState) -> Author:
    """Return the author to record for a state that is written back.

    The copy of an earlier release has no author, and neither has a grant. These get UNKNOWN_AUTHOR.
    """
    return state.author or UNKNOWN_AUTHOR._replace(origin=Origin(state.record.version, state.stamp))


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
