"""Routes with which one server returns the state of all servers."""

from __future__ import annotations

from ssod.api import requests as d
from ssod.api.app import Request, Route
from ssod.api.bodies import body_decoder
from ssod.api.response import Response, json_response
from ssod.api.route_spec import ENROLLED, RouteSpec
from ssod.node.context import Component, Context
from ssod.node.peer_auth import PeerAuthenticator
from ssod.schemas import peers as a
from ssod.status.peer_status import PeerStatusCollector


class PeerStatusRoutes(Component):
    def __init__(self, context: Context, looks: PeerStatusCollector) -> None:
        super().__init__(context)
        self._looks = looks
        self._enrolled = PeerAuthenticator(context.sync, context.authorizer)
        self._body = body_decoder(d.LookBody)

    def routes(self) -> list[Route]:
        return [
            Route(
                "POST",
                "/v1/look",
                self.all,
                RouteSpec("Ask every enrolled server for its state", "manage servers", a.Looks, d.LookBody),
            ),
            Route(
                "POST",
                "/v1/peer/look",
                self.own,
                RouteSpec("Show the state of this server to another one", ENROLLED, a.PeerLook, d.LookBody),
            ),
        ]

    async def all(self, request: Request) -> Response:
        self._authority.authorize(request.call, "manage servers", audit="never")
        found = await self._looks.collect(request.call, selftest=self._body(request.body).selftest)
        return json_response({"servers": [each._asdict() for each in found]})

    async def own(self, request: Request) -> Response:
        await self._enrolled.authenticate(request)
        found = (await self._looks.get_local(request.call, selftest=self._body(request.body).selftest))._asdict()
        return json_response({name: value for name, value in found.items() if name not in {"name", "answers"}})
