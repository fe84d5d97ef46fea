"""The route that returns the description of all routes."""

from functools import cached_property
from typing import Any

import msgspec

from ssod import __version__
from ssod.api.handler import Request, Route
from ssod.api.response import Response
from ssod.api.route_spec import OPEN_TO_ANYBODY
from ssod.api.routing import RouteGroup, route
from ssod.daemon.openapi import build_openapi


class OpenApiRoutes(RouteGroup):
    def __init__(self, routes: list[Route]) -> None:
        self._described = routes

    @cached_property
    def _document(self) -> bytes:
        return msgspec.json.encode(build_openapi([*self._described, *self.routes()], __version__))

    @route("GET", "/v1/openapi.json", "This description of the API", OPEN_TO_ANYBODY, answer=dict[str, Any])
    def openapi(self, _request: Request) -> Response:
        return Response(self._document)
