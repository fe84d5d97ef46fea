"""ADR 0003: two servers never act as master at the same moment, even if servers are slow, paused, killed, cloned, promoted or taken
over.

The test uses the pure parts of ssod in the same way as node/ha/sync.py, with a model of the database's single row. The steps
come in any order, and with any delay between a request, the database's answer, and its arrival.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import NamedTuple

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ssod.core.ha.events import Activated, DatabaseRead, Deactivated, MandateWithdrawn, RecordStepDown, ResumeMastership
from ssod.core.ha.lease import DaemonInstance, MasterLeaseClaim, MasterLeaseHolder, MasterLeaseTracker
from ssod.core.ha.state import DuplicateDaemon, Instant, Mastership, ServerHaState, may_act_as_master, old_master_lease_seconds_left
from ssod.core.ha.transitions import step_state_machine

START_TIME = datetime(2026, 1, 1, tzinfo=UTC)
# The last one is a clone of the machine `a`, with the same name.
NAMES = ("a", "b", "c", "a'")
# The minimum time of an answer. The window of one server ends exactly when the wait of the other one ends.
MOMENT = 0.001
# The database's clock never shows the same time twice.
TICK = 0.000001


class MasterSnapshot(NamedTuple):
    """What a standby saw of the master that it wants to replace."""

    epoch: int
    holder: str
    held_at: float | None


@dataclass
class Row:
    """The environment's row, changed in the same way as by db/mastership.py and failover/repository.py."""

    master: str | None = None
    epoch: int = 0
    confirmed_at: float | None = None
    confirmed_epoch: int = 0
    holder: str = ""
    held_at: float | None = None

    def lease_holder(self, now: float) -> MasterLeaseHolder:
        return MasterLeaseHolder(self.holder, self.held_at, now - self.held_at if self.held_at is not None else 0.0)

    def make_master(self, server: str, instance: DaemonInstance, epoch: int, now: float) -> None:
        self.master, self.epoch, self.holder, self.held_at = server, epoch, instance.id, now

    def take_over(self, server: str, instance: DaemonInstance, snapshot: MasterSnapshot, now: float) -> bool:
        if snapshot != (self.epoch, self.holder, self.held_at):
            return False
        self.make_master(server, instance, self.epoch + 1, now)
        return True

    def previous_confirmation_age(self, now: float) -> float | None:
        return now - self.confirmed_at if self.confirmed_at is not None and self.confirmed_epoch < self.epoch else None

    def confirm(self, server: str, instance: DaemonInstance, epoch: int, now: float, over: MasterLeaseHolder | None) -> bool:
        free = self.holder in instance.current_and_previous_ids or (over is not None and over.confirmed_at == self.held_at)
        if (self.master, self.epoch) != (server, epoch) or not free:
            return False
        self.confirmed_at, self.confirmed_epoch, self.holder, self.held_at = now, epoch, instance.id, now
        return True

    def record_step_down(self, epoch: int, confirmation: float | None) -> None:
        if (self.confirmed_epoch, self.confirmed_at) == (epoch, confirmation):
            self.confirmed_at = None
            self.held_at = None if self.epoch == epoch else self.held_at


@dataclass
class Answer:
    began: Instant
    master: str | None
    epoch: int
    earlier: float | None
    holder: MasterLeaseHolder
    resuming: int | None = None
    confirmation: float | None = None


@dataclass
class Server:
    """`pending_step_down` is the message that the server still has to send to the database. `messages_in_flight` may take
    any time.
    """

    state: ServerHaState
    tenure: MasterLeaseTracker
    answers: deque[Answer] = field(default_factory=deque)
    mandated: bool = True
    confirmation: float | None = None
    pending_step_down: tuple[int, float | None] | None = None
    snapshot: MasterSnapshot | None = None
    messages_in_flight: deque[tuple[int, float | None]] = field(default_factory=deque)


