"""Decides how long a server may use the keyring in its sealed cache while the master is lost."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import msgspec

from ssod.core.ha.state import Instant

# If the clock goes back by less than this, that is a normal correction (seconds).
CLOCK_SLACK = 60.0


class Vouched(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`at` is when the master last confirmed the keyring that this server uses. `seen` is the latest time that this host
    has recorded since then. Both are seconds since 1970. They are encrypted together with the keyring, so nobody can change them.
    """

    at: float
    seen: float

    @property
    def age(self) -> float:
        """How many seconds have certainly passed since the master's confirmation."""
        return self.seen - self.at


class TooOld(Exception):
    """A cached keyring that is too old, or whose age is unknown. The message says why."""


def vouched_now(now: Instant) -> Vouched:
    seconds = now.utc.timestamp()
    return Vouched(seconds, seconds)


def aged(vouched: Vouched, age: float) -> Vouched:
    return Vouched(vouched.at, max(vouched.seen, vouched.at + age))


def seconds_left(vouched: Vouched, max_age: float, now: Instant) -> float:
    """For how many seconds the keyring may still be used. Raises TooOld.

    If the clock was set back, the age is unknown. Then the keyring cannot be used until the clock is right.
    """
    clock = now.utc.timestamp()
    if clock < vouched.seen - CLOCK_SLACK:
        raise TooOld(
            f"this host's clock says {_text(clock)}, and it was {_text(vouched.seen)} already: how old the sealed cache is cannot "
            "be known; set the clock"
        )
    left = max_age - max(clock - vouched.at, vouched.age)
    if left <= 0:
        raise TooOld(
            f"the master last confirmed the sealed cache at {_text(vouched.at)}, and sealing.cache_max_age is {max_age:.0f} s"
        )
    return left


def until(vouched: Vouched, max_age: float) -> datetime:
    return datetime.fromtimestamp(vouched.at, UTC) + timedelta(seconds=max_age)


def _text(seconds: float) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%SZ}"
