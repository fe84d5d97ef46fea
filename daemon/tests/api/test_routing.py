"""`@route` takes the types of the body and the answer from the annotations of a handler."""

from __future__ import annotations

from collections.abc import Awaitable

import pytest

from ssod.api.handler import Request
from ssod.api.requests import SsoBody
from ssod.api.response import Response
from ssod.api.route_spec import OPEN_TO_ANYBODY
from ssod.api.routing import RouteGroup, route
from ssod.errors import MalformedRequest
from ssod.schemas.access import Sso


class ExampleRoutes(RouteGroup):
    @route("PUT", "/b", "Typed", OPEN_TO_ANYBODY, read_only=True)
    @route("POST", "/b", "Typed", OPEN_TO_ANYBODY)
    def typed(self, _request: Request, body: SsoBody) -> Sso | Awaitable[Sso]:
        return Sso(enabled=body.enabled)

    @route("DELETE", "/a", "Without content", OPEN_TO_ANYBODY)
    def empty(self, _request: Request) -> None:
        pass

    @route("POST", "/c", "Decodes its own body", OPEN_TO_ANYBODY, answer=str, body=SsoBody)
    def explicit(self, request: Request) -> Response:
        return Response(request.body)


ROUTES = ExampleRoutes().routes()


def request_with(body: bytes) -> Request:
    return Request(None, None, (), {}, {}, body, None)  # type: ignore[arg-type]


def test_routes_have_the_order_and_the_types_of_the_source() -> None:
    assert [(each.method, each.path, each.description.body, each.description.answer, each.read_only) for each in ROUTES] == [
        ("PUT", "/b", SsoBody, Sso, True),
        ("POST", "/b", SsoBody, Sso, False),
        ("DELETE", "/a", None, None, False),
        ("POST", "/c", SsoBody, str, False),
    ]


def test_handler_with_a_body_parameter_gets_only_a_valid_body() -> None:
    assert ROUTES[0].handler(request_with(b'{"enabled": true}')) == Sso(enabled=True)
    with pytest.raises(MalformedRequest):
        ROUTES[0].handler(request_with(b'{"enabled": 1}'))


def test_body_is_not_decoded_for_a_handler_without_a_body_parameter() -> None:
    assert ROUTES[3].handler(request_with(b"not JSON")) == Response(b"not JSON")
