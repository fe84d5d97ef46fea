"""How long the sealed cache may be used. This depends on its authenticated age. Setting the clock back does not extend it."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from ssod.core.ha.cache_expiry import CLOCK_SLACK, CacheExpired, LastConfirmed, confirmed_now, seconds_left, with_age
from ssod.core.ha.state import Instant

HOUR = 3600.0
AT = 1_800_000_000.0


def at(seconds: float) -> Instant:
    return Instant(0.0, datetime.fromtimestamp(AT + seconds, UTC))


@pytest.mark.parametrize(
    ("seen", "now", "left"),
    [(0, 0, HOUR), (0, 600, HOUR - 600), (0, HOUR - 1, 1), (900, 600 + 300, HOUR - 900), (900, 900 - CLOCK_SLACK, HOUR - 900)],
)
def test_cache_is_usable_for_its_remaining_time(seen: float, now: float, left: float) -> None:
    """The age is the larger one of two values: the age by the clock, and the recorded time of use."""
    assert seconds_left(LastConfirmed(AT, AT + seen), HOUR, at(now)) == left


@pytest.mark.parametrize(("seen", "now"), [(0, HOUR), (0, 10 * HOUR), (HOUR, HOUR - 10)])
def test_expired_cache_is_refused(seen: float, now: float) -> None:
    with pytest.raises(CacheExpired, match=r"at 2027-01-15T08:00:00Z, and sealing\.cache_max_age is 3600 s"):
        seconds_left(LastConfirmed(AT, AT + seen), HOUR, at(now))


def test_cache_is_refused_if_the_clock_was_set_back() -> None:
    with pytest.raises(CacheExpired, match="set the clock"):
        seconds_left(LastConfirmed(AT, AT + 600), HOUR, at(600 - CLOCK_SLACK - 1))


def test_age_of_the_cache_never_decreases() -> None:
    fresh = confirmed_now(at(0))
    assert fresh.age == 0
    assert with_age(fresh, 50).age == 50
    assert with_age(with_age(fresh, 50), 20).age == 50
