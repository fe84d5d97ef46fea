"""Declares routes: `@route` describes a handler, and `RouteGroup` collects the handlers of a class."""

from collections.abc import Awaitable, Callable, Mapping
from inspect import isawaitable
from types import MethodType, NoneType, UnionType
from typing import Any, TypedDict, TypeVar, Union, Unpack, get_args, get_origin, get_type_hints

import msgspec

from ssod.api.bodies import body_decoder
from ssod.api.handler import HandlerResult, Route
from ssod.api.route_spec import ErrorClasses, QueryParameter, RouteSpec

Method = TypeVar("Method", bound=Callable[..., HandlerResult | Awaitable[HandlerResult]])
T = TypeVar("T", bound=HandlerResult)


class RouteOptions(TypedDict, total=False):
    """See `RouteSpec` and `Route`."""

    answer: Any
    body: type[msgspec.Struct]
    query: tuple[QueryParameter, ...]
    problems: ErrorClasses
    conditional: bool
    other_answers: Mapping[int, Any]
    max_body_bytes: int
    cancel_on_disconnect: bool
    read_only: bool


def route(method: str, path: str, summary: str, action: str, **options: Unpack[RouteOptions]) -> Callable[[Method], Method]:
    """Make a method of a `RouteGroup` the handler of a route. Its signature is `(self, request[, body]) -> answer`.

    The annotations give the types of the body and the answer; of a union, the first type counts. A handler that builds its own
    `Response` names its type in `answer=`. A handler that checks the caller before it decodes the body names its type in `body=`.
    """

    def declare(handler: Method) -> Method:
        hints = get_type_hints(handler)
        answer = hints.pop("return")
        if get_origin(answer) in {Union, UnionType}:
            answer = get_args(answer)[0]
        _unused, *body = hints.values()
        spec: dict[str, Any] = {"answer": None if answer is NoneType else answer, "body": body[0] if body else None, **options}
        cancel, read_only = spec.pop("cancel_on_disconnect", False), spec.pop("read_only", False)
        unbound = _with_decoded_body(handler, body[0]) if body else handler
        # Decorators run from the bottom up, and the routes keep the order of the source.
        vars(handler).setdefault("routes", []).insert(
            0, Route(method, path, unbound, RouteSpec(summary, action, **spec), cancel, read_only)
        )
        return handler

    return declare


def _with_decoded_body(handler: Callable[..., Any], body_type: type[msgspec.Struct]) -> Callable[..., Any]:
    decode = body_decoder(body_type)
    return lambda group, request: handler(group, request, decode(request.body))


class RouteGroup:
    """A class with handlers. Each handler calls one use case, and converts the result to an answer. It makes no decision."""

    def routes(self) -> list[Route]:
        """The routes in the order of the source, which is also their order in the OpenAPI description."""
        declared = [each for member in vars(type(self)).values() for each in getattr(member, "routes", ())]
        return [each._replace(handler=MethodType(each.handler, self)) for each in declared]


async def handle_after_prerequisite(prerequisite: Callable[[], Awaitable[object]], handle: Callable[[], T | Awaitable[T]]) -> T:
    """Wait until `prerequisite` is done, or raise its error. Then handle the request from the beginning."""
    await prerequisite()
    result = handle()
    return await result if isawaitable(result) else result
