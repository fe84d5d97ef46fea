"""Decides whether a reader takes a server's answer, or asks the next server. All readers follow this rule.

A server sends a `rank` with each configuration. It rises with each change, and when somebody decides to go back after a restore.

plugins/plugin_utils/_lookups/rank.py is a link to this file. So it must import only the standard library.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

# A rank that is further ahead than this (seconds) comes from a wrong clock. It would make the reader refuse every later value.
MAX_RANK_AHEAD = 86_400
# After an answer without the database, ask the other servers for this long in total (seconds).
SEARCH_SECONDS = 2.0
# Do not repeat a search that has failed for this long (seconds).
SEARCH_PAUSE_SECONDS = 5.0
OUTDATED_NEXT_STEP = (
    "start the other servers. After a restore, decide on the master: `ssoctl database repair --newer-rows restore`."
    " If its --dry-run does not list this value, as after a recovery, only this reader has it: store it again"
)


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


class Verdict(NamedTuple):
    """How far a reader can trust one server's answer. `position` is None unless the answer has a configuration."""

    status: int
    position: Position | None
    is_provisional: bool
    is_outdated: bool

    @property
    def is_final(self) -> bool:
        """Whether no other server can have a better answer."""
        return not (self.is_provisional or self.is_outdated)

    @property
    def worth(self) -> tuple[object, ...]:
        """Of the answers that are not final, the best one is the newest value."""
        position = self.position or Position(0)
        return not self.is_outdated, self.status < 400, position.rank or (0, 0), position.version


def judge_answer(
    status: int, body: bytes, seen: Position | None, *, may_be_config: bool, is_provisional: bool, earlier: Iterable[Verdict]
) -> Verdict:
    """Judge whether an answer is provisional, or older than what the reader has `seen`.

    `is_provisional`: it has the header Holdfast-Provisional. `earlier` are the answers of other servers to the same request.
    """
    position, is_cached = seen if status == 304 else None, False
    with suppress(ValueError, LookupError, TypeError, AttributeError, RecursionError):  # the caller reports this
        document = json.loads(body)
        is_cached = document.get("cached_at") is not None
        # With a rank and no header, the server has its database, and a newer value that the database has lost.
        is_provisional |= is_cached and document.get("rank") is None
        # Another server may have the value that the database has lost.
        is_provisional |= status == 409 and document["type"].endswith(":row-not-trusted")
        if status == 200 and may_be_config and "properties" in document:
            position = Position.of(document)
    is_doubtful = is_cached or any(each.status == 409 for each in earlier)
    return Verdict(status, position, is_provisional, position is not None and is_older(position, seen, is_cached=is_doubtful))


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
