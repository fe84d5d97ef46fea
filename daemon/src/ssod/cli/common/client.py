"""Sends HTTP requests to ssod, and converts every problem document to an exception."""

import socket
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Generic, Protocol, TypeVar
from urllib.parse import quote, urlencode

import msgspec

from ssod.cli.common.errors import CliError, NotAllowed, ProblemError, SsodUnreachable, UnexpectedResponse, UsageError
from ssod.cli.common.steps import ChangeStep, ChangeStepLog
from ssod.errors import MSGSPEC_DECODE_ERRORS
from ssod.schemas.base import Problem
from ssod.schemas.decoding import decode_answer, decode_answer_with_defaults

# The time limit for reading (seconds). It is longer than ssod's time limit for a lost database, and shorter than the time that
# monitoring systems give ssoctl.
GET_TIMEOUT_SECONDS = 15.0
# The time limit for a change (seconds). Even the slowest changes take much less: activating a master, which waits for other
# servers, and encrypting a backup with a passphrase.
CHANGE_TIMEOUT_SECONDS = 180.0
# The same for a change whose time grows with the data. ssod answers earlier if the database stops answering.
BULK_CHANGE_TIMEOUT_SECONDS = 3600.0
# A whole batch of the largest values is smaller than this. A larger answer cannot come from ssod.
MAX_RESPONSE_BYTES = 256 * 1024 * 1024
# An attempt conflicts only if another write has succeeded. So this limit ends only a loop with a server that contradicts itself.
MAX_CONFLICTS = 200

T = TypeVar("T")
Body = Mapping[str, object] | None


@dataclass(frozen=True)
class Response(Generic[T]):
    """A document in two forms: exactly as ssod sent it (`raw`, for `--json`), and as a struct."""

    raw: bytes
    document: T


def api_path(*segments: str, query: Mapping[str, object] | None = None) -> str:
    """Build `/v1/...` from names, which may contain any character."""
    try:
        path = "/v1/" + "/".join(quote(segment, safe="") for segment in segments)
        return f"{path}?{urlencode(query)}" if query else path
    except UnicodeEncodeError:
        raise _not_utf8_error() from None


class Transport(Protocol):
    def exchange(self, method: str, path: str, payload: bytes, timeout: float, step: ChangeStep | None) -> tuple[int, bytes]:
        """The status and the body of the answer. `step` is the change that the request makes. Raises CliError."""


class SocketTransport:
    """Opens one connection for each request, because commands are short, and ssod may restart between two requests."""

    def __init__(self, path: Path) -> None:
        self._path = path

    def exchange(self, method: str, path: str, payload: bytes, timeout: float, step: ChangeStep | None) -> tuple[int, bytes]:
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
            connection.settimeout(timeout)
            self._connect(connection)
            return self._send(connection, method, path, payload, step)

    def _connect(self, connection: socket.socket) -> None:
        try:
            connection.connect(str(self._path))
        except (FileNotFoundError, ConnectionRefusedError, NotADirectoryError):
            raise SsodUnreachable(
                f"ssod cannot be reached: nothing listens on {self._path}",
                next_step="see `systemctl status ssod`, or name its socket with --socket or SSOD_SOCKET",
            ) from None
        except PermissionError:
            raise NotAllowed(
                f"your user may not open ssod's socket {self._path}",
                next_step="ask an SSO administrator to add you to a group that has access",
            ) from None
        except OSError as error:
            if not isinstance(error, TimeoutError) and error.errno is None:
                raise UsageError(f"{self._path} cannot be a socket: {error}", next_step="give --socket a shorter path") from None
            raise SsodUnreachable(
                f"ssod cannot be reached on {self._path}: {error.strerror or error}",
                next_step="see `systemctl status ssod`",
            ) from None

    def _send(
        self, connection: socket.socket, method: str, path: str, payload: bytes, step: ChangeStep | None
    ) -> tuple[int, bytes]:
        import http.client  # slow to import, and `--help` or a wrong command line does not need it

        client = http.client.HTTPConnection("localhost")
        client.sock = connection
        headers = {"Accept": "application/json"} | ({"Content-Type": "application/json"} if payload else {})
        try:
            # If a body is too large, ssod answers before it has read all of it, and then closes the connection. Read that answer.
            with suppress(BrokenPipeError, ConnectionResetError):
                client.request(method, path, payload, headers)
            with client.getresponse() as response:
                body = response.read(MAX_RESPONSE_BYTES + 1)
            if len(body) > MAX_RESPONSE_BYTES:
                raise _unexpected_response_error("an answer that is too large", step)
            if response.length:  # `read` with a limit does not report missing bytes
                raise http.client.IncompleteRead(body, response.length)
        except TimeoutError:
            raise no_response_error(f"ssod on {self._path} did not answer within {connection.gettimeout():.0f} s", step) from None
        except (OSError, http.client.HTTPException) as error:
            raise no_response_error(f"the connection to ssod on {self._path} was lost ({type(error).__name__})", step) from None
        return response.status, body


