"""Says whether things may expire now, or whether a clock has jumped (core/clock_watch.py)."""

from datetime import UTC, datetime

from ssod.common.ports import Clock
from ssod.core.clock_watch import ClockJump, ClockReading, ClockWatch, distrust_unless_new, observe
from ssod.core.ha.state import Instant


class ClockGuard:
    """Any thread may read it. `ClockMonitor` keeps it up to date."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self.watch = ClockWatch()

    def set_watch(self, watch: ClockWatch) -> None:
        self.watch = watch

    def observe_host(self) -> ClockJump | None:
        self.watch, jump = observe(self.watch, _host_reading(self._clock.now()))
        return jump

    def observe_database(self, reading: ClockReading, environment_since: float | None) -> ClockJump | None:
        self.watch, jump = observe(distrust_unless_new(self.watch, reading, environment_since), reading)
        return jump

    def expiry_time(self) -> datetime | None:
        """The present time, for deciding what has expired. None while expiry is paused, even if the jump was a moment ago."""
        now = self._clock.now()
        return None if observe(self.watch, _host_reading(now))[0].is_paused(now.monotonic) else now.utc

    @property
    def is_expiry_paused(self) -> bool:
        return self.expiry_time() is None

    def time_to_record(self) -> datetime:
        """The present time, for something whose age counts from now. A clock that has jumped back does not make it older."""
        now = self._clock.now()
        return max(now.utc, datetime.fromtimestamp(self.watch.earliest_time("host", now.monotonic), UTC))

    def earliest_database_time(self) -> float:
        """If the database's clock shows less than this (seconds since 1970), it has jumped back."""
        return self.watch.earliest_time("database", self._clock.monotonic())

    def is_future_wrong(self, database_time: float | None = None) -> bool:
        """See `ClockWatch.is_future_wrong`. `database_time` was read just now, and may show another jump."""
        watch, now = self.watch, self._clock.monotonic()
        if database_time is not None:
            watch, _unused = observe(watch, ClockReading("database", database_time, now, now))
        return watch.is_future_wrong(now)


def _host_reading(now: Instant) -> ClockReading:
    return ClockReading("host", now.utc.timestamp(), now.monotonic, now.monotonic)