class World:
    def __init__(self) -> None:
        self.now = 100.0
        self.row = Row()
        self.servers = {name: Server(ServerHaState(name[0], 60), MasterLeaseTracker(DaemonInstance(f"{name} 0"))) for name in NAMES}

    def instant(self) -> Instant:
        return Instant(self.now, START_TIME)

    def send_request(
        self, server: Server, pause: float, resuming: int | None = None, over: MasterLeaseHolder | None = None
    ) -> None:
        """Send a request now. The database handles it `pause` seconds later. The answer waits until it is delivered."""
        started = self.instant()
        self.now += pause
        epoch = server.state.epoch if resuming is None else resuming
        confirming = resuming is not None or server.state.mastership is not Mastership.PASSIVE
        confirmation = None
        if confirming:
            self.now += TICK
            if self.row.confirm(server.state.server, server.tenure.instance, epoch, self.now, over):
                confirmation = self.now
        row, earlier = self.row, self.row.previous_confirmation_age(self.now)
        server.answers.append(Answer(started, row.master, row.epoch, earlier, row.lease_holder(self.now), resuming, confirmation))

    def deliver(self, server: Server, pause: float) -> None:
        if not server.answers:
            return
        answer = server.answers.popleft()
        self.now += MOMENT
        if answer.confirmation is not None:
            server.confirmation = answer.confirmation
            if server.state.mastership is Mastership.PASSIVE:
                server.pending_step_down = (answer.epoch, answer.confirmation)
        if answer.resuming is not None:
            if server.mandated and answer.confirmation is not None:
                server.answers.clear()
                server.pending_step_down = None
                server.state, _ = step_state_machine(server.state, Activated(answer.resuming, answer.began))
            return
        claim, duplicate = MasterLeaseClaim.OURS, None
        if answer.master == server.state.server:
            claim = server.tenure.evaluate_claim(answer.epoch, answer.holder, self.now)
            duplicate = (
                None
                if claim in {MasterLeaseClaim.OURS, MasterLeaseClaim.FREE}
                else DuplicateDaemon(None, is_copy=claim is MasterLeaseClaim.TAKEN)
            )
        server.state, effects = step_state_machine(server.state, DatabaseRead(answer.master, answer.epoch, answer.began, duplicate))
        for effect in effects:
            if isinstance(effect, ResumeMastership) and server.mandated and old_master_lease_seconds_left(answer.earlier) == 0:
                self.send_request(
                    server, pause, resuming=answer.epoch, over=answer.holder if claim is MasterLeaseClaim.FREE else None
                )
            elif isinstance(effect, RecordStepDown):
                server.pending_step_down = (effect.epoch, server.confirmation)
        self.send_step_down(server)
        self.receive_step_down(server)

    def send_step_down(self, server: Server) -> None:
        """Send the outstanding message, except while the server waits for a confirmation to resume."""
        if server.pending_step_down is not None and not any(answer.resuming is not None for answer in server.answers):
            server.messages_in_flight.append(server.pending_step_down)
            server.pending_step_down = None

    def receive_step_down(self, server: Server) -> None:
        while server.messages_in_flight:
            self.row.record_step_down(*server.messages_in_flight.popleft())

    def withdraw(self, server: Server, pause: float) -> None:
        server.mandated = False
        if server.state.mastership is not Mastership.PASSIVE:
            server.state, _ = step_state_machine(server.state, MandateWithdrawn(self.instant()))
            server.pending_step_down = (server.state.epoch, server.confirmation)
        if pause > 0:
            self.send_step_down(server)

    def sync(self, server: Server) -> None:
        """Send a request, and deliver its answer at once, after all earlier answers."""
        self.send_request(server, 0.0)
        while server.answers:
            self.deliver(server, 0.0)

    def promote(self, server: Server) -> None:
        self.row.make_master(server.state.server, server.tenure.instance, self.row.epoch + 1, self.now)

    def observe_master(self, server: Server) -> None:
        """A standby reads the state of the master, and may take over from it at any later time."""
        server.snapshot = MasterSnapshot(self.row.epoch, self.row.holder, self.row.held_at)

    def take_over(self, server: Server) -> None:
        """Take over, even if this is wrong by now. core/ha/takeover.py decides when it is allowed, but this test does not depend on
        that.
        """
        if server.snapshot is not None:
            self.row.take_over(server.state.server, server.tenure.instance, server.snapshot, self.now)

    def demote(self, server: Server) -> None:
        if self.row.master == server.state.server:
            self.row.record_step_down(self.row.epoch, self.row.confirmed_at)
            self.row.master, self.row.epoch = None, self.row.epoch + 1
            server.answers.clear()
            server.state, _ = step_state_machine(server.state, Deactivated(self.row.epoch, self.instant()))

    def restart(self, server: Server, *, in_good_order: bool) -> None:
        if in_good_order and server.state.mastership is Mastership.ACTIVE:
            self.row.record_step_down(server.state.epoch, server.confirmation)
        state, ended = ServerHaState(server.state.server, 60, epoch=server.state.epoch), server.tenure.instance.id
        name, _, number = ended.partition(" ")
        tenure = MasterLeaseTracker(DaemonInstance(f"{name} {int(number) + 1}", ended))
        self.servers[name] = Server(state, tenure, mandated=server.mandated, messages_in_flight=server.messages_in_flight)

    def acting_masters(self) -> list[str]:
        return [name for name, server in self.servers.items() if may_act_as_master(server.state, self.now)]


