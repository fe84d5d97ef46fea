"""Routes with which one server returns the state of all servers."""

from __future__ import annotations

from ssod.access.authorizer import Authority
from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_as
from ssod.api.response import Response, answer
from ssod.api.route_spec import ENROLLED, Description
from ssod.node.peer_auth import Enrolled
from ssod.node.sync import Membership
from ssod.status import peer_schemas as a
from ssod.status.peer_status import Looks


class LookRoutes:
    def __init__(self, looks: Looks, membership: Membership, authority: Authority) -> None:
        self._looks = looks
        self._authority = authority
        self._enrolled = Enrolled(membership, authority)
        self._body = body_as(d.LookBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "POST",
                "/v1/look",
                self.all,
                Description("Ask every enrolled server for its state", "manage servers", a.Looks, d.LookBody),
            ),
            Route(
                "POST",
                "/v1/peer/look",
                self.own,
                Description("Show the state of this server to another one", ENROLLED, a.PeerLook, d.LookBody),
            ),
        ]

    async def all(self, request: Request) -> Response:
        self._authority.everywhere(request.call.caller, "manage servers")
        found = await self._looks.all(request.call, selftest=self._body(request.body).selftest)
        return answer({"servers": [each._asdict() for each in found]})

    async def own(self, request: Request) -> Response:
        await self._enrolled.name_of(request)
        found = (await self._looks.own(request.call, selftest=self._body(request.body).selftest))._asdict()
        return answer({name: value for name, value in found.items() if name not in {"name", "answers"}})
