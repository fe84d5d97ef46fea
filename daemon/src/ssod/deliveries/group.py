"""The values of the state machine in transitions.py: a group of deliveries that change together, its jobs, and their results.

A group has all deliveries that act on one unit, or one delivery without an action. It runs one job at a time.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from msgspec.structs import replace

from ssod.deliveries.plan import Delivery, UnitAction, Verb
from ssod.deliveries.state import DeliveryRecord, OldFile, PendingAction, State
from ssod.deliveries.units import UnitView
from ssod.system.backoff import Backoff

# The pauses between attempts. They need no jitter, because the files and the units belong to this host alone.
NO_FAILURES = Backoff(10.0, 300.0, jitter=0.0)

Names = frozenset[str]
Command = tuple[str, ...]


@dataclass(frozen=True, repr=False)
class Offer:
    """A template that is filled with the newest values. `id` changes with their versions, and with the delivery's settings."""

    id: str
    content: bytes
    versions: dict[str, int]
    ranks: dict[str, tuple[int, int]]
    warning: str = ""


class Rules(NamedTuple):
    """`sets` has, for each delivery, those that are linked with it by shared configurations. It includes the delivery itself."""

    unit: str
    actions: Mapping[str, UnitAction]
    sets: Mapping[str, Names]
    checks: tuple[Command, ...]

    @property
    def watch_seconds(self) -> float:
        return max(each.settle for each in self.actions.values())

    @property
    def may_revert(self) -> bool:
        return all(each.revert for each in self.actions.values())


class Prepare(NamedTuple):
    """Compare these files, validate the new contents, and copy the old ones. A text says why a delivery has no offer."""

    offers: Mapping[str, Offer | str]
    needs_copies: bool


class Check(NamedTuple):
    commands: tuple[Command, ...]


class Replace(NamedTuple):
    """It must not begin before the state is on the disk."""

    offers: Mapping[str, Offer]


class Restore(NamedTuple):
    files: Mapping[str, OldFile]


class Observe(NamedTuple):
    names: tuple[str, ...]


class Act(NamedTuple):
    """Reload or restart the unit, unless `verb` is None. A restart reaches the `members` too. Then start the units in `starts`."""

    verb: Verb | None
    members: Names = frozenset()
    starts: Names = frozenset()


Job = Prepare | Check | Replace | Restore | Observe | Act


class Comparison(NamedTuple):
    """`copy` is the path of a copy, if the file differs and the job has asked for one."""

    stamp: str
    difference: Literal["none", "content", "missing"] = "none"
    problem: str = ""
    copy: str = ""


class Prepared(NamedTuple):
    files: Mapping[str, Comparison]
    unit: UnitView


class Checked(NamedTuple):
    failures: Mapping[Command, str]


class Replaced(NamedTuple):
    """After a problem, any of the files may be replaced."""

    stamps: Mapping[str, str]
    problems: Mapping[str, str]


class Restored(NamedTuple):
    """A boot has erased the copies of those that are `lost`."""

    stamps: Mapping[str, str]
    problem: str
    unit: UnitView
    lost: Names = frozenset()


class Observed(NamedTuple):
    stamps: Mapping[str, str]
    unit: UnitView


class Acted(NamedTuple):
    problem: str
    unit: UnitView


class Offered(NamedTuple):
    offers: Mapping[str, Offer | str]


class RetryRequested(NamedTuple):
    """A person wants the newest values now."""


Result = Prepared | Checked | Replaced | Restored | Observed | Acted
Event = Result | Offered | RetryRequested


class Now(NamedTuple):
    """`wall` is in seconds since 1970. `chance` is a random number from 0 to 1."""

    monotonic: float
    wall: float
    chance: float


class Change(NamedTuple):
    """Files that are being replaced. `stamps` is None until they are. `failed_before` are checks. `is_quiet`: no action follows."""

    offers: Mapping[str, Offer]
    is_quiet: bool
    failed_before: frozenset[Command] = frozenset()
    stamps: Mapping[str, str] | None = None


@dataclass
class Group:
    """Only `records`, `pending`, `parts` and `dependents` outlast the service."""

    rules: Rules
    records: dict[str, DeliveryRecord]
    pending: PendingAction | None
    parts: Names  # those that worked before the last change
    dependents: Names  # likewise
    offers: dict[str, Offer | str] = field(default_factory=dict)
    running: Job | None = None
    next_job: Job | None = None
    change: Change | None = None
    log: tuple[tuple[str, bool], ...] = ()  # the messages of the last step, and whether each is a problem

    dirty: Names = frozenset()  # to be compared
    held: Names = frozenset()  # kept old by a check
    alone: tuple[Names, ...] = ()  # to be tried one by one, because a check has refused them together
    stamps: dict[str, str] = field(default_factory=dict)  # at the last comparison
    file_retry: Backoff = NO_FAILURES
    restore_retry: Backoff = NO_FAILURES

    seen: UnitView = field(default_factory=UnitView)
    observed_at: float = float("-inf")
    due: float = 0.0  # of the action, or of the end of the watch
    latest: float = 0.0  # further changes do not delay the action beyond this
    restarts_before: int | None = None  # at the beginning of the watch
    failure: str = ""  # of the unit, which leads to a revert unless other files are still to be tried
    is_urgent: bool = False  # the next action waits for no spread
    unit_retry: Backoff = NO_FAILURES
    restarted_at: float | None = None  # when a restart by systemd was last seen
    crash_loop_until: float = 0.0
    dependents_started_for: float | None = None  # the start of the unit after which that was last done

    @property
    def unit(self) -> UnitView:
        """With the parts that have worked. One that has failed for another reason must not block a change."""
        return self.seen.with_parts(self.parts)

    @property
    def rejected(self) -> Names:
        return frozenset(name for name, each in self.records.items() if each.rejected)

    def update(self, name: str, **changes: object) -> None:
        self.records[name] = replace(self.records[name], **changes)

    def linked_with(self, names: Iterable[str]) -> Names:
        return frozenset[str]().union(*{self.rules.sets[name] for name in names})

    def try_again(self, names: Names) -> None:
        """Compare these files with their offers, even if the unit has failed with those."""
        for name in names:
            self.update(name, rejected="", reverted="")
        self.dirty |= names

    def say(self, message: str, *, is_problem: bool = False) -> None:
        self.log += ((message, is_problem),)


def group_key(delivery: Delivery) -> str:
    return delivery.action.unit if delivery.action else f" {delivery.name}"  # no unit has a space


def make_group(deliveries: Sequence[Delivery], state: State) -> Group:
    """A group of a service that has just started."""
    actions = {each.name: each.action for each in deliveries if each.action}
    unit = next((each.unit for each in actions.values()), "")
    checks = tuple(dict.fromkeys(each.check for each in deliveries if each.check))
    records = {each.name: state.deliveries.get(each.name, DeliveryRecord()) for each in deliveries}
    parts, dependents = (frozenset(each.get(unit, ())) for each in (state.parts, state.dependents))
    return Group(Rules(unit, actions, _link(deliveries), checks), records, state.pending.get(unit), parts, dependents)


def _link(deliveries: Sequence[Delivery]) -> dict[str, Names]:
    users: dict[object, set[str]] = {}
    for delivery in deliveries:
        for config in delivery.parse_template().configs:
            users.setdefault(config, set()).add(delivery.name)
    sets: dict[str, Names] = {}
    for names in users.values():
        merged = frozenset(names).union(*{sets[name] for name in names if name in sets})
        sets |= dict.fromkeys(merged, merged)
    return sets
