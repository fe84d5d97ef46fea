"""Decisions of a database cluster with two members when one of them is lost: every single case, and random sequences of events. An error
here would lose acknowledged writes.
"""

from __future__ import annotations

import importlib.util
import random
import sys
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType
from xml.etree import ElementTree

import pytest

TOOL = Path(__file__).parents[4] / "roles/database_cluster/files/sso-database-pair"


def load() -> ModuleType:
    loader = SourceFileLoader("sso_database_pair", str(TOOL))
    spec = importlib.util.spec_from_loader(loader.name, loader)
    assert spec is not None
    module = importlib.util.module_from_spec(spec)
    sys.modules[loader.name] = module
    loader.exec_module(module)
    return module


tool = load()


@pytest.mark.parametrize(
    ("mine", "theirs", "takes_part", "reason"),
    [
        ("yes", "", False, ""),  # its primary was lost
        ("alone", "", False, ""),  # it comes back, and the other member has not run since
        ("unknown", "", False, "this member was away, and is promoted when c2 is back"),
        ("", "", False, "this member was away"),
        ("unknown", "unknown", True, ""),  # both were off, so their data is compared
        ("unknown", "yes", True, ""),
        ("unknown", "alone", True, "c2 has acknowledged writes that are not here"),
        ("yes", "alone", True, "c2 has acknowledged writes that are not here"),
        ("unknown", "", True, "it is not known yet what c2 has"),
        ("alone", "unknown", True, ""),
    ],
)
def test_promotion_is_refused_if_the_other_member_may_have_more_writes(mine: str, theirs: str, takes_part: bool, reason: str) -> None:
    actual = tool.refusal(mine, theirs, "c2", takes_part=takes_part)
    assert reason in actual and bool(reason) == bool(actual)


@pytest.mark.parametrize(
    ("is_alone", "theirs", "streams", "has_stopped", "step"),
    [
        (False, "yes", True, False, "nothing"),
        (False, "yes", False, False, "nothing"),  # the other member may be away only for a moment, so wait
        (False, "yes", False, True, "go alone"),
        (False, "yes", True, True, "go alone"),  # its host is off, but Pacemaker sent no notification
        (True, "unknown", False, True, "nothing"),
        (True, "unknown", False, False, "nothing"),
        (True, "unknown", True, False, "take back"),
        (False, "unknown", True, False, "take back"),  # interrupted half-way, or both were started
        (False, "", True, False, "take back"),
    ],
)
def test_primary_reacts_when_the_standby_stops_or_returns(is_alone: bool, theirs: str, streams: bool, has_stopped: bool, step: str) -> None:
    assert tool.next_step(is_alone=is_alone, theirs=theirs, streams=streams, has_stopped=has_stopped) == step


def crm_mon(*, quorum: str = "true", online: str = "true", unclean: str = "false", active: str = "true") -> ElementTree.Element:
    return ElementTree.fromstring(
        f"""<pacemaker-result><summary><current_dc present="true" with_quorum="{quorum}"/></summary>
        <nodes><node name="c1" online="true" unclean="false"/><node name="c2" online="{online}" unclean="{unclean}"/></nodes>
        <resources><clone id="sso-database-clone">
        <resource id="sso-database" role="Promoted" active="true"><node name="c1"/></resource>
        <resource id="sso-database" role="Unpromoted" active="{active}"><node name="c2"/></resource>
        </clone></resources></pacemaker-result>"""
    )


@pytest.mark.parametrize(
    ("cluster", "streams", "stopped"),
    [
        ({}, False, False),
        ({"active": "false"}, False, True),
        ({"active": "false"}, True, False),  # after a cleanup, Pacemaker has not yet noticed that it runs
        ({"active": "false", "quorum": "false"}, False, False),
        ({"online": "false", "unclean": "true"}, False, False),  # not fenced yet
        ({"online": "false"}, True, True),
        ({"online": "false", "quorum": "false"}, False, False),
    ],
)
def test_standby_counts_as_stopped_only_if_pacemaker_confirms_it(cluster: dict[str, str], streams: bool, stopped: bool) -> None:
    assert tool.has_stopped(crm_mon(**cluster), "c2", streams=streams) is stopped


class Interrupted(Exception):
    """The tool or its host stopped here."""


