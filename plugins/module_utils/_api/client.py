# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Sends requests to the HTTP API of ssod over its unix socket, and converts every failure to a readable error.

It makes no decisions about secrets, applications or servers, and never puts a body into an error.
"""

from __future__ import annotations

import contextlib
import errno
import http.client
import json
import os
import pwd
import socket
import typing as t
from urllib.parse import quote, urlencode

DEFAULT_SSOD_SOCKET = "/run/ssod/ssod.sock"

# Long enough for the derivation of a passphrase on a slow host, and short enough for an operator who waits.
DEFAULT_API_TIMEOUT_SECONDS = 60.0

# The problems which mean that an object does not exist. Any other 404 means that this version of the daemon does not have the path.
NOT_FOUND_PROBLEMS = frozenset(
    {
        "application-not-found",
        "config-not-found",
        "mapping-not-found",
        "pending-not-found",
        "server-not-found",
        "unit-credential-not-found",
    }
)


# SsodError
#  +-- SsodUnreachable     no answer: ssod does not listen, or this user may not connect
#  +-- SsodResponseLost      the request was sent, but the answer did not arrive
#  +-- SsodUnexpectedResponse   an answer that is not described in docs/reference/api.md
#  +-- SsodRefusal         a problem document: the daemon refuses, and gives the reason
class SsodError(Exception):
    """An error for people: what is wrong and with which object (detail), what to do next, and every failed condition."""

    def __init__(
        self,
        problem: str,
        detail: str,
        next_step: str = "",
        conditions: t.Sequence[str] = (),
        tracking_id: str | None = None,
    ) -> None:
        super().__init__(detail)
        self.problem = problem
        self.detail = detail
        self.next_step = next_step
        self.conditions = list(conditions)
        self.tracking_id = tracking_id

    def full_message(self) -> str:
        """The whole error on one line, for msg."""
        parts = [_end_with_period(self.detail)]
        # Some details already contain their conditions.
        remaining = [condition for condition in self.conditions if condition not in self.detail]
        parts.extend(_end_with_period(f"({number}) {text}") for number, text in enumerate(remaining, start=1))
        if self.next_step:
            parts.append(_end_with_period(f"Next: {self.next_step}"))
        return " ".join(parts)


class SsodUnreachable(SsodError):
    """No answer: ssod does not listen on the socket, or this user may not open it."""


class SsodResponseLost(SsodError):
    """The request was sent and the connection broke, so it may have been carried out."""


class SsodUnexpectedResponse(SsodError):
    """An answer that is not part of the API, for example from another program or another version."""


class SsodRefusal(SsodError):
    """The daemon refused the request, with an RFC 9457 problem document."""

    def __init__(self, status: int, document: t.Mapping[str, t.Any]) -> None:
        name = str(document.get("type", ""))  # urn:holdfast:problem:NAME
        super().__init__(
            problem=name.rpartition(":")[2],
            detail=str(document.get("detail") or document.get("title") or f"ssod answered {status}"),
            next_step=str(document.get("next") or ""),
            conditions=[str(condition) for condition in document.get("conditions") or ()],
            tracking_id=document.get("tracking_id"),
        )
        self.status = status


class SsodClient:
    """The API of the ssod on this host. The methods get the segments of a path below /v1, and encode them for the URL.

    ssod identifies the caller by the Unix user that connects. This is the user of this process. To connect as another user,
    set `caller`. Only root may do that. With `needs_replica`, a read fails if a failover of the database could lose what it shows.
    """

    def __init__(self, socket_path: str = DEFAULT_SSOD_SOCKET, caller: str | None = None, *, needs_replica: bool = False) -> None:
        self._socket_path = socket_path
        self._caller = caller
        self._needs_replica = needs_replica

    def get(self, *segments: str, **query: str) -> dict[str, t.Any]:
        return self._request("GET", segments, query=query)

    def find(self, *segments: str, **query: str) -> dict[str, t.Any] | None:
        """The object at this path. None if the daemon answers that it does not exist. Raises SsodError for every other problem."""
        try:
            return self.get(*segments, **query)
        except SsodRefusal as refusal:
            if refusal.status == 404 and refusal.problem in NOT_FOUND_PROBLEMS:
                return None
            raise

    def post(self, *segments: str, body: t.Mapping[str, t.Any], timeout: float = DEFAULT_API_TIMEOUT_SECONDS, **flags: bool) -> dict[str, t.Any]:
        return self._request("POST", segments, body=body, query=_flags_to_query(flags), timeout=timeout)

    def put(self, *segments: str, body: t.Mapping[str, t.Any], timeout: float = DEFAULT_API_TIMEOUT_SECONDS, **flags: bool) -> dict[str, t.Any]:
        return self._request("PUT", segments, body=body, query=_flags_to_query(flags), timeout=timeout)

    def delete(self, *segments: str, timeout: float = DEFAULT_API_TIMEOUT_SECONDS, **flags: bool) -> dict[str, t.Any]:
        return self._request("DELETE", segments, query=_flags_to_query(flags), timeout=timeout)

    def _request(
        self,
        method: str,
        segments: t.Sequence[str],
        body: t.Mapping[str, t.Any] | None = None,
        query: t.Mapping[str, str] | None = None,
        timeout: float = DEFAULT_API_TIMEOUT_SECONDS,
    ) -> dict[str, t.Any]:
        try:
            path = "/v1/" + "/".join(quote(segment, safe="") for segment in segments)
        except UnicodeEncodeError:
            raise SsodError("invalid-value", "a name is not valid Unicode: it has half of a surrogate pair", "nothing was sent; fix it") from None
        target = f"{path}?{urlencode(sorted(query.items()))}" if query else path
        status, content = self._send(method, target, body, timeout)
        return parse_ssod_response(status, content, f"{method} {target}")

    def _send(self, method: str, target: str, body: t.Mapping[str, t.Any] | None, timeout: float) -> tuple[int, bytes]:
        headers = {"Accept": "application/json, application/problem+json"}
        if self._needs_replica:
            headers["Holdfast-Replicated"] = "required"
        payload = None
        if body is not None:
            headers["Content-Type"] = "application/json"
            payload = json.dumps(body).encode("utf-8")
        connection = _UnixHttpConnection(self._socket_path, timeout)
        try:
            try:
                with impersonate_unix_user(self._caller):
                    connection.connect()
            except OSError as error:
                raise _ssod_connection_error(self._socket_path, error) from error
            try:
                connection.request(method, target, body=payload, headers=headers)
                response = connection.getresponse()
                return response.status, response.read()
            except socket.timeout as error:
                raise SsodResponseLost(
                    "no-answer",
                    f"ssod did not answer {method} {target} within {timeout:g} s",
                    "see `journalctl -u ssod`, then run the task again: it reads the present state first",
                ) from error
            except (OSError, http.client.HTTPException) as error:
                raise SsodResponseLost(
                    "answer-lost",
                    f"the connection to ssod broke during {method} {target} ({type(error).__name__}): it may have been carried out",
                    "see `systemctl status ssod`, then run the task again: it reads the present state first",
                ) from error
        finally:
            connection.close()


class _UnixHttpConnection(http.client.HTTPConnection):
    """HTTP/1.1 over AF_UNIX. HTTP/1.1 requires a Host header, which has no meaning here."""

    def __init__(self, socket_path: str, timeout: float) -> None:
        super().__init__("localhost", timeout=timeout)
        self._socket_path = socket_path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self._socket_path)


@contextlib.contextmanager
def impersonate_unix_user(user: str | None) -> t.Iterator[None]:
    """While this context is open, the kernel treats this process as that user, with all of the user's groups. Without a user, nothing
    changes.
    """
    try:
        account = pwd.getpwnam(user) if user is not None else None
    except KeyError:
        raise SsodUnreachable("no-such-caller", f"this host has no Unix user {user}", "correct the option `caller`") from None
    if account is None or account.pw_uid == os.geteuid():
        yield
        return
    if os.geteuid() != 0:
        raise SsodUnreachable(
            "caller-needs-root",
            f"only root can connect to ssod as {user}, and this task runs as user id {os.geteuid()}",
            "let the task become root (become: true, without become_user), or leave the option `caller` out",
        )
    own_group, own_groups = os.getegid(), os.getgroups()
    try:
        os.initgroups(account.pw_name, account.pw_gid)
        os.setegid(account.pw_gid)
        os.seteuid(account.pw_uid)
        yield
    finally:
        os.seteuid(0)
        os.setegid(own_group)
        os.setgroups(own_groups)


def _flags_to_query(flags: t.Mapping[str, bool]) -> dict[str, str]:
    return {name: "true" for name, value in flags.items() if value}


def parse_ssod_response(status: int, content: bytes, call: str) -> dict[str, t.Any]:
    try:
        document = json.loads(content) if content else {}
    except ValueError:
        document = None
    if status >= 400 and isinstance(document, dict) and document:
        raise SsodRefusal(status, document)
    if status < 200 or status >= 300 or not isinstance(document, dict):
        # Leave out the content, because it comes from an unknown program.
        raise SsodUnexpectedResponse(
            "answer-unknown",
            f"{call} returned status {status} and a body that this collection does not understand",
            "compare the versions of the collection and of ssod (`/opt/ssod/current/bin/ssod --version`), and the option `socket`",
        )
    return document


def _ssod_connection_error(path: str, error: OSError) -> SsodUnreachable:
    running = "is ssod running on this host? systemctl status ssod"
    if isinstance(error, FileNotFoundError):
        return SsodUnreachable("ssod-unreachable", f"there is no socket {path}", running)
    if isinstance(error, ConnectionRefusedError):
        return SsodUnreachable("ssod-unreachable", f"nothing is listening on the socket {path}", running)
    if isinstance(error, PermissionError):
        return SsodUnreachable(
            "ssod-unreachable",
            f"this user may not open the socket {path}",
            f"run the task as a user that may (become, become_user): see `ls -l {path}` for its group",
        )
    reason = errno.errorcode.get(error.errno, "") if error.errno else ""
    return SsodUnreachable("ssod-unreachable", f"the socket {path} cannot be used: {error} {reason}".rstrip(), running)


def _end_with_period(text: str) -> str:
    text = text.strip()
    return text if text.endswith((".", "!", "?")) else text + "."
