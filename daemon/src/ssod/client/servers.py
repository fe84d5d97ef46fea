"""Decides which server gets a request, and when the next one gets it too. Both clients use this file. It opens no connection."""

from __future__ import annotations

import json
import re
import threading
import time
from collections.abc import Iterable
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from .errors import Detached, NoKeyring, Outdated, Unreachable, problem_in
from .exchange import Request, Response
from .rank import OUTDATED_NEXT_STEP, SEARCH_PAUSE_SECONDS, SEARCH_SECONDS, Position, Verdict, advance, is_older, judge_answer

Address = tuple[str, int]

DEFAULT_PORT = 7443
# While other servers are left, wait only this long for a connection (seconds).
FAILOVER_CONNECT_TIMEOUT = 2.0
# In the search for a server with its database, ask each one at least this long (seconds).
MIN_SEARCH_SECONDS = 0.5
# A client remembers the position of this many configurations.
MAX_POSITIONS = 10_000

_CONFIG_PATH = re.compile(r"/v1/applications/[^/?]+/config/[^/?]+(?=\?|$)")


def list_addresses(address: Address | None, servers: Iterable[str | Address] | None, *, has_tls: bool) -> list[Address]:
    """The servers in the arguments of a client. Empty for the unix socket. Raises ValueError."""
    if servers is None:
        addresses = [] if address is None else [address]
    elif address is not None or isinstance(servers, str) or not (addresses := [_parse_address(each) for each in servers]):
        raise ValueError("servers must be a list with at least one server, and cannot be given together with address")
    if bool(addresses) != has_tls:
        raise ValueError("address and tls must be given together: ssod accepts only TLS over the network")
    return addresses


def _parse_address(server: str | Address) -> Address:
    if not isinstance(server, str):
        return server[0], server[1]
    parts = urlsplit(f"//{server}")
    if not parts.hostname or parts.netloc != server:
        raise ValueError(f"{server!r} is not HOST or HOST:PORT")
    return parts.hostname, parts.port or DEFAULT_PORT


class ReaderMemory:
    """What a client has learned from earlier answers. `positions` are by the path of the configuration."""

    def __init__(self) -> None:
        self.positions: dict[str, Position] = {}
        self.next_search_at = float("-inf")
        self._lock = threading.Lock()

    def accept(self, path: str, position: Position) -> None:
        """A watch in another thread may have got a newer value meanwhile."""
        with self._lock:
            seen = self.positions.get(path)
            if not is_older(position, seen, is_cached=False):
                self.positions[path] = advance(seen, position)
            if len(self.positions) > MAX_POSITIONS:
                del self.positions[next(iter(self.positions))]


class _Answer(NamedTuple):
    address: Address | None
    response: Response
    verdict: Verdict


