"""Times in the past as people type them: `12h` ago, or `2026-11-23T10:00`."""

from datetime import UTC, datetime

from ssod.cli.common.errors import UsageError
from ssod.core.durations import format_timestamp, parse_duration, parse_iso_time

PAST_TIME_HELP = "Give how long ago (30m, 12h, 7d), or a time: 2026-11-23T10:00+01:00. A time without a zone is in UTC."


def parse_time(text: str, now: datetime) -> datetime:
    """Parse a duration before `now`, or an ISO 8601 time, which is in UTC unless it names a zone. The result is in UTC."""
    try:
        ago = parse_duration(text)
        return parse_iso_time(text) if ago is None else (now - ago).astimezone(UTC)
    except (ValueError, OverflowError):  # OverflowError: a time before the year 1
        raise UsageError(
            f"{text!r} is not a valid time", next_step="write 2026-11-23, 2026-11-23T10:00, 2026-11-23T10:00+01:00, or 12h"
        ) from None


def parse_past_time(text: str, now: datetime) -> datetime:
    """Like `parse_time`, but refuse a time in the future. Nothing is older than 1970, so an earlier time counts as that."""
    time = parse_time(text, now)
    if time > now:
        raise UsageError(
            f"{format_timestamp(time)} is in the future: it is {format_timestamp(now)}",
            next_step="a time without a zone is in UTC; add your zone, as in 2026-11-23T10:00+01:00, or write how long ago: 30m",
        )
    return max(time, datetime.fromtimestamp(0, UTC))
