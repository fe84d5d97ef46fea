"""Single cases on a simulated host. test_delivery_model.py mixes changes and faults at random."""

from __future__ import annotations

import pytest
from delivery_world import Settings, World

from ssod.client.rank import Position
from ssod.deliveries.group import RetryRequested
from ssod.deliveries.template import ConfigName

DB = ConfigName("app", "db")


def change_password(world: World, value: str, *, is_right: bool = True) -> None:
    world.accepted |= {value} if is_right else set()
    world.store(user=value, password=value)


def test_new_version_with_the_same_content_touches_nothing_also_after_a_revert() -> None:
    world = World(Settings())
    world.store(password="first")
    world.advance(60)
    assert (world.actions, set(world.status().values())) == ([], {"current"})
    change_password(world, "wrong", is_right=False)
    world.advance(60)
    world.store(password="wrong")
    world.advance(1)
    world.kill()
    world.advance(60)
    assert (len(world.actions), world.status()["password"]) == (2, "reverted")


def test_delivery_is_pending_until_its_unit_has_worked_and_keeps_the_old_content_until_then() -> None:
    world = World(Settings())
    change_password(world, "second")
    world.advance(17)
    assert (len(world.actions), world.status()["password"], set(world.copies.values())) == (1, "pending", {"first"})
    world.advance(2)
    assert (world.status()["password"], world.copies) == ("current", {})


def test_unit_works_again_within_seconds_of_a_wrong_password() -> None:
    world = World(Settings())
    change_password(world, "wrong", is_right=False)
    world.advance(5)
    assert (world.works, world.status()["password"]) == (True, "reverted")


def test_reload_waits_for_the_end_of_a_start_and_so_does_the_watch() -> None:
    world = World(Settings("reload", start_seconds=400, crash_seconds=10))
    change_password(world, "second")
    world.advance(200)
    assert (world.actions, world.status()["password"]) == ([], "pending")
    world.advance(150)
    assert world.status()["password"] == "unit-failed"
    world.advance(100)
    assert (world.loaded["password"], world.status()["password"]) == ("second", "current")


def test_unit_that_does_not_get_ready_still_gets_the_next_value() -> None:
    world = World(Settings(start_seconds=9000, crash_seconds=9000))
    change_password(world, "wrong", is_right=False)
    world.advance(60)
    change_password(world, "second")
    world.advance(5)
    assert world.loaded["password"] == "second"


def test_dependent_that_a_person_has_stopped_stays_stopped_after_a_revert() -> None:
    world = World(Settings(spread=86_400))
    change_password(world, "wrong", is_right=False)
    world.advance(1)
    world.has_dependent = False
    world.advance(5)
    world.send(RetryRequested())
    world.advance(60)
    assert (world.works, world.status()["password"], world.has_dependent) == (True, "reverted", False)


def test_without_revert_the_newest_files_stay() -> None:
    world = World(Settings(revert=False))
    change_password(world, "wrong", is_right=False)
    world.advance(600)
    assert (world.files["password"], world.status()["password"], len(world.actions), world.copies) == (
        "wrong",
        "unit-failed",
        1,
        {},
    )


def test_restart_waits_for_its_spread_unless_the_unit_is_down() -> None:
    world = World(Settings(spread=86_400, restart_seconds=None))
    change_password(world, "second")
    world.advance(60)
    assert world.actions == []
    world.crash()
    world.advance(3)
    assert (len(world.actions), world.works) == (1, True)


def test_changes_without_end_do_not_delay_the_restart_for_ever() -> None:
    world = World(Settings())
    for number in range(40):
        change_password(world, str(number))
        world.advance(1)
    assert len(world.actions) == 1


def test_starts_of_a_unit_that_always_fails_back_off() -> None:
    world = World(Settings(restart_seconds=None))
    world.is_broken = True
    change_password(world, "second")
    world.advance(3600)
    assert 10 < len(world.actions) < 20


