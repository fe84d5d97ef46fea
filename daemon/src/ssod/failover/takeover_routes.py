"""Routes for takeovers: who could take over from the master, and pauses."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import RouteSpec
from ssod.core.ha.takeover import Pause, Takeover, TakeoverState, global_blockers
from ssod.errors import InvalidValue
from ssod.failover.pauses import PauseService
from ssod.node.state import Node
from ssod.schemas import master as w
from ssod.schemas.base import format_timestamp


class TakeoverRoutes:
    def __init__(self, pauses: PauseService) -> None:
        self._pauses = pauses
        self._pause_body = body_decoder(d.PauseBody)
        self._resume_body = body_decoder(d.ResumeBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/master/candidates",
                self.candidates,
                RouteSpec("The standbys, and which of them would take over first", "manage master", w.Candidates),
            ),
            Route(
                "POST",
                "/v1/master/pause",
                self.pause,
                RouteSpec("Prevent standbys from taking over", "manage master", w.Pause, d.PauseBody, problems=(InvalidValue,)),
            ),
            Route(
                "POST",
                "/v1/master/resume",
                self.resume,
                RouteSpec("Let standbys take over again", "manage master", w.Resumed, d.ResumeBody, problems=(InvalidValue,)),
            ),
        ]

    async def candidates(self, request: Request) -> Response:
        situation, found = await self._pauses.candidates(request.call)
        return json_response(
            {
                "master": situation.master,
                "epoch": situation.epoch,
                "prevented": global_blockers(situation),
                "candidates": [each._asdict() for each in found],
            }
        )

    async def pause(self, request: Request) -> Response:
        body = self._pause_body(request.body)
        return json_response(_pause_document(await self._pauses.pause(request.call, body.reason, body.seconds)))

    async def resume(self, request: Request) -> Response:
        body = self._resume_body(request.body)
        return json_response({"ended": [_pause_document(each) for each in await self._pauses.resume(request.call, body.reason)]})


def takeovers_document(node: Node) -> dict[str, Any] | None:
    """The part of a status about takeovers. None if servers do not take over automatically, or if it is not known."""
    situation: TakeoverState | None = node.takeover.state
    if situation is None or not node.settings.promotion.is_automatic:
        return None
    return {
        "after": node.settings.promotion.after,
        "prevented": global_blockers(situation),
        "pauses": [_pause_document(each) for each in situation.pauses],
        "last": _takeover_document(situation.takeovers[0]) if situation.takeovers else None,
    }


def _pause_document(pause: Pause) -> dict[str, Any]:
    return pause._asdict() | {"since": _text(pause.since), "until": _text(pause.until)}


def _takeover_document(takeover: Takeover) -> dict[str, Any]:
    times = {"lost_at": _text(takeover.lost_at), "at": _text(takeover.at), "acted_at": _text(takeover.acted_at)}
    seconds = takeover.seconds
    return takeover._asdict() | times | {"seconds": round(seconds, 3) if seconds is not None else None}


def _text(seconds: float | None) -> str | None:
    return format_timestamp(datetime.fromtimestamp(seconds, UTC)) if seconds is not None else None