ACTIONS = ["send_request", "deliver", "sync", "sync", "sync", "sync", "promote", "promote", "demote", "kill", "stop", "wait"]
ACTIONS += ["withdraw", "give", "send_step_down", "receive_step_down", "observe_master", "take_over", "take_over"]
PAUSES = [0.0, 0.1, 3.0, 5.9, 6.1]
Steps = list[tuple[str, str, float]]
STEPS = st.lists(st.tuples(st.sampled_from(ACTIONS), st.sampled_from(NAMES), st.sampled_from(PAUSES)), min_size=5, max_size=30)

A_IS_MASTER: Steps = [("promote", "a", 0), ("sync", "a", 0)]
# For each safety rule: the shortest known way to two masters without this rule.
HOLES: dict[str, Steps] = {
    "the next one does not wait": [*A_IS_MASTER, ("promote", "b", 0), ("sync", "b", 0)],
    "a confirmation counts from its arrival": [
        *A_IS_MASTER,
        ("send_request", "a", 0),
        ("promote", "b", 0),
        ("wait", "a", 6.1),
        ("deliver", "a", 0),
        ("sync", "b", 0),
    ],
    "one that never acted takes the confirmation of another back": [
        *A_IS_MASTER,
        ("promote", "b", 0),
        ("sync", "b", 0),
        ("demote", "b", 0),
        ("promote", "c", 0),
        ("sync", "c", 0),
    ],
    "one that steps down late takes the next one's confirmation back": [
        *A_IS_MASTER,
        ("wait", "a", 6.1),
        ("promote", "b", 0),
        ("sync", "b", 0),
        ("sync", "a", 0),
        ("promote", "c", 0),
        ("sync", "c", 0),
    ],
    "one that was killed acts again": [
        *A_IS_MASTER,
        ("promote", "b", 0),
        ("kill", "a", 0),
        ("sync", "a", 0),
        ("wait", "a", 6.1),
        ("sync", "b", 0),
    ],
    "what ends an earlier confirmation ends the one that the same server acts on again": [
        *A_IS_MASTER,
        ("withdraw", "a", 0.1),
        ("give", "a", 0),
        ("send_request", "a", 0),
        ("deliver", "a", 0),
        ("deliver", "a", 0),
        ("receive_step_down", "a", 0),
        ("promote", "b", 0),
        ("sync", "b", 0),
    ],
    "a clone takes the name for the server": [*A_IS_MASTER, ("sync", "a'", 0), ("sync", "a", 0), ("sync", "a'", 0)],
    "a clone acts on while its original resumes": [
        *A_IS_MASTER,
        ("wait", "a", 6.1),
        ("sync", "a'", 0),
        ("sync", "a'", 0),
        ("sync", "a", 0),
        ("kill", "a", 0),
        ("sync", "a", 0),
    ],
    "of two that take over, the second takes the first one's epoch": [
        *A_IS_MASTER,
        ("observe_master", "b", 0),
        ("observe_master", "c", 0),
        ("wait", "a", 6.1),
        ("take_over", "b", 0),
        ("sync", "b", 0),
        ("take_over", "c", 0),
        ("sync", "c", 0),
    ],
    "a standby takes over from a master that has woken": [
        *A_IS_MASTER,
        ("wait", "a", 6.1),
        ("observe_master", "b", 0),
        ("sync", "a", 0),
        ("take_over", "b", 0),
        ("sync", "b", 0),
    ],
    "it acts without a mandate": [
        *A_IS_MASTER,
        ("withdraw", "a", 0.1),
        ("receive_step_down", "a", 0),
        ("promote", "b", 0),
        ("sync", "b", 0),
    ],
}


def run_steps(steps: Steps, kind: type[World] = World) -> World:
    """Do the steps. Fails after the first one that allows two servers to act."""
    world = kind()
    for act, name, pause in steps:
        server = world.servers[name]
        match act:
            case "send_request" | "deliver" | "withdraw":
                getattr(world, act)(server, pause)
            case "give":
                server.mandated = True
            case "kill" | "stop":
                world.restart(server, in_good_order=act == "stop")
            case "wait":
                world.now += pause
            case _:
                getattr(world, act)(server)
        assert len(world.acting_masters()) <= 1, world.acting_masters()
    return world


