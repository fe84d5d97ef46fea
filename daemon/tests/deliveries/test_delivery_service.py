"""Single cases on a simulated host. test_delivery_model.py mixes changes and faults at random."""

from __future__ import annotations

from collections.abc import Generator

import pytest
from delivery_host import UNIT, World
from delivery_world import Settings
from msgspec.structs import replace

from ssod.client.rank import Position
from ssod.deliveries import jobs
from ssod.deliveries.plan import Delivery, Plan, UnitAction
from ssod.deliveries.service import RetryRequested
from ssod.deliveries.template import ConfigName
from ssod.deliveries.units import UnitView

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
    world.advance(120)
    world.store(password="wrong")
    world.advance(1)
    world.kill()
    world.advance(600)
    assert (len(world.actions), world.status()["password"]) == (4, "reverted")


def test_delivery_is_pending_until_its_unit_has_worked_and_keeps_both_sets_until_then() -> None:
    world = World(Settings())
    change_password(world, "second")
    world.advance(17)
    assert (len(world.actions), world.status()["password"], set(world.copies.values())) == (1, "pending", {"first", "second"})
    world.advance(2)
    assert (world.status()["password"], world.copies) == ("current", {})


def test_unit_works_again_after_its_second_crash_and_gets_one_second_try() -> None:
    world = World(Settings(spread=30))
    change_password(world, "wrong", is_right=False)
    world.advance(3600)
    (first, revert, second, last), passwords = zip(*world.actions, strict=True)
    assert passwords == ("wrong", "first", "wrong", "first")
    assert [round(each) for each in (revert - first, second - revert, last - second)] == pytest.approx([6, 90, 6], abs=1)
    assert (world.works, world.status()["password"]) == (True, "reverted")


def test_check_refuses_a_value_five_times_and_then_only_watches_the_old_one() -> None:
    world = World(Settings(check="login", runs_on=True))
    change_password(world, "late", is_right=False)
    world.advance(3600)
    assert (world.failed_checks, world.actions, world.status()["password"]) == (5, [], "failed")
    world.change_target({"late"})
    world.advance(330)
    assert (world.works, world.status()["password"]) == (True, "current")


def test_old_set_that_check_refuses_is_not_used_although_it_passed_at_the_change() -> None:
    world = World(Settings(check="login"))
    change_password(world, "second")
    world.advance(1)
    world.accepted, world.is_broken = {"second"}, True
    world.advance(1000)
    assert ({password for _time, password in world.actions}, world.files["password"]) == ({"second"}, "second")


@pytest.mark.parametrize("was_disabled", [True, False])
def test_disabled_unit_is_repaired_only_if_it_ran_like_that(was_disabled: bool) -> None:
    world = World(Settings(restart_seconds=None, crash_seconds=1))
    world.is_disabled = was_disabled
    change_password(world, "wrong", is_right=False)
    world.advance(3.5)
    world.is_disabled = True
    world.advance(30)
    assert (world.works, world.status()["password"]) == ((True, "reverted") if was_disabled else (False, "pending"))


def test_later_end_is_only_reported() -> None:
    world = World(Settings())
    change_password(world, "second")
    world.advance(60)
    world.crash(with_zero=True)
    world.advance(3600)
    assert (len(world.actions), world.status()["password"]) == (1, "unit-failed")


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


@pytest.mark.parametrize(("failures", "state", "down"), [(1, "current", []), (99, "unit-failed", ["bound"])])
def test_dependent_that_fails_at_the_restart_is_started_once_more_and_then_reported(
    failures: int, state: str, down: list[str]
) -> None:
    world = World(Settings())
    world.dependent_failures = failures
    change_password(world, "second")
    world.advance(600)
    assert (len(world.actions), world.copies, world.status()["password"], world.read_status()[0].units_down) == (1, {}, state, down)
    assert world.dependent_failures == max(0, failures - 2)
    world.has_dependent = True
    world.advance(20)
    assert world.status()["password"] == "current"


def test_unit_that_a_person_has_just_repaired_keeps_its_old_set() -> None:
    world = World(Settings(restart_seconds=None))
    world.crash()
    change_password(world, "second")
    world.is_broken = True
    world.advance(60)
    world.is_broken = False
    world.start_unit()
    world.advance(1)
    change_password(world, "wrong", is_right=False)
    world.advance(30)
    assert (world.works, world.status()["password"]) == (True, "reverted")


def test_unit_that_has_failed_before_must_settle_after_each_start() -> None:
    world = World(Settings(restart_seconds=None, crash_seconds=10))
    world.crash()
    for value in ("wrong", "typo"):
        change_password(world, value, is_right=False)
        world.advance(5)
        assert world.status()["password"] == "pending"
        world.advance(60)
    assert (len(world.actions), world.status()["password"]) == (2, "unit-failed")


