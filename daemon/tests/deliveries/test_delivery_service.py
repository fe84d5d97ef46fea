"""When the service writes a file, and when it reloads or restarts a unit. The files are real; the clock and the units are fakes."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from ssod.client import Config
from ssod.client.rank import Position
from ssod.deliveries.files import read_stamp
from ssod.deliveries.follower import Outage
from ssod.deliveries.plan import Delivery, Plan, UnitAction, Verb
from ssod.deliveries.service import RETRY_SECONDS, ActionResult, DeliveryService
from ssod.deliveries.state import read_state
from ssod.deliveries.status import HostView, ServerView, build_status
from ssod.deliveries.template import ConfigName
from ssod.schemas.applications import ConfigLine

DB = ConfigName("app", "db")
RELOAD, RESTART = UnitAction("reload", "app.service"), UnitAction("restart", "app.service", 60)


@dataclass
class FakeHost:
    now: float = 0.0
    unit_state: str = "active"
    actions: list[str] = field(default_factory=list)
    lines: list[str] = field(default_factory=list)

    def monotonic(self) -> float:
        return self.now

    time = monotonic

    def random(self) -> float:
        return 0.25

    def log(self, message: str, *, is_problem: bool = False) -> None:
        self.lines.append(message)

    def read_unit_state(self, unit: str) -> str:
        return self.unit_state

    def start_action(self, verb: Verb, unit: str) -> None:
        self.actions.append(verb)


class Rig:
    """One file for each action."""

    def __init__(
        self, directory: Path, *actions: UnitAction | None, template: str = "@sso(app/db/user):@sso(app/db/password)"
    ) -> None:
        self.file = directory / "0"
        deliveries = [
            Delivery(str(n), (template,), str(directory / str(n)), str(os.getuid()), action=each) for n, each in enumerate(actions)
        ]
        self.plan, self.host = Plan("revision", str(directory), str(directory), tuple(deliveries)), FakeHost()
        self.start()

    def start(self) -> None:
        self.service = DeliveryService(self.plan, self.host)

    def receive(self, version: int, password: str | None) -> None:
        properties = {"user": "me"} | ({} if password is None else {"password": password})
        self.service.handle({DB: Config(*DB, version, properties, (), "", "", None, rank=(version, version))})

    def advance(self, seconds: float = 0, problem: str = "") -> list[str]:
        """The actions that begin after this time. They end at once."""
        self.host.now += seconds
        self.service.run_due_work()
        actions, self.host.actions = self.host.actions, []
        for _ in actions:
            self.service.handle(ActionResult("app.service", problem))
        return actions

    def state(self, newest: int = 0) -> str:
        host = HostView(
            read_state(self.plan.state_file),
            True,
            {each.name: read_stamp(each.dest) for each in self.plan.deliveries},
            frozenset(),
            0,
        )
        servers = ServerView({"app/db": ConfigLine(name="db", version=newest, updated_at="", fields=[])}, {}, "")
        return build_status(self.plan, host, servers).deliveries[0].state


@pytest.fixture
def rig(tmp_path: Path) -> Rig:
    rig = Rig(tmp_path, RELOAD)
    assert rig.state() == "waiting"
    rig.receive(1, "one")
    assert (rig.file.read_text(), rig.state(), rig.advance(), rig.state()) == ("me:one", "pending", ["reload"], "current")
    return rig


def test_new_version_with_the_same_content_reloads_nothing(rig: Rig) -> None:
    assert rig.state(newest=2) == "behind"
    rig.receive(2, "one")
    assert (rig.advance(), rig.state(newest=2)) == ([], "current")


@pytest.mark.parametrize("has_begun", [False, True])
def test_service_that_is_killed_after_the_write_reloads_at_its_next_start(rig: Rig, has_begun: bool) -> None:
    rig.receive(2, "two")
    if has_begun:
        rig.service.run_due_work()
        rig.host.actions.clear()
    rig.start()
    assert rig.advance() == ["reload"]
    rig.start()
    rig.receive(2, "two")
    assert rig.advance() == []


def test_file_stays_if_the_pending_reload_cannot_be_recorded(rig: Rig) -> None:
    rig.plan.state_file.with_suffix(".new").mkdir()
    rig.receive(2, "two")
    assert (rig.file.read_text(), rig.advance()) == ("me:one", [])
    rig.plan.state_file.with_suffix(".new").rmdir()
    assert (rig.advance(RETRY_SECONDS), rig.file.read_text()) == (["reload"], "me:two")


def test_change_during_a_reload_causes_another_one(rig: Rig) -> None:
    rig.receive(2, "two")
    rig.service.run_due_work()
    rig.receive(3, "three")
    rig.service.run_due_work()
    assert rig.host.actions.pop() == "reload" and not rig.host.actions
    rig.service.handle(ActionResult("app.service", ""))
    assert rig.advance() == ["reload"]


def test_faults_keep_the_old_file_and_are_logged_once_without_the_value(rig: Rig) -> None:
    for fault in (lambda: rig.receive(2, None), lambda: rig.receive(3, "canary\nx"), lambda: rig.service.handle({DB: "refused"})):
        rig.host.lines.clear()
        fault()
        assert (rig.advance(RETRY_SECONDS), rig.file.read_text(), rig.state()) == ([], "me:one", "failed")
        assert len(rig.host.lines) == 1 and "canary" not in rig.host.lines[0] + rig.plan.state_file.read_text()
    rig.service.handle(Outage("down"))
    rig.receive(4, "one")
    assert (rig.advance(), rig.state()) == ([], "current")


def test_position_of_a_delivered_value_outlasts_a_restart(rig: Rig) -> None:
    rig.receive(5, "five")
    rig.start()
    assert rig.service.delivered_position(DB) == Position(5, (5, 5))
    rig.receive(4, "four")
    assert (rig.file.read_text(), rig.service.delivered_position(DB)) == ("me:four", Position(4, (4, 4)))


@pytest.mark.parametrize("action", [None, RELOAD])
def test_position_outlasts_a_kill_right_after_the_rename(tmp_path: Path, action: UnitAction | None) -> None:
    class KilledHost(FakeHost):
        def log(self, message: str, *, is_problem: bool = False) -> None:
            if "version 5" in message:  # the service logs this before it saves its state
                raise SystemExit

    rig = Rig(tmp_path, action)
    rig.host = KilledHost()
    rig.start()
    with pytest.raises(SystemExit):
        rig.receive(5, "five")
    rig.start()
    assert (rig.file.read_text(), rig.service.delivered_position(DB)) == ("me:five", Position(5, (5, 5)))


def test_file_waits_for_all_of_its_configurations(tmp_path: Path) -> None:
    rig = Rig(tmp_path, RELOAD, template="@sso(app/db/password) @sso(other/db/password)")
    rig.receive(1, "one")
    assert not rig.file.exists()
    rig.service.handle({ConfigName("other", "db"): Config("other", "db", 1, {"password": "two"}, (), "", "", None)})
    assert rig.file.read_text() == "one two"


def test_removed_file_comes_back(rig: Rig) -> None:
    rig.file.unlink()
    assert rig.state() == "modified"
    assert (rig.advance(RETRY_SECONDS), rig.file.read_text()) == (["reload"], "me:one")


@pytest.mark.parametrize("actions", [(RESTART,), (RELOAD, RESTART), (RESTART, RELOAD)])
def test_changes_within_the_spread_cause_one_restart_at_a_random_time(tmp_path: Path, actions: tuple[UnitAction, ...]) -> None:
    rig = Rig(tmp_path, *actions)
    rig.receive(1, "one")
    assert (rig.service.seconds_until_due(), rig.advance(14)) == (15, [])
    rig.receive(2, "two")
    assert (rig.advance(), rig.advance(1), rig.advance(600)) == ([], ["restart"], [])


def test_failed_unit_does_not_wait_for_the_spread(tmp_path: Path) -> None:
    rig = Rig(tmp_path, RESTART)
    rig.host.unit_state = "failed"
    rig.receive(1, "one")
    assert rig.advance() == ["restart"]


def test_failed_restart_is_repeated_until_the_unit_runs(tmp_path: Path) -> None:
    rig = Rig(tmp_path, RESTART)
    rig.receive(1, "one")
    rig.host.unit_state = "failed"
    assert (rig.advance(15, problem="failed"), rig.state()) == (["restart"], "unit-failed")
    assert rig.advance(RETRY_SECONDS, problem="failed") == ["restart"]
    rig.host.unit_state = "active"
    assert (rig.advance(RETRY_SECONDS), rig.state()) == ([], "current")
