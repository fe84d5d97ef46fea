"""`ssoctl` takes only a complete HTTP response from the socket, and waits for it no longer than its time limit."""

import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from ssod.cli.common.client import SocketTransport
from ssod.cli.common.errors import SsodUnreachable

WITH_LENGTH = b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nbody"
CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nbo\r\n2\r\ndy\r\n0\r\n\r\n"


def exchange(path: Path, response: bytes, *, hangs: bool = False) -> tuple[int, bytes]:
    """Ask a server that sends these bytes. Then it ends its side of the connection, unless it `hangs`."""

    def serve() -> None:
        with listener.accept()[0] as connection:
            connection.sendall(response)
            if not hangs:
                connection.shutdown(socket.SHUT_WR)
            while connection.recv(1000):
                pass

    with socket.create_server(str(path), family=socket.AF_UNIX) as listener, ThreadPoolExecutor(1) as pool:
        pool.submit(serve)
        return SocketTransport(path).exchange("GET", "/v1/status", b"", 0.05 if hangs else 30, None)


@pytest.mark.parametrize("response", [WITH_LENGTH, CHUNKED])
def test_complete_response_is_returned(tmp_path: Path, response: bytes) -> None:
    assert exchange(tmp_path / "s", response) == (200, b"body")


@pytest.mark.parametrize("response", [b"", b"no HTTP\r\n", WITH_LENGTH[:-1], WITH_LENGTH[:-4], CHUNKED[:-5], CHUNKED[:-8]])
def test_incomplete_response_is_a_lost_connection(tmp_path: Path, response: bytes) -> None:
    with pytest.raises(SsodUnreachable, match="was lost"):
        exchange(tmp_path / "s", response)


@pytest.mark.parametrize("response", [b"", WITH_LENGTH[:-1], WITH_LENGTH.replace(b"OK", b"OK\r\nConnection: close")[:-1]])
def test_server_that_hangs_times_out(tmp_path: Path, response: bytes) -> None:
    with pytest.raises(SsodUnreachable, match="did not answer within 0 s"):
        exchange(tmp_path / "s", response, hangs=True)
