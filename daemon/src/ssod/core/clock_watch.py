"""Decides whether the clocks of this host and of the database can be trusted.

A clock is described by its *offset*: its time in seconds since 1970, minus this host's monotonic time. The offset of a clock that
nobody sets stays the same. A change of it is a *jump*.
"""

from datetime import datetime, timedelta
from typing import Literal, NamedTuple

import msgspec
from msgspec.structs import replace

ClockName = Literal["host", "database"]

# A smaller change of an offset is a normal correction (seconds).
JUMP_TOLERANCE = 60.0
# A restart may take this long (seconds). A longer one looks the same as a clock that is ahead.
RESTART_TOLERANCE = 900.0
# After a jump, ssod must run for this long before it trusts the clocks again (seconds).
EXPIRY_PAUSE = 86_400.0


class WatchedClock(msgspec.Struct, frozen=True):
    """`trusted` is the offset from before the jumps of the present pause. `has_come_back`: the last jump has undone one ahead."""

    offset: float
    trusted: float
    has_come_back: bool = False
    is_from_earlier_run: bool = False

    @property
    def is_behind(self) -> bool:
        return self.offset < self.trusted - JUMP_TOLERANCE


class ClockWatch(msgspec.Struct, frozen=True):
    """`paused_until` is a monotonic time. Without `is_proven`, even the trusted offsets are only the first that were seen."""

    clocks: dict[ClockName, WatchedClock] = {}
    paused_until: float | None = None
    is_proven: bool = True

    def is_paused(self, monotonic: float) -> bool:
        return self.paused_until is not None and monotonic <= self.paused_until

    def earliest_time(self, name: ClockName, monotonic: float) -> float:
        """It cannot be earlier than this, whatever the clock says. In seconds since 1970."""
        return monotonic + self.clocks[name].trusted - JUMP_TOLERANCE if name in self.clocks else 0.0

    def is_future_wrong(self, monotonic: float) -> bool:
        """Whether a stored time that is ahead of the database's clock is certainly wrong. Otherwise, the clock may be behind."""
        database = self.clocks.get("database")
        return database is not None and database.has_come_back and self.is_proven and self.is_paused(monotonic)


class ClockReading(NamedTuple):
    """The clock showed `time` (seconds since 1970) between the monotonic times `started` and `finished`."""

    name: ClockName
    time: float
    started: float
    finished: float


class ClockJump(NamedTuple):
    """`seconds` is negative for a jump back."""

    name: ClockName
    seconds: float
    is_across_restart: bool


def observe(watch: ClockWatch, reading: ClockReading) -> tuple[ClockWatch, ClockJump | None]:
    if watch.paused_until is not None and not watch.is_paused(reading.finished):
        watch = ClockWatch({name: replace(each, trusted=each.offset, has_come_back=False) for name, each in watch.clocks.items()})
    offset = reading.time - reading.finished
    known = watch.clocks.get(reading.name, WatchedClock(offset, offset))
    change = offset - known.offset
    lowest = -JUMP_TOLERANCE - (reading.finished - reading.started)
    if lowest <= change <= (RESTART_TOLERANCE if known.is_from_earlier_run else JUMP_TOLERANCE):
        # Keep the offset, so that many small steps add up to a jump.
        clock = _shifted(known, max(0.0, change)) if known.is_from_earlier_run else known
        return replace(watch, clocks=watch.clocks | {reading.name: clock}), None
    clock = WatchedClock(offset, known.trusted, has_come_back=change < 0 and offset >= known.trusted - JUMP_TOLERANCE)
    watch = replace(watch, clocks=watch.clocks | {reading.name: clock}, paused_until=reading.finished + EXPIRY_PAUSE)
    return watch, ClockJump(reading.name, change, known.is_from_earlier_run)


def distrust_unless_new(watch: ClockWatch, reading: ClockReading, environment_since: float | None) -> ClockWatch:
    """Call this before `observe`. A server that joins an older environment cannot know whether a clock has just jumped."""
    if reading.name in watch.clocks or environment_since is None or abs(reading.time - environment_since) <= RESTART_TOLERANCE:
        return watch
    return replace(watch, paused_until=reading.finished + EXPIRY_PAUSE, is_proven=False)


def _shifted(clock: WatchedClock, seconds: float, *, is_from_earlier_run: bool = False) -> WatchedClock:
    return WatchedClock(clock.offset + seconds, clock.trusted + seconds, clock.has_come_back, is_from_earlier_run)


def carry_over(watch: ClockWatch, before: float, after: float) -> ClockWatch:
    """The watch for another run of ssod, whose monotonic time `after` follows the monotonic time `before` without a gap."""
    clocks = {name: _shifted(each, before - after, is_from_earlier_run=True) for name, each in watch.clocks.items()}
    return ClockWatch(clocks, None if watch.paused_until is None else watch.paused_until - before + after, watch.is_proven)


def describe_jump(jump: ClockJump) -> str:
    clock = "this host's clock" if jump.name == "host" else "the database's clock"
    length = timedelta(seconds=round(abs(jump.seconds)))
    what = f"{clock} has jumped {'ahead' if jump.seconds > 0 else 'back'} by {length}"
    if jump.is_across_restart and jump.seconds > 0:
        what = f"ssod has not run for {length}, or {clock} has jumped ahead"
    return f"{what}. Nothing expires until the clocks have been steady for {EXPIRY_PAUSE / 3600:.0f} hours"


def time_after(now: datetime, *earlier: datetime | None) -> datetime:
    """The time to store for something that must sort after the `earlier` ones, even if a clock has gone back. Some formats keep
    only whole seconds.
    """
    return max([now, *(each + timedelta(seconds=1) for each in earlier if each is not None and each >= now)])


def next_history_time(clock: int, earliest: int, newest: int, *, is_paused: bool) -> int:
    """The time of the next change, in microseconds. It is the `clock`, unless that is before the `earliest` possible time or the
    `newest` change. A change far in the future counts only during a pause, or it would hold all later ones there.
    """
    now = max(clock, earliest)
    return max(now, newest + 1) if is_paused or newest < now + 2 * JUMP_TOLERANCE * 1_000_000 else now
