"""Tells apart the applications that have had the same name. They share one history, but each has its own periods in it."""

from collections.abc import Sequence
from typing import NamedTuple

from ssod.core.history import ChangeRecord

END_OF_TIME = 2**63 - 1
# The records of definitions with these actions never expire, because the periods depend on them.
BEGINNING_ACTIONS = ("create", "rollback", "undelete")


class Periods(NamedTuple):
    """Each span has its first and its last time, in microseconds since 1970."""

    spans: tuple[tuple[int, int], ...] = ((0, END_OF_TIME),)

    def include(self, time: int) -> bool:
        return any(first <= time <= last for first, last in self.spans)

    def since(self, time: int) -> "Periods":
        return Periods(tuple((max(first, time), last) for first, last in self.spans if last >= time))


ALL_TIMES = Periods()


def find_periods(beginnings: Sequence[ChangeRecord], time: int = END_OF_TIME) -> Periods:
    """The periods of the application that had the name at this time, or had it last before.

    `beginnings` are the records that have created a definition or brought one back, oldest first. An application is identified by
    the version with which it was created, or by 0 if that is not recorded.
    """
    # The time and the version from which each owner had the name.
    takeovers = [(0, 0, 0)]
    for each in beginnings:
        restored = each.restored
        owner = (
            each.version if restored is None else next(who for _unused, version, who in reversed(takeovers) if version <= restored)
        )
        if owner != takeovers[-1][2]:
            takeovers.append((each.at, each.version, owner))
    wanted = next(who for at, _unused, who in reversed(takeovers) if at <= time)
    ends = [*(at - 1 for at, _unused, _unused in takeovers[1:]), END_OF_TIME]
    return Periods(tuple((at, end) for (at, _unused, who), end in zip(takeovers, ends, strict=True) if who == wanted))


def select_own_versions(records: Sequence[ChangeRecord], periods: Periods) -> set[int]:
    """The versions of an entry that were current in these periods, as far as its `records` show that."""
    changes = [each for each in records if each.replaced is not None]
    written = {each.version for each in changes if each.action != "delete"}
    own = [each for each in changes if periods.include(each.at)]
    return {each.version for each in own if each.action != "delete"} | {
        each.replaced for each in own if each.replaced and each.replaced not in written
    }
