"""HTTP answers of ssod: a document, or a problem as in RFC 9457."""

from http import HTTPStatus

import msgspec

from ssod.errors import MethodNotAllowed, SsodError
from ssod.schemas.base import Problem

PROBLEM_URN_PREFIX = "urn:holdfast:problem:"

# The server lacks the database, or a value that the database has lost. So the caller should first ask the other servers.
PROVISIONAL_HEADER = b"holdfast-provisional", b"true"

_PROBLEM_CONTENT_TYPE = b"application/problem+json"
JSON_CONTENT_TYPE = b"application/json"
# Answers without a body: 204 and 304.
_BODILESS_STATUSES = frozenset({204, 304})
_STATUS_PHRASES = {each.value: each.phrase for each in HTTPStatus}
# A client of the OpenBao API may ask for any status.
_STATUS_LINES = {status: f"HTTP/1.1 {status} {_STATUS_PHRASES.get(status, '')}\r\n".encode() for status in range(200, 600)}
encode_json = msgspec.json.Encoder().encode


class Response(msgspec.Struct, frozen=True):
    body: bytes
    status: int = 200
    content_type: bytes = JSON_CONTENT_TYPE
    headers: tuple[tuple[bytes, bytes], ...] = ()


def json_response(value: msgspec.Struct, status: int = 200) -> Response:
    return Response(encode_json(value), status)


def problem_document(error: SsodError, tracking_id: str) -> Problem:
    return Problem(
        PROBLEM_URN_PREFIX + error.problem,
        error.title,
        error.status,
        error.detail,
        tracking_id,
        error.next_step,
        list(error.conditions),
    )


def problem_response(error: SsodError, tracking_id: str) -> Response:
    document = problem_document(error, tracking_id)
    headers = ((b"allow", error.allowed.encode()),) if isinstance(error, MethodNotAllowed) else ()
    return Response(encode_json(document), error.status, _PROBLEM_CONTENT_TYPE, headers)


def serialize_head(response: Response, keep_alive: bool) -> bytes:
    """The status line and the headers. A 204 or 304 must not describe a body, because a client would wait for it."""
    head = _STATUS_LINES[response.status]
    if response.status not in _BODILESS_STATUSES:
        head = b"%bcontent-type: %b\r\ncontent-length: %d\r\n" % (head, response.content_type, len(response.body))
    for header in response.headers:
        head += b"%b: %b\r\n" % header
    return head + (b"cache-control: no-store\r\n\r\n" if keep_alive else b"cache-control: no-store\r\nconnection: close\r\n\r\n")
