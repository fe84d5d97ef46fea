"""Durations and times as people type them: `90s`, `30m`, `12h`, `7d`, `2026-11-23T10:00`."""

import re
from datetime import UTC, datetime, timedelta

from ssod.cli.common.errors import UsageError
from ssod.schemas.base import format_timestamp

PAST_TIME_HELP = "Give how long ago (30m, 12h, 7d), or a time: 2026-11-23T10:00+01:00. A time without a zone is in UTC."

_DURATION_PATTERN = re.compile(r"(\d+)([smhd])")
_TIME_UNIT_BY_SUFFIX = {"s": "seconds", "m": "minutes", "h": "hours", "d": "days"}
# `datetime.fromisoformat` alone accepts too much. It takes any character for the `T`, so the zone in `2026-11-23+01:00` becomes the
# time of day. It reads the minutes in `10.30` as a fraction of a second, and those in `10-15` as a zone.
_TIME_PATTERN = re.compile(
    r"""
    ( \d{4}-\d\d-\d\d | \d{8} | \d{4}-W\d\d-\d | \d{4}W\d{3} )
    ( [Tt _] ( [01]\d | 2[0-3] )
      ( Z
      | ( :\d\d ( :\d\d ([.,]\d+)? )? | \d\d ( \d\d ([.,]\d+)? )? )
        ( [ ]? ( Z | [+-] ( 0\d | 1[0-4] ) ( :?[0-5]\d )? ) )?
      )?
    )?
    """,
    re.VERBOSE | re.ASCII,
)


def parse_duration(text: str) -> timedelta | None:
    """Parse a duration. None if the text is not one. Raises OverflowError if it is too long for Python."""
    match = _DURATION_PATTERN.fullmatch(text)
    return timedelta(**{_TIME_UNIT_BY_SUFFIX[match[2]]: int(match[1])}) if match is not None else None


def parse_time(text: str, now: datetime) -> datetime:
    """Parse a duration before `now`, or an ISO 8601 time, which is in UTC unless it names a zone. The result is in UTC."""
    try:
        ago = parse_duration(text)
        time = _parse_iso_time(text) if ago is None else now - ago
        return time.astimezone(UTC) if time.tzinfo else time.replace(tzinfo=UTC)
    except (ValueError, OverflowError):  # OverflowError: a time before the year 1
        raise UsageError(
            f"{text!r} is not a valid time", next_step="write 2026-11-23, 2026-11-23T10:00, 2026-11-23T10:00+01:00, or 12h"
        ) from None


def _parse_iso_time(text: str) -> datetime:
    if not _TIME_PATTERN.fullmatch(text):
        raise ValueError(text)
    return datetime.fromisoformat(re.sub(" (?=[Z+-])", "", text))


def parse_past_time(text: str, now: datetime) -> datetime:
    """Like `parse_time`, but refuse a time in the future. Nothing is older than 1970, so an earlier time counts as that."""
    time = parse_time(text, now)
    if time > now:
        raise UsageError(
            f"{format_timestamp(time)} is in the future: it is {format_timestamp(now)}",
            next_step="a time without a zone is in UTC; add your zone, as in 2026-11-23T10:00+01:00, or write how long ago: 30m",
        )
    return max(time, datetime.fromtimestamp(0, UTC))
