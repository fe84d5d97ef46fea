"""Turns the bytes of a connection into requests, with httptools. It refuses an invalid or oversized head, and does no I/O."""

import re
from collections import deque
from typing import Final
from urllib.parse import unquote

import httptools
import msgspec

from ssod.core.limits import MAX_BODY_BYTES_WITHOUT_ROLE, MAX_REQUEST_HEAD_BYTES, format_byte_size
from ssod.errors import MalformedRequest, RequestHeadTooLarge, SsodError

# The names are in lower case. The values of a repeated header are joined with commas (RFC 9110, 5.3).
Headers = dict[bytes, bytes]

# The Host header: a name or address, perhaps with a port. Programs that use a unix socket may leave it empty.
_HOST_HEADER_PATTERN: Final = re.compile(rb"[A-Za-z0-9._~!$&'()*+,;=%:\[\]-]*")

# Clients of the OpenBao API use the methods LIST and SCAN, which httptools refuses. It gets LINK instead, which no client sends.
_LIST_METHODS: Final = (b"LIST ", b"SCAN ")
_LIST_METHOD_SUBSTITUTE: Final = b"LINK"

# Some clients, such as Java's, offer HTTP/2 in a plain request. httptools would then treat the body as HTTP/2, but ssod always
# continues with HTTP/1.1. So rename the header `Upgrade`.
_UPGRADE_HEADER: Final = re.compile(rb"\r\nupgrade:", re.IGNORECASE)
_UPGRADE_HEADER_SUBSTITUTE: Final = b"\r\nx-offer:"


class Url(msgspec.Struct, frozen=True):
    """`path` is `raw_path` without its percent-encoding."""

    path: str
    raw_path: bytes
    query: bytes


class HttpRequest(msgspec.Struct):
    """A request whose head has arrived. `body` grows until the request `is_complete`."""

    method: bytes
    url: Url
    headers: Headers
    keep_alive: bool
    body: bytearray
    is_complete: bool = False

    @property
    def content_length(self) -> int | None:
        """None if the length is unknown, because the body is chunked."""
        if b"transfer-encoding" in self.headers:
            return None
        # httptools limits the value, but not its leading zeros. Python refuses to convert thousands of digits.
        return int(self.headers.get(b"content-length", b"").strip().lstrip(b"0") or 0)

    def is_larger_than(self, limit: int) -> bool:
        """Whether more than `limit` bytes of the body have arrived or are announced."""
        return max(len(self.body), self.content_length or 0) > limit

    @property
    def is_large(self) -> bool:
        return self.is_larger_than(MAX_BODY_BYTES_WITHOUT_ROLE)


