# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Judges the answers of servers, by the rule of ssod.client (rank.py and servers.py). Both pass one table of cases."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import pathlib
import time
import typing as t

# A rank that is further ahead than this (seconds) comes from a wrong clock.
MAX_RANK_AHEAD = 86_400


class Position(t.NamedTuple):
    """The place of an answer in the history of a configuration, for comparing it with other answers.

    `rank` is empty before release 0.4.0. Its second number names the value.
    """

    rank: list[int]
    version: int


class Answer(t.NamedTuple):
    """One server's answer to a lookup, and how far it can be trusted.

    `position` is None unless the answer has a configuration. An answer is not final if another server may have a better one.
    """

    status: int
    content: bytes
    position: Position | None
    is_provisional: bool
    is_outdated: bool

    @property
    def is_final(self) -> bool:
        return not (self.is_provisional or self.is_outdated)

    @property
    def worth(self) -> tuple[bool, bool, Position]:
        return not self.is_outdated, self.status < 400, self.position or Position([], 0)


def judge_answer(status: int, content: bytes, seen: Position | None, *, is_provisional: bool, is_after_refusal: bool) -> Answer:
    """Parse a server's response, and judge whether it is provisional, or older than what the run has `seen`.

    `is_after_refusal`: another server has refused the database's row.
    """
    position, is_cached = None, False
    with contextlib.suppress(ValueError, LookupError, TypeError, AttributeError):  # the caller reports this
        document = json.loads(content)
        is_cached, rank = document.get("cached_at") is not None, [int(each) for each in document.get("rank") or ()]
        is_provisional = is_provisional or (is_cached and not rank) or str(document.get("type")).endswith(":row-not-trusted")
        position = Position(rank, int(document["version"])) if status == 200 and "properties" in document else None
    return Answer(status, content, position, is_provisional, position is not None and _is_older(position, seen, is_cached or is_after_refusal))


def _is_older(answer: Position, seen: Position | None, is_cached: bool) -> bool:
    if seen is None:
        return False
    if not answer.rank or not seen.rank or seen.rank[0] > (time.time() + MAX_RANK_AHEAD) * 1_000_000:
        return is_cached and answer.version < seen.version
    return answer.rank < seen.rank and answer.rank[-1] != seen.rank[-1]


class PositionLog:
    """What the lookups of one run of Ansible have got, with one file for each configuration. It has no value, and no hash of one."""

    def __init__(self, directory: str) -> None:
        self._directory = pathlib.Path(directory, "holdfast-positions")

    def _path(self, key: str) -> pathlib.Path:
        return self._directory / hashlib.sha256(key.encode()).hexdigest()

    def read(self, key: str) -> Position | None:
        try:
            return Position(*json.loads(self._path(key).read_bytes()))
        except OSError, ValueError:
            return None

    def advance(self, key: str, position: Position) -> None:
        seen = self.read(key)  # another worker may have got a newer value meanwhile
        is_same_value = seen is not None and bool(seen.rank) and position.rank[-1:] == seen.rank[-1:] and position.rank <= seen.rank
        if is_same_value or seen == position or _is_older(position, seen, False):
            return
        with contextlib.suppress(OSError):
            self._directory.mkdir(exist_ok=True)
            staged = self._directory / f"new-{os.getpid()}"
            staged.write_text(json.dumps(position))
            staged.replace(self._path(key))
