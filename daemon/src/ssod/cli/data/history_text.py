"""Describes versions, changes and rollbacks for people."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from ssod.cli.common.tables import build_table
from ssod.schemas.history import History, HistoryVersion, RecordedChange, RestoredEntry

if TYPE_CHECKING:
    from ssod.cli.common.table_layout import Table


def format_versions(numbers: Iterable[int]) -> str:
    ordered = sorted(set(numbers))
    return f"version{'' if len(ordered) == 1 else 's'} {', '.join(map(str, ordered))}"


def history_table(history: History) -> Table:
    rows = (row for version in history.versions for row in _version_rows(version))
    return build_table(["version", "state", "time", "who", "server", "change"], rows)


def _version_rows(version: HistoryVersion) -> Iterator[Sequence[str | None]]:
    """One row for each change of the version, newest first. Only the first row has its number and state."""
    heading = [str(version.version), version.state]
    for change in (version.destroyed, version.deleted):
        if change is not None:
            yield [*heading, *_change_cells(change)]
            heading = ["", ""]
    yield [*heading, *(_change_cells(version.written) if version.written else [None, None, None, "not recorded"])]


def _change_cells(change: RecordedChange) -> list[str | None]:
    return [change.time, change.caller or None, change.server or None, describe_change(change)]


def describe_change(change: RecordedChange) -> str:
    source = f" to version {change.restored}" if change.action == "rollback" and change.restored else ""
    written = ", ".join(each for each in change.fields if each not in change.removed)
    parts = [f"{change.action}{source}{': ' if written else ''}{written}"] if written or source or not change.removed else []
    parts += [f"remove: {', '.join(change.removed)}"] if change.removed else []
    parts += [f"written back at {change.written_back_at}"] if change.written_back_at else []
    return "; ".join([*parts, *([f"it was version {change.former_version}"] if change.former_version else [])])


def describe_restored(entry: RestoredEntry, *, dry_run: bool) -> str:
    verb = "would be" if dry_run else "is"
    warnings = [f"WARNING: {entry.warning}"] if entry.warning else []
    if entry.action == "none":
        return "; ".join([f"nothing to change; it stays at version {entry.version}", *warnings])
    if entry.action == "skip":
        return f"SKIPPED: {entry.problem}"
    if entry.action == "delete":
        return f"version {entry.version} {verb} deleted"
    parts = [f"version {entry.restored} {verb} brought back"]
    if entry.action == "rollback":
        parts[0] += " as a new version" if dry_run else f" as version {entry.version}"
        parts += [f"changed: {', '.join(entry.fields)}"] if entry.fields else []
    if entry.left_out:
        parts.append(f"left out, because its field was removed: {', '.join(entry.left_out)}")
    return "; ".join([*parts, *warnings])