def test_restart_waits_while_a_check_fails_with_the_old_files_too() -> None:
    world = World(Settings(has_check=True))
    world.store(certificate="invalid")
    world.write("certificate", "edited")
    change_password(world, "second")
    world.advance(600)
    assert (world.files["password"], world.status()["password"], world.actions) == ("second", "unit-failed", [])
    world.write("certificate", "first")
    world.advance(400)
    assert (world.loaded["password"], world.status()["password"]) == ("second", "current")


def test_unit_that_crashes_every_minute_is_failed_between_its_crashes() -> None:
    world = World(Settings())
    for _ in range(3):
        world.crash()
        world.advance(60)
    assert (world.works, world.status()["password"]) == (True, "unit-failed")
    world.advance(120)
    assert (world.status()["password"], world.actions) == ("current", [])


def test_program_that_edits_its_file_is_restarted_only_once_more() -> None:
    world = World(Settings())
    world.edits_its_file = True
    world.store(colour="red")
    world.advance(3600)
    world.kill()
    world.advance(3600)
    assert (len(world.actions), world.status()["colour"]) == (2, "modified")
    world.edits_its_file = False
    world.write("colour", None)
    world.advance(60)
    assert (len(world.actions), world.files["colour"]) == (2, "red")
    world.write("colour", "edited")
    world.send(RetryRequested())
    world.advance(60)
    assert (len(world.actions), world.status()["colour"]) == (3, "current")


@pytest.mark.parametrize("fault", ["canary\nx", "refused"])
def test_fault_keeps_the_old_files_and_is_logged_once_without_the_value(fault: str) -> None:
    world = World(Settings())
    world.send({DB: fault}) if fault == "refused" else world.store(user="second", password=fault)
    world.advance(600)
    assert (world.files["user"], world.files["password"], world.status()["user"]) == ("first", "first", "failed")
    assert len(world.lines) == 2 and "canary" not in str(world.lines) + world.saved.decode()


@pytest.mark.parametrize("seconds", [0.03, 60])
def test_position_of_the_newest_value_outlasts_a_kill_and_a_revert(seconds: float) -> None:
    world = World(Settings())
    change_password(world, "wrong", is_right=False)
    world.advance(seconds)
    world.has_server = False
    world.kill()
    world.advance(60)
    assert world.service is not None
    assert (world.files["password"], world.service.delivered_position(DB)) == ("first", Position(2))


def test_revert_does_not_remove_a_file_that_was_put_back() -> None:
    world = World(Settings(restart_seconds=None))
    world.write("colour", None)
    while not world.actions:
        world.advance(0.5)
    world.crash()
    world.advance(100)
    assert (world.files, world.works) == (world.stored, True)


def test_daemon_that_is_gone_has_failed_although_its_unit_stays_active() -> None:
    world = World(Settings(restart_seconds=None, remains_active=True))
    change_password(world, "wrong", is_right=False)
    world.advance(60)
    assert (world.works, world.status()["password"]) == (True, "reverted")


def test_failed_job_is_started_only_once() -> None:
    world = World(Settings(restart_seconds=None, is_job=True))
    world.is_broken = True
    world.crash()
    change_password(world, "second")
    world.advance(600)
    assert (len(world.actions), world.status()["password"]) == (1, "unit-failed")


@pytest.mark.parametrize("stops_after", [1, 5], ids=["before its restart", "during the watch"])
def test_old_files_stay_while_the_unit_is_down_with_one_that_it_is_bound_to(stops_after: float) -> None:
    world = World(Settings(crash_seconds=6, restart_seconds=None))
    change_password(world, "wrong", is_right=False)
    world.advance(stops_after)
    world.condition, world.binding_changed_at = "stopped", float("inf")
    world.advance(100)
    world.binding_changed_at = float("-inf")
    world.start_unit()
    world.advance(60)
    assert (world.works, world.status()["password"]) == (True, "reverted")
