"""Which changes of a clock pause expiry, and for how long."""

from datetime import UTC, datetime, timedelta

import pytest

from ssod.core.clock_watch import (
    ClockJump,
    ClockName,
    ClockReading,
    ClockWatch,
    carry_over,
    describe_jump,
    distrust_unless_new,
    next_history_time,
    observe,
    time_after,
)

DAY, START = 86_400.0, 1_800_000_000.0


class Watcher:
    """A server whose clocks are right until a test says otherwise."""

    def __init__(self) -> None:
        self.watch, self.monotonic, self.time = ClockWatch(), 50.0, START
        self.look("host")
        self.look("database")

    def run(self, seconds: float) -> None:
        self.monotonic += seconds
        self.time += seconds

    def look(self, name: ClockName, error: float = 0.0) -> ClockJump | None:
        self.watch, jump = observe(self.watch, ClockReading(name, self.time + error, self.monotonic, self.monotonic))
        return jump

    def reboot(self, seconds: float) -> None:
        self.watch = carry_over(carry_over(self.watch, self.monotonic, 0.0), 0.0, 7.0)
        self.monotonic, self.time = 7.0, self.time + seconds

    @property
    def is_paused(self) -> bool:
        return self.watch.is_paused(self.monotonic)

    @property
    def is_future_wrong(self) -> bool:
        return self.watch.is_future_wrong(self.monotonic)


@pytest.mark.parametrize("name", ["host", "database"])
@pytest.mark.parametrize("error", [61.0, -61.0, 40 * DAY, -40 * DAY])
def test_a_jump_pauses_expiry_for_a_day_after_its_correction(name: ClockName, error: float) -> None:
    server = Watcher()
    assert server.look(name, error) == ClockJump(name, error, False)
    server.run(DAY)
    assert (server.look(name, error), server.is_paused) == (None, True)
    assert server.look(name) == ClockJump(name, -error, False)
    server.run(DAY)
    assert server.is_paused
    server.run(1)
    assert (server.look(name), server.is_paused) == (None, False)


def test_small_steps_are_a_jump_only_when_they_add_up() -> None:
    server = Watcher()
    assert [server.look("host", error) is None for error in (25, 50, 75)] == [True, True, False]


def test_a_slow_answer_of_the_database_is_no_jump() -> None:
    server = Watcher()
    assert observe(server.watch, ClockReading("database", server.time, server.monotonic, server.monotonic + 500))[1] is None


def test_short_restarts_do_not_add_up() -> None:
    server = Watcher()
    for _ in range(5):
        server.reboot(600)
        assert (server.look("host"), server.look("database")) == (None, None)
    assert server.look("host", 600) is not None


@pytest.mark.parametrize("error", [40 * DAY, -3600.0])
def test_a_boot_with_a_wrong_clock_is_a_jump(error: float) -> None:
    server = Watcher()
    server.reboot(30)
    assert server.look("host", error) == ClockJump("host", error + 30, True)
    assert server.is_paused


def test_a_pause_counts_only_running_hours_and_survives_a_restart() -> None:
    server = Watcher()
    server.look("host", 40 * DAY)
    server.run(DAY - 100)
    server.reboot(600)
    assert (server.look("host", 40 * DAY), server.is_paused) == (None, True)
    server.run(101)
    assert not server.is_paused


def test_the_earliest_time_ignores_a_jump_until_it_has_lasted_a_day() -> None:
    server = Watcher()
    server.look("database", -40 * DAY)
    server.run(3600)
    server.reboot(0)
    server.look("database", -40 * DAY)
    assert server.watch.earliest_time("database", server.monotonic) == server.time - 60
    assert server.watch.clocks["database"].is_behind
    server.run(DAY)
    server.look("database", -40 * DAY)
    assert server.watch.earliest_time("database", server.monotonic) == server.time - 40 * DAY - 60


@pytest.mark.parametrize(
    ("errors", "expected"),
    [([], False), ([DAY], False), ([DAY, 0], True), ([-DAY], False), ([DAY, -DAY], False), ([-DAY, 0, -DAY], False)],
)
def test_stored_times_in_the_future_are_wrong_only_if_the_clock_cannot_be_behind(errors: list[float], expected: bool) -> None:
    server = Watcher()
    for error in errors:
        server.look("database", error)
    assert server.is_future_wrong is expected


@pytest.mark.parametrize(("age", "is_paused"), [(None, False), (60.0, False), (DAY, True), (-DAY, True)])
def test_a_new_server_trusts_the_clocks_only_in_a_new_environment(age: float | None, is_paused: bool) -> None:
    reading = ClockReading("database", START, 5.0, 5.0)
    watch = distrust_unless_new(ClockWatch(), reading, None if age is None else START - age)
    assert watch.is_paused(5.0 + DAY) is is_paused
    for error in (0, DAY, 0):
        watch, _ = observe(watch, reading._replace(time=START + error))
    assert watch.is_future_wrong(5.0) is not is_paused


def test_a_server_that_knows_the_clocks_trusts_them_in_an_old_environment() -> None:
    server = Watcher()
    assert distrust_unless_new(server.watch, ClockReading("database", START, 50.0, 50.0), START - DAY) == server.watch


def test_the_warning_names_the_clock_and_the_jump() -> None:
    assert describe_jump(ClockJump("database", -2 * DAY, False)).startswith("the database's clock has jumped back by 2 days")
    assert describe_jump(ClockJump("host", 3600, True)).startswith("ssod has not run for 1:00:00, or this host's clock")


def test_a_new_time_sorts_after_earlier_ones() -> None:
    now = datetime.fromtimestamp(START, UTC)
    assert time_after(now, None, now - timedelta(days=1)) == now
    assert time_after(now, now + timedelta(days=1)) > now + timedelta(days=1)


@pytest.mark.parametrize(
    ("clock", "earliest", "newest", "is_paused", "expected"),
    [
        (100, 40, 90, False, 100),
        (100, 40, 130, False, 131),
        (100, 5000, 90, True, 5000),
        (100, 5000, 5059, False, 5060),
        (100, 40, 5000, True, 5001),
        (100, 40, 5000, False, 100),
    ],
)
def test_time_of_the_next_change(clock: int, earliest: int, newest: int, is_paused: bool, expected: int) -> None:
    """The numbers are seconds, rounded up."""
    assert -(-next_history_time(clock * 10**6, earliest * 10**6, newest * 10**6, is_paused=is_paused) // 10**6) == expected
