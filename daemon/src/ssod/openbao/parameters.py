"""Reads the parameters of a request to the OpenBao API, in its query and in its body. The answer names those that were ignored."""

import re
from collections.abc import Callable, Sequence
from typing import Annotated, TypeVar
from urllib.parse import parse_qsl

import msgspec

from ssod.api.bodies import body_decoder
from ssod.api.handler import Request, Route
from ssod.errors import MSGSPEC_DECODE_ERRORS, MalformedRequest, OpenBaoFeatureNotSupported
from ssod.openbao import schemas

T = TypeVar("T")
BodyT = TypeVar("BodyT", bound=msgspec.Struct)

# The statuses whose answer has a body.
STATUS_WITH_BODY_PATTERN = "20[0-36-9]|2[1-9][0-9]|30[0-35-9]|3[1-9][0-9]|[45][0-9][0-9]"
HttpStatusWithBody = Annotated[str, msgspec.Meta(pattern=f"^({STATUS_WITH_BODY_PATTERN})$")]

# In a parsed query, this key has the names of the parameters that the route does not know.
_IGNORED = ""
# The ways to write a flag in Go.
_TRUE_WORDS = frozenset({"1", "t", "T", "true", "True", "TRUE"})
_FALSE_WORDS = frozenset({"", "0", "f", "F", "false", "False", "FALSE"})
QueryFlag = Annotated[str, msgspec.Meta(pattern=f"^({'|'.join(sorted(_TRUE_WORDS | _FALSE_WORDS))})$")]

_decode_members = body_decoder(dict[str, msgspec.Raw])


def parse_query(text: bytes, route: Route) -> dict[str, str]:
    """Raises OpenBaoFeatureNotSupported for a parameter with which OpenBao would do something else than this route does."""
    known = {query.name for query in route.description.query}
    given = dict(parse_qsl(text.decode("latin-1"), keep_blank_values=True))
    if given.get("help"):
        raise OpenBaoFeatureNotSupported("paths have no help here", next_step="see docs/reference/api.md")
    if route.method == "GET" and any(given.get(name, "") not in _FALSE_WORDS for name in {"list", "scan"} - known):
        raise OpenBaoFeatureNotSupported("this path cannot be listed", next_step="list secret/metadata or kv/APPLICATION/metadata")
    query = {name: value for name, value in given.items() if name in known}
    if ignored := sorted(given.keys() - known):
        query[_IGNORED] = " ".join(ignored)
    return query


def query_flag(request: Request, name: str) -> bool:
    value = request.query.get(name, "")
    if value not in _TRUE_WORDS | _FALSE_WORDS:
        raise MalformedRequest(f"{name} must be true or false")
    return value in _TRUE_WORDS


def query_count(request: Request, name: str) -> int:
    """A whole number. As in OpenBao, a negative or missing one means 0."""
    try:
        return max(0, int(request.query.get(name) or "0"))
    except ValueError:
        raise MalformedRequest(f"{name} must be a whole number") from None


def requested_status(name: str, value: int | str | None, default: int) -> int:
    """The HTTP status that the caller wants, from the parameter `name`. Some clients send 0 for a number that is not set."""
    if value in {None, 0}:
        return default
    if re.fullmatch(STATUS_WITH_BODY_PATTERN, str(value)) is None:
        raise MalformedRequest(f"{name} must be an HTTP status that allows a body")
    return int(str(value))


def lenient_body_decoder(kind: type[BodyT]) -> Callable[[bytes], tuple[BodyT, Sequence[str]]]:
    """A decoder that returns the body and the names of its unknown members. Raises MalformedRequest."""
    strict = msgspec.json.Decoder(msgspec.defstruct(kind.__name__, [], bases=(kind,), forbid_unknown_fields=True))
    decode_known = body_decoder(kind)

    def decode(body: bytes) -> tuple[BodyT, Sequence[str]]:
        body = body or b"{}"
        try:
            return strict.decode(body), ()  # type: ignore[return-value]  # so the usual body is read only once
        except MSGSPEC_DECODE_ERRORS:
            return decode_known(body), sorted(_decode_members(body).keys() - kind.__struct_fields__)

    return decode


def openbao_answer(request: Request, data: T, ignored_members: Sequence[str] = ()) -> schemas.Answer[T]:
    """An answer that warns of the ignored parameters, in the words of OpenBao."""
    answer = schemas.Answer(request_id=request.call.tracking_id, data=data)
    if ignored_members or _IGNORED in request.query:
        names = " ".join(filter(None, [request.query.get(_IGNORED), *ignored_members]))
        answer.warnings = [f"Endpoint ignored these unrecognized parameters: [{names}]"]
    return answer