class Member(tool.Pair):  # type: ignore[misc, name-defined]
    """A member of a simulated cluster. The log contains all writes in their order, and each entry contains its timeline."""

    def __init__(self, pair: SimulatedPair, name: str, other: str) -> None:
        self.pair, self.name, self.other = pair, name, other
        self.has_power = self.runs = self.is_primary = False
        self.streams = False  # receives data from the other member
        self.has_file = False  # on its disk
        self.reads_alone = self.acknowledges_alone = False  # for new sessions, and for all sessions
        self.log: list[tuple[int, int]] = []

    def progress(self) -> tuple[int, int]:
        """Its timeline, and the length of its log."""
        return (self.log[-1][0], len(self.log)) if self.log else (0, 0)

    def step(self) -> None:
        self.pair.steps_left -= 1
        if self.pair.steps_left == 0:
            raise Interrupted

    def get_value(self, member: str) -> str:
        return self.pair.values.get(member, "")

    def set_value(self, member: str, value: str) -> None:
        self.step()
        self.pair.values[member] = value

    def is_alone(self) -> bool:
        return self.has_file

    def store_alone(self, *, alone: bool) -> None:
        self.step()
        self.has_file = alone

    def run(self, *command: str, **_others: object) -> str:
        assert command == ("crm_node", "--partition")
        return " ".join(name for name, member in self.pair.members.items() if member.has_power)

    def cluster(self) -> ElementTree.Element:
        peer = self.pair.members[self.other]
        return crm_mon(online=str(peer.has_power).lower(), active=str(peer.runs).lower())

    def wait_for(self, condition: object, error_message: str) -> None:
        if not condition():  # type: ignore[operator]
            raise RuntimeError(error_message)

    def query(self, query: str, limit: float = 0) -> str:
        self.step()
        peer = self.pair.members[self.other]
        streams = peer.has_power and peer.runs and peer.streams
        if "pg_reload_conf" in query:
            self.reads_alone = self.has_file
            self.acknowledges_alone = self.acknowledges_alone or self.reads_alone  # the change back may take a while
        elif "SHOW" in query:
            return "" if self.reads_alone else "ANY 1"
        elif query == "CHECKPOINT":
            self.acknowledges_alone = self.reads_alone
        elif query == "SELECT pg_current_wal_flush_lsn()":
            return str(len(self.log))
        elif "sync_state" in query:
            return "t" if streams and peer.log == self.log and not self.reads_alone else "f"
        elif "pg_is_in_recovery" in query:
            return ("t" if streams else "f") if self.is_primary else ""
        return ""


