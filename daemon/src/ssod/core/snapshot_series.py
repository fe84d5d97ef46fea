"""Names a series of snapshots. A master removes only snapshots of its own series, and each recovery begins a new one.

plugins/plugin_utils/_recovery/series.py is a link to this file. So it must import only the standard library.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from datetime import datetime

TIME_FORMAT = "%Y%m%dT%H%M%SZ"
_MAX_NAME_LENGTH = 64
_TIME = "[0-9]{8}T[0-9]{6}Z"
_FILE_PATTERN = re.compile(
    rf"(?P<name>.+?)(?:\.recovered\.(?P<recovered>{_TIME}))?-(?P<id>[0-9a-f]{{8}})-(?P<time>{_TIME})-[0-9]+\.snapshot"
)


def series_name(environment: str, environment_id: str, recovered_at: datetime | None = None) -> str:
    """How the names of an environment's snapshots begin."""
    suffix = f".recovered.{recovered_at:{TIME_FORMAT}}" if recovered_at is not None else ""
    name = re.sub(r"[^A-Za-z0-9._]+", "-", environment)[: _MAX_NAME_LENGTH - len(suffix)].strip("-.")
    return f"{name or 'environment'}{suffix}-{environment_id[:8]}"


def newest_of_each_series(files: Iterable[str]) -> list[str]:
    """`files` are names, the oldest first. A series is left out if it had ended when a recovery of its environment began another.

    So several results mean several environments, or a recovery that ran beside the real one.
    """
    matches = filter(None, map(_FILE_PATTERN.fullmatch, files))
    newest = {each.group("name", "recovered", "id"): each for each in matches}.values()

    def is_replaced(series: re.Match[str]) -> bool:
        successors = (each for each in newest if each is not series and each.group("name", "id") == series.group("name", "id"))
        return any((each["recovered"] or "") > max(series["time"], series["recovered"] or "") for each in successors)

    return [each.string for each in newest if not is_replaced(each)]
