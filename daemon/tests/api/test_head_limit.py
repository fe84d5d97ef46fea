"""The parser holds no more of a request's head than the limit allows, however the bytes arrive."""

from __future__ import annotations

from collections import deque

import pytest

from ssod.api.request_parser import RequestParser
from ssod.core.limits import MAX_REQUEST_HEAD_BYTES
from ssod.errors import RequestHeadTooLarge

START = b"GET / HTTP/1.1\r\nHost: localhost\r\nX-Long: "


def test_head_that_does_not_end_is_refused_at_the_first_byte_beyond_the_limit() -> None:
    parser = RequestParser(deque())
    parser.feed(START)
    parser.feed(b"x" * (MAX_REQUEST_HEAD_BYTES - len(START)))
    with pytest.raises(RequestHeadTooLarge):
        parser.feed(b"x")
