"""Routes for takeovers: who could take over from the master, and pauses."""

from ssod.api.handler import Request
from ssod.api.requests import PauseBody, ResumeBody
from ssod.api.routing import RouteGroup, route
from ssod.core.alerts.candidates import Candidate
from ssod.core.durations import format_unix_time
from ssod.core.ha.takeover import Pause, Takeover, TakeoverState, global_takeover_blockers
from ssod.errors import InvalidValue
from ssod.failover.pauses import TakeoverService
from ssod.node.state import Node
from ssod.schemas import master as schemas
from ssod.schemas import status


class TakeoverRoutes(RouteGroup):
    def __init__(self, pauses: TakeoverService) -> None:
        self._pauses = pauses

    @route("GET", "/v1/master/candidates", "The standbys, and which of them would take over first", "manage master")
    async def candidates(self, request: Request) -> schemas.Candidates:
        state, candidates = await self._pauses.read_candidates(request.call)
        return schemas.Candidates(
            master=state.master,
            epoch=state.epoch,
            managed_by="cluster" if self._pauses.is_cluster else "operator",
            prevented=[] if self._pauses.is_cluster else global_takeover_blockers(state),
            candidates=[candidate_answer(each) for each in candidates],
        )

    @route("POST", "/v1/master/pause", "Prevent standbys from taking over", "manage master", problems=(InvalidValue,))
    async def pause(self, request: Request, body: PauseBody) -> schemas.Pause:
        return _pause_answer(await self._pauses.pause(request.call, body.reason, body.seconds))

    @route("POST", "/v1/master/resume", "Let standbys take over again", "manage master", problems=(InvalidValue,))
    async def resume(self, request: Request, body: ResumeBody) -> schemas.Resumed:
        return schemas.Resumed(ended=[_pause_answer(each) for each in await self._pauses.resume(request.call, body.reason)])


def takeovers_answer(node: Node) -> status.Takeovers | None:
    """The part of a status about takeovers. None if servers do not take over automatically, or if it is not known."""
    state: TakeoverState | None = node.takeover.state
    if state is None or not node.settings.promotion.is_automatic:
        return None
    return status.Takeovers(
        after=node.settings.promotion.after,
        prevented=global_takeover_blockers(state),
        pauses=[_pause_answer(each) for each in state.pauses],
        last=_takeover_answer(state.takeovers[0]) if state.takeovers else None,
    )


def candidate_answer(candidate: Candidate) -> schemas.Candidate:
    return schemas.Candidate(name=candidate.name, fit=candidate.fit, after=candidate.after, reasons=list(candidate.reasons))


def _pause_answer(pause: Pause) -> schemas.Pause:
    until = None if pause.until is None else format_unix_time(pause.until)
    return schemas.Pause(reason=pause.reason, by=pause.by, since=format_unix_time(pause.since), until=until)


def _takeover_answer(takeover: Takeover) -> status.Takeover:
    return status.Takeover(
        epoch=takeover.epoch,
        server=takeover.server,
        earlier=takeover.earlier,
        reason=takeover.reason,
        lost_at=format_unix_time(takeover.lost_at),
        at=format_unix_time(takeover.at),
        acted_at=None if takeover.acted_at is None else format_unix_time(takeover.acted_at),
        seconds=None if takeover.seconds_without_master is None else round(takeover.seconds_without_master, 3),
    )
