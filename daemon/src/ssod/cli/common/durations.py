"""Durations as people type them: `90s`, `30m`, `12h`, `7d`."""

import re
from datetime import timedelta

_DURATION_PATTERN = re.compile(r"(\d+)([smhd])")
_TIME_UNIT_BY_SUFFIX = {"s": "seconds", "m": "minutes", "h": "hours", "d": "days"}


def parse_duration(text: str) -> timedelta | None:
    """Parse a duration. None if the text is not one. Raises OverflowError if it is too long for Python."""
    match = _DURATION_PATTERN.fullmatch(text)
    return timedelta(**{_TIME_UNIT_BY_SUFFIX[match[2]]: int(match[1])}) if match is not None else None
