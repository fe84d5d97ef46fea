"""A client that closes its sending side after its request, as socat and ncat do, gets the answer."""

from __future__ import annotations

import json
import signal
import socket
import ssl
from collections.abc import Callable
from contextlib import suppress

import pytest
from servers import Fleet, Server, client_context
from waiting import LIMIT, wait_for

from ssod.config import read_config_file

CONFIG = "/v1/applications/app/config"


@pytest.fixture(scope="module")
def server(shared_fleet: Callable[..., Fleet]) -> Server:
    return shared_fleet("m1", prepare=Server.listen_locally)["m1"]


def request(method: str, path: str, document: object = None) -> bytes:
    body = b"" if document is None else json.dumps(document).encode()
    headers = f"Host: localhost\r\nX-Vault-Request: true\r\nContent-Type: application/json\r\nContent-Length: {len(body)}"
    return f"{method} {path} HTTP/1.1\r\n{headers}\r\n\r\n".encode() + body


def send_and_half_close(address: str | tuple[str, int], sent: bytes) -> socket.socket:
    connection = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
    connection.settimeout(LIMIT)
    connection.connect(address)
    connection.sendall(sent)
    connection.shutdown(socket.SHUT_WR)
    return connection


def read_to_end(connection: socket.socket) -> bytes:
    with connection, connection.makefile("rb") as answer:
        return answer.read()


def exchange_over_tls(server: Server, sent: bytes) -> bytes:
    """Send the request and close_notify together, and read until the server closes. Python's TLS sockets cannot do that."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    tls = client_context(server.ca, server.files).wrap_bio(incoming, outgoing, server_hostname=server.name)
    with socket.create_connection(("127.0.0.1", server.port), LIMIT) as connection:
        while tls.version() is None:
            with suppress(ssl.SSLWantReadError):
                tls.do_handshake()
                break
            connection.sendall(outgoing.read())
            incoming.write(connection.recv(1 << 16))
        tls.write(sent)
        with suppress(ssl.SSLWantReadError):
            tls.unwrap()
        connection.sendall(outgoing.read())
        incoming.write(read_to_end(connection))
    received = b""
    with pytest.raises(ssl.SSLZeroReturnError):  # the server's close_notify ends the loop
        while True:
            received += tls.read()
    return received


def test_write_and_first_read_on_the_unix_socket_are_answered(server: Server) -> None:
    write = request("PUT", f"{CONFIG}/unix", {"properties": {"host": "stored"}})
    assert read_to_end(send_and_half_close(server.socket, write)).startswith(b"HTTP/1.1 200 ")
    assert b'"stored"' in read_to_end(send_and_half_close(server.socket, request("GET", f"{CONFIG}/unix")))


def test_request_over_tls_is_answered(server: Server) -> None:
    assert exchange_over_tls(server, request("GET", "/v1/status")).startswith(b"HTTP/1.1 200 ")


def test_long_poll_over_tls_ends(server: Server) -> None:
    """Many TLS clients leave in this way, and wait for the server's close_notify."""
    cursor = server.ok("GET", "/v1/watch")["cursor"]
    assert exchange_over_tls(server, request("GET", f"/v1/watch?after={cursor}&wait=300")) == b""


def test_caller_on_the_loopback_port_gets_a_refusal_that_names_the_cause(server: Server) -> None:
    host, _, port = read_config_file(str(server.config)).local_api.listen.partition(":")
    server.send(signal.SIGSTOP)  # so that the connection is half closed before ssod looks up its user
    try:
        connection = send_and_half_close((host, int(port)), request("GET", "/v1/secret/data/app/unix"))
    finally:
        server.send(signal.SIGCONT)
    answer = read_to_end(connection)
    assert answer.startswith(b"HTTP/1.1 403 ")
    assert b"sending side" in answer


def test_long_poll_on_the_unix_socket_waits_for_a_change(server: Server) -> None:
    cursor = server.ok("GET", "/v1/watch")["cursor"]
    connection = send_and_half_close(server.socket, request("GET", f"/v1/watch?after={cursor}&wait=300"))
    server.ok("PUT", f"{CONFIG}/watched", {"properties": {"host": "new"}})
    assert b'"watched"' in read_to_end(connection)


@pytest.mark.parametrize("is_half_closed_first", [True, False])
def test_long_poll_ends_when_the_client_leaves(server: Server, is_half_closed_first: bool) -> None:
    def accepted_connections() -> int:
        with open("/proc/self/net/unix", encoding="utf-8") as table:
            return sum(line.split()[-1] == server.socket for line in table) - 1  # without the listener

    cursor = server.ok("GET", "/v1/watch")["cursor"]
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(server.socket)
        connection.sendall(request("GET", f"/v1/watch?after={cursor}&wait=300"))
        if is_half_closed_first:
            connection.shutdown(socket.SHUT_WR)
        server.status()  # ssod has read the earlier connection when it answers this one
        wait_for(lambda: accepted_connections() == 1, "only the long poll is open")
    wait_for(lambda: accepted_connections() == 0, "ssod has closed the connection")
