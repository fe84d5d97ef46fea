"""Decides what a member does with its copy of the database before it follows the primary. It does no I/O."""

import enum
from dataclasses import dataclass

from .errors import Refusal
from .timelines import Lineage


class Repair(enum.Enum):
    NOTHING = "nothing"
    REWIND = "rewind"
    CLONE = "clone"
    SET_ASIDE = "set aside, and clone"


@dataclass(frozen=True)
class Copy:
    """The data directory of this member. Its files depend on the WAL of `lineage` up to `end`."""

    mark: str  # the cluster's id, or empty. PostgreSQL's own identifier may be equal on hosts that were made from one image
    lineage: Lineage
    end: int
    was_primary: bool = False  # then its files may be newer than `end`
    is_clean: bool = True  # there is no WAL after `end` that it could still replay
    is_consistent: bool = True  # False for a new or rewound copy that has not replayed enough WAL yet
    is_fresh: bool = False  # it has only what initdb has made
    is_broken: bool = False  # it is missing, or a repair was interrupted


@dataclass(frozen=True)
class Primary:
    """The member that accepts writes now."""

    name: str
    mark: str
    lineage: Lineage
    position: int
    oldest: int  # where its oldest WAL begins
    size: int  # the bytes that a copy of it takes
    has_enough_standbys: bool  # it can acknowledge writes without this member


def require_usable_alone(copy: Copy) -> None:
    """Without a primary, a copy starts as it is, and takes part in the election. Raises Refusal if it cannot."""
    if copy.is_broken:
        raise Refusal("this member has no complete copy, and no primary is there to make one from")
    if not copy.mark:
        raise Refusal("this data directory is no copy of the cluster's, and no primary is there to make one from")


def choose_repair(copy: Copy, primary: Primary, free_bytes: int) -> Repair:
    """Raises Refusal if the copy may have writes that the primary lacks, or if the disk has no room for a new copy."""
    repair = _find_damage(copy, primary)
    has_room = free_bytes >= primary.size
    # An interrupted rewind leaves no usable copy. So while the next election may need this member, keep its copy until a new one is complete.
    if repair is Repair.REWIND and has_room and not primary.has_enough_standbys:
        return Repair.CLONE
    if repair in (Repair.CLONE, Repair.SET_ASIDE) and not has_room:
        raise Refusal(
            f"a new copy takes {primary.size >> 20} MiB beside the old one, and {free_bytes >> 20} MiB are free. Make room, or empty the data"
            f" directory yourself: the primary {primary.name} has the good copy"
        )
    return repair


def _find_damage(copy: Copy, primary: Primary) -> Repair:
    if copy.is_broken or (copy.mark != primary.mark and copy.is_fresh):
        return Repair.CLONE
    _require_no_unique_writes(copy, primary)
    is_current = copy.lineage.timeline == primary.lineage.timeline
    if not primary.lineage.descends_from(copy.lineage) or (is_current and copy.was_primary):
        return Repair.SET_ASIDE
    if not copy.is_consistent and not is_current:
        return Repair.CLONE  # the WAL that it needs may be lost with the primary that it was made from
    if copy.was_primary or not primary.lineage.contains(copy.lineage, copy.end):
        # What only this copy has was never acknowledged. pg_rewind first ends a crash recovery, which writes WAL. On a standby, that WAL would
        # differ from what others have at the same position.
        return Repair.REWIND if copy.was_primary or copy.is_clean else Repair.CLONE
    return Repair.CLONE if copy.is_clean and copy.end < primary.oldest else Repair.NOTHING


def _require_no_unique_writes(copy: Copy, primary: Primary) -> None:
    """No election leads to these cases. A person does, for example by promoting a member by hand."""
    if copy.mark != primary.mark:
        raise Refusal(f"this data directory, with databases in it, is no copy of what the primary {primary.name} has. Move it away if nobody needs it")
    if copy.lineage.timeline > primary.lineage.timeline:
        raise Refusal(
            f"this copy is on timeline {copy.lineage.timeline}, the primary {primary.name} on the older {primary.lineage.timeline}:"
            " this copy may hold writes that the primary lacks. Compare them before you give one up"
        )
    if copy.lineage == primary.lineage and not copy.was_primary and copy.end > primary.position:
        raise Refusal(f"this copy is ahead of the primary {primary.name} on the same timeline {copy.lineage.timeline}")
