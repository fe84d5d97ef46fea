"""Random power cuts at every step of a promotion, in a simulated cluster. The real code decides, and orders the steps.

The oracle knows nothing of timelines: each write has a number of its own, and a new primary must have all that were acknowledged.
"""

from __future__ import annotations

import contextlib
import random
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Any, NamedTuple
from xml.etree import ElementTree

import pytest
from sso_database.copies import Copy, Primary, Repair, choose_repair
from sso_database.election import Plan, State, majority
from sso_database.errors import Failure, Timeout
from sso_database.pair import Pair
from sso_database.promotion import Candidate
from sso_database.timelines import Fork, Lineage

pytestmark = pytest.mark.medium
SEEDS, EVENTS = 1000, 120


class Record(NamedTuple):
    timeline: int
    number: int


class Interrupted(Exception):
    """The agent or its host has stopped here."""


class Host:
    """One member. It stands in for the classes Members, Postgres and Pacemaker."""

    def __init__(self, world: World, name: str) -> None:
        self.world, self.name, self.size, self.addresses, self.postgres = world, name, len(world.names), world.names, self
        self.has_power = self.runs = self.is_primary = self.streams = False
        self.reads_alone = self.acknowledges_alone = False  # for new sessions, and for all sessions
        # on its disk
        self.log, self.lineage, self.reserved = [Record(1, 0)], Lineage(1), 0
        self.was_primary = self.is_broken = self.has_alone_file = False
        self.pair = SimulatedPair(self, self) if self.size == 2 else None
        self.candidate = world.candidate_class(self, self, self.pair)

    def follow(self, source: Host, length: int) -> None:
        self.log, self.lineage = source.log[:length], source.lineage
        if self.log[-1].timeline != source.lineage.timeline:  # it has not reached the last timeline
            self.lineage = Lineage(self.log[-1].timeline, tuple(fork for fork in source.lineage.forks if fork.timeline < self.log[-1].timeline))
        self.forget_reservations(self.lineage.timeline)

    def is_behind(self, other: Host) -> bool:
        return self.log == other.log[: len(self.log)]

    def read_state(self, name: str) -> State:
        host = self.world.hosts[name]
        timeline = host.lineage.timeline
        return State(timeline, len(host.log), len(host.log), max(timeline, host.reserved), is_primary=host.is_primary)

    def online(self) -> list[str]:
        return [name for name, host in self.world.hosts.items() if host.has_power]

    def _answering(self, names: Iterable[str]) -> Iterator[Host]:
        for name in names:
            self.world.step(self)
            if self.world.hosts[name].runs and not self.world.happens(0.03):
                yield self.world.hosts[name]

    def survey(self, names: Iterable[str]) -> dict[str, State]:
        return {host.name: self.read_state(host.name) for host in self._answering(names)}

    def reserve(self, names: Iterable[str], timeline: int) -> list[str]:
        stored = []
        for host in self._answering(names):
            host.reserved = timeline
            stored.append(host.name)
        return stored

    def forget_reservations(self, timeline: int) -> None:
        self.reserved = self.reserved if self.reserved > timeline else 0

    def catch_up(self, source: str) -> None:
        self.world.step(self)
        if not (self.world.hosts[source].runs and self.is_behind(self.world.hosts[source])):
            raise Timeout
        self.log = list(self.world.hosts[source].log)

    def promote(self, old_timeline: int, new_timeline: int) -> None:
        self.world.step(self)
        lost = self.world.acknowledged - set(self.log)
        assert not lost, f"{self.name} was promoted without {lost}: {self.world.story}"
        self.lineage = Lineage(new_timeline, (*self.lineage.forks, Fork(old_timeline, len(self.log))))
        self.is_primary = self.was_primary = True
        self.world.append(self)
        self.world.promotions += 1
        self.world.step(self)

    def attribute(self, _name: str, member: str) -> str:
        return self.world.values.get(member, "")

    def set_private_attribute(self, _name: str, member: str, value: str) -> None:
        self.world.step(self)
        self.world.values[member] = value

    def status(self) -> ElementTree.Element:
        nodes = "".join(f'<node name="{name}" online="{str(host.has_power).lower()}" unclean="false"/>' for name, host in self.world.hosts.items())
        running = "".join(f'<resource active="true"><node name="{name}"/></resource>' for name, host in self.world.hosts.items() if host.runs)
        return ElementTree.fromstring(
            f'<status><summary><current_dc with_quorum="true"/></summary><nodes>{nodes}</nodes>'
            f'<resources><clone id="sso-database-clone">{running}</clone></resources></status>'
        )

    def query(self, statement: str, *_more: str, limit: float = 0) -> str:
        """The statements of the class Pair."""
        self.world.step(self)
        (other,) = (host for host in self.world.hosts.values() if host is not self)
        if "pg_reload_conf" in statement:
            self.reads_alone = self.has_alone_file
            self.acknowledges_alone = self.acknowledges_alone or self.reads_alone  # the change back may take a while
        elif "SHOW" in statement:
            return "" if self.reads_alone else "ANY 1"
        elif statement == "CHECKPOINT":
            self.acknowledges_alone = self.reads_alone
        elif "sync_state" in statement:
            return "t" if other.streams and other.log == self.log and not self.reads_alone else "f"
        elif "pg_is_in_recovery" in statement:
            return ("t" if other.streams else "f") if self.is_primary else ""
        return ""