@settings(max_examples=300)
@given(STEPS)
def test_two_servers_never_act_as_master_at_the_same_time(steps: Steps) -> None:
    """After every step, at most one of the servers may act."""
    run_steps(steps)


@pytest.mark.parametrize("steps", HOLES.values(), ids=HOLES.keys())
def test_known_dangerous_sequences_do_not_lead_to_two_masters(steps: Steps) -> None:
    """The test does these steps, and then lets one of the servers do anything."""
    run_steps(steps)
    for act in set(ACTIONS):
        for name in NAMES:
            run_steps([*steps, (act, name, 3.0), ("sync", "a", 0), ("sync", "b", 0), ("sync", "c", 0)])


class WorldWithoutEpochCheck(World):
    """Standbys take the next epoch without checking whether another server already has it."""

    def take_over(self, server: Server) -> None:
        if server.snapshot is not None:
            self.row.make_master(server.state.server, server.tenure.instance, server.snapshot.epoch + 1, self.now)


class WorldWithoutWait(World):
    """Standbys act as soon as the database names them, without waiting for the old master's window to end."""

    def take_over(self, server: Server) -> None:
        if server.snapshot is not None and server.snapshot.epoch == self.row.epoch:
            self.promote(server)
            server.state, _ = step_state_machine(server.state, Activated(self.row.epoch, self.instant()))


@pytest.mark.parametrize(
    ("broken", "hole"),
    [
        (WorldWithoutEpochCheck, "of two that take over, the second takes the first one's epoch"),
        (WorldWithoutWait, "a standby takes over from a master that has woken"),
    ],
)
def test_model_detects_a_broken_takeover(broken: type[World], hole: str) -> None:
    """With a broken takeover, steps that are harmless above lead to two masters."""
    with pytest.raises(AssertionError):
        run_steps(HOLES[hole], broken)


def test_standby_replaces_the_old_master_after_a_takeover() -> None:
    """It first waits for the rest of the old master's window. Another standby that saw the same master comes too late."""
    world = World()
    a, b, c = (world.servers[name] for name in "abc")
    world.promote(a)
    world.sync(a)
    for standby in (b, c):
        world.observe_master(standby)
    world.take_over(b)
    world.take_over(c)
    world.sync(b)
    assert (world.row.master, world.row.epoch, world.acting_masters()) == ("b", 2, ["a"])
    world.now += 6.1
    for server in (b, a, c):
        world.sync(server)
    assert world.acting_masters() == ["b"]


def test_promoted_server_becomes_the_acting_master() -> None:
    """Otherwise the test could pass only because no server ever acts. Here, regular checks are enough to make the promoted server
    act.
    """
    world = World()
    a, b = world.servers["a"], world.servers["b"]

    world.promote(a)
    world.sync(a)
    assert world.acting_masters() == ["a"]
    world.promote(b)
    world.sync(b)
    assert world.acting_masters() == ["a"], "a may act yet, so b waits"
    world.sync(a)
    world.sync(b)
    assert world.acting_masters() == ["b"], "a has stepped down, so b need not wait"


def test_restarted_master_resumes_and_its_clone_does_not_replace_it() -> None:
    """The clone cannot take over from a master that it has seen working, even while the master restarts."""
    world = World()
    world.promote(world.servers["a"])
    world.sync(world.servers["a"])
    world.restart(world.servers["a"], in_good_order=False)
    world.sync(world.servers["a"])
    assert world.acting_masters() == ["a"]

    for name in ("a'", "a", "a'"):
        world.sync(world.servers[name])
    assert world.acting_masters() == ["a"]
    world.restart(world.servers["a"], in_good_order=True)
    world.sync(world.servers["a'"])
    assert world.acting_masters() == []
    world.sync(world.servers["a"])
    assert world.acting_masters() == ["a"]


def test_rebooted_master_resumes_when_its_earlier_instance_is_silent() -> None:
    """Before that, it cannot be distinguished from a clone."""
    world = World()
    world.promote(world.servers["a"])
    world.sync(world.servers["a"])
    world.sync(world.servers["a'"])
    assert world.acting_masters() == ["a"]
    world.now += 6.1
    world.sync(world.servers["a'"])
    assert world.acting_masters() == ["a'"]
