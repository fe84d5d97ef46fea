"""Decides whether an answer is older than one that a reader has already got. All readers follow this rule.

A server sends a `rank` with each configuration. It rises with each change, and when somebody decides to go back after a restore.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any, NamedTuple

# A rank that is further ahead than this (seconds) comes from a wrong clock. It would make the reader refuse every later value.
MAX_RANK_AHEAD = 86_400


class Position(NamedTuple):
    """The place of an answer in the history of a configuration, for comparing it with other answers.

    `rank` has two times, in microseconds since 1970. The second one names the value. It is None before release 0.4.0.
    """

    version: int
    rank: tuple[int, int] | None = None

    @classmethod
    def of(cls, document: Mapping[str, Any]) -> Position:
        """Read the position from a server's answer. Raises KeyError, TypeError, ValueError."""
        rank = document.get("rank")
        return cls(int(document["version"]), None if rank is None else (int(rank[0]), int(rank[1])))


def is_older(answer: Position, seen: Position | None, *, is_cached: bool) -> bool:
    """Whether `answer` is older than what the reader has `seen`, so that the reader must refuse it.

    Without a rank, only the database may lower a version, because somebody may have restored it.
    """
    if seen is None:
        return False
    if answer.rank is None or seen.rank is None or seen.rank[0] > (time.time() + MAX_RANK_AHEAD) * 1_000_000:
        return is_cached and answer.version < seen.version
    return answer.rank < seen.rank and answer.rank[1] != seen.rank[1]


def advance(seen: Position | None, answer: Position) -> Position:
    """What a reader remembers after it has accepted the answer."""
    if seen is not None and seen.rank is not None and answer.rank is not None and seen.rank[1] == answer.rank[1]:
        return answer._replace(rank=max(seen.rank, answer.rank))
    return answer
