"""The answers of ssod that the client returns. They cannot be changed, and `repr` does not show their secrets."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True)
class Config:
    """A configuration. `masked` has the names of the masked fields that have a value. If the SSO database cannot be reached,
    `cached_at` is when `ssod` last read the configuration there. It is also set if that database has lost a newer version.
    `expires` has the date of each field that has one. Times are in RFC 3339. `rank` orders the answers of all servers (rank.py).
    """

    application: str
    name: str
    version: int
    properties: Mapping[str, str] = field(repr=False)
    masked: tuple[str, ...]
    key_id: str
    updated_at: str
    cached_at: str | None
    expires: Mapping[str, str] = field(default_factory=dict)
    rank: tuple[int, int] | None = field(default=None, compare=False, repr=False)


@dataclass(frozen=True)
class ExpiringValue:
    """`source` is date, duration or certificate. With a duration, each new value gets this `lifetime`, such as 90d."""

    application: str
    config: str
    field: str
    expires_at: str
    expired: bool
    source: str
    lifetime: str | None
    contact: str


@dataclass(frozen=True)
class WrittenConfig:
    """The version after a write, and the names of the fields that it has changed. `new_dates` keep their value."""

    version: int
    added: tuple[str, ...]
    changed: tuple[str, ...]
    removed: tuple[str, ...]
    new_dates: tuple[str, ...] = ()


@dataclass(frozen=True)
class Credentials:
    """The caller's account in an application. `external_id` is its name."""

    application: str
    principal: str
    external_id: str
    credentials: Mapping[str, str] = field(repr=False)
    key_id: str
    cached_at: str | None


@dataclass(frozen=True)
class Ticket:
    """Give `ticket` to a program that may redeem it. Until `expires_at` (RFC 3339), this program gets the credentials of the user
    who requested the ticket.
    """

    ticket: str = field(repr=False)
    expires_at: str


@dataclass(frozen=True)
class Change:
    """Who has changed what, and when (RFC 3339). `fields` are names, and `removed` are those that have no value any more.
    `restored` is the old version that came back.
    """

    time: str
    application: str
    kind: str
    name: str
    action: str
    version: int
    restored: int | None
    caller: str
    server: str
    fields: tuple[str, ...]
    removed: tuple[str, ...] = ()


@dataclass(frozen=True)
class Version:
    """A version in the history. `state` is current, kept, deleted, destroyed, expired, unreadable or missing."""

    version: int
    state: str
    written: Change | None
    deleted: Change | None
    destroyed: Change | None


@dataclass(frozen=True)
class RestoredEntry:
    """`action` is rollback, undelete, delete, none or skip. The entry gets the content of the version `restored`, and is then at
    `version`. `left_out` names old values whose fields the application no longer has. `problem` explains a skip.
    """

    kind: str
    name: str
    action: str
    restored: int | None
    version: int
    fields: tuple[str, ...]
    left_out: tuple[str, ...]
    problem: str | None
    warning: str | None = None


@dataclass(frozen=True)
class RestoredApplication:
    """`changes` describes what happens to the definition and to grants, and `problems` what cannot come back."""

    changes: tuple[str, ...]
    problems: tuple[str, ...]
    entries: tuple[RestoredEntry, ...]

    @property
    def is_complete(self) -> bool:
        """Whether nothing was skipped."""
        return not self.problems and all(each.action != "skip" for each in self.entries)


@dataclass(frozen=True)
class Destroyed:
    """`same_values` are other versions of the entry that have one of the destroyed masked values, and
    `same_pending_values` are such versions of NAME.next.
    """

    destroyed: tuple[int, ...]
    same_values: tuple[int, ...]
    same_pending_values: tuple[int, ...] = ()
