"""Follows the configurations of one application: reads all of them, and then waits for changes in a long poll."""

import time
from collections.abc import Callable, Collection
from typing import NamedTuple, NoReturn
from urllib.parse import urlencode

import msgspec

from ssod.client import Config, ConfigNotFound, HoldfastError, Outdated, Problem, Refused, Rejected, Unavailable
from ssod.client.exchange import Request
from ssod.deliveries.template import ConfigName
from ssod.remote import RemoteClient
from ssod.schemas.applications import Watched
from ssod.system.backoff import Backoff

# A server that has lost its database answers sooner, and says that changes may be missing. The next read then asks the others.
LONG_POLL_SECONDS = 30
FOLLOWER_BACKOFF = Backoff(0.5, 8.0)

# Each configuration, or why a server has refused it.
Readings = dict[ConfigName, Config | str]


class Outage(NamedTuple):
    """No server can answer."""

    application: str
    reason: str


class Contact(NamedTuple):
    """A server has answered."""

    application: str


def describe_error(error: HoldfastError) -> str:
    if isinstance(error, Problem) and error.problem == "certificate-revoked":
        return f"{error}. Next: take this host out of the inventory. To add it again, delete /etc/ssoctl/tls, and run site.yml"
    if isinstance(error, Problem) and error.next_step:
        return f"{error}. Next: {error.next_step}"
    return str(error)


def is_refusal(error: HoldfastError) -> bool:
    """Whether every other server would answer the same."""
    return isinstance(error, Problem) and not isinstance(error, Unavailable) and error.status < 500


def watch_request(application: str, cursor: str | None) -> Request[Watched]:
    """Without a cursor, the server answers at once with the present one."""
    query = {"application": application} | ({} if cursor is None else {"after": cursor, "wait": str(LONG_POLL_SECONDS)})
    return Request("GET", f"/v1/watch?{urlencode(query)}", lambda document: msgspec.convert(document, Watched))


class Follower:
    def __init__(
        self, client: RemoteClient, application: str, names: Collection[str], publish: Callable[[Readings | Outage | Contact], None]
    ) -> None:
        self._client = client
        self._application = application
        self._names = names
        self._publish = publish
        self._backoff = FOLLOWER_BACKOFF
        # Nothing announces that a server with a newer value is back. So these are read again after each long poll.
        self._outdated: set[str] = set()

    def run(self) -> NoReturn:
        while True:
            started = time.monotonic()
            try:
                self._follow()
                # Two servers that each refuse a part of the requests must not keep this loop busy.
                time.sleep(max(0.0, started + FOLLOWER_BACKOFF.first - time.monotonic()))
            except HoldfastError as error:
                if is_refusal(error):
                    self._publish({ConfigName(self._application, name): describe_error(error) for name in self._names})
                else:
                    self._publish(Outage(self._application, describe_error(error)))
                    self._client.move_to_next_server()
                self._backoff = self._backoff.after_failure(now := time.monotonic())
                time.sleep(self._backoff.at - now)  # nothing reports that a server or a right is back

    def _follow(self) -> None:
        """Returns if changes may have been missed, for example because another server has answered."""
        cursor = self._watch(None).cursor  # before the read, so that no change falls between the two
        self.read(self._names)
        self._backoff = FOLLOWER_BACKOFF
        self._publish(Contact(self._application))
        while not (answer := self._watch(cursor)).lost:
            self._publish(Contact(self._application))
            cursor = answer.cursor
            # A change without a name is about all configurations. A change of the application may remove a field.
            changed = {
                each.name if each.kind == "config" else "" for each in answer.changes if each.kind in ("config", "application")
            }
            self.read([name for name in self._names if name in changed or "" in changed])

    def _watch(self, cursor: str | None) -> Watched:
        request = watch_request(self._application, cursor)
        return request.parse(self._client.send(request, 0 if cursor is None else LONG_POLL_SECONDS))

    def read(self, names: Collection[str]) -> None:
        """Publish these configurations together."""
        readings: Readings = {}
        for name in (ConfigName(self._application, each) for each in sorted({*names, *self._outdated})):
            self._outdated.discard(name.name)
            try:
                readings[name] = config = self._client.get_config(*name)
                if config.cached_at:
                    self._outdated.add(name.name)
            except ConfigNotFound:
                readings[name] = name.describe_absence()
                self._outdated.add(name.name)
            except (Outdated, Refused, Rejected) as error:
                readings[name] = describe_error(error)
                self._outdated.add(name.name)
        if readings:
            self._publish(readings)
