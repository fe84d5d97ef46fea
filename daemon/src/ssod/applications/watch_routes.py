"""The route that reports changes of one application, or of everything that the caller may read."""

from __future__ import annotations

import asyncio

from ssod.api.app import Request, Route
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ANYBODY, WAIT, QueryParameter, RouteSpec
from ssod.common.change_feed import ChangesSince
from ssod.core.access import Caller
from ssod.core.limits import WAIT_SECONDS
from ssod.db.changes import Change
from ssod.errors import ApplicationNotFound, DatabaseUnavailable, Forbidden
from ssod.node.context import Component, Context
from ssod.schemas import applications as a
from ssod.schemas.applications import ChangeKind
from ssod.schemas.base import Name

# For each kind of data, the act that reads it. A caller that may do this act is also told about changes of this data.
_ACTS: dict[ChangeKind, str] = {
    "application": "read application",
    "config": "list configuration",
    "mapping": "list mappings",
    "unit-credential": "list configuration",
    "role": "read roles",
    "sso": "read roles",
    "certificate": "read roles",
}


class WatchRoutes(Component):
    def __init__(self, context: Context) -> None:
        super().__init__(context)
        self._feed = context.feed

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/watch",
                self.watch,
                RouteSpec(
                    "List what has changed since a cursor, or wait for a change",
                    ANYBODY,
                    a.Watched,
                    query=(
                        QueryParameter("application", Name, "Of this application only."),
                        QueryParameter("after", str, "The cursor of an earlier answer; without one, the answer is that of now."),
                        WAIT,
                    ),
                    problems=(Forbidden, ApplicationNotFound, DatabaseUnavailable),
                ),
                cancel_on_disconnect=True,
            )
        ]

    async def watch(self, request: Request) -> Response:
        """Return the changes since the cursor `after`. Without it, return the present cursor."""
        application = request.query.get("application")
        after, wait = request.query.get("after"), request.seconds("wait", WAIT_SECONDS)
        if application is not None:
            found = await self._authority.get_application(application)
            self._authority.authorize(request.call, "list configuration", found, audit="never")
        if after is None:
            return self._document(ChangesSince(self._feed.cursor, [], lost=False))
        loop = asyncio.get_running_loop()
        until = loop.time() + wait
        while True:
            moment = self._feed.generation
            heard = self._feed.changes_since(after)
            shown = [each for each in heard.changes if self._may_hear(request.call.caller, each, application)]
            # While this server receives no notifications, every cursor is invalid. Then answer only when it receives them again.
            if (
                shown
                or (heard.lost and self._feed.is_connected)
                or not await self._feed.wait(application or "", moment, until - loop.time())
            ):
                return self._document(heard._replace(changes=shown))
            request = await request.reidentify()

    def _may_hear(self, caller: Caller, change: Change, application: str | None) -> bool:
        if application is not None and change.application not in ("", application):
            return False
        known = self._authority.cached_application(change.application)
        # If an application is gone, only callers that may read all applications are told.
        return self._authority.has_right(caller, _ACTS[change.kind], known)

    @staticmethod
    def _document(heard: ChangesSince) -> Response:
        return json_response({"cursor": heard.cursor, "changes": [each._asdict() for each in heard.changes], "lost": heard.lost})
