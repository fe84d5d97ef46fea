"""Decides whether a member may be promoted. It does no I/O.

A majority of the members reserves the number of a new timeline before it begins. So a later promotion always has a higher number, also if
no standby has followed the earlier one. One member of each majority has every acknowledged write: the one with the latest timeline, and
the most WAL on it.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from .errors import Refusal, TooFew


@dataclass(frozen=True)
class State:
    """What a running PostgreSQL says about itself. `end` and `replayed` are positions on `timeline`."""

    timeline: int
    end: int
    replayed: int
    highest_timeline: int  # the highest number that it has reserved, or has a history file for
    is_settled: bool = True  # False while it may have WAL on its disk that `timeline` and `end` do not show
    awaits_timeline: bool = False  # it has the history file of a timeline that it has not reached
    is_primary: bool = False
    streams: bool = False
    has_reservation: bool = False


@dataclass(frozen=True)
class Plan:
    """The candidate catches up with `source`, if there is one. Then `needed` of the `voters` must reserve `timeline`."""

    timeline: int
    source: str | None
    voters: tuple[str, ...]
    needed: int


def majority(size: int) -> int:
    return size // 2 + 1


def plan_promotion(candidate: str, answers: Mapping[str, State], needed: int) -> Plan:
    """Plan the promotion of `candidate`, in which `needed` members must take part. Raises Refusal."""
    if primaries := [name for name, state in answers.items() if state.is_primary]:
        raise Refusal(f"{primaries[0]} is the primary")
    voters = {name: state for name, state in answers.items() if state.is_settled}
    if candidate not in voters:
        raise TooFew("PostgreSQL has not yet replayed the WAL that is here")
    if len(voters) < needed:
        raise TooFew(f"an election needs {needed} members, and has only {', '.join(sorted(voters))}: the others may have acknowledged writes")
    best = max(voters, key=lambda name: (voters[name].timeline, voters[name].end, name == candidate))
    if voters[best].timeline > voters[candidate].timeline:
        raise Refusal(f"{best} has the data of a later promotion")
    if best != candidate and voters[candidate].awaits_timeline:  # it would replay past the point where that timeline begins
        raise Refusal(f"{best} has more WAL, which this member cannot take")
    timeline = max(state.highest_timeline for state in voters.values()) + 1
    return Plan(timeline, None if best == candidate else best, tuple(voters), needed)


def has_caught_up(mine: State, source: State) -> bool:
    """Received WAL counts only if it could be replayed as far as on the source."""
    return mine.timeline == source.timeline and mine.end >= source.end and mine.replayed >= source.replayed