class SsodClient:
    def __init__(self, transport: Transport, steps: ChangeStepLog) -> None:
        self._transport = transport
        self._steps = steps

    def get(self, path: str, response_type: type[T], timeout: float = GET_TIMEOUT_SECONDS) -> Response[T]:
        """Send a GET. Raises ProblemError, Unreachable or NotAllowed."""
        return self._request("GET", path, None, response_type, timeout=timeout)

    def get_or_none(self, path: str, response_type: type[T], missing: str) -> T | None:
        """The document from a GET, or None if ssod answers with the problem `missing`, such as `config-not-found`."""
        try:
            return self.get(path, response_type).document
        except ProblemError as problem:
            if problem.name != missing:
                raise
            return None

    def post_read_only(self, path: str, body: Body, response_type: type[T], timeout: float = CHANGE_TIMEOUT_SECONDS) -> Response[T]:
        """Send a POST that changes nothing, such as a decryption."""
        return self._request("POST", path, body, response_type, timeout=timeout)

    def preview_change(self, method: str, path: str, body: Body, response_type: type[T]) -> Response[T]:
        """Ask what a change would do. Only for routes that have the parameter `dry_run`."""
        return self._request(
            method, f"{path}{'&' if '?' in path else '?'}dry_run=true", body, response_type, timeout=CHANGE_TIMEOUT_SECONDS
        )

    def send_change(  # noqa: PLR0913  a request has these parts
        self,
        method: str,
        path: str,
        body: Body,
        response_type: type[T],
        step: ChangeStep,
        *,
        dry_run: bool = False,
        timeout: float = CHANGE_TIMEOUT_SECONDS,
    ) -> Response[T]:
        """Send a request that changes something, and record it as `step`. With `dry_run`, this is a `preview_change`."""
        if dry_run:
            return self.preview_change(method, path, body, response_type)
        with self._steps.track(step):
            return self._request(method, path, body, response_type, timeout=timeout, step=step)

    def _request(
        self, method: str, path: str, body: Body, response_type: type[T], *, timeout: float, step: ChangeStep | None = None
    ) -> Response[T]:
        try:
            payload = b"" if body is None else msgspec.json.encode(body)
        except UnicodeEncodeError:
            raise _not_utf8_error() from None
        status, raw = self._transport.exchange(method, path, payload, timeout, step)
        if status >= 400:
            raise parse_problem(status, raw)
        if status != 200:
            raise _unexpected_response_error(f"an answer with HTTP status {status}", step)
        try:
            return Response(raw, decode_answer(raw, response_type))
        except MSGSPEC_DECODE_ERRORS as error:
            raise _unexpected_response_error(f"an unexpected document ({error})", step) from None


def repeat_on_conflict(attempt: Callable[[], None]) -> None:
    """Call `attempt` until nobody else has written first. It must read the present version, and write only if that is unchanged."""
    for _unused in range(MAX_CONFLICTS):
        try:
            return attempt()
        except ProblemError as problem:
            if problem.name != "version-conflict":
                raise
    return attempt()


def parse_problem(status: int, raw: bytes) -> CliError:
    try:
        problem = decode_answer_with_defaults(raw, Problem, type="", status=status, detail="", tracking_id="")
    except MSGSPEC_DECODE_ERRORS:
        return _unexpected_response_error(f"HTTP status {status} without a problem document", None)
    has_title = problem.detail.partition(": ")[0] == problem.title or problem.detail == problem.title
    return ProblemError(
        problem.detail if has_title else ": ".join(filter(None, (problem.title, problem.detail))),
        name=problem.type.rpartition(":")[2],
        status=status,
        next_step=problem.next or "",
        conditions=problem.conditions,
        tracking_id=problem.tracking_id,
    )


def _not_utf8_error() -> UsageError:
    """The error for bytes on the command line that are not UTF-8. Python turns them into lone surrogates, which JSON refuses."""
    return UsageError("a name or a value is not valid UTF-8", next_step="nothing was sent; type it in a terminal that uses UTF-8")


def no_response_error(
    description: str, step: ChangeStep | None, next_step: str = "see `systemctl status ssod`, then try again"
) -> SsodUnreachable:
    """The error for a missing answer. ssod may have made the change, so the error names the command that shows whether it did."""
    if step is None:
        return SsodUnreachable(description, next_step=next_step)
    return SsodUnreachable(f"{description}; perhaps done: {step.description}", next_step=f"check with: {step.check_command}")


def _unexpected_response_error(description: str, step: ChangeStep | None) -> UnexpectedResponse:
    uncertainty = f"; perhaps done: {step.description}, check with: {step.check_command}" if step else ""
    return UnexpectedResponse(
        f"the server on this socket sent {description}, which this ssoctl does not understand{uncertainty}",
        next_step="check that ssoctl and ssod have the same version: /opt/ssod/current",
    )
