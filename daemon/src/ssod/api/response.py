"""HTTP answers of ssod: a document, or a problem as in RFC 9457."""

from http import HTTPStatus
from typing import NamedTuple

import msgspec
from uvicorn.protocols.http.httptools_impl import STATUS_LINE

from ssod.errors import MethodNotAllowed, SsodError
from ssod.schemas.base import Problem

PROBLEM_URN_PREFIX = "urn:holdfast:problem:"

_PROBLEM_CONTENT_TYPE = b"application/problem+json"
JSON_CONTENT_TYPE = b"application/json"
# Answers without a body: 204 and 304.
_BODILESS_STATUSES = frozenset({HTTPStatus.NO_CONTENT, HTTPStatus.NOT_MODIFIED})
encode_json = msgspec.json.Encoder().encode


class Response(NamedTuple):
    body: bytes
    status: int = 200
    content_type: bytes = JSON_CONTENT_TYPE
    headers: tuple[tuple[bytes, bytes], ...] = ()


def json_response(value: msgspec.Struct) -> Response:
    return Response(encode_json(value))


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


def response_headers(response: Response) -> list[tuple[bytes, bytes]]:
    """All headers. A 204 or 304 must not describe a body, because a client would wait for it."""
    content_headers = [(b"content-type", response.content_type), (b"content-length", b"%d" % len(response.body))]
    return [
        *(content_headers if response.status not in _BODILESS_STATUSES else ()),
        (b"cache-control", b"no-store"),
        *response.headers,
    ]


def serialize_response(response: Response) -> bytes:
    """The whole answer as it is sent. It has the headers of `response_headers`, written directly for speed."""
    content_headers = b""
    if response.status not in _BODILESS_STATUSES:
        content_headers = b"content-type: %b\r\ncontent-length: %d\r\n" % (response.content_type, len(response.body))
    return b"%b%bcache-control: no-store\r\n%b\r\n%b" % (
        STATUS_LINE[response.status],
        content_headers,
        b"".join([b"%b: %b\r\n" % header for header in response.headers]),
        response.body,
    )
