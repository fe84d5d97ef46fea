"""Decides about snapshots: what a file is called, when the next one is due, and which ones a place keeps."""

import re
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from typing import Annotated, NamedTuple

import msgspec

from ssod.core.snapshot_series import TIME_FORMAT

# The master makes a snapshot at least this often, even without a change (seconds).
MAX_SNAPSHOT_AGE = 86400.0
# After a change, wait this long (seconds), because more changes usually follow.
SETTLE_SECONDS = 2.0
# Snapshots take at most this share of the time, unless a change would then be unsaved for longer than MAX_UNSAVED_SECONDS. That
# leaves a margin below five minutes. They never take more than the second share.
MAX_BUSY_SHARE, MAX_HURRIED_SHARE = 0.1, 0.5
MAX_UNSAVED_SECONDS = 270.0
REREAD_BYTES_PER_SECOND = 2000
CLOCK_TOLERANCE = timedelta(minutes=5)

Counter = Annotated[int, msgspec.Meta(ge=0, lt=1 << 53)]

_NAME_PATTERN = re.compile(r"([A-Za-z0-9._-]{1,64}-[0-9a-f]{8})-([0-9]{8}T[0-9]{6}Z)-([1-9][0-9]{0,15})\.snapshot")
# The name of a remote, and a path. A connection string has a comma or a colon in front. A URL has two slashes behind the
# colon, and USER:PASSWORD@HOST an at sign.
_RCLONE_PATTERN = re.compile(r"\w[\w.+@ -]*:(?!//|[^/]*@).*")


def is_rclone_path(path: str) -> bool:
    return _RCLONE_PATTERN.fullmatch(path) is not None


class SnapshotName(NamedTuple):
    """The name of a file. It has the size, so that a listing shows which files are cut off. A wrong clock gives a wrong time."""

    taken_at: datetime
    series: str
    size: int

    def __str__(self) -> str:
        return f"{self.series}-{self.taken_at:{TIME_FORMAT}}-{self.size}.snapshot"

    def belongs_to(self, environment_id: str) -> bool:
        return self.series.endswith(f"-{environment_id[:8]}")


def parse_snapshot_name(text: str) -> SnapshotName | None:
    """None for a name that ssod does not write."""
    match = _NAME_PATTERN.fullmatch(text)
    if match is None:
        return None
    try:
        name = SnapshotName(datetime.strptime(match[2], TIME_FORMAT).replace(tzinfo=UTC), match[1], int(match[3]))
    except ValueError:
        return None
    return name if str(name) == text else None


def is_in_future(name: SnapshotName, now: datetime) -> bool:
    return name.taken_at > now + CLOCK_TOLERANCE


def find_snapshots(files: Iterable[tuple[str, int]]) -> dict[SnapshotName, bool]:
    """The snapshots among files with these names and sizes, the oldest first, and whether each is complete."""
    found = ((parse_snapshot_name(name), size) for name, size in files)
    return dict(sorted((name, size == name.size) for name, size in found if name is not None))


class Order(NamedTuple):
    """A greater one belongs to a newer snapshot. `seconds` is the time in the name."""

    counter: int
    seconds: int


def next_counter(highest: int, taken_at: datetime) -> int:
    """The counter is the time in seconds, unless an earlier snapshot has reached that. So it never goes back with a clock, and it
    can be compared with the time of a snapshot that has no counter.
    """
    return max(highest + 1, int(taken_at.timestamp()))


def order_snapshots(counters: Mapping[SnapshotName, int | None], now: datetime) -> dict[SnapshotName, Order]:
    """The oldest first. The counter is 0 if a snapshot has none, and None if it cannot be read. Such a snapshot may be the newest,
    so it follows all of its series that are dated earlier, unless it is dated in the future.
    """
    order, highest = {}, dict[str, int]()
    for name in sorted(counters):
        seconds, counter = int(name.taken_at.timestamp()), counters[name]
        if counter is None:
            counter = 0 if is_in_future(name, now) else highest.get(name.series, 0)
        order[name] = Order(max(counter, seconds), seconds)
        highest[name.series] = max(highest.get(name.series, 0), counter)
    return dict(sorted(order.items(), key=lambda item: item[1]))


class Retention(NamedTuple):
    """Keep the `last` newest snapshots, and the last one of each of the `daily` newest days that have one. No rule uses the present
    time, so a wrong clock or a long pause does not empty a place.
    """

    last: int
    daily: int


