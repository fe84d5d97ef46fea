"""The route that returns the description of all routes."""

from __future__ import annotations

from functools import cached_property
from typing import Any

import msgspec

from ssod import __version__
from ssod.api.app import Request, Route
from ssod.api.response import Response
from ssod.api.route_spec import ANYBODY, RouteSpec
from ssod.daemon.openapi import build_openapi


class OpenApiRoutes:
    def __init__(self, routes: list[Route]) -> None:
        self._described = routes

    def routes(self) -> list[Route]:
        about = RouteSpec("This description of the API", ANYBODY, dict[str, Any])
        return [Route("GET", "/v1/openapi.json", self.openapi, about)]

    @cached_property
    def _document(self) -> bytes:
        return msgspec.json.encode(build_openapi([*self._described, *self.routes()], __version__))

    def openapi(self, _request: Request) -> Response:
        return Response(self._document)
