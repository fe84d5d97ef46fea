"""Decides how long a server may use the keyring in its sealed cache while the master is lost."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import msgspec

from ssod.core.ha.state import Instant
from ssod.core.ha.takeover import format_time

# If the clock goes back by less than this, that is a normal correction (seconds).
CLOCK_SLACK = 60.0


class LastConfirmed(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`at` is when the master last confirmed the keyring that this server uses. `seen` is the latest time that this host
    has recorded since then. Both are seconds since 1970. They are encrypted together with the keyring, so nobody can change them.
    """

    at: float
    seen: float

    @property
    def age(self) -> float:
        """How many seconds have certainly passed since the master's confirmation."""
        return self.seen - self.at


class CacheExpired(Exception):
    """A cached keyring that is too old, or whose age is unknown. The message says why."""


def confirmed_now(now: Instant) -> LastConfirmed:
    seconds = now.utc.timestamp()
    return LastConfirmed(seconds, seconds)


def with_age(confirmed: LastConfirmed, age: float) -> LastConfirmed:
    return LastConfirmed(confirmed.at, max(confirmed.seen, confirmed.at + age))


def seconds_left(confirmed: LastConfirmed, max_age: float, now: Instant) -> float:
    """For how many seconds the keyring may still be used. Raises CacheExpired.

    If the clock was set back, the age is unknown. Then the keyring cannot be used until the clock is right.
    """
    clock = now.utc.timestamp()
    if clock < confirmed.seen - CLOCK_SLACK:
        times = f"this host's clock says {format_time(clock)}, and it was {format_time(confirmed.seen)} already"
        raise CacheExpired(f"{times}, so the age of the sealed cache is unknown; set the clock")
    left = max_age - max(clock - confirmed.at, confirmed.age)
    if left <= 0:
        at = format_time(confirmed.at)
        raise CacheExpired(f"the master last confirmed the sealed cache at {at}, and sealing.cache_max_age is {max_age:.0f} s")
    return left


def expires_at(confirmed: LastConfirmed, max_age: float) -> datetime:
    return datetime.fromtimestamp(confirmed.at, UTC) + timedelta(seconds=max_age)
