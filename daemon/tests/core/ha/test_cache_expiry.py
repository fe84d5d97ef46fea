"""How long the sealed cache may be used. This depends on its authenticated age. Setting the clock back does not extend it."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from ssod.core.ha.cache_expiry import (
    MAX_CLOCK_SETBACK_SECONDS,
    KeyringConfirmation,
    SealedCacheExpired,
    confirmation_with_min_age,
    new_keyring_confirmation,
    require_cache_seconds_left,
)
from ssod.core.ha.state import Instant

HOUR = 3600.0
AT = 1_800_000_000.0


def at(seconds: float) -> Instant:
    return Instant(0.0, datetime.fromtimestamp(AT + seconds, UTC))


@pytest.mark.parametrize(
    ("seen", "now", "left"),
    [
        (0, 0, HOUR),
        (0, 600, HOUR - 600),
        (0, HOUR - 1, 1),
        (900, 600 + 300, HOUR - 900),
        (900, 900 - MAX_CLOCK_SETBACK_SECONDS, HOUR - 900),
    ],
)
def test_cache_is_usable_for_its_remaining_time(seen: float, now: float, left: float) -> None:
    """The age is the larger one of two values: the age by the clock, and the recorded time of use."""
    assert require_cache_seconds_left(KeyringConfirmation(AT, AT + seen), HOUR, at(now)) == left


@pytest.mark.parametrize(("seen", "now"), [(0, HOUR), (0, 10 * HOUR), (HOUR, HOUR - 10)])
def test_expired_cache_is_refused(seen: float, now: float) -> None:
    with pytest.raises(SealedCacheExpired, match=r"at 2027-01-15T08:00:00Z, and sealing\.cache_max_age is 3600 s"):
        require_cache_seconds_left(KeyringConfirmation(AT, AT + seen), HOUR, at(now))


def test_cache_is_refused_if_the_clock_was_set_back() -> None:
    with pytest.raises(SealedCacheExpired, match="set the clock"):
        require_cache_seconds_left(KeyringConfirmation(AT, AT + 600), HOUR, at(600 - MAX_CLOCK_SETBACK_SECONDS - 1))


def test_age_of_the_cache_never_decreases() -> None:
    fresh = new_keyring_confirmation(at(0))
    assert fresh.age == 0
    assert confirmation_with_min_age(fresh, 50).age == 50
    assert confirmation_with_min_age(confirmation_with_min_age(fresh, 50), 20).age == 50