class SimulatedPair:
    """Two members, Pacemaker, and the events that can happen to them. `acknowledged` contains all writes that were confirmed to a
    program.
    """

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.values: dict[str, str] = {}
        self.members = {"c1": Member(self, "c1", "c2"), "c2": Member(self, "c2", "c1")}
        self.acknowledged: set[tuple[int, int]] = set()
        self.count = self.timeline = self.steps_left = self.promotions = self.refusals = self.alone = 0
        self.history = "both are new"

    def primary(self) -> Member | None:
        return next((each for each in self.members.values() if each.runs and each.is_primary), None)

    def run_interruptible(self, member: Member, run_command: object) -> None:
        """Run an action. Sometimes it is interrupted at a random point, with or without a failure of the host."""
        self.steps_left = self.random.choice([0, 0, 0, 0, self.random.randint(1, 8)])
        try:
            run_command()  # type: ignore[operator]
        except RuntimeError:
            pass
        except Interrupted:
            self.history += ", broken off"
            if self.random.random() < 0.5:
                self.off(member)
        self.steps_left = 0

    def random_event(self) -> None:
        member = self.random.choice(list(self.members.values()))
        usual = [self.on, self.start, self.promote, self.stream, self.check_standby, self.check_standby, self.write, self.write]
        event = self.random.choice([*usual, *usual, *usual, self.off, self.off, self.killed, self.stop, *[self.silent] * 4])
        self.history += f"; {event.__name__} {member.name}"
        event(member)

    def off(self, member: Member) -> None:
        """A member loses its power or is fenced. Pacemaker notifies the other one."""
        if member.has_power:
            self.stop(member, forget=True)

    def stop(self, member: Member, *, forget: bool = False) -> None:
        ran, member.runs, member.is_primary, member.streams = member.runs, False, False, False
        peer = self.members[member.other]
        peer.streams = False
        if forget:
            member.has_power = False
            self.values.pop(member.name, None)
        # The notification may be lost. Then a regular check notices the change.
        if ran and peer.runs and peer.is_primary and not peer.is_alone() and self.random.random() < 0.7:
            self.run_interruptible(peer, peer.go_alone)

    def killed(self, member: Member) -> None:
        """Only PostgreSQL is killed. If it was the primary, Pacemaker may or may not restart it in the same role."""
        was_primary = member.is_primary and member.runs
        member.runs = member.is_primary = member.streams = False
        self.members[member.other].streams = False
        if was_primary and self.random.random() < 0.5:
            self.start(member)
            if member.runs and self.primary() is None:
                self.promote(member, again=True)

    def on(self, member: Member) -> None:
        member.has_power = True
        self.start(member)

    def start(self, member: Member) -> None:
        if not member.has_power or member.runs:
            return
        primary = self.primary()
        if primary:  # sso-database-rejoin
            member.has_file = False
            common = 0
            while common < min(len(member.log), len(primary.log)) and member.log[common] == primary.log[common]:
                common += 1
            del member.log[common:]
        member.runs, member.reads_alone = True, member.has_file
        member.acknowledges_alone = member.reads_alone
        self.values[member.name] = "alone" if member.is_alone() else "unknown"

    def write(self, _member: Member) -> None:
        primary = self.primary()
        if primary:
            self.count += 1
            primary.log.append((self.timeline, self.count))
            peer = self.members[primary.other]
            if peer.runs and peer.streams:
                peer.log = list(primary.log)
                self.acknowledged.update(primary.log)
            elif primary.acknowledges_alone:
                self.alone += 1
                self.acknowledged.update(primary.log)

    def stream(self, _member: Member) -> None:
        primary = self.primary()
        if primary and self.members[primary.other].runs:
            self.members[primary.other].streams = True
            self.members[primary.other].log = list(primary.log)

    def silent(self, _member: Member) -> None:
        """The standby runs, but receives no data."""
        for member in self.members.values():
            member.streams = False

    def check_standby(self, _member: Member) -> None:
        primary = self.primary()
        if primary:
            self.run_interruptible(primary, primary.check_standby)

    def promote(self, member: Member, *, again: bool = False) -> None:
        """Pacemaker promotes this member if there is no primary, and the other member is stopped, fenced or takes part in the choice."""
        if not member.runs or self.primary():
            return
        peer = self.members[member.other]
        if not peer.runs and not again and self.random.random() < 0.5:
            self.off(peer)
        refused = "broken off"

        def promote() -> None:
            nonlocal refused
            refused = member.promote(2 if peer.runs else 1, again=again)

        self.run_interruptible(member, promote)
        if refused or not member.runs:
            self.refusals += 1
            return
        if peer.runs and not again and peer.progress() > member.progress():
            member.log = list(peer.log)  # the resource agent chooses the member with more data
        self.timeline += 1
        self.promotions += 1
        member.is_primary, member.streams = True, False
        self.count += 1
        member.log.append((self.timeline, self.count))  # the record that ends the recovery
        lost = self.acknowledged - set(member.log)
        assert not lost, f"{member.name} was promoted without {lost}: {self.history}"


@pytest.mark.medium
def test_random_failures_never_lose_an_acknowledged_write() -> None:
    promotions = refusals = alone = 0
    for seed in range(3000):
        pair = SimulatedPair(seed)
        for _step in range(80):
            pair.random_event()
        promotions, refusals, alone = promotions + pair.promotions, refusals + pair.refusals, alone + pair.alone
    assert min(promotions, refusals, alone) > 1000, "the cases that matter have come up"


def test_primary_continues_alone_and_takes_the_standby_back() -> None:
    pair = SimulatedPair(0)
    pair.random.random = lambda: 0.0  # type: ignore[method-assign]
    pair.random.choice = lambda options: options[0]  # type: ignore[method-assign, assignment]
    one, two = pair.members.values()
    for member in (one, two):
        pair.on(member)
    pair.promote(one)
    pair.stream(two)
    pair.check_standby(one)
    assert pair.values == {"c1": "yes", "c2": "yes"}
    pair.off(two)
    assert pair.values == {"c1": "alone"} and one.acknowledges_alone and one.has_file
    pair.write(one)
    pair.off(one)
    pair.on(two)
    pair.promote(two)
    assert not two.is_primary, "it has less"
    pair.on(one)
    pair.promote(two)
    assert not two.is_primary, "the other has more"
    pair.promote(one)
    pair.stream(two)
    pair.check_standby(one)
    assert one.is_primary and pair.values == {"c1": "yes", "c2": "yes"} and not one.has_file and not one.acknowledges_alone
    pair.off(one)
    pair.promote(two)
    assert two.is_primary and two.acknowledges_alone
