# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads from the SSO servers over mutual TLS. It asks the next server after a failed connection, a 503, or an answer that is not final."""

import contextlib
import http.client
import os
import socket
import ssl
import time
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodClient, SsodError, SsodUnreachable, parse_ssod_response
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.positions import PositionLog
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.rank import (
    OUTDATED_NEXT_STEP,
    SEARCH_PAUSE_SECONDS,
    SEARCH_SECONDS,
    Position,
    Verdict,
    judge_answer,
)
from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.servers import Address, Endpoint, FailureLog

# A server without power refuses nothing, so this is what it costs (seconds).
QUICK_CONNECT_TIMEOUT = 1.0
# If no server has answered, those that ran into the first limit get this one. The network or this control node may just be slow.
PATIENT_CONNECT_TIMEOUT = 5.0
ANSWER_TIMEOUT = 15.0
# In the search for a server with its database, ask each one at most this long (seconds).
SEARCH_ATTEMPT_SECONDS = 1.0
# A server that has failed is left out for SEARCH_PAUSE_SECONDS, and then gets only this long (seconds). So a play waits long only once.
RETRY_ATTEMPT_SECONDS = 0.3

# The lookups of a task share a connection. The key has the process id, because a worker must not use the connection of its parent.
_connections: dict[tuple[int, ssl.SSLContext, Address], http.client.HTTPConnection] = {}


class _ConnectTimeout(OSError):
    pass


class _Answer(t.NamedTuple):
    endpoint: Endpoint
    content: bytes
    verdict: Verdict


class RemoteReader(SsodClient):
    """Only reads, because it may send a request to several servers."""

    def __init__(self, context: ssl.SSLContext, endpoints: t.Sequence[Endpoint], directory: str) -> None:
        """In `directory`, the lookups of one run share what they have learned."""
        super().__init__()
        self._context = context
        self._endpoints = endpoints
        self._failures = FailureLog(directory)
        self._positions = PositionLog(directory)

    def _send(self, method: str, target: str, body: t.Mapping[str, t.Any] | None, timeout: float) -> tuple[int, bytes]:
        if method != "GET":
            raise AssertionError("lookups never write")
        path = target.partition("?")[0]
        key = " ".join([path, *sorted(each.label for each in self._endpoints)])  # a play may read from several environments
        seen, problems = self._positions.read(key), dict[Address, Exception]()
        answers: dict[Address, _Answer] = {}
        for connect_timeout in (QUICK_CONNECT_TIMEOUT, PATIENT_CONNECT_TIMEOUT):
            if (answer := self._ask_all(target, seen, connect_timeout, answers, problems)) is not None:
                if answer.verdict.position is not None:
                    self._positions.advance(key, answer.verdict.position)
                return answer.verdict.status, answer.content
        if answers:
            raise SsodError(
                "outdated",
                f"this run has got a newer value of {path.removeprefix('/v1/applications/').replace('/config/', '/')} than any server that answers has now",
                OUTDATED_NEXT_STEP,
            )
        raise SsodUnreachable(
            "ssod-unreachable",
            "no SSO server can answer",
            "see `ansible-playbook holdfast.sso.status`. If this control node reaches the servers at other addresses, list those in sso_lookup_servers",
            conditions=[f"{address}: {_describe(problem)}" for address, problem in problems.items()],
        )

    def _ask_all(
        self, target: str, seen: Position | None, connect_timeout: float, answers: dict[Address, _Answer], problems: dict[Address, Exception]
    ) -> _Answer | None:
        """The first final answer, or else the best one that is not outdated. Adds to `answers` and `problems`."""
        tried = {*answers, *(address for address, problem in problems.items() if not isinstance(problem, _ConnectTimeout))}
        search_ends_at = None
        for endpoint in self._failures.in_order(self._endpoints):
            limits = connect_timeout, ANSWER_TIMEOUT
            if search_ends_at is not None:
                left, failed_ago = search_ends_at - time.monotonic(), self._failures.seconds_since(endpoint)
                if failed_ago is not None and failed_ago < SEARCH_PAUSE_SECONDS:
                    continue
                if left <= 0:
                    self._failures.record(endpoint)  # so the next lookup does not wait for it either
                    continue
                limits = (min(left, SEARCH_ATTEMPT_SECONDS if failed_ago is None else RETRY_ATTEMPT_SECONDS) / 2,) * 2
            address = endpoint.find_address()
            if address is not None and address not in tried:
                tried.add(address)
                try:
                    response, content = self._ask(address, target, *limits)
                except (OSError, http.client.HTTPException, SsodError) as error:
                    problems[address] = error
                else:
                    is_provisional, earlier = "holdfast-provisional" in response.headers, [each.verdict for each in answers.values()]
                    verdict = judge_answer(response.status, content, seen, may_be_config=True, is_provisional=is_provisional, earlier=earlier)
                    if verdict.is_final:
                        for each in answers.values():
                            self._failures.record(each.endpoint)
                        return _Answer(endpoint, content, verdict)
                    answers[address] = _Answer(endpoint, content, verdict)
                    if search_ends_at is None and not verdict.is_outdated:
                        search_ends_at = time.monotonic() + SEARCH_SECONDS
                    continue
            self._failures.record(endpoint)
        return max((each for each in answers.values() if not each.verdict.is_outdated), key=lambda each: each.verdict.worth, default=None)

    def _ask(self, address: Address, target: str, connect_timeout: float, answer_timeout: float) -> tuple[http.client.HTTPResponse, bytes]:
        key, found = (os.getpid(), self._context, address), None
        if key in _connections:
            with contextlib.suppress(ConnectionError, ssl.SSLError, http.client.HTTPException):  # ssod has closed the idle connection
                found = _exchange(key, _connections.pop(key), target, answer_timeout)
        response, content = found or _exchange(key, self._connect(address, connect_timeout), target, answer_timeout)
        if response.status == 503:
            parse_ssod_response(response.status, content, f"GET {target}")  # raises the server's reason
        return response, content

    def _connect(self, address: Address, timeout: float) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(address.name, address.port)
        try:
            with socket.create_connection((address.host, address.port), timeout) as plain:
                plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                connection.sock = self._context.wrap_socket(plain, server_hostname=address.name)
        except TimeoutError:
            raise _ConnectTimeout(f"no connection within {timeout:g} s") from None
        return connection


def _exchange(
    key: tuple[int, ssl.SSLContext, Address], connection: http.client.HTTPConnection, target: str, timeout: float
) -> tuple[http.client.HTTPResponse, bytes]:
    try:
        connection.sock.settimeout(timeout)
        connection.request("GET", target, headers={"Accept": "application/json, application/problem+json"})
        response = connection.getresponse()
        content = response.read()
    except BaseException:
        connection.close()
        raise
    if not response.will_close:  # otherwise http.client would connect again by itself, without TLS
        _connections[key] = connection
    return response, content


def _describe(problem: Exception) -> str:
    if isinstance(problem, SsodError):
        return problem.detail
    if isinstance(problem, ssl.SSLCertVerificationError):
        return f"its certificate is not accepted: {problem.verify_message}. After a change of the CA, run issue_certificate.yml again"
    if isinstance(problem, (ssl.SSLError, ConnectionResetError, BrokenPipeError)):
        return "it ended the connection. Perhaps our certificate has expired, or is from another CA: run issue_certificate.yml again"
    return getattr(problem, "strerror", None) or str(problem) or type(problem).__name__
