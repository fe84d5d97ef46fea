"""The route that reports changes of one application, or of everything that the caller may read."""

from __future__ import annotations

import asyncio

from ssod.access.authorizer import Authority
from ssod.api import answers as a
from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.response import Response, answer
from ssod.api.route_spec import ANYBODY, WAIT, Description, Query
from ssod.common.change_feed import Feed, Heard
from ssod.core.access import RIGHTS, Caller
from ssod.core.limits import WAIT_SECONDS
from ssod.db.changes import Change, Kind
from ssod.errors import ApplicationNotFound, DatabaseUnavailable, Forbidden

# For each kind of data, the act that reads it. A caller that may do this act is also told about changes of this data.
_ACTS: dict[Kind, str] = {
    "application": "read application",
    "config": "list configuration",
    "mapping": "list mappings",
    "unit-credential": "list configuration",
    "role": "read roles",
    "sso": "read roles",
    "certificate": "read roles",
}


class WatchRoutes:
    def __init__(self, authority: Authority, feed: Feed) -> None:
        self._authority = authority
        self._feed = feed

    def routes(self) -> list[Route]:
        return [
            Route(
                "GET",
                "/v1/watch",
                self.watch,
                Description(
                    "List what has changed since a cursor, or wait for a change",
                    ANYBODY,
                    a.Watched,
                    query=(
                        Query("application", d.Name, "Of this application only."),
                        Query("after", str, "The cursor of an earlier answer; without one, the answer is that of now."),
                        WAIT,
                    ),
                    problems=(Forbidden, ApplicationNotFound, DatabaseUnavailable),
                ),
                alone=True,
            )
        ]

    async def watch(self, request: Request) -> Response:
        """Return the changes since the cursor `after`. Without it, return the present cursor."""
        application = request.query.get("application")
        after, wait = request.query.get("after"), request.seconds("wait", WAIT_SECONDS)
        if application is not None:
            found = await self._authority.find(application)
            self._authority.within(request.call.caller, "list configuration", found)
        if after is None:
            return self._document(Heard(self._feed.cursor, [], lost=False))
        loop = asyncio.get_running_loop()
        until = loop.time() + wait
        while True:
            moment = self._feed.moment
            heard = self._feed.since(after)
            shown = [each for each in heard.changes if self._may_hear(request.call.caller, each, application)]
            # While this server receives no notifications, every cursor is invalid. Then answer only when it receives them again.
            if (
                shown
                or (heard.lost and self._feed.hears)
                or not await self._feed.wait(application or "", moment, until - loop.time())
            ):
                return self._document(heard._replace(changes=shown))
            request = await request.identified_again()

    def _may_hear(self, caller: Caller, change: Change, application: str | None) -> bool:
        if application is not None and change.application not in ("", application):
            return False
        known = self._authority.known(change.application)
        # If an application is gone, only callers that may read all applications are told.
        held = self._authority.held(caller, known) if known else self._authority.held_everywhere(caller)
        return not held.isdisjoint(RIGHTS[_ACTS[change.kind]])

    @staticmethod
    def _document(heard: Heard) -> Response:
        return answer({"cursor": heard.cursor, "changes": [each._asdict() for each in heard.changes], "lost": heard.lost})
