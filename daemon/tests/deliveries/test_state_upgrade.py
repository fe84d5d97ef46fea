"""The service takes over a state.json of release 0.4.0 in the middle of a change. tests/released has real files."""

from __future__ import annotations

import json
from typing import Any

import msgspec
import pytest
from delivery_host import UNIT, World
from delivery_world import Settings

from ssod.deliveries.state import State
from ssod.deliveries.state_upgrade import upgrade_state

FLAGS = ("is_watching", "can_revert", "is_revert", "is_second_try", "has_failed", "had_process")
CHANGED = ("user", "password")


def take_over(password: str, *, in_file: str, in_unit: str, flags: str | None) -> World:
    """The new `password` is stored. Without `flags`, no action is pending."""
    world = World(Settings())
    world.store(user=password, password=password)
    world.advance(0.2)
    offers = {name: record.offer for name, record in msgspec.json.decode(world.saved, type=State).deliveries.items()}
    world.kill()
    world.accepted.add("right")
    world.files |= dict.fromkeys(CHANGED, in_file)
    world.loaded |= dict.fromkeys(CHANGED, in_unit)
    world.copies = {"old": "first"}
    records: dict[str, dict[str, Any]] = {name: {"offer": offer, "stamp": world.stamps[name]} for name, offer in offers.items()}
    for name in CHANGED:
        if in_file == password:
            records[name] |= {"versions": {"app/db": 2}, "fallback": {"copy": "old", "versions": {"app/db": 1}, "saved_at": 1}}
        else:
            records[name] |= {"versions": {"app/db": 1}, "incoming": {"app/db": 2}, "offer": ""}
            records[name] |= {"rejected": offers[name], "reverted": "it has failed", "suspects": CHANGED}
    action = {"verb": "restart", "spread": 30, "due_at": 10, "problem": "", "replaced_at": world.time}
    pending = {} if flags is None else {UNIT: action | {flag: flag in flags for flag in FLAGS}}
    world.saved = json.dumps(upgrade_state({"deliveries": records, "pending": pending}, world.time, 0)).encode()
    return world


@pytest.mark.parametrize(
    ("password", "in_file", "in_unit", "flags", "actions", "state"),
    [
        pytest.param("right", "right", "first", "can_revert", ["right"], "current", id="before the restart"),
        pytest.param("right", "right", "right", "can_revert is_watching", [], "current", id="during the watch"),
        pytest.param("wrong", "wrong", "first", "can_revert", ["wrong", "first"] * 2, "reverted", id="before a wrong restart"),
        pytest.param("wrong", "first", "wrong", "is_revert has_failed", ["first"], "reverted", id="during the revert"),
        pytest.param("wrong", "first", "first", "is_revert is_watching has_failed", [], "reverted", id="after the revert"),
        pytest.param("wrong", "first", "first", None, [], "reverted", id="long after the revert"),
    ],
)
def test_change_goes_on(password: str, in_file: str, in_unit: str, flags: str | None, actions: list[str], state: str) -> None:
    world = take_over(password, in_file=in_file, in_unit=in_unit, flags=flags)
    world.advance(300)
    assert ([each for _time, each in world.actions], world.status()["password"], world.works) == (actions, state, True)


def test_reverted_password_comes_when_the_unit_fails_with_the_old_one() -> None:
    world = take_over("late", in_file="first", in_unit="first", flags=None)
    world.advance(100)
    world.change_target({"late"})
    world.advance(60)
    assert (world.works, world.status()["password"]) == (True, "current")
