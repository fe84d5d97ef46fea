"""Defines the requests, and reads their answers. Both clients use this file. It opens no connection."""

from __future__ import annotations

import base64
import copy
import json
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import fields
from datetime import date, timedelta
from typing import Any, Generic, NamedTuple, TypeVar
from urllib.parse import quote, urlencode

from .answers import Config, Credentials, ExpiringValue, Ticket, WrittenConfig
from .errors import NotUnderstood, problem_in
from .rank import Position

T = TypeVar("T")
# Names of fields, or a rule for each, such as {"pin": {"length": 6, "characters": "digits"}}.
Generate = Iterable[str] | Mapping[str, Mapping[str, int | str]]
# For each field, a date, a duration, or their text: "2027-06-30", "90d", "never". A time without a zone is in UTC.
Expires = Mapping[str, str | date | timedelta]


class Response(NamedTuple):
    """An HTTP response. The names in `headers` are in lower case."""

    status: int
    headers: Mapping[str, str]
    body: bytes


class Request(Generic[T]):
    """A request. If `repeatable` is true, the client may send it again after a lost connection."""

    def __init__(
        self, method: str, target: str, read: Callable[[dict[str, Any]], T], body: object = None, *, repeatable: bool = True
    ) -> None:
        self.method = method
        self.target = target
        self.body = None if body is None else json.dumps(body).encode()
        self.headers = {"Host": "ssod", "Accept": "application/json"}
        if self.body is not None:
            self.headers |= {"Content-Type": "application/json", "Content-Length": str(len(self.body))}
        self.repeatable = repeatable
        self._read = read

    def without_wait(self) -> Request[T]:
        """The same request, to which a server answers at once."""
        other = copy.copy(self)
        other.target = re.sub(r"(?<=[?&]wait=)[^&]*", "0", self.target)
        return other

    def parse(self, response: Response) -> T:
        if response.status >= 400:
            raise problem_in(response.status, response.body)
        try:
            return self._read(json.loads(response.body))
        except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
            raise NotUnderstood(f"an unexpected answer with HTTP status {response.status}") from None


def api_path(*segments: str) -> str:
    return "/v1/" + "/".join(quote(segment, safe="") for segment in segments)


def get_config(application: str, name: str, *, reveal: bool, version: int | None = None) -> Request[Config]:
    path = api_path("applications", application, "config", name, *([] if version is None else ["versions", str(version)]))
    return Request("GET", path + ("?reveal=true" if reveal else ""), _parse_config)


def _format_time(time: str | date | timedelta) -> str:
    if isinstance(time, timedelta):
        return f"{int(time.total_seconds())}s"
    return time if isinstance(time, str) else time.isoformat()


def config_body(
    properties: Mapping[str, str] | None, generate: Generate, expires: Expires | None, if_version: int | None, *, merge: bool
) -> dict[str, object]:
    """The body of a write. It has only the members that the caller asks for."""
    names = [generate] if isinstance(generate, str) else generate
    rules = {name: dict(generate[name]) if isinstance(generate, Mapping) else {} for name in names}
    members = {
        "properties": None if properties is None else dict(properties),
        "generate": rules or None,
        "expires": {name: _format_time(each) for name, each in (expires or {}).items()} or None,
        "merge": merge or None,
        "if_version": if_version,
    }
    return {name: value for name, value in members.items() if value is not None}


def put_config(application: str, name: str, body: dict[str, object], *, dry_run: bool) -> Request[WrittenConfig]:
    """Do not repeat this request after a lost answer: it could overwrite a later change by somebody else."""
    path = api_path("applications", application, "config", name) + ("?dry_run=true" if dry_run else "")
    return Request("PUT", path, _parse_written_config, body, repeatable=dry_run)


