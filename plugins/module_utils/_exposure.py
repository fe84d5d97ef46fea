# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Finds out which of the values that a principal has seen are still current. No result has a value.

An audit line names no version. So every version counts as seen that was written before the principal's last act on its configuration.
"""

from __future__ import annotations

import datetime
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._ssod import SsodClient, SsodRefusal

Fields = t.Dict[str, t.Any]

# The clock of a server and that of the database may differ by this much (seconds).
CLOCK_TOLERANCE = 5
PENDING_SUFFIX = ".next"


class Seen(t.NamedTuple):
    """The last times at which the principal saw the unmasked values of a configuration, and all of them. 0 means never."""

    unmasked: float = 0.0
    everything: float = 0.0


def parse_time(text: str) -> float:
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def judge_config(api: SsodClient, application: str, name: str, seen: t.Mapping[str, Seen]) -> str:
    """`seen` is by the name of the configuration. A pending value counts together with its configuration, because it can become current."""
    path, pending = ("applications", application, "config"), name + PENDING_SUFFIX
    try:
        current = {each: found["properties"] for each in (name, pending) if (found := api.find(*path, each, reveal="true"))}
        if not current:
            return "DELETED HERE, but its target may still accept it"
        times = {each: seen[each] for each in (name, pending) if each in seen}
        if pending not in current and times.get(name, Seen()).everything >= max(times.get(pending, Seen())):
            times.pop(pending, None)  # the principal has seen what became of it
        values = [_read_seen_values(api, (*path, each), times[each]) for each in times]
    except SsodRefusal as refusal:
        return f"COUNTS AS CURRENT, because it cannot be compared: {refusal.detail}"
    if None in values:
        return "COUNTS AS CURRENT, because the history lacks the version that was read"
    known = set().union(*values)
    fields = [f"{field}{' (pending)' * (each == pending)}" for each, found in current.items() for field, value in sorted(found.items()) if value in known]
    return f"STILL CURRENT: {', '.join(fields)}" if fields else "changed since"


def _read_seen_values(api: SsodClient, path: tuple[str, ...], seen: Seen) -> set[str] | None:
    """None if the newest version that the principal can have seen is gone."""
    values, open_times = set(), {each for each in seen if each}
    for version in (api.find(*path, "history") or {"versions": ()})["versions"]:  # the newest comes first
        content = _read_version(api, path, version)
        # A version that has come back keeps the first of these times.
        times = [parse_time(each) for each in (content and content["updated_at"], (version["written"] or {}).get("time")) if each]
        earliest = min(times, default=0.0) - CLOCK_TOLERANCE
        if content is None:
            if any(earliest <= each for each in open_times):
                return None
            continue
        for field, value in content["properties"].items():
            if (last := seen.everything if field in content["masked"] else max(seen)) > 0 and earliest <= last:
                values.add(value)
        open_times = {each for each in open_times if each < max(times) - CLOCK_TOLERANCE}
    return None if open_times else values


def _read_version(api: SsodClient, path: tuple[str, ...], version: Fields) -> Fields | None:
    if version["state"] not in ("current", "kept", "deleted"):
        return None
    return api.get(*path, reveal="true") if version["state"] == "current" else api.get(*path, "versions", str(version["version"]), reveal="true")
