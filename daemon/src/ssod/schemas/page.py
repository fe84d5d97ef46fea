"""The answer that the status page polls (`GET /v1/page`): `Page`, and a struct for each of its parts."""

from __future__ import annotations

from typing import Literal

from ssod.core.ha.staleness import ServerCondition
from ssod.schemas.base import Answer, Time
from ssod.schemas.servers import Server
from ssod.schemas.status import Environment, Status

Position = Literal["master", "standby", "server"]
Level = Literal["well", "warning", "alarm"]


class Standing(Answer, frozen=True):
    name: str
    position: Position
    state: ServerCondition
    reason: str
    since: Time | None


class Remembered(Answer, frozen=True):
    at: Time
    environment: Environment
    servers: list[Server]


class Reader(Answer, frozen=True):
    name: str
    refusal: str | None


class Act(Answer, frozen=True):
    time: Time
    caller: str
    act: str
    object: str
    outcome: str


class Page(Answer, frozen=True):
    now: Time
    level: Level
    status: Status
    remembered: Remembered | None
    standings: list[Standing]
    concerns: list[str]
    next: str | None
    candidates: list[str]
    reader: Reader
    acts: list[Act] | None