class KeptSnapshot(NamedTuple):
    """The last snapshot from before values vanished."""

    name: str
    counter: int


def select_kept(complete: Mapping[SnapshotName, Order], kept: KeptSnapshot | None) -> set[SnapshotName]:
    """A place that has missed the kept snapshot keeps its last one before that. `complete` has the oldest first."""
    if kept is None:
        return set()
    before = [name for name, order in complete.items() if order.counter <= kept.counter]
    return {*before[-1:], *(name for name in complete if str(name) == kept.name)}


def select_last_of_days(names: Sequence[SnapshotName]) -> list[SnapshotName]:
    """A day also ends where the clock went back, so that a snapshot with a wrong time does not replace the real one of that day."""
    ends = [a for a, b in pairwise(names) if a.taken_at.date() != b.taken_at.date() or b.taken_at < a.taken_at]
    return [*ends, *names[-1:]]


def select_expired(
    snapshots: Mapping[SnapshotName, bool],
    verified: SnapshotName,
    retention: Retention,
    counters: Mapping[SnapshotName, int] | None = None,
    kept: KeptSnapshot | None = None,
) -> list[SnapshotName]:
    """Which snapshots to remove, now that `verified` was read back. Only older ones of the same series can expire."""
    series = {name: (counters or {}).get(name) for name in (*snapshots, verified) if name.series == verified.series}
    order = order_snapshots(series, verified.taken_at)
    older = [name for name in order if order[name] < order[verified]]
    complete = [*(name for name in older if snapshots[name]), verified]
    staying = {*complete[::-1][: retention.last], *select_kept({name: order[name] for name in complete}, kept)}
    # If some are dated later than the newest one, nobody knows which clock was right. So count the days on both sides.
    for is_later in (False, True):
        ends = [name for name in select_last_of_days(complete) if (name.taken_at > verified.taken_at) == is_later]
        days = sorted({name.taken_at.date() for name in ends}, reverse=True)[: retention.daily]
        staying.update(name for name in ends if name.taken_at.date() in days)
    return [name for name in older if name not in staying]


def select_for_room(
    complete: Mapping[SnapshotName, Order], kept: KeptSnapshot | None, *, is_expiry_paused: bool
) -> list[SnapshotName]:
    """Which snapshots may be removed to make room, and in which order. While expiry is paused, new snapshots pile up, and must not
    displace the daily ones.
    """
    names, staying = list(complete), select_kept(complete, kept)
    daily = set(select_last_of_days(names) if is_expiry_paused else ())
    return sorted((name for name in names[:-1] if name not in staying), key=lambda name: name in daily)


class LastRun(NamedTuple):
    """When the last snapshot began (monotonic seconds), and how many seconds it and the slowest of its parallel copies took."""

    started: float
    making: float
    copying: float = 0.0


def next_snapshot_time(last: LastRun | None, changed_at: float | None, interval: float, *, is_urgent: bool) -> float:
    """When to begin the next snapshot. `changed_at` is the first change that the last one lacks. A step of a rotation or a new
    master is urgent, and does not wait for `interval`.
    """
    if last is None:
        return (changed_at or 0.0) + SETTLE_SECONDS
    if changed_at is None:
        return last.started + MAX_SNAPSHOT_AGE
    duration = last.making + last.copying
    return max(
        changed_at + SETTLE_SECONDS,
        min(last.started + duration / MAX_BUSY_SHARE, changed_at + MAX_UNSAVED_SECONDS - duration),
        last.started + duration / MAX_HURRIED_SHARE,
        0.0 if is_urgent else last.started + interval,
    )


def is_reading_due(size: int, seconds_since_reading: float) -> bool:
    """Whether to read a saved file again. Downloads can cost money, so a large file is read less often."""
    return seconds_since_reading * REREAD_BYTES_PER_SECOND >= size


def is_overdue(unsaved_seconds: float | None, snapshot_age: float | None, limit: float) -> bool:
    """Whether a place has waited too long, either for a change or for the daily snapshot."""
    return (unsaved_seconds or 0.0) > limit or (snapshot_age or 0.0) > MAX_SNAPSHOT_AGE + limit


def format_age(seconds: float) -> str:
    for unit, length in (("days", 86400), ("h", 3600), ("min", 60)):
        if seconds >= 2 * length:
            return f"{seconds // length:.0f} {unit}"
    return f"{seconds:.0f} s"