class RequestParser:
    """Appends each request to `requests` as soon as its head has arrived. httptools calls the methods `on_*`."""

    def __init__(self, requests: deque[HttpRequest]) -> None:
        self.is_receiving = False  # whether a request has begun and is not complete
        self.body_bytes = 0  # of all requests so far
        self._requests = requests
        self._parser = httptools.HttpRequestParser(self)
        self._request: HttpRequest | None = None
        self._raw_url = b""
        self._headers: Headers = {}
        self._repeated_headers: list[tuple[bytes, bytes]] = []
        self._list_method = b""
        # These two numbers limit the head of a request. `_chunk_bytes` counts the bytes that are being parsed now, and
        # `_parsed_bytes` those that were parsed before. Each part of the body sets both to 0.
        self._parsed_bytes = self._chunk_bytes = 0
        # Most clients repeat their URL and their Host header. These are the last valid ones.
        self._last_raw_url = b""
        self._last_url = Url("", b"", b"")
        self._last_host = b""

    def feed(self, data: bytes) -> None:
        """Raises MalformedRequest and RequestHeadTooLarge. After that, no more data may be fed."""
        self._chunk_bytes = len(data)
        if not self.is_receiving:
            if data.startswith(_LIST_METHODS):
                self._list_method, data = data[:4], _LIST_METHOD_SUBSTITUTE + data[4:]
            if data.find(b"pgrade:") >= 0:
                head, end, body = data.partition(b"\r\n\r\n")
                data = _UPGRADE_HEADER.sub(_UPGRADE_HEADER_SUBSTITUTE, head) + end + body
        try:
            self._parser.feed_data(data)
        except (httptools.HttpParserError, httptools.HttpParserUpgrade) as error:
            if isinstance(error.__context__, SsodError):  # one of the methods below has raised it
                raise error.__context__ from None
            raise MalformedRequest("this is not an HTTP/1.1 request") from None
        self._parsed_bytes += self._chunk_bytes
        if self._parsed_bytes > MAX_REQUEST_HEAD_BYTES:
            raise _head_too_large_error()

    def close(self) -> None:
        """Free the buffers now. This object and httptools refer to each other, so they would wait for the garbage collector."""
        del self._parser

    def on_message_begin(self) -> None:
        self.is_receiving = True
        self._parsed_bytes = 0

    def on_url(self, part: bytes) -> None:
        self._raw_url += part

    def on_header(self, name: bytes, value: bytes) -> None:
        if self._request is not None:  # a trailer must not change the headers of its request
            return
        name = name.lower()
        if name in self._headers:
            self._repeated_headers.append((name, value))
        else:
            self._headers[name] = value

    def on_headers_complete(self) -> None:
        parser, headers = self._parser, self._headers
        if self._parsed_bytes + self._chunk_bytes > MAX_REQUEST_HEAD_BYTES:
            self._check_head_size()
        if self._repeated_headers:
            self._join_repeated_headers()
        if parser.should_upgrade() and (b"transfer-encoding" in headers or headers.get(b"content-length", b"0") != b"0"):
            raise MalformedRequest("a request with a body cannot change the protocol", next_step="let the client use only HTTP/1.1")
        if headers.get(b"host") != self._last_host:
            self._check_host()
        if self._raw_url != self._last_raw_url:
            self._last_url, self._last_raw_url = _parse_url(self._raw_url), self._raw_url
        keep_alive = parser.should_keep_alive() and parser.get_http_version() != "1.0"
        self._request = HttpRequest(self._list_method or parser.get_method(), self._last_url, headers, keep_alive, bytearray())
        self._requests.append(self._request)
        self._raw_url = self._list_method = b""
        self._headers = {}

    def on_body(self, part: bytes) -> None:
        request = self._request
        assert request is not None  # noqa: S101
        self._parsed_bytes = self._chunk_bytes = 0
        self.body_bytes += len(part)
        request.body.extend(part)

    def on_message_complete(self) -> None:
        request, self._request = self._request, None
        assert request is not None  # noqa: S101
        request.is_complete = True
        self.is_receiving = False
        self._chunk_bytes = 0

    def _check_head_size(self) -> None:
        lines = (*self._headers.items(), *self._repeated_headers)
        if len(self._raw_url) + sum(len(name) + len(value) + len(": \r\n") for name, value in lines) > MAX_REQUEST_HEAD_BYTES:
            raise _head_too_large_error()

    def _join_repeated_headers(self) -> None:
        values: dict[bytes, list[bytes]] = {}
        for name, value in self._repeated_headers:
            values.setdefault(name, [self._headers[name]]).append(value)
        if b"host" in values:
            raise MalformedRequest(f"the request has {len(values[b'host'])} Host headers, and must have one")
        self._headers.update({name: b", ".join(each) for name, each in values.items()})
        self._repeated_headers = []

    def _check_host(self) -> None:
        host = self._headers.get(b"host")
        if host is None:
            if self._parser.get_http_version() != "1.0":
                raise MalformedRequest("the request has no Host headers, and must have one")
        elif _HOST_HEADER_PATTERN.fullmatch(host):
            self._last_host = host
        else:
            raise MalformedRequest("the Host header is not a valid host name")


def _parse_url(raw: bytes) -> Url:
    parsed = httptools.parse_url(raw)
    return Url(unquote(parsed.path.decode("ascii")), parsed.path, parsed.query or b"")


def _head_too_large_error() -> RequestHeadTooLarge:
    return RequestHeadTooLarge(
        f"the path and the headers are larger than {format_byte_size(MAX_REQUEST_HEAD_BYTES)}", next_step="send less"
    )
