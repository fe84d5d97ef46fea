"""Decides which server gets a request, and when the next one gets it too. Both clients use this file. It opens no connection."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any
from urllib.parse import urlsplit

from .errors import Detached, NoKeyring, Unreachable, problem_in
from .exchange import Request, Response

Address = tuple[str, int]

DEFAULT_PORT = 7443
# While other servers are left, wait only this long for a connection (seconds).
FAILOVER_CONNECT_TIMEOUT = 2.0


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


class Failover:
    """The attempts of one request. They begin with `current`, and try each server once."""

    def __init__(self, addresses: list[Address], current: Address | None, request: Request[Any]) -> None:
        first = addresses.index(current) if current in addresses else 0
        self._left = addresses[first + 1 :] + addresses[:first]
        self._request = request
        self._failures: list[tuple[Address | None, Response | Unreachable]] = []
        self.address = current

    def connect_timeout(self, timeout: float) -> float:
        return min(timeout, FAILOVER_CONNECT_TIMEOUT) if self._left else timeout

    def handle(self, outcome: Response | Unreachable) -> Response | None:
        """The answer to the request, or None if it must be sent again. Either way, the next attempt goes to `address`.

        Raises Unreachable.
        """
        if isinstance(outcome, Response) and outcome.status != 503:
            return outcome
        self._failures.append((self.address, outcome))
        may_repeat = self._request.repeatable or _has_changed_nothing(outcome)
        if self._left:
            self.address = self._left.pop(0)
            if may_repeat:
                return None
        if not may_repeat or len(self._failures) == 1:
            if isinstance(outcome, Response):
                return outcome
            raise outcome
        return self._summarize()

    def _summarize(self) -> Response:
        """A server's own reason says more than a failed connection."""
        errors = []
        for address, outcome in self._failures:
            if isinstance(outcome, Response):
                return outcome
            errors.append((address or ("", 0), outcome))
        detail = "; ".join(f"{host}:{port}: {error}" for (host, port), error in errors)
        raise Unreachable(detail, perhaps_done=any(error.perhaps_done for _, error in errors))


def _has_changed_nothing(outcome: Response | Unreachable) -> bool:
    """A server that loses its database during a commit does not know the result, so not every 503 is enough."""
    if isinstance(outcome, Unreachable):
        return not outcome.perhaps_done
    return isinstance(problem_in(outcome.status, outcome.body), Detached | NoKeyring)
