"""The status calls a database slow after two slow answers in a row, and forgets them after a minute."""

import time

import pytest

from ssod.db.response_times import FORGET_AFTER_SECONDS, ResponseTimes


@pytest.mark.parametrize(
    ("reads", "expected"),
    [
        ([9], None),
        ([0.1, 9], None),
        ([9, 9, 0.1], None),
        ([0.1, 2.5, 4], "the SSO database or this host is slow: a read takes 2.5 s"),
    ],
)
def test_single_delay_is_no_slowness(reads: list[float], expected: str | None) -> None:
    times = ResponseTimes()
    for seconds in reads:
        times.record("read", seconds)
    assert (times.describe_slowness(), times.latest()) == (expected, {"read": reads[-1]})


def test_slow_logins_are_forgotten(monkeypatch: pytest.MonkeyPatch) -> None:
    times = ResponseTimes()
    times.record("login", 3)
    times.record("login", 3)
    assert times.describe_slowness() is not None
    later = time.monotonic() + FORGET_AFTER_SECONDS
    monkeypatch.setattr(time, "monotonic", lambda: later)
    assert (times.describe_slowness(), times.latest()) == (None, {})