class SimulatedPair(Pair):
    """The real class, without its files and its waits."""

    postgres: Any

    def locked(self, *, waits: bool = True) -> Any:
        return contextlib.nullcontext()

    def is_alone(self) -> bool:
        return bool(self.postgres.has_alone_file)

    def store_alone(self, *, alone: bool) -> None:
        self.postgres.world.step(self.postgres)
        self.postgres.has_alone_file = alone

    def wait_for(self, condition: Callable[[], bool], error_message: str) -> None:
        if not condition():
            raise Timeout(error_message)


class World:
    """The members, Pacemaker, and what can happen to them."""

    def __init__(self, seed: int, size: int, candidate_class: Any = Candidate) -> None:
        self.random, self.candidate_class, self.names = random.Random(seed), candidate_class, [f"c{number + 1}" for number in range(size)]
        self.hosts = {name: Host(self, name) for name in self.names}
        self.values: dict[str, str] = {}
        self.acknowledged: set[Record] = set()
        self.records = self.promotions = self.set_aside = 0
        self.is_calm, self.story = False, f"seed {seed}"

    def happens(self, probability: float) -> bool:
        return not self.is_calm and self.random.random() < probability

    def step(self, acting: Host) -> None:
        """Before each step of an action, any host may lose its power, or the action may be killed."""
        if self.happens(0.08 / len(self.hosts)):
            victim = self.random.choice([acting, *self.hosts.values()])
            self.story += f" (cut {victim.name})"
            self.off(victim, notifies=False)
        if not acting.runs or self.happens(0.005):
            raise Interrupted

    def append(self, primary: Host) -> None:
        self.records += 1
        primary.log.append(Record(primary.lineage.timeline, self.records))

    @property
    def primary(self) -> Host | None:
        return next((host for host in self.hosts.values() if host.is_primary), None)

    def random_event(self) -> None:
        host = self.random.choice(list(self.hosts.values()))
        usual = [self.start, self.start, self.start, self.promote, self.promote, self.promote, self.stream, self.monitor, self.write, self.work]
        event = self.random.choice([*usual, *usual, self.off, self.cut_primary, self.cut_primary, self.stop, self.crash, self.fall_silent])
        self.story += f"; {event.__name__} {host.name}"
        event(host)

    def stop(self, host: Host, *, notifies: bool = True) -> None:
        for each in self.hosts.values() if host.is_primary else [host]:
            each.streams = False
        host.runs = host.is_primary = False
        primary = self.primary
        # The notification may be lost. Then a monitor notices the change.
        if notifies and primary and primary.pair and not self.happens(0.3):
            with contextlib.suppress(Interrupted, Failure):
                primary.pair.go_alone()

    def off(self, host: Host, *, notifies: bool = True) -> None:
        host.has_power = False
        self.values.pop(host.name, None)
        self.stop(host, notifies=notifies)

    def cut_primary(self, _host: Host) -> None:
        if self.primary:
            self.off(self.primary)

    def crash(self, host: Host) -> None:
        """PostgreSQL of the primary is killed, and Pacemaker restarts it in the same role."""
        if host.is_primary:
            self.stop(host)
            self.start(host)
            self.promote(host, again=True)

    def fall_silent(self, host: Host) -> None:
        host.streams = False

    def _choose_repair(self, host: Host, primary: Host) -> Repair:
        standbys = sum(each.streams for each in self.hosts.values())
        has_enough = primary.reads_alone or standbys + 1 >= majority(len(self.hosts))
        copy = Copy("mark", host.lineage, len(host.log), was_primary=host.was_primary, is_broken=host.is_broken)
        return choose_repair(copy, Primary(primary.name, "mark", primary.lineage, len(primary.log), 0, 0, has_enough), free_bytes=0)

    def start(self, host: Host) -> None:
        host.has_power, primary = True, self.primary
        if host.runs or (host.is_broken and not primary):
            return
        if primary:
            try:
                repair = self._choose_repair(host, primary)
            except Failure:
                return
            host.has_alone_file = False
            if repair is Repair.REWIND and self.happens(0.3):
                host.is_broken = True
                self.off(host)
                return
            if repair is not Repair.NOTHING:
                host.reserved, host.is_broken = 0, False  # both kinds of repair remove replication slots
                host.follow(primary, len(primary.log))
                self.set_aside += repair is Repair.SET_ASIDE
        host.runs, host.was_primary = True, False
        host.reads_alone = host.acknowledges_alone = host.has_alone_file
        if host.pair:
            try:
                host.pair.before_start()
            except Interrupted:
                host.runs = False

    def stream(self, host: Host) -> None:
        primary = self.primary
        if primary and host.runs and host is not primary and host.is_behind(primary):
            host.streams = True
            host.follow(primary, self.random.randint(len(host.log), len(primary.log)) if self.happens(0.3) else len(primary.log))

    def monitor(self, host: Host) -> None:
        primary = self.primary
        if primary and host is primary and host.pair:
            with contextlib.suppress(Interrupted, Failure):
                host.pair.check_standby()
        elif primary and host.runs and host is not primary and not host.streams:
            try:
                can_follow = self._choose_repair(host, primary) is Repair.NOTHING
            except Failure:
                can_follow = False
            if not can_follow:
                self.stop(host)

    def write(self, _host: Host) -> None:
        if primary := self.primary:
            self.append(primary)
            receivers = [host for host in self.hosts.values() if host.streams and not self.happens(0.2)]
            for host in receivers:
                host.follow(primary, len(primary.log))
            if primary.acknowledges_alone or len(receivers) + 1 >= majority(len(self.hosts)):
                self.acknowledged.add(primary.log[-1])

    def work(self, _host: Host) -> None:
        """A quiet moment for the members that run."""
        for event in (self.stream, self.monitor, self.write):
            for host in self.hosts.values():
                event(host)

    def promote(self, host: Host, *, again: bool = False) -> None:
        """Pacemaker may choose any running member, whatever its score. It has stopped or fenced the old primary."""
        if host.runs and not self.primary:
            try:
                host.candidate.promote(host.candidate.plan(patience=0, again=again))
            except Interrupted, Failure:
                self.stop(host)

    def heal(self) -> None:
        """All members have power, and nothing fails any more."""
        self.is_calm = True
        for _round in range(3):
            for host in self.hosts.values():
                for each in self.hosts.values():
                    self.start(each)
                for event in (self.promote, self.stream, self.monitor):
                    event(host)


def run(seed: int, size: int, candidate_class: Any = Candidate) -> World:
    world = World(seed, size, candidate_class)
    for _event in range(EVENTS):
        world.random_event()
    world.heal()
    return world


@pytest.mark.parametrize("size", [2, 3, 5])
def test_no_acknowledged_write_is_lost_and_the_cluster_heals_by_itself(size: int) -> None:
    worlds = [run(seed, size) for seed in range(SEEDS)]
    for world in worlds:
        assert world.primary, world.story
        assert [host.name for host in world.hosts.values() if not (host.streams or host.is_primary)] == [], world.story
    assert min(sum(world.promotions for world in worlds), sum(len(world.acknowledged) for world in worlds)) > 2 * SEEDS
    assert any(world.set_aside for world in worlds), "no timeline was abandoned"


class NextNumber(Candidate):
    """PostgreSQL's own rule: a new timeline gets the number after that of the candidate."""

    def promote(self, plan: Plan) -> None:
        super().promote(replace(plan, timeline=self.members.read_state(self.members.name).timeline + 1))


def test_model_finds_lost_writes_if_timelines_are_not_reserved() -> None:
    with pytest.raises(AssertionError, match="was promoted without"):
        for seed in range(SEEDS):
            run(seed, 3, NextNumber)
