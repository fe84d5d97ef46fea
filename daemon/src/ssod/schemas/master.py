"""Answers about the master, and the servers that could take over from it."""

from typing import Literal

from ssod.core.ha.state import Mastership
from ssod.schemas.base import ApiAnswer, Time
from ssod.schemas.servers import Noticed

MastershipManagedBy = Literal["operator", "cluster"]
PromotionMode = Literal["manual", "automatic"]


class Master(ApiAnswer, frozen=True, kw_only=True):
    this_server: str
    master: str | None = None
    epoch: int
    mastership: Mastership
    managed_by: MastershipManagedBy = "operator"
    promotion: PromotionMode = "manual"
    may_become_master: bool
    sentence: str


class Fitness(ApiAnswer, frozen=True, kw_only=True):
    mastership: Mastership
    mandate: bool
    score: int
    reason: str


# The result of an activation. After a dry run, `master` and `epoch` are the present ones.
class Activated(ApiAnswer, frozen=True, kw_only=True):
    changed: bool
    master: str | None = None
    epoch: int
    servers: list[Noticed] = []


class Deactivated(ApiAnswer, frozen=True, kw_only=True):
    changed: bool
    epoch: int
    recorded: bool = True


class Pause(ApiAnswer, frozen=True, kw_only=True):
    reason: str = ""
    by: str
    since: Time
    until: Time | None = None


class Candidate(ApiAnswer, frozen=True, kw_only=True):
    name: str
    fit: bool
    after: float | None = None
    reasons: list[str] = []


class Candidates(ApiAnswer, frozen=True, kw_only=True):
    master: str | None = None
    epoch: int
    managed_by: MastershipManagedBy = "operator"
    prevented: list[str] = []
    candidates: list[Candidate]


class Resumed(ApiAnswer, frozen=True, kw_only=True):
    ended: list[Pause]
