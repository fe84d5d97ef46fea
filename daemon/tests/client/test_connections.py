"""What the clients do if a server does not answer properly. They repeat a request once if that is harmless. Otherwise they raise an
error.
"""

from __future__ import annotations

import asyncio
import json
import re
import socket
import ssl
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from waiting import LIMIT

import ssod.errors
from ssod import client as c
from ssod.client import errors

OK = {
    "ciphertext": "hf1.x",
    "application": "a",
    "principal": "user:p",
    "external_id": "e",
    "credentials": {"k": "v"},
    "key_id": "1",
}


def http(document: object, status: int = 200, headers: str = "") -> bytes:
    body = json.dumps(document).encode()
    return f"HTTP/1.1 {status} X\r\nContent-Length: {len(body)}\r\n{headers}\r\n".encode() + body


class ScriptedServer:
    """Each connection answers with a prepared list of bytes, and is closed after the last one. `None` closes it without an
    answer.
    """

    def __init__(self, path: Path) -> None:
        self.path = str(path)
        self.script: list[list[bytes | None]] = []
        self.connections = 0
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(self.path)
        self._listener.listen()
        self._thread = threading.Thread(target=self._serve, daemon=True)
        self._thread.start()

    def _serve(self) -> None:
        while True:
            try:
                connection, _ = self._listener.accept()
            except OSError:
                return
            answers = self.script[self.connections]
            self.connections += 1
            with connection:
                for answer in answers:
                    if not self._take(connection) or answer is None:
                        break
                    connection.sendall(answer)

    @staticmethod
    def _take(connection: socket.socket) -> bool:
        """Read one complete request. False if there is none."""
        head = b""
        while b"\r\n\r\n" not in head:
            part = connection.recv(65536)
            if not part:
                return False
            head += part
        head, _, body = head.partition(b"\r\n\r\n")
        (length,) = re.findall(rb"Content-Length: (\d+)", head)
        while len(body) < int(length):
            body += connection.recv(65536)
        return True

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self._thread.join()


@pytest.fixture
def server(tmp_path: Path) -> Iterator[ScriptedServer]:
    made = ScriptedServer(tmp_path / "s")
    yield made
    made.close()


CallRunner = Callable[[ScriptedServer, list[tuple[str, tuple[Any, ...]]]], list[object]]


def call_blocking(server: ScriptedServer, calls: list[tuple[str, tuple[Any, ...]]]) -> list[object]:
    client, outcomes = c.Client(server.path, timeout=LIMIT), []
    for name, arguments in calls:
        try:
            outcomes.append(getattr(client, name)(*arguments))
        except c.HoldfastError as error:
            outcomes.append(error)
    client.close()
    return outcomes


def call_async(server: ScriptedServer, calls: list[tuple[str, tuple[Any, ...]]]) -> list[object]:
    async def make_calls() -> list[object]:
        client, outcomes = c.AsyncClient(server.path, timeout=LIMIT), []
        for name, arguments in calls:
            try:
                outcomes.append(await getattr(client, name)(*arguments))
            except c.HoldfastError as error:
                outcomes.append(error)
        await client.close()
        return outcomes

    return asyncio.run(make_calls())


@pytest.fixture(params=[call_blocking, call_async])
def call(request: pytest.FixtureRequest) -> CallRunner:
    return request.param  # type: ignore[no-any-return]


ENCRYPT = ("encrypt", ("a", "c", b""))
REDEEM = ("redeem_ticket", ("a", "hft1.x"))


def test_client_connects_again_after_an_answer_that_ends_the_connection(server: ScriptedServer, call: CallRunner) -> None:
    server.script = [[http(OK, headers="Connection: close\r\n")], [http(OK)]]
    assert call(server, [ENCRYPT, ENCRYPT]) == ["hf1.x", "hf1.x"]


def test_client_sends_all_requests_on_one_connection(server: ScriptedServer, call: CallRunner) -> None:
    """The connection is opened with the first request."""
    server.script = [[http(OK)] * 3]
    assert call(server, [ENCRYPT] * 3) == ["hf1.x"] * 3
    assert server.connections == 1


def test_client_reconnects_if_an_existing_connection_was_closed(server: ScriptedServer, call: CallRunner) -> None:
    """It sends the request again."""
    server.script = [[http(OK), None], [http(OK)]]
    assert call(server, [ENCRYPT] * 2) == ["hf1.x"] * 2
    assert server.connections == 2


def test_client_does_not_retry_if_a_new_connection_is_closed(server: ScriptedServer, call: CallRunner) -> None:
    """The request may have been carried out, and the error says so."""
    server.script = [[None], [http(OK)]]
    (lost,) = call(server, [ENCRYPT])
    assert isinstance(lost, c.Unreachable)
    assert lost.perhaps_done
    assert server.connections == 1


