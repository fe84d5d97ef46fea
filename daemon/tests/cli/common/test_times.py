"""A time that a person types is read as it was meant, or refused."""

import random
from contextlib import suppress
from datetime import UTC, datetime, timedelta, timezone

import pytest

from ssod.cli.common.durations import parse_time
from ssod.cli.common.errors import UsageError

NOW = datetime(2026, 11, 23, 12, tzinfo=UTC)


@pytest.mark.parametrize(
    "text",
    [
        "2024-03-05 10.30",
        "2024-03-05T10.30+01:00",
        "2024-03-05 10,30",
        "2024-03-05 10:30.15",
        "2024-03-05 10-15",
        "2024-03-05 10-05",
        "2024-03-05T10-0500",
        "2024-03-05_10-05-00",
        "2024-03-05 10:30-45",
        "2024-03-05+01:00",
        "2024-03-05-05:00",
        "2024-03-05T10:30+01:75",
        "2024030510300",
    ],
)
def test_a_time_that_python_would_misread_is_refused(text: str) -> None:
    with pytest.raises(UsageError, match="is not a valid time"):
        parse_time(text, NOW)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("20240305", "2024-03-05T00:00:00"),
        ("2024-W10-2", "2024-03-05T00:00:00"),
        ("2024-03-05 10", "2024-03-05T10:00:00"),
        ("2024-03-05T10+01:00", "2024-03-05T09:00:00"),
        ("2024-03-05 10+0545", "2024-03-05T04:15:00"),
        ("2024-03-05T10-05:00", "2024-03-05T15:00:00"),
        ("20240305T103015Z", "2024-03-05T10:30:15"),
        ("2024-03-05 10:30:15 +0100", "2024-03-05T09:30:15"),
        ("2024-03-05 10:30:15.5-05", "2024-03-05T15:30:15.500000"),
        ("2024-03-05T10:30:15,123456789+05:45", "2024-03-05T04:45:15.123456"),
    ],
)
def test_the_forms_that_other_programs_print_are_read(text: str, expected: str) -> None:
    assert parse_time(text, NOW).isoformat() == f"{expected}+00:00"


def typed_time(chance: random.Random) -> tuple[str, datetime]:
    """A time as somebody might type it, and what they mean."""
    day = datetime(2020, 1, 1) + timedelta(days=chance.randrange(2000))
    parts = [chance.randrange(limit) for limit in (24, 60, 60)][: chance.choice([0, 2, 3])]
    text = day.strftime(chance.choice(["%Y-%m-%d", "%Y%m%d", "%Y/%m/%d", "%d.%m.%Y"]))
    if parts:
        text += chance.choice(["T", " ", "_", "-", "", ", "]) + chance.choice([":", ":", ".", ",", "-", "h", ""]).join(
            f"{part:02}" for part in parts
        )
    zone, minutes = chance.choice(
        [("", 0), ("Z", 0), ("+01:00", 60), ("-05:00", -300), ("+0545", 345), (" -0330", -210), ("+02", 120)]
    )
    since_midnight = timedelta(seconds=sum(part * unit for part, unit in zip(parts, (3600, 60, 1), strict=False)))
    return text + zone, (day + since_midnight).replace(tzinfo=timezone(timedelta(minutes=minutes)))


def test_random_spellings_are_read_as_meant_or_refused() -> None:
    chance, accepted = random.Random(1), 0  # noqa: S311  a seeded test
    for text, meant in (typed_time(chance) for _ in range(20_000)):
        with suppress(UsageError):
            assert parse_time(text, NOW) == meant, text
            accepted += 1
    assert accepted > 1000
