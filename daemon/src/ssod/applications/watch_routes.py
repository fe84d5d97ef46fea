"""The route that reports changes of one application, or of everything that the caller may read."""

import asyncio

from ssod.api.handler import Request
from ssod.api.route_spec import OPEN_TO_ANYBODY, WAIT_PARAMETER, QueryParameter
from ssod.api.routing import RouteGroup, route
from ssod.core.access import Caller
from ssod.core.limits import MAX_LONG_POLL_SECONDS, OFFLINE_LONG_POLL_SECONDS
from ssod.db.changes import Change
from ssod.errors import ApplicationNotFound, DatabaseUnavailable, Forbidden, NoKeyring
from ssod.node.context import ServiceBase, ServiceContext
from ssod.schemas import applications as schemas
from ssod.schemas.applications import ChangeKind
from ssod.schemas.base import Name

# For each kind of data, the act that reads it. A caller that may do this act is also told about changes of this data.
_READ_RIGHT_BY_CHANGE_KIND: dict[ChangeKind, str] = {
    "application": "read application",
    "config": "list configuration",
    "mapping": "list mappings",
    "unit-credential": "list configuration",
    "role": "read roles",
    "sso": "read roles",
    "certificate": "read roles",
}


class WatchRoutes(ServiceBase, RouteGroup):
    def __init__(self, context: ServiceContext) -> None:
        super().__init__(context)
        self._feed = context.feed

    @route(
        "GET",
        "/v1/watch",
        "List what has changed since a cursor, or wait for a change",
        OPEN_TO_ANYBODY,
        query=(
            QueryParameter("application", Name, "Of this application only."),
            QueryParameter("after", str, "The cursor of an earlier answer; without one, the answer is that of now."),
            WAIT_PARAMETER,
        ),
        problems=(Forbidden, ApplicationNotFound, DatabaseUnavailable, NoKeyring),
        cancel_on_disconnect=True,
    )
    async def watch(self, request: Request) -> schemas.Watched:
        """Return the changes since the cursor `after`. Without it, return the present cursor."""
        application = request.query.get("application")
        after, wait = request.query.get("after"), request.query_seconds("wait", MAX_LONG_POLL_SECONDS)
        if application is not None:
            watched = await self._policy.load_served_application(application)
            self._authorizer.authorize(request.call, "list configuration", watched, audit="never")
        if after is None:
            return schemas.Watched(self._feed.cursor, [], lost=False)
        loop = asyncio.get_running_loop()
        deadline = loop.time() + wait
        while True:
            if not self._feed.is_connected and self._node.state.database_error is not None:
                deadline = min(deadline, loop.time() + OFFLINE_LONG_POLL_SECONDS)
            generation = self._feed.generation
            batch = self._feed.changes_since(after)
            visible = [each for each in batch.changes if self._may_see_change(request.call.caller, each, application)]
            # While this server receives no notifications, every cursor is invalid. Then answer only when it receives them again.
            if (
                visible
                or (batch.lost and self._feed.is_connected)
                or not await self._feed.wait(application or "", generation, deadline - loop.time())
            ):
                return schemas.Watched(
                    batch.cursor, [schemas.Change(each.kind, each.application, each.name) for each in visible], batch.lost
                )
            request = await request.reidentify_caller()

    def _may_see_change(self, caller: Caller, change: Change, application: str | None) -> bool:
        if application is not None and change.application not in ("", application):
            return False
        cached = self._policy.cached_application(change.application)
        # If an application is gone, only callers that may read all applications are told.
        return self._authorizer.has_right(caller, _READ_RIGHT_BY_CHANGE_KIND[change.kind], cached)