def test_a_ticket_is_never_redeemed_twice(server: ScriptedServer, call: CallRunner) -> None:
    """Redeeming a ticket uses a new connection, because an existing one might just be closing."""
    server.script = [[http(OK), http(OK)], [http(OK)], [None]]
    outcomes = call(server, [ENCRYPT, REDEEM, REDEEM])
    assert [type(each).__name__ for each in outcomes] == ["str", "Credentials", "Unreachable"]
    assert server.connections == 3
    assert "'v'" not in repr(outcomes[1])


@pytest.mark.parametrize(
    "answer",
    [
        b"SSH-2.0-nothing\r\n\r\n",
        http([]),
        http({"ciphertexts": []}),
        b"HTTP/1.1 200 X\r\nContent-Length: 2\r\n\r\n{]",
        b"HTTP/1.1 500 X\r\nContent-Length: 4\r\n\r\noops",
        http([], 404),
        http({"type": 1}, 404),
    ],
)
def test_invalid_answer_raises_an_error_of_the_client(server: ScriptedServer, call: CallRunner, answer: bytes) -> None:
    """No other exception appears. The next request uses a new connection only if the answer was not HTTP."""
    server.script = [[answer, http(OK)], [http(OK)]]
    first, second = call(server, [ENCRYPT, ENCRYPT])
    assert isinstance(first, c.NotUnderstood | c.Unreachable)
    assert second == "hf1.x"
    assert server.connections == (1 if answer.startswith(b"HTTP/") else 2)


def test_incomplete_answer_raises_an_error(server: ScriptedServer, call: CallRunner) -> None:
    """The incomplete answer is not used."""
    server.script = [[http(OK)[:-4]], [http(OK)]]
    first, second = call(server, [ENCRYPT, ENCRYPT])
    assert isinstance(first, c.Unreachable)
    assert first.perhaps_done
    assert second == "hf1.x"


def test_request_times_out_without_an_answer(tmp_path: Path) -> None:
    """The request is not repeated."""
    with socket.socket(socket.AF_UNIX) as silent:
        silent.bind(str(tmp_path / "silent"))
        silent.listen()
        with pytest.raises(c.Unreachable, match=r": no answer within 0\.1 s$"):
            c.Client(str(tmp_path / "silent"), timeout=0.1).encrypt("a", "c", b"")

        async def make_calls() -> None:
            with pytest.raises(c.Unreachable, match=r": no answer within 0\.1 s$"):
                await c.AsyncClient(str(tmp_path / "silent"), timeout=0.1).encrypt("a", "c", b"")

        asyncio.run(make_calls())
        silent.setblocking(False)
        for _ in range(2):  # one for each client
            connection, _ = silent.accept()
            with connection:
                assert connection.recv(65536).count(b"POST /") == 1
        with pytest.raises(BlockingIOError):
            silent.accept()


def test_errors_of_the_client_match_those_of_ssod() -> None:
    """Each error has the same status as in ssod, and all exceptions are exported."""

    def all_of(kind: type[Any]) -> Iterator[type[Any]]:
        yield kind
        for child in kind.__subclasses__():
            yield from all_of(child)

    published = {kind.problem: kind.status for kind in all_of(ssod.errors.SsodError)}
    published[c.Outdated.name] = 503  # the client finds this out itself
    for kind in all_of(c.HoldfastError):
        assert getattr(c, kind.__name__) is kind
        name = getattr(kind, "name", "")
        if not name:
            continue
        body = json.dumps({"type": f"urn:holdfast:problem:{name}", "title": "t", "detail": "d"}).encode()
        assert type(errors.problem_in(published[name], body)) is kind
        unknown = errors.problem_in(published[name], body.replace(name.encode(), b"of-a-later-version"))
        assert isinstance(kind(detail="", problem="", status=0), type(unknown))


def test_client_needs_only_the_standard_library() -> None:
    """So programs can include a copy of it."""
    import ast
    import sys

    directory = Path(c.__file__).parent
    for path in directory.glob("*.py"):
        for node in ast.walk(ast.parse(path.read_text())):
            names = [alias.name for alias in node.names] if isinstance(node, ast.Import) else []
            if isinstance(node, ast.ImportFrom) and node.level == 0:
                names = [node.module or ""]
            assert all(name.split(".")[0] in sys.stdlib_module_names for name in names), path


def test_both_clients_name_the_time_limit_if_the_handshake_gets_no_answer() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        options = {"address": silent.getsockname(), "tls": ssl.create_default_context(), "timeout": 0.1}
        reason = "^ssod cannot be reached: no answer within 0.1 s$"
        with pytest.raises(c.Unreachable, match=reason):
            c.Client(**options).encrypt("a", "c", b"")
        with pytest.raises(c.Unreachable, match=reason):
            asyncio.run(c.AsyncClient(**options).encrypt("a", "c", b""))
