"""A request gets its answer however it arrives: whole, in pieces, in chunks, or together with others."""

from __future__ import annotations

import base64
import json
import socket

import pytest
from servers import Server
from waiting import LIMIT


def body(value: bytes) -> bytes:
    return json.dumps({"application": "app", "context": "c", "plaintext": base64.b64encode(value).decode()}).encode()


VALUE = body(b"value")


def request(path: str, body: bytes, *more: str, version: str = "1.1") -> bytes:
    lines = [f"POST {path} HTTP/{version}", "Host: x", "Content-Type: application/json", f"Content-Length: {len(body)}", *more]
    return "\r\n".join([*lines, "", ""]).encode() + body


def chunked(path: str, body: bytes) -> bytes:
    head = f"POST {path} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n"
    return head.encode() + b"".join(b"%x\r\n%b\r\n" % (1, body[at : at + 1]) for at in range(len(body))) + b"0\r\n\r\n"


def exchange(server: Server, *parts: bytes, answers: int = 1) -> bytes:
    """Returns the received data, as soon as it has this many answers or the server closes the connection."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(LIMIT)
        connection.connect(server.socket)
        for part in parts:
            connection.sendall(part)
        received = b""
        while received.count(b"HTTP/1.1 ") < answers or not received.endswith(b"}"):
            part = connection.recv(65536)
            if not part:
                break
            received += part
        return received


@pytest.mark.parametrize(
    ("sent", "values"),
    [
        pytest.param([request("/v1/encrypt", VALUE)], [b"value"], id="as one piece"),
        pytest.param([request("/v1/encrypt", VALUE)[at : at + 7] for at in range(0, 300, 7)], [b"value"], id="in small pieces"),
        pytest.param([chunked("/v1/encrypt", VALUE)], [b"value"], id="in chunks"),
        pytest.param([b"".join(request("/v1/encrypt", body(b"%d" % n)) for n in range(3))], [b"0", b"1", b"2"], id="three at once"),
        pytest.param(
            [request("/v1/selftest", b"{}") + request("/v1/encrypt", VALUE)], [None, b"value"], id="behind an ordinary one"
        ),
        pytest.param(
            [request("/v1/encrypt", VALUE) + request("/v1/selftest", b"{}")], [b"value", None], id="before an ordinary one"
        ),
        pytest.param([request("/v1/encrypt", VALUE, "Connection: close")], [b"value"], id="the last one"),
        pytest.param([request("/v1/encrypt", VALUE, "Expect: 100-continue")], [b"value"], id="after a continue"),
        pytest.param([request("/v1/encrypt", VALUE, version="1.0")], [b"value"], id="HTTP/1.0"),
        pytest.param([request("/v1/encrypt", VALUE[:-1] + b" " * 100_000 + b"}")], [b"value"], id="with a large body"),
    ],
)
def test_encrypt_request_is_served_whole_split_or_pipelined(m1: Server, sent: list[bytes], values: list[bytes | None]) -> None:
    """Each request gets its answer, in order, and each ciphertext can be decrypted. In `values`, None stands for a request that
    encrypts nothing.
    """
    received = exchange(m1, *sent, answers=len(values) + b"".join(sent).count(b"100-continue"))
    assert received.count(b" 200 OK") == len(values)
    answers = [json.loads(b"{" + part.partition(b"}")[0] + b"}") for part in received.split(b"\r\n\r\n{")[1:]]
    assert [m1.decrypt(each["ciphertext"], context="c") if "ciphertext" in each else None for each in answers] == values


def test_connection_stays_open_after_an_invalid_encrypt_request(m1: Server) -> None:
    """The next request on the same connection is served."""
    bad = request("/v1/encrypt", b"{}")
    received = exchange(m1, bad + request("/v1/encrypt", VALUE), answers=2)
    assert received.count(b"HTTP/1.1 400 Bad Request") == 1
    assert received.count(b"HTTP/1.1 200 OK") == 1


def test_answer_to_head_has_no_body(m1: Server) -> None:
    """Otherwise, the client would read the body as the next answer. Some clients announce an empty body with HEAD."""
    m1.ok("GET", "/v1/applications/app/config/in")  # from now on, the server has the answer at hand
    head = b"HEAD /v1/applications/app/config/in HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n"
    first, second = exchange(m1, head + request("/v1/encrypt", VALUE), answers=2).split(b"HTTP/1.1 200 OK")[1:]
    assert first.endswith(b"\r\n\r\n")
    assert b"ciphertext" in second


def test_encrypt_request_for_an_unknown_application_is_refused(m1: Server) -> None:
    """This request must wait for the database, so it gets a task."""
    body = VALUE.replace(b'"app"', b'"nobody-knows"')
    assert b"application-not-found" in exchange(m1, request("/v1/encrypt", body))
