"""A frequent request needs few Python calls. Unlike a time, their number does not depend on the machine."""

from __future__ import annotations

import http.client
import json
import socket
from collections.abc import Iterator
from pathlib import Path

import pytest
from databases import create_schema
from pki import Authority
from servers import OWN_GROUP, Server, make_ready
from waiting import LIMIT

# The check of the local copy after a start adds calls to dozens of requests.
REQUESTS = 501
PLACE = {"application": "app", "context": "c"}
CONFIG = "/v1/applications/app/config/in"

# Raise a number only after a run of the benchmark.
MAX_CALLS = {"encrypt": 73, "decrypt": 72, "read": 72}


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    root = tmp_path_factory.mktemp("calls")
    url = f"sqlite:///{root}/sso.db"
    create_schema(url)
    server = Server(root, Authority(), "m1", url)
    server.program = (str(Path(__file__).parents[1] / "support" / "call_counting_ssod.py"),)
    server.environment["CALLS_FILE"] = str(server.root / "calls")
    try:
        make_ready(server.start())
        fields = [{"name": "password", "masked": True}]
        server.ok("PUT", "/v1/applications/app", {"enabled": True, "users": [OWN_GROUP], "fields": fields})
        server.ok("PUT", CONFIG, {"properties": {"password": "s3cret"}})
        yield server
    finally:
        server.stop()


def post(path: str, body: dict[str, str]) -> bytes:
    content = json.dumps(body)
    return f"POST {path} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: {len(content)}\r\n\r\n{content}".encode()


def calls_of_one_request(server: Server, request: bytes) -> list[str]:
    """Take the median of many requests, because the first one fills the caches, and the server's timers add calls to some."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(LIMIT)
        connection.connect(server.socket)
        for _ in range(REQUESTS):
            connection.sendall(request)
            response = http.client.HTTPResponse(connection)
            response.begin()
            assert response.status == 200, response.read()
            response.read()
    lines = (server.root / "calls").read_text().splitlines()[-REQUESTS:]
    return sorted((line.split() for line in lines), key=len)[REQUESTS // 2]


@pytest.mark.parametrize("act", MAX_CALLS)
def test_request_needs_few_python_calls(server: Server, act: str) -> None:
    """This counts from the first byte to the answer, and includes the thread that writes the audit line."""
    sealed = server.ok("POST", "/v1/encrypt", {**PLACE, "plaintext": "dmFsdWU="})
    requests = {
        "encrypt": post("/v1/encrypt", {**PLACE, "plaintext": "dmFsdWU="}),
        "decrypt": post("/v1/decrypt", {**PLACE, "ciphertext": sealed["ciphertext"]}),
        "read": f"GET {CONFIG}?reveal=true HTTP/1.1\r\nHost: x\r\n\r\n".encode(),
    }
    calls = calls_of_one_request(server, requests[act])
    assert {"Authorizer.authorize", "AuditWriter.write", "HttpConnection.send"} <= set(calls)
    assert "ConnectionGroup.start_task" not in calls
    assert len(calls) <= MAX_CALLS[act], " ".join(calls)