def test_unit_whose_reload_fails_counts_as_down() -> None:
    world = World(Settings("reload", revert=False))
    world.store(certificate="keyless")
    world.advance(30)
    assert (world.status()["certificate"], world.read_status()[0].units_down) == ("unit-failed", ["app.service"])


def test_edit_of_a_held_file_is_noticed_only_once() -> None:
    world = World(Settings())
    change_password(world, "wrong", is_right=False)
    world.advance(200)
    world.write("password", "edited")
    world.advance(3600)  # a busy loop fails here
    assert world.status()["password"] == "reverted"


def test_check_that_fails_with_both_sets_logs_in_once_a_round_at_first() -> None:
    world = World(Settings(check="login", runs_on=True))
    world.change_target({"right"})
    change_password(world, "typo", is_right=False)
    world.advance(160)
    assert (world.failed_checks, world.actions) == (6, [])


def test_value_that_check_has_refused_five_times_is_not_tried_for_a_unit_that_fails_by_itself() -> None:
    world = World(Settings(check="login"))
    change_password(world, "wrong", is_right=False)
    world.advance(600)
    world.is_broken = True
    world.crash()
    world.advance(600)
    assert world.failed_checks == 5


def test_without_revert_the_newest_files_stay() -> None:
    world = World(Settings(revert=False))
    change_password(world, "wrong", is_right=False)
    world.advance(600)
    assert ({password for _time, password in world.actions}, world.copies) == ({"wrong"}, {})
    assert (world.status()["password"], world.read_status()[0].units_down) == ("unit-failed", ["app.service", "bound"])


def test_without_revert_a_program_that_ends_is_reported_and_not_run_again() -> None:
    world = World(Settings(revert=False, ends_with_zero=True))
    change_password(world, "wrong", is_right=False)
    world.advance(3600)
    assert (len(world.actions), world.status()["password"]) == (1, "unit-failed")


def test_restart_waits_for_its_spread_unless_the_unit_is_down() -> None:
    world = World(Settings(spread=86_400, restart_seconds=None))
    change_password(world, "second")
    world.advance(60)
    assert world.actions == []
    world.crash()
    world.advance(3)
    assert (len(world.actions), world.works) == (1, True)


@pytest.mark.parametrize("is_restart_planned", [False, True])
def test_new_credential_has_no_spread_but_its_next_value_has(is_restart_planned: bool) -> None:
    world = World(Settings(spread=86_400))
    if is_restart_planned:
        change_password(world, "second")
    world.advance(60)
    action = UnitAction("restart", UNIT, spread=86_400)
    credential = Delivery("token", ("@sso(app/colour/colour)",), "/token", credential="token", unit=UNIT, action=action)
    world.plan, world.stamps["token"] = replace(world.plan, deliveries=(*world.plan.deliveries, credential)), ""
    world.kill()
    world.advance(30)
    assert (len(world.actions), world.loaded.get("token"), world.status()["token"]) == (1, "first", "current")
    world.store(colour="red")
    world.advance(60)
    assert (len(world.actions), world.files["token"]) == (1, "red")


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
    assert [password for _time, password in world.actions] == ["second", "first"] * 16
    assert world.files["password"] == "second"


def test_restart_waits_while_a_check_fails_with_the_old_files_too() -> None:
    world = World(Settings(check="pair"))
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
    assert (world.files["password"], world.service.list_delivered_positions()[str(DB)]) == ("first", Position(2))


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
def test_old_files_stay_while_the_unit_is_stopped(stops_after: float) -> None:
    world = World(Settings(crash_seconds=6, restart_seconds=None))
    change_password(world, "wrong", is_right=False)
    world.advance(stops_after)
    world.stop_unit()
    world.advance(100)
    assert world.status()["password"] == "pending"
    world.start_unit()
    world.advance(60)
    assert (world.works, world.status()["password"]) == (True, "reverted")


def test_writes_of_a_change_grow_linearly_with_the_files() -> None:
    class ManyFiles(World):
        written = 0

        def save(self, encoded: bytes) -> None:
            self.written += len(encoded)

        def _run(self, job: jobs.Job) -> Generator[float, None, object]:
            yield 0.002 * (1 + self.chance())
            names = job.names if isinstance(job, jobs.Observe) else getattr(job, "offers", ())
            if isinstance(job, jobs.Prepare):
                return dict.fromkeys(names, jobs.Comparison("", "missing"))
            return (
                jobs.Observed(dict.fromkeys(names, ""), UnitView())
                if isinstance(job, jobs.Observe)
                else jobs.Written(dict.fromkeys(names, ""), {})
            )

    def measure(count: int) -> int:
        world = ManyFiles(Settings())
        world.plan = Plan("", "", "", tuple(Delivery(str(each), ("@sso(app/db/password)",), f"/{each}") for each in range(count)))
        world.saved, world.written = b"{}", 0
        world.start_service()
        world.advance(10)
        assert world.service is not None and all(each.versions for each in world.service.state.deliveries.values())
        return world.written

    assert measure(400) < 15 * measure(40)
