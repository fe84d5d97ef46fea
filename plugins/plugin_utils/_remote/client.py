# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads from the SSO servers over mutual TLS. It asks the next server after a failed connection or a 503, and never after a refusal."""

from __future__ import annotations

import contextlib
import http.client
import os
import socket
import ssl
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._ssod import SsodClient, SsodError, SsodUnreachable, parse_ssod_response
from ansible_collections.holdfast.sso.plugins.plugin_utils._remote.servers import Address, Endpoint, FailureLog

# A server without power refuses nothing, so this is what it costs (seconds).
QUICK_CONNECT_TIMEOUT = 1.0
# If no server has answered, those that ran into the first limit get this one. The network or this control node may just be slow.
PATIENT_CONNECT_TIMEOUT = 5.0
ANSWER_TIMEOUT = 15.0

# The lookups of a task share a connection. The key has the process id, because a worker must not use the connection of its parent.
_connections: dict[tuple[int, ssl.SSLContext, Address], http.client.HTTPConnection] = {}


class _ConnectTimeout(OSError):
    pass


class RemoteReader(SsodClient):
    """Only reads, because it may send a request to several servers."""

    def __init__(self, context: ssl.SSLContext, endpoints: t.Sequence[Endpoint], failures: FailureLog) -> None:
        super().__init__()
        self._context = context
        self._endpoints = endpoints
        self._failures = failures

    def _send(self, method: str, target: str, body: t.Mapping[str, t.Any] | None, timeout: float) -> tuple[int, bytes]:
        if method != "GET":
            raise AssertionError("lookups never write")
        problems: dict[Address, OSError | http.client.HTTPException | SsodError] = {}
        for connect_timeout in (QUICK_CONNECT_TIMEOUT, PATIENT_CONNECT_TIMEOUT):
            tried = {address for address, problem in problems.items() if not isinstance(problem, _ConnectTimeout)}
            for endpoint in self._failures.in_order(self._endpoints):
                address = endpoint.find_address()
                if address is not None and address not in tried:
                    tried.add(address)
                    try:
                        status, content = self._get(address, target, connect_timeout)
                        if status == 503:
                            parse_ssod_response(status, content, f"GET {target}")  # raises the server's reason
                        return status, content
                    except (OSError, http.client.HTTPException, SsodError) as error:
                        problems[address] = error
                self._failures.record(endpoint)
        raise SsodUnreachable(
            "ssod-unreachable",
            "no SSO server can answer",
            "see `ansible-playbook holdfast.sso.status`. If this control node reaches the servers at other addresses, list those in"
            " sso_lookup_servers",
            conditions=[f"{address}: {_describe(problem)}" for address, problem in problems.items()],
        )

    def _get(self, address: Address, target: str, connect_timeout: float) -> tuple[int, bytes]:
        key = os.getpid(), self._context, address
        if key in _connections:
            with contextlib.suppress(ConnectionError, ssl.SSLError, http.client.HTTPException):  # ssod has closed the idle connection
                return _exchange(key, _connections.pop(key), target)
        return _exchange(key, self._connect(address, connect_timeout), target)

    def _connect(self, address: Address, timeout: float) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(address.name, address.port)
        try:
            with socket.create_connection((address.host, address.port), timeout) as plain:
                plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                connection.sock = self._context.wrap_socket(plain, server_hostname=address.name)
        except TimeoutError:
            raise _ConnectTimeout(f"no connection within {timeout:g} s") from None
        connection.sock.settimeout(ANSWER_TIMEOUT)
        return connection


def _exchange(key: tuple[int, ssl.SSLContext, Address], connection: http.client.HTTPConnection, target: str) -> tuple[int, bytes]:
    try:
        connection.request("GET", target, headers={"Accept": "application/json, application/problem+json"})
        response = connection.getresponse()
        content = response.read()
    except BaseException:
        connection.close()
        raise
    if not response.will_close:  # otherwise http.client would connect again by itself, without TLS
        _connections[key] = connection
    return response.status, content


def _describe(problem: Exception) -> str:
    if isinstance(problem, SsodError):
        return problem.detail
    if isinstance(problem, ssl.SSLCertVerificationError):
        return f"its certificate is not accepted: {problem.verify_message}. After a change of the CA, run issue_certificate.yml again"
    if isinstance(problem, (ssl.SSLError, ConnectionResetError, BrokenPipeError)):
        return "it ended the connection. Perhaps our certificate has expired, or is from another CA: run issue_certificate.yml again"
    return getattr(problem, "strerror", None) or str(problem) or type(problem).__name__
