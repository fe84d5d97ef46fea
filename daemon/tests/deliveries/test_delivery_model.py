"""Random stories of changes and faults on a simulated host. After each, the unit and the status are what a person expects.

The rules are those of ADR 22. HOLDFAST_DELIVERY_SEEDS=FIRST-LAST runs other seeds.
"""

from __future__ import annotations

import itertools
import os
import random
from collections.abc import Callable

import pytest
from delivery_host import World
from delivery_world import FILES, Settings

from ssod.deliveries.service import RetryRequested

pytestmark = pytest.mark.medium

EPISODES = 8
# A unit that worked when a change began works again within this time, if one of the two sets would work and no person holds it.
# That is the longest pause, and a watch of each set (seconds).
RECOVERY_SECONDS = 400
# A wrong value has had its second try, or all its refusals by `check` (seconds).
ALL_TRIES_SECONDS = 350
FIRST_SEED, _, LAST_SEED = os.environ.get("HOLDFAST_DELIVERY_SEEDS", "1-30").partition("-")


class Story:
    """Each episode begins and ends with a unit that works with the newest values."""

    def __init__(self, seed: int) -> None:
        self.random = chance = random.Random(seed)  # noqa: S311  a run that can be repeated
        self.settings = Settings(
            verb=chance.choice(["restart", "restart", "reload"]),
            spread=chance.choice([0, 0, 30]),
            check=chance.choice(["", "pair", "login"]),
            restart_seconds=chance.choice([None, 0.1, 5, 5, 60]),
            crash_seconds=chance.choice([0.01, 1, 6]),
            start_seconds=chance.choice([0, 0, 8]),
            ends_with_zero=chance.random() < 0.2,
            runs_on=chance.random() < 0.25,
            is_part=chance.random() < 0.3,
        )
        self.world, self.numbers, self.has_kills = World(self.settings, seed), itertools.count(), False

    def value(self, prefix: str = "v") -> str:
        return f"{prefix}{next(self.numbers)}"

    def wait(self, seconds: float) -> None:
        """Kills come in the first moments, while files are replaced, or later, while the unit is watched."""
        world = self.world
        for _ in range(self.random.randint(1, 2) * self.has_kills):
            world.later(self.random.uniform(0, min(seconds, self.random.choice([0.3, 0.3, 5, 40]))), world.kill)
        world.advance(seconds)

    def store_password(self, value: str) -> None:
        self.world.store(user=value, password=value)

    def store_right_password(self) -> str:
        self.world.accepted.add(value := self.value())
        self.store_password(value)
        return value

    def expect(self, *held: str) -> None:
        """The `held` files are old, and the others are the newest."""
        world = self.world
        assert world.works, "the unit is down"
        assert {name for name, state in world.status().items() if state != "current"} == set(held)
        assert {world.status()[name] for name in held} <= {"reverted", "failed"}
        assert {name for name in FILES if world.files[name] != world.stored[name]} == set(held)
        assert world.loaded == world.files, "the unit has not got its files"
        assert sorted(world.copies.values()) == sorted(world.stored[name] for name in held), "a content is kept without need"

    def expect_recovery(self) -> None:
        """The invariant. Meanwhile, the status must not call a unit `current` that is down."""
        for _ in range(RECOVERY_SECONDS):
            self.world.advance(1)
            assert self.world.condition == "running" or self.world.status()["password"] != "current", (
                "a failure is shown as success"
            )
            if self.world.works:
                break
        assert self.world.works, "the unit stays down, although one of the two sets would work"
        self.wait(RECOVERY_SECONDS)

    def expect_calm(self) -> None:
        actions, validations, checks = len(self.world.actions), self.world.validations, self.world.failed_checks
        self.wait(1200)
        assert self.world.actions[actions:] == [], "a unit that works is touched without a new value"
        assert self.world.failed_checks == checks, "the failed logins do not end"
        assert self.world.validations - validations <= 2 * (24 if self.has_kills else 8), "the retries do not back off"

    def good_change(self) -> None:
        world, actions = self.world, len(self.world.actions)
        for _ in range(self.random.choice([1, 10])):
            value = self.store_right_password()
            world.advance(1.5 * (not self.has_kills))
            assert self.has_kills or world.files["password"] == value
        self.wait(100)
        if self.settings.verb == "restart" and not self.settings.spread:
            assert len(world.actions) - actions == 1, "a burst must become one restart"

    def target_changes_first(self) -> None:
        world, actions = self.world, len(self.world.actions)
        world.change_target({value := self.value()})
        self.wait(self.random.choice([1, 50]))
        assert world.condition == "running" or set(world.status().values()) == {"unit-failed"}
        world.crashes_to_come = self.random.choice([0, 2]) if self.settings.check == "login" and world.condition == "running" else 0
        self.store_password(value)
        self.expect_recovery()
        assert {password for _time, password in world.actions[actions:]} <= {value}, (
            "the unit gets a password that is known to fail"
        )

    def target_changes_late(self) -> None:
        """A program that runs on shows no failure. Only the second try, or a `check` that logs in, finds the new password."""
        self.store_password(value := self.value())
        is_noticed = not self.settings.runs_on or self.settings.check == "login"
        self.wait(self.random.choice([10, 45, 1000] if is_noticed else [10, 45]))
        self.world.change_target({value})
        self.expect_recovery()

    def target_is_down_for_a_while(self) -> None:
        world, old = self.world, self.world.stored["password"]
        self.store_password(value := self.value())
        world.advance(self.random.choice([0.5, 2]))
        world.change_target({old}, is_down=True)
        self.wait(self.random.choice([5, 100, 2000]))
        is_noticed = not self.settings.runs_on or self.settings.check == "login" or world.condition != "running"
        world.change_target({value if is_noticed and self.random.random() < 0.5 else old})
        self.expect_recovery()
        if old in world.accepted:
            self.expect("user", "password")
            self.store_password(old)
            self.wait(100)

    def one_crash_with_the_right_password(self) -> None:
        world, actions = self.world, len(self.world.actions)
        world.crashes_to_come = 1
        value = self.store_right_password()
        self.wait(ALL_TRIES_SECONDS)
        if self.settings.restart_seconds in (0.1, 5):
            assert {password for _time, password in world.actions[actions:]} == {value}, (
                "a crash that systemd heals causes a revert"
            )
        assert world.has_dependent, "a unit that has stopped with the crash stays stopped"

    def wrong_password(self) -> None:
        world, old = self.world, self.world.stored["password"]
        for _ in range(self.random.choice([1, 1, 3])):
            self.store_password(value := self.value())
            world.advance(self.random.choice([0, 0.1, 4]))
        self.wait(ALL_TRIES_SECONDS)
        self.expect("user", "password")
        assert world.has_dependent, "a unit that has stopped with the wrong password stays stopped"
        self.random.choice([self.expect_calm, self.other_change, self.random_crash, self.retry])()
        self.expect("user", "password")
        if self.random.random() < 0.5 or (self.settings.runs_on and self.settings.check != "login"):
            self.store_password(old)
            self.wait(100)
            return
        world.has_server = self.random.random() < 0.5
        world.kill()
        world.change_target({value})
        self.expect_recovery()
        world.has_server = True
        world.publish(*world.versions)

    def good_and_wrong_value_together(self) -> None:
        world, old = self.world, self.world.stored["password"]
        world.store(colour=self.value())
        self.store_password(self.value())
        self.wait(ALL_TRIES_SECONDS)
        if self.random.random() < 0.5:
            self.other_change()
            self.wait(ALL_TRIES_SECONDS)
            self.expect("user", "password")
            self.expect_calm()
        world.accepted.add(value := self.random.choice([old, self.value()]))
        self.store_password(value)
        self.wait(ALL_TRIES_SECONDS)

    def other_change(self) -> None:
        self.world.store(colour=self.value())
        self.wait(100)

    def random_crash(self) -> None:
        self.world.crash()
        self.expect_recovery()

    def retry(self) -> None:
        actions = len(self.world.actions)
        self.world.send(RetryRequested())
        self.world.advance(100)
        if self.settings.check != "login":
            assert len(self.world.actions) - actions == 2

    def certificate_before_its_key(self) -> None:
        world, actions = self.world, len(self.world.actions)
        world.store(certificate=(value := self.value()))
        self.wait(ALL_TRIES_SECONDS)
        self.expect("certificate")
        assert self.has_kills or not self.settings.check or len(world.actions) == actions, (
            "the unit is touched although the check has failed"
        )
        if self.random.random() < 0.5:
            self.other_change()
            assert world.files["colour"] == world.stored["colour"]
        world.store(key=value)
        self.wait(150)

    def refused_value(self) -> None:
        world, old = self.world, self.world.stored["password"]
        self.store_password(self.value(self.random.choice(["invalid", "hangs"])))
        self.wait(150)
        self.other_change()
        world.advance(100)
        self.expect_calm()
        world.advance(60)
        assert (world.files["user"], world.files["password"], world.works) == (old, old, True)
        assert world.status() == dict.fromkeys(FILES, "current") | {"user": "failed", "password": "failed"}
        self.store_password(old)
        self.wait(100)

    def unit_breaks_with_the_change(self) -> None:
        world = self.world
        self.store_right_password()
        world.is_broken = True
        self.wait(RECOVERY_SECONDS)
        assert {(each.state, bool(each.units_down)) for each in world.read_status()} == {("unit-failed", True)}
        world.is_broken = False
        self.expect_recovery()

    def unit_has_failed_before(self) -> None:
        """It gets one start for the new value, and the old value is gone for good."""
        world = self.world
        world.is_broken = True
        world.crash()
        self.wait(100)
        actions, value = len(world.actions), self.store_right_password()
        world.advance(1000)
        assert [password for _time, password in world.actions[actions:]] in ([], [value]), (
            "a unit that we did not break is repaired"
        )
        assert not world.copies
        if not (self.settings.is_part and self.settings.ends_with_zero):  # such a part looks like a job that is done
            assert set(world.status().values()) == {"unit-failed"}
        world.is_broken = False
        world.start_unit()

    def person_stops_the_unit(self) -> None:
        """If the unit is down when the person comes, only `disable` shows that it must stay so."""
        world, old = self.world, self.world.stored["password"]
        is_right = self.random.random() < 0.5
        self.store_right_password() if is_right else self.store_password(self.value())
        world.advance(self.random.choice([0.5, 2, 3.5, 10]))
        world.stop_unit(disable=world.condition != "running" or self.random.random() < 0.5)
        actions = len(world.actions)
        self.wait(1000)
        assert world.actions[actions:] == [], "the service has started a unit that a person holds"
        world.is_disabled = False
        world.start_unit()
        self.wait(20)
        self.expect_recovery()
        if not is_right:
            self.store_password(old)

    def person_disables_the_broken_unit(self) -> None:
        """The new value comes before the person, or after."""
        world, is_person_first = self.world, self.random.random() < 0.5
        world.is_broken = True
        world.crash() if is_person_first else self.store_right_password()
        self.wait(200)
        world.stop_unit(disable=True)
        actions = len(world.actions)
        if is_person_first:
            self.store_right_password()
        self.wait(1000)
        assert world.actions[actions:] == [], "the service has started a unit that a person holds"
        world.is_broken = world.is_disabled = False
        world.start_unit()
        self.wait(RECOVERY_SECONDS)

    def full_disk(self) -> None:
        world, before = self.world, dict(self.world.files)
        world.is_disk_full = True
        world.store(colour=self.value())
        self.wait(200)
        assert (world.files, world.works) == (before, True)
        world.is_disk_full = False
        self.wait(RECOVERY_SECONDS)

    def power_cut_without_a_server(self) -> None:
        world = self.world
        world.accepted.add(value := self.value())
        world.store(user=value, password=value, certificate=value, key=value)
        world.advance(self.random.uniform(0, 0.25))
        world.has_server = False
        world.kill(is_power_cut=True)
        self.wait(100)
        assert len({world.files[name] == value for name in ("user", "password", "certificate", "key")}) == 1, "the files are mixed"
        assert (world.works, world.loaded) == (True, world.files)
        world.has_server = True
        world.publish(*world.versions)
        self.wait(100)

    def run(self) -> None:
        episodes: list[Callable[[], None]] = [
            *(self.good_change, self.target_changes_first, self.target_changes_late, self.target_is_down_for_a_while),
            *(self.wrong_password, self.wrong_password, self.refused_value, self.one_crash_with_the_right_password),
            *(self.certificate_before_its_key, self.unit_breaks_with_the_change, self.unit_has_failed_before, self.full_disk),
            *(self.person_stops_the_unit, self.power_cut_without_a_server, self.good_and_wrong_value_together),
            *(self.person_disables_the_broken_unit, self.target_changes_first),
        ]
        for _ in range(EPISODES):
            episode, self.has_kills = self.random.choice(episodes), self.random.random() < 0.5
            self.world.log(f"=== {episode.__name__}, kills: {self.has_kills}")
            self.world.has_dependent = True
            self.world.advance(20)
            episode()
            self.world.advance(100)
            self.expect()


@pytest.mark.parametrize("seed", range(int(FIRST_SEED), int(LAST_SEED or FIRST_SEED) + 1))
def test_no_story_takes_a_working_unit_down(seed: int) -> None:
    story = Story(seed)
    try:
        story.run()
    finally:
        print(story.settings, *story.world.lines[-40:], sep="\n")
