"""Parts of the HTTP standard (RFC 9110, 9112) that clients use in different ways."""

from __future__ import annotations

import fcntl
import json
import socket
import subprocess
import termios
from pathlib import Path

import pytest
from api_requests import Files
from servers import Server
from waiting import LIMIT, wait_for

from ssod.core.limits import MAX_REQUEST_HEAD_BYTES

CONFIG = "/v1/applications/app/config/in"


def exchange(server: Server, request: bytes) -> bytes:
    """Send a request, and return everything until the server closes the connection."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(LIMIT)
        connection.connect(server.socket)
        connection.sendall(request)
        received = b""
        while part := connection.recv(65536):
            received += part
            head, _, body = received.partition(b"\r\n\r\n")
            if b"connection: close" in head and (b" 304 " in head or b" 204 " in head or body.endswith(b"}")):
                break
        return received


def get(path: str, *headers: str, host: str = "Host: x\r\n", version: str = "1.1") -> bytes:
    lines = [f"GET {path} HTTP/{version}", *host.splitlines(), *headers, "Connection: close", "", ""]
    return "\r\n".join(lines).encode()


def test_head_has_no_body_if_the_client_sends_a_length(m1: Server) -> None:
    """The next answer on the connection would begin with that body."""
    m1.ok("GET", CONFIG)
    request = f"HEAD {CONFIG} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n".encode()
    received = exchange(m1, request + get("/v1/health"))
    assert received.partition(b"\r\n\r\n")[2].startswith(b"HTTP/1.1 200 ")


@pytest.mark.parametrize("path", ["/", "/metrics", "/v1/status", "/v1/applications", CONFIG, CONFIG + "?reveal=true"])
def test_head_returns_the_headers_of_get_without_a_body(m1: Server, admin_files: Files | None, path: str) -> None:
    got, body = m1.exchange("GET", path, files=admin_files)
    head, nothing = m1.exchange("HEAD", path, files=admin_files)
    assert (head.status, nothing) == (got.status, b"") == (200, b"")
    assert head.headers.keys() == got.headers.keys()
    assert body
    assert int(head.headers["Content-Length"]) > 0


def test_head_returns_404_without_a_body_if_the_resource_is_missing(m1: Server) -> None:
    head, nothing = m1.exchange("HEAD", "/v1/applications/nothing")
    assert (head.status, nothing, head.headers["Content-Type"]) == (404, b"", "application/problem+json")


@pytest.mark.parametrize("path", [CONFIG, CONFIG + "?wait=0.01"])
def test_304_response_has_no_content_length(m1: Server, path: str) -> None:
    """Otherwise a client that trusts Content-Length would wait for a body that never comes."""
    etag = m1.exchange("GET", CONFIG)[0].headers["ETag"]
    for condition in (etag, f"W/{etag}", f'"other", {etag}', f'"a,b",{etag}', "*", " * "):
        received = exchange(m1, get(path, f"If-None-Match: {condition}")).lower()
        assert received.startswith(b"http/1.1 304 "), condition
        assert b"\r\netag: " in received
        assert b"content-length" not in received
        assert b"transfer-encoding" not in received
        assert received.endswith(b"\r\n\r\n")


def test_204_response_has_no_content_headers(m1: Server) -> None:
    """RFC 9110, 8.6: it must not have a Content-Length."""
    received = exchange(m1, get("/v1/auth/token/revoke-self").replace(b"GET", b"POST", 1)).lower()
    assert received.startswith(b"http/1.1 204 ")
    assert b"content-" not in received


def test_options_request_about_the_whole_server_is_answered(m1: Server) -> None:
    received = exchange(m1, get("*").replace(b"GET", b"OPTIONS", 1))
    assert received.startswith(b"HTTP/1.1 204 "), received


def test_if_none_match_may_be_sent_in_several_headers(m1: Server) -> None:
    etag = m1.exchange("GET", CONFIG)[0].headers["ETag"]
    assert exchange(m1, get(CONFIG, 'If-None-Match: "other"', f"If-None-Match: {etag}")).startswith(b"HTTP/1.1 304 ")
    assert exchange(m1, get(CONFIG, 'If-None-Match: "other"', 'If-None-Match: "*"')).startswith(b"HTTP/1.1 200 ")


@pytest.mark.parametrize(
    ("host", "version", "status"),
    [
        ("", "1.1", 400),
        ("Host: x\r\nHost: x\r\n", "1.1", 400),
        ("Host: x y\r\n", "1.1", 400),
        ("Host: a/b\r\n", "1.1", 400),
        ("Host: x\r\nHost: y\r\n", "1.0", 400),
        ("", "1.0", 200),
        ("Host:\r\n", "1.1", 200),
        ("host: [::1]:7443\r\n", "1.1", 200),
        ("Host: %2Frun%2Fssod%2Fssod.sock\r\n", "1.1", 200),
    ],
)
@pytest.mark.parametrize("path", ["/v1/health", CONFIG])
def test_missing_duplicate_or_invalid_host_header_is_refused(m1: Server, path: str, host: str, version: str, status: int) -> None:
    """Only HTTP/1.0 allows requests without this header."""
    received = exchange(m1, get(path, host=host, version=version))
    assert received.startswith(b"HTTP/1.1 %d " % status), received
    assert status == 200 or b"Host" in received


def test_oversized_path_or_header_is_refused(m1: Server) -> None:
    """The server keeps them in memory, even for unknown callers."""
    fits, more = "x" * (MAX_REQUEST_HEAD_BYTES - 1000), "x" * MAX_REQUEST_HEAD_BYTES
    assert exchange(m1, get("/v1/health", f"X-Any: {fits}")).startswith(b"HTTP/1.1 200 ")
    assert b"urn:holdfast:problem:head-too-large" in exchange(m1, get("/v1/health", f"X-Any: {more}"))
    assert b"urn:holdfast:problem:head-too-large" in exchange(m1, get("/v1/health?" + more))


@pytest.mark.parametrize(
    "behind", [b"no HTTP\r\n\r\n", b"GET /v1/health HTTP/1.1\r\n\r\n", b"GET /" + bytes(MAX_REQUEST_HEAD_BYTES)]
)
def test_request_is_answered_even_if_an_invalid_one_follows(m1: Server, behind: bytes) -> None:
    asked = b"POST /v1/selftest HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}"
    assert exchange(m1, asked + behind).startswith(b"HTTP/1.1 200 ")


def test_content_type_in_a_trailer_is_ignored(m1: Server) -> None:
    request = b"POST /v1/selftest HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n"
    received = exchange(m1, request + b"2\r\n{}\r\n0\r\nContent-Type: application/json\r\n\r\n")
    assert received.startswith(b"HTTP/1.1 415 ")


def test_incomplete_request_is_not_executed(m1: Server) -> None:
    """A complete JSON document is not yet a complete request."""
    before = m1.audit.read_bytes()
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.connect(m1.socket)
        head = b"PUT /v1/sso HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n"
        connection.sendall(head + b'12\r\n{"enabled": false}\r\n')
    assert m1.ok("GET", "/v1/sso")["enabled"]
    assert m1.audit.read_bytes() == before


@pytest.mark.needs("curl")
def test_oversized_body_is_refused_without_100_continue(m1: Server, tmp_path: Path) -> None:
    """With Expect: 100-continue, a client sends its body only after the server's permission. The server gives none for a body that
    is too large.
    """
    body = tmp_path / "body"
    with body.open("wb") as file:
        file.truncate(30 << 20)
    command = ["curl", "-sS", "--unix-socket", m1.socket, "-H", "Content-Type: application/json", "-H", "Expect: 100-continue"]
    more = ["--expect100-timeout", "120", "--data-binary", f"@{body}", "-w", "\n%{http_code} %{size_upload}", "http://x/v1/encrypt"]
    finished = subprocess.run([*command, *more], capture_output=True, text=True, check=True, timeout=LIMIT)
    document, _, written = finished.stdout.rpartition("\n")
    assert written == "413 0"
    assert json.loads(document)["type"] == "urn:holdfast:problem:body-too-large"


def test_client_can_read_the_error_after_sending_an_oversized_body(m1: Server, admin_files: Files | None) -> None:
    """http.client reads an answer only after it has sent everything. So do urllib and requests."""
    response, answer = m1.exchange("POST", "/v1/encrypt", bytes(40 << 20), {"Content-Type": "application/json"}, files=admin_files)
    assert (response.status, json.loads(answer)["detail"]) == (413, "the body is larger than the limit of 16 MiB")


@pytest.mark.parametrize(("size", "ends"), [(1 << 10, False), (1 << 20, True)])
def test_connection_stays_open_after_an_error_unless_the_body_is_large(m1: Server, size: int, ends: bool) -> None:
    """The server refuses a large body before it has read all of it."""
    connection = m1.connection()
    for path, kind, status in (("/v1/encrypt", "text/plain", 415), ("/v1/nothing", "application/json", 404)):
        connection.request("POST", path, bytes(size), {"Content-Type": kind})
        response = connection.getresponse()
        assert (response.status, json.loads(response.read())["status"], response.will_close) == (status, status, ends)
    connection.close()


@pytest.mark.needs("curl")
def test_request_to_upgrade_to_http_2_is_served_over_http_1_1(m1: Server) -> None:
    """curl --http2 asks for an upgrade in its first request, and otherwise continues with HTTP/1.1."""
    url = "http://x/v1/health"
    command = ["curl", "-sS", "--http2", "--unix-socket", m1.socket, "-w", "%{http_version} %{num_connects}\n", "-o", "/dev/null"]
    finished = subprocess.run([*command, url, "-o", "/dev/null", url], capture_output=True, text=True, check=True, timeout=LIMIT)
    assert finished.stdout == "1.1 1\n1.1 0\n"


@pytest.mark.needs("curl")
def test_a_request_that_offers_http_2_keeps_its_body(m1: Server) -> None:
    """Java's client offers HTTP/2 with every request without TLS. The next request on the connection must work too."""
    url, body = "http://x/v1/selftest", ["-H", "Content-Type: application/json", "-d", "{}"]
    command = [
        "curl",
        "-sS",
        "--http2",
        "--unix-socket",
        m1.socket,
        *body,
        "-w",
        "%{http_code} %{num_connects}\n",
        "-o",
        "/dev/null",
    ]
    finished = subprocess.run([*command, url, "-o", "/dev/null", url], capture_output=True, text=True, check=True, timeout=LIMIT)
    assert finished.stdout == "200 1\n200 0\n"


def is_read(connection: socket.socket) -> bool:
    """Whether the other end of a unix socket has read everything that was sent."""
    return fcntl.ioctl(connection, termios.TIOCOUTQ, bytes(4)) == bytes(4)


def test_a_body_is_never_read_as_a_request(m1: Server) -> None:
    """This also holds if the head comes in two parts, and the second part offers an upgrade to HTTP/2."""
    inner = get("/v1/health")
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(LIMIT)
        connection.connect(m1.socket)
        connection.sendall(b"POST /v1/selftest HTTP/1.1\r\nHost: x\r\n")
        wait_for(lambda: is_read(connection), "the server has read the first part")
        # Send the body in the same write, because the server closes the connection as soon as it has the head.
        connection.sendall(b"Connection: upgrade\r\nUpgrade: h2c\r\nContent-Length: %d\r\n\r\n" % len(inner) + inner)
        received = b""
        while part := connection.recv(65536):
            received += part
    assert received.startswith(b"HTTP/1.1 400 ")
    assert received.count(b"\r\n\r\n") == 1
