"""Answers about the master, and the servers that could take over from it."""

from __future__ import annotations

from typing import Literal

from ssod.core.ha.state import Mastership
from ssod.schemas.base import Answer, Time
from ssod.schemas.servers import Noticed

ManagedBy = Literal["operator", "cluster"]
Promotion = Literal["manual", "automatic"]


class Master(Answer, frozen=True, kw_only=True):
    this_server: str
    master: str | None = None
    epoch: int
    mastership: Mastership
    managed_by: ManagedBy = "operator"
    promotion: Promotion = "manual"
    may_become_master: bool
    sentence: str


class Fitness(Answer, frozen=True, kw_only=True):
    mastership: Mastership
    mandate: bool
    score: int
    reason: str


# The result of an activation. After a dry run, `master` and `epoch` are the present ones.
class Activated(Answer, frozen=True, kw_only=True):
    changed: bool
    master: str | None = None
    epoch: int
    servers: list[Noticed] = []


class Deactivated(Answer, frozen=True, kw_only=True):
    changed: bool
    epoch: int
    recorded: bool = True


class Pause(Answer, frozen=True, kw_only=True):
    reason: str = ""
    by: str
    since: Time
    until: Time | None = None


class Candidate(Answer, frozen=True, kw_only=True):
    name: str
    fit: bool
    after: float | None = None
    reasons: list[str] = []


class Candidates(Answer, frozen=True, kw_only=True):
    master: str | None = None
    epoch: int
    prevented: list[str] = []
    candidates: list[Candidate]


class Resumed(Answer, frozen=True, kw_only=True):
    ended: list[Pause]