class Failover:
    """The attempts of one request. They begin with `current`, and try each server once. An answer is final if the server has its
    database, and if the reader has not seen a newer value. If no server answers, those that had only the short time limit for
    their connection share the rest of the request's time.
    """

    def __init__(self, addresses: list[Address], current: Address | None, request: Request[Any], memory: ReaderMemory) -> None:
        first = addresses.index(current) if current in addresses else 0
        self._left = addresses[first + 1 :] + addresses[:first]
        self._memory = memory
        match = _CONFIG_PATH.match(request.target) if request.method == "GET" else None
        self._path = match[0] if match else ""
        self._seen = memory.positions.get(self._path)
        self._failures: list[tuple[Address | None, Response | Unreachable]] = []
        self._answers: list[_Answer] = []
        self._search_ends_at = 0.0
        self._started = self._attempt_started = time.monotonic()
        self._timeout = 0.0
        self._cut_short: list[Address] = []
        self._is_second_round = False
        self.request = request
        self.address = current

    def time_limits(self, timeout: float, extra_timeout: float) -> tuple[float, float]:
        """For the connection of the next attempt, and for its answer (seconds)."""
        self._timeout, self._attempt_started = timeout, time.monotonic()
        if self._is_second_round and not self._search_ends_at:
            return max(FAILOVER_CONNECT_TIMEOUT, round(self._seconds_left() / (len(self._left) + 1))), timeout + extra_timeout
        if not self._search_ends_at:
            return min(timeout, FAILOVER_CONNECT_TIMEOUT) if self._left else timeout, timeout + extra_timeout
        left = self._search_ends_at - time.monotonic()
        share = max(0.01, min(left, max(MIN_SEARCH_SECONDS, left / (len(self._left) + 1))) / 2)
        return share, share

    def _seconds_left(self) -> float:
        return self._started + self._timeout - time.monotonic()

    def handle(self, outcome: Response | Unreachable) -> Response | None:
        """The answer to the request, or None if `request` must be sent again. Either way, the next attempt goes to `address`.

        Raises Unreachable.
        """
        if isinstance(outcome, Response) and outcome.status != 503:
            answer = self._judge(outcome)
            if answer.verdict.is_final:
                return self._accept(answer)
            self._answers.append(answer)
        else:
            self._failures.append((self.address, outcome))
        return self._search() if self._answers else self._fail_over(outcome)

    def _judge(self, response: Response) -> _Answer:
        # Other bodies can be large, and change nothing in the verdict.
        is_relevant = self._path or (response.status == 200 and b'"cached_at":"' in response.body)
        verdict = judge_answer(
            response.status,
            response.body if is_relevant else b"",
            self._seen,
            may_be_config=bool(self._path),
            is_provisional="holdfast-provisional" in response.headers,
            earlier=(each.verdict for each in self._answers),
        )
        return _Answer(self.address, response, verdict if self.request.repeatable else verdict._replace(is_provisional=False))

    def _accept(self, answer: _Answer) -> Response:
        self.address = answer.address
        if answer.verdict.is_outdated:
            return _outdated_response(self._path)
        if answer.verdict.position is not None:
            self._memory.accept(self._path, answer.verdict.position)
        return answer.response

    def _search(self) -> Response | None:
        now, best = time.monotonic(), max(self._answers, key=lambda each: each.verdict.worth)
        if not best.verdict.is_outdated and not self._search_ends_at:
            if now < self._memory.next_search_at:
                return self._accept(best)
            self._search_ends_at = now + SEARCH_SECONDS
        if self._left and (best.verdict.is_outdated or now < self._search_ends_at):
            self.address, self.request = self._left.pop(0), self.request.without_wait()
            return None
        self._memory.next_search_at = now + SEARCH_PAUSE_SECONDS
        return self._accept(best)

    def _fail_over(self, outcome: Response | Unreachable) -> Response | None:
        may_repeat = self.request.repeatable or _has_changed_nothing(outcome)
        if isinstance(outcome, Unreachable) and not outcome.perhaps_done and not self._is_second_round:
            self._plan_second_round()
        if self._left:
            self.address = self._left.pop(0)
            if may_repeat:
                return None
        if not may_repeat or len(self._failures) == 1:
            if isinstance(outcome, Response):
                return outcome
            raise outcome
        return self._summarize()

    def _plan_second_round(self) -> None:
        """Call this after a connection has failed."""
        if self._left:
            if self.address and time.monotonic() - self._attempt_started >= FAILOVER_CONNECT_TIMEOUT * 0.9:  # timers are not exact
                self._cut_short.append(self.address)
        elif self._seconds_left() > FAILOVER_CONNECT_TIMEOUT and all(isinstance(each[1], Unreachable) for each in self._failures):
            self._left, self._is_second_round = self._cut_short, True

    def _summarize(self) -> Response:
        """A server's own reason says more than a failed connection."""
        errors = []
        for address, outcome in self._failures:
            if isinstance(outcome, Response):
                return outcome
            errors.append((address or ("", 0), outcome))
        detail = "; ".join(f"{host}:{port}: {error}" for (host, port), error in dict(errors).items())
        raise Unreachable(detail, perhaps_done=any(error.perhaps_done for _unused, error in errors))


def _outdated_response(path: str) -> Response:
    """In the form of a server's refusal, which every caller can report."""
    _unused, _unused, _unused, application, _unused, name = path.split("/")
    document = {
        "type": f"urn:holdfast:problem:{Outdated.name}",
        "title": "the servers have only an older value",
        "status": 503,
        "detail": f"this reader has got a newer value of {application}/{name} than any server that answers has now",
        "next": OUTDATED_NEXT_STEP,
    }
    return Response(503, {}, json.dumps(document).encode())


def _has_changed_nothing(outcome: Response | Unreachable) -> bool:
    """A server that loses its database during a commit does not know the result, so not every 503 is enough."""
    if isinstance(outcome, Unreachable):
        return not outcome.perhaps_done
    return isinstance(problem_in(outcome.status, outcome.body), Detached | NoKeyring)