def expiring(within: str | timedelta, application: str | None) -> Request[list[ExpiringValue]]:
    def parse(document: dict[str, Any]) -> list[ExpiringValue]:
        return [ExpiringValue(*(line[each.name] for each in fields(ExpiringValue))) for line in document["expiring"]]

    query = {"within": _format_time(within)} | ({} if application is None else {"application": application})
    return Request("GET", f"/v1/expiring?{urlencode(query)}", parse)


def get_credentials(application: str) -> Request[Credentials]:
    return Request("GET", api_path("applications", application, "credentials"), _parse_credentials)


def encrypt(application: str, context: str, plaintext: bytes) -> Request[str]:
    body = {"application": application, "context": context, "plaintext": base64.b64encode(plaintext).decode()}
    return Request("POST", "/v1/encrypt", lambda document: str(document["ciphertext"]), body)


def decrypt(application: str, context: str, ciphertext: str) -> Request[bytes]:
    body = {"application": application, "context": context, "ciphertext": ciphertext}
    return Request("POST", "/v1/decrypt", lambda document: base64.b64decode(document["plaintext"], validate=True), body)


def issue_ticket(application: str) -> Request[Ticket]:
    path = api_path("applications", application, "tickets")
    return Request("POST", path, lambda document: Ticket(str(document["ticket"]), str(document["expires_at"])), {})


def redeem_ticket(application: str, ticket: str, sender: str | None) -> Request[Credentials]:
    """Do not repeat this request. If the first answer was lost, the ticket may already be used."""
    path = api_path("applications", application, "tickets", "redeem")
    return Request("POST", path, _parse_credentials, {"ticket": ticket, "sender": sender}, repeatable=False)


class Watch:
    """Requests one configuration repeatedly. The server answers when the configuration has changed, or after `wait` seconds."""

    def __init__(self, application: str, name: str, *, reveal: bool, wait: float) -> None:
        self._base_request = get_config(application, name, reveal=reveal)
        self._wait = wait
        self._etag: str | None = None
        self._last_version: int | None = None

    @property
    def extra_timeout(self) -> float:
        """How long the server may wait for a change before it answers (seconds)."""
        return self._wait if self._etag is not None else 0.0

    def next_request(self) -> Request[Config]:
        target = self._base_request.target
        if self._etag is None:
            return Request("GET", target, _parse_config)
        request = Request("GET", f"{target}{'&' if '?' in target else '?'}wait={self._wait:g}", _parse_config)
        request.headers["If-None-Match"] = self._etag
        return request

    def handle(self, response: Response) -> Config | None:
        """Return the configuration if it has changed since the last time. Raises Problem, NotUnderstood."""
        if response.status == 304:
            return None
        config = self._base_request.parse(response)
        etag, self._etag = self._etag, response.headers.get("etag")
        if config.version == self._last_version and etag == self._etag:
            return None
        self._last_version = config.version
        return config

    def needs_pause(self, response: Response) -> bool:
        """If nothing has changed, return whether the client must wait before the next request. After a 304, it need not wait,
        because the server has already waited for a change. Other answers come at once, so without a pause, the client could
        overload the server.
        """
        return response.status != 304


def _parse_config(document: dict[str, Any]) -> Config:
    return Config(
        document["application"],
        document["name"],
        document["version"],
        dict(document["properties"]),
        tuple(document["masked"]),
        document["key_id"],
        document["updated_at"],
        document.get("cached_at"),
        dict(document.get("expires", {})),
        Position.of(document).rank,
    )


def _parse_written_config(document: dict[str, Any]) -> WrittenConfig:
    added, changed, removed = (tuple(document["changes"][kind]) for kind in ("added", "changed", "removed"))
    return WrittenConfig(document["version"], added, changed, removed, tuple(document.get("new_dates", ())))


def _parse_credentials(document: dict[str, Any]) -> Credentials:
    return Credentials(
        document["application"],
        document["principal"],
        document["external_id"],
        dict(document["credentials"]),
        document["key_id"],
        document.get("cached_at"),
    )
