"""The status page, and the document that it polls."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

from ssod.api.app import Request, Route
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ANYBODY, Html, RouteSpec
from ssod.core.audit import AuditLine
from ssod.errors import WrongHost
from ssod.failover.pauses import PauseService
from ssod.node.context import Component, Context
from ssod.schemas import page as a
from ssod.schemas.base import format_timestamp
from ssod.status.assets import HEADERS, PAGE
from ssod.status.page import LastKnown, StatusPage
from ssod.status.routes import StatusRoutes


class PageRoutes(Component):
    """The status page. Everybody can see it, but only callers who may read the audit log see its last lines there."""

    def __init__(self, context: Context, page: StatusPage, status: StatusRoutes, pauses: PauseService) -> None:
        super().__init__(context)
        self._page = page
        self._status = status
        self._pauses = pauses

    def routes(self) -> list[Route]:
        return [
            Route("GET", "/", self.html, RouteSpec("The status page", ANYBODY, Html, problems=(WrongHost,))),
            Route(
                "GET",
                "/v1/page",
                self.document,
                RouteSpec("What the status page shows", ANYBODY, a.Page, problems=(WrongHost,)),
            ),
        ]

    def html(self, _request: Request) -> Response:
        return Response(PAGE, content_type=b"text/html; charset=utf-8", headers=HEADERS)

    async def document(self, request: Request) -> Response:
        status = await self._status.present_document()
        page, caller = self._page, request.call.caller
        acts, refusal = page.recent_audit_lines(request.call)
        fit = (
            await self._pauses.eligible_names() if page.candidates() else ()
        )  # browsers ask every two seconds, so query only if needed
        # The concerns already name the standbys that are not attached.
        attached = {each.name for each in page.server_states() if each.state == "attached"}
        unfit = [
            f"{each['name']} could not become the master: {'; '.join(each['reasons'])}"
            for each in status["standbys"] or []
            if not each["fit"] and each["name"] in attached
        ]
        return json_response(
            {
                "now": format_timestamp(self._node.clock.now().utc),
                "level": page.level(status["server"]["unfit"] + unfit),
                "status": status,
                "remembered": self._remembered_document(page.last_known()),
                "standings": [each._asdict() | {"since": format_timestamp(each.since)} for each in page.server_states()],
                "concerns": page.concerns() + unfit,
                "next": self._node.health.next_step,
                "candidates": page.candidates(fit),
                "reader": {"name": caller.name, "refusal": refusal},
                "acts": [_act_document(each) for each in acts] if acts is not None else None,
            }
        )

    def _remembered_document(self, remembered: LastKnown | None) -> dict[str, Any] | None:
        return remembered and {
            "at": format_timestamp(remembered.at),
            "environment": self._status.environment_document(remembered.environment),
            "servers": self._status.server_documents(),
        }


def _act_document(line: AuditLine) -> dict[str, Any]:
    at = format_timestamp(datetime.fromtimestamp(line.time / 1e9, UTC))
    return {"time": at, "caller": line.caller, "act": line.act, "object": line.subject, "outcome": line.outcome}
