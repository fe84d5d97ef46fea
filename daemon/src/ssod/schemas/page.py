"""The answer that the status page polls (`GET /v1/page`): `Page`, and a struct for each of its parts."""

from typing import Literal

from ssod.core.ha.staleness import ServerStanding
from ssod.schemas.base import ApiAnswer, Time
from ssod.schemas.servers import Server
from ssod.schemas.status import Environment, Status

ServerRoleName = Literal["master", "standby", "server"]
HealthLevel = Literal["well", "warning", "alarm"]


class Standing(ApiAnswer, frozen=True):
    name: str
    position: ServerRoleName
    state: ServerStanding
    reason: str
    since: Time | None


class Remembered(ApiAnswer, frozen=True):
    at: Time
    environment: Environment
    servers: list[Server]


class Reader(ApiAnswer, frozen=True):
    name: str
    refusal: str | None


class Act(ApiAnswer, frozen=True):
    time: Time
    caller: str
    act: str
    object: str
    outcome: str


class Page(ApiAnswer, frozen=True):
    now: Time
    level: HealthLevel
    status: Status
    remembered: Remembered | None
    standings: list[Standing]
    concerns: list[str]
    next: str | None
    candidates: list[str]
    reader: Reader
    acts: list[Act] | None
