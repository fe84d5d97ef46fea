"""Decides how long a server may use the keyring in its sealed cache while the master is lost."""

from datetime import UTC, datetime, timedelta

import msgspec

from ssod.core.durations import format_unix_time
from ssod.core.ha.state import Instant

# If the clock goes back by less than this, that is a normal correction (seconds).
MAX_CLOCK_SETBACK_SECONDS = 60.0


class KeyringConfirmation(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """`at` is when the master last confirmed the keyring that this server uses. `seen` is the latest time that this host
    has recorded since then. Both are seconds since 1970. They are encrypted together with the keyring, so nobody can change them.
    """

    at: float
    seen: float

    @property
    def age(self) -> float:
        """How many seconds have certainly passed since the master's confirmation."""
        return self.seen - self.at


class SealedCacheExpired(Exception):
    """A cached keyring that is too old, or whose age is unknown. The message says why."""


def new_keyring_confirmation(now: Instant) -> KeyringConfirmation:
    seconds = now.utc.timestamp()
    return KeyringConfirmation(seconds, seconds)


def confirmation_with_min_age(confirmed: KeyringConfirmation, age: float) -> KeyringConfirmation:
    return KeyringConfirmation(confirmed.at, max(confirmed.seen, confirmed.at + age))


def require_cache_seconds_left(confirmed: KeyringConfirmation, max_age: float, now: Instant) -> float:
    """For how many seconds the keyring may still be used. Raises SealedCacheExpired.

    If the clock was set back, the age is unknown. Then the keyring cannot be used until the clock is right.
    """
    clock = now.utc.timestamp()
    if clock < confirmed.seen - MAX_CLOCK_SETBACK_SECONDS:
        times = f"this host's clock says {format_unix_time(clock)}, and it was {format_unix_time(confirmed.seen)} already"
        raise SealedCacheExpired(f"{times}, so the age of the sealed cache is unknown; set the clock")
    left = max_age - max(clock - confirmed.at, confirmed.age)
    if left <= 0:
        at = format_unix_time(confirmed.at)
        raise SealedCacheExpired(
            f"the master last confirmed the sealed cache at {at}, and sealing.cache_max_age is {max_age:.0f} s"
        )
    return left


def sealed_cache_expires_at(confirmed: KeyringConfirmation, max_age: float) -> datetime:
    return datetime.fromtimestamp(confirmed.at, UTC) + timedelta(seconds=max_age)
