"""Durations and times as people write them: `90s`, `30m`, `12h`, `7d`, `2026-11-23T10:00`.

plugins/plugin_utils/_model/durations.py is a link to this file. So it must import only the standard library.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta
from typing import overload

_DURATION_PATTERN = re.compile(r"(\d+)([smhd])")
_TIME_UNIT_BY_SUFFIX = {"s": "seconds", "m": "minutes", "h": "hours", "d": "days"}
# `datetime.fromisoformat` alone accepts too much. It takes any character for the `T`, so the zone in `2026-11-23+01:00` becomes the
# time of day. It reads the minutes in `10.30` as a fraction of a second, and those in `10-15` as a zone.
_TIME_PATTERN = re.compile(
    r"""
    ( \d{4}-\d\d-\d\d | \d{8} | \d{4}-W\d\d-\d | \d{4}W\d{3} )
    ( [Tt _] ( [01]\d | 2[0-3] )
      ( Z | \+ ( 0\d | 1[0-4] ) ( :?[0-5]\d )? | - ( 0\d | 1[0-2] ) :[03]0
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


def _read_iso_time(text: str) -> datetime:
    if not _TIME_PATTERN.fullmatch(text):
        raise ValueError(text)
    return datetime.fromisoformat(re.sub(" (?=[Z+-])", "", text))


def lacks_zone(text: str) -> bool:
    """Whether the text is a valid time that names no zone."""
    try:
        return _read_iso_time(text).tzinfo is None
    except ValueError:
        return False


def parse_iso_time(text: str) -> datetime:
    """The result is in UTC, and so is a time without a zone. Raises ValueError, and OverflowError outside the years 1 to 9999."""
    time = _read_iso_time(text)
    return time.astimezone(UTC) if time.tzinfo else time.replace(tzinfo=UTC)


@overload
def format_timestamp(moment: datetime) -> str: ...
@overload
def format_timestamp(moment: None) -> None: ...


def format_timestamp(moment: datetime | None) -> str | None:
    """RFC 3339, in whole seconds. `moment` must be in UTC."""
    return f"{moment:%Y-%m-%dT%H:%M:%SZ}" if moment else None


def format_precise_timestamp(moment: datetime) -> str:
    """RFC 3339, with microseconds. `moment` must be in UTC."""
    return f"{moment:%Y-%m-%dT%H:%M:%S.%fZ}"


def format_unix_time(seconds: float) -> str:
    """RFC 3339, in whole seconds."""
    return format_timestamp(datetime.fromtimestamp(seconds, UTC))
