"""Random stories of changes and faults on a simulated host. After each, the unit and the status are what a person expects.

HOLDFAST_DELIVERY_SEEDS=FIRST-LAST runs other seeds.
"""

from __future__ import annotations

import itertools
import os
import random
from collections.abc import Callable

import pytest
from delivery_world import FILES, Settings, World

from ssod.deliveries.group import RetryRequested

pytestmark = pytest.mark.medium

EPISODES = 8
# Longer than the longest pause between two attempts, and the watch after it (seconds).
PATIENCE = 400
FIRST_SEED, _, LAST_SEED = os.environ.get("HOLDFAST_DELIVERY_SEEDS", "1-20").partition("-")


class Story:
    """Each episode begins and ends with a unit that works with the newest values."""

    def __init__(self, seed: int) -> None:
        self.random = chance = random.Random(seed)  # noqa: S311  a run that can be repeated
        settings = Settings(
            verb=chance.choice(["restart", "restart", "reload"]),
            spread=chance.choice([0, 0, 30]),
            has_check=chance.random() < 0.5,
            restart_seconds=chance.choice([None, 0.1, 5, 5, 60]),
            crash_seconds=chance.choice([0.01, 1, 6]),
            start_seconds=chance.choice([0, 0, 8]),
            is_part=chance.random() < 0.3,
        )
        self.world, self.numbers, self.has_kills = World(settings, seed), itertools.count(), False

    def value(self, prefix: str = "v") -> str:
        return f"{prefix}{next(self.numbers)}"

    def wait(self, seconds: float) -> None:
        """Kills come in the first moments, while files are replaced, or later, while the unit is watched."""
        world = self.world
        for _ in range(self.random.randint(1, 2) * self.has_kills):
            world.later(self.random.uniform(0, self.random.choice([0.3, 0.3, 5, 40])), world.kill)
        world.advance(seconds)

    def store_password(self, value: str) -> None:
        self.world.store(user=value, password=value)

    def expect(self, **states: str) -> None:
        """The files in `states` are old, and the others are the newest."""
        world = self.world
        assert world.works, "the unit is down"
        assert world.status() == dict.fromkeys(FILES, "current") | states
        assert {name for name in FILES if world.files[name] != world.stored[name]} == states.keys()
        assert world.loaded == world.files, "the unit has not got its files"
        assert not world.copies, "an old content is kept without need"

    def expect_calm(self) -> None:
        actions, validations = len(self.world.actions), self.world.validations
        self.wait(1200)
        assert self.world.actions[actions:] == [], "a unit that works is touched without a new value"
        assert self.world.validations - validations <= 2 * (24 if self.has_kills else 8), "the retries do not back off"

    def good_change(self) -> None:
        world, actions = self.world, len(self.world.actions)
        for _ in range(self.random.choice([1, 10])):
            world.accepted.add(value := self.value())
            self.store_password(value)
            world.advance(1.5 * (not self.has_kills))
            assert self.has_kills or world.files["password"] == value
        self.wait(100)
        if world.settings.verb == "restart" and not world.settings.spread:
            assert len(world.actions) - actions == 1, "a burst must become one restart"

    def target_changes_first(self) -> None:
        self.world.accepted = {value := self.value()}
        self.world.end_sessions()
        self.wait(self.random.choice([1, 50]))
        self.store_password(value)
        self.wait(100)

    def wrong_password(self) -> None:
        world, old = self.world, self.world.stored["password"]
        for _ in range(self.random.choice([1, 1, 3])):
            self.store_password(value := self.value())
            world.advance(self.random.choice([0, 0.1, 4]))
        self.wait(150)
        self.expect(user="reverted", password="reverted")
        assert world.has_dependent, "a unit that has stopped with the wrong password stays stopped"
        self.random.choice([self.expect_calm, self.other_change, self.random_crash, self.retry])()
        self.expect(user="reverted", password="reverted")
        if self.random.random() < 0.5:
            self.store_password(old)
        else:
            world.accepted = {value}
            world.end_sessions()
        self.wait(PATIENCE)

    def good_and_wrong_value_together(self) -> None:
        world, old = self.world, self.world.stored["password"]
        world.store(colour=self.value())
        self.store_password(self.value())
        self.wait(150)
        if self.random.random() < 0.5:
            self.other_change()
            self.wait(PATIENCE)
            self.expect(user="reverted", password="reverted")
            self.expect_calm()
        world.accepted.add(value := self.random.choice([old, self.value()]))
        self.store_password(value)
        self.wait(PATIENCE)

    def other_change(self) -> None:
        self.world.store(colour=self.value())
        self.wait(100)

    def random_crash(self) -> None:
        self.world.crash()
        self.wait(PATIENCE)

    def retry(self) -> None:
        actions = len(self.world.actions)
        self.world.send(RetryRequested())
        self.world.advance(100)
        assert len(self.world.actions) - actions == 2

    def certificate_before_its_key(self) -> None:
        world, actions = self.world, len(self.world.actions)
        world.store(certificate=(value := self.value()))
        self.wait(150)
        self.expect(certificate="failed" if world.settings.has_check else "reverted")
        assert not world.settings.has_check or len(world.actions) == actions, "the unit is touched although the check has failed"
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
        self.expect_calm()
        world.advance(60)
        assert (world.files["user"], world.files["password"], world.works) == (old, old, True)
        assert world.status() == dict.fromkeys(FILES, "current") | {"user": "failed", "password": "failed"}
        self.store_password(old)
        self.wait(100)

    def unit_is_broken_anyway(self) -> None:
        world = self.world
        world.accepted.add(value := self.value())
        self.store_password(value)
        world.is_broken = True
        self.wait(PATIENCE)
        assert world.files == world.stored, "if both fail, the newest must stay"
        assert set(world.status().values()) == {"unit-failed"}
        world.is_broken = False
        self.wait(PATIENCE)

    def person_stops_the_unit(self) -> None:
        world = self.world
        world.accepted.add(value := self.value())
        self.store_password(value)
        world.advance(self.random.choice([0, 0.1, 2, 10]))
        world.condition = "stopped"
        self.wait(100)
        assert (world.files, set(world.status().values())) == (world.stored, {"current"})
        world.start_unit()

    def full_disk(self) -> None:
        world, before = self.world, dict(self.world.files)
        world.is_disk_full = True
        world.store(colour=self.value())
        self.wait(200)
        assert (world.files, world.works) == (before, True)
        world.is_disk_full = False
        self.wait(PATIENCE)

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
            *(self.good_change, self.target_changes_first, self.wrong_password, self.wrong_password, self.refused_value),
            *(self.certificate_before_its_key, self.unit_is_broken_anyway, self.person_stops_the_unit, self.full_disk),
            *(self.power_cut_without_a_server, self.good_and_wrong_value_together),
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
        print(story.world.settings, *story.world.lines[-40:], sep="\n")
