"""Passes events to the state machine of each group, saves the state, and starts the jobs. Only one thread calls it."""

from collections.abc import Iterable
from typing import NamedTuple, Protocol

from ssod.client.rank import Position
from ssod.deliveries import transitions
from ssod.deliveries.follower import Contact, Outage, Readings
from ssod.deliveries.group import (
    Event,
    Group,
    Job,
    Now,
    Offered,
    Prepared,
    Replace,
    Replaced,
    Result,
    RetryRequested,
    group_key,
    make_group,
)
from ssod.deliveries.offers import OfferMaker
from ssod.deliveries.plan import Delivery, Plan
from ssod.deliveries.state import State
from ssod.deliveries.template import ConfigName

# At most this many jobs run at once. One that has run for longer than the time may hang, and no longer counts (seconds).
MAX_JOBS, SLOW_JOB_SECONDS = 8, 0.5


class JobResult(NamedTuple):
    group: str
    result: Result


ServiceEvent = Readings | Outage | Contact | JobResult | RetryRequested


class Host(Protocol):
    """Time, chance, the log, the state file and the jobs."""

    def now(self) -> Now: ...

    def log(self, message: str, *, is_problem: bool = False) -> None: ...

    def save(self, state: State) -> None:
        """Raises OSError."""

    def remove_copy(self, path: str) -> None: ...

    def start_job(self, group: str, job: Job, unit: str) -> None:
        """Returns at once. A JobResult follows."""


def list_copies(state: State) -> set[str]:
    return {old.copy for each in state.deliveries.values() for old in (each.undo, each.fallback) if old is not None and old.copy}


class DeliveryService:
    def __init__(self, plan: Plan, state: State, host: Host) -> None:
        """Raises DeliveryError."""
        self._plan = plan
        self._host = host
        self._offers = OfferMaker(plan.deliveries)
        self._readings: Readings = {}
        self._outages: set[str] = set()
        self._retries = state.retries
        self._started_at: dict[str, float] = {}
        self._copies = list_copies(state)
        self._save_problem = ""
        self._saved: State | None = None
        self.state = state
        self.contacts = dict.fromkeys((each.application for each in self.configs), 0.0)
        members: dict[str, list[Delivery]] = {}
        for delivery in plan.deliveries:
            members.setdefault(group_key(delivery), []).append(delivery)
        self._groups = {key: transitions.resume(make_group(each, state), host.now()) for key, each in members.items()}

    @property
    def configs(self) -> set[ConfigName]:
        return self._offers.configs

    @property
    def groups(self) -> Iterable[Group]:
        return self._groups.values()

    def delivered_position(self, config: ConfigName) -> Position | None:
        """The newest that a file may have had. No server may take it back, even after a restart of this service."""
        name, records = str(config), self.state.deliveries.values()
        version = max((each.get(name, 0) for record in records for each in (record.versions, record.incoming)), default=0)
        rank = max((each.ranks[name] for each in records if name in each.ranks), default=None)
        return Position(version, rank) if version else None

    def handle(self, event: ServiceEvent) -> None:
        """Call `run_due_work` afterwards."""
        if isinstance(event, JobResult):
            del self._started_at[event.group]
            if isinstance(event.result, Prepared):
                self._copies.update(each.copy for each in event.result.files.values() if each.copy)
            self._step(event.group, event.result)
        elif isinstance(event, RetryRequested):
            self._retries += 1
            for key in self._groups:
                self._step(key, event)
        elif isinstance(event, Outage):
            if not self._outages:
                self._host.log(f"no server can answer, so all files stay as they are: {event.reason}", is_problem=True)
            self._outages.add(event.application)
        elif isinstance(event, Contact):
            self.contacts[event.application] = self._host.now().wall
            if self._outages == {event.application}:
                self._host.log("a server answers again")
            self._outages.discard(event.application)
        else:
            self._readings |= event
            offers = self._offers.make_offers(self._readings, event.keys())
            for key, group in self._groups.items():
                if own := {name: offers[name] for name in group.records if name in offers}:
                    self._step(key, Offered(own))

    def _step(self, key: str, event: Event) -> None:
        self._set_group(key, transitions.step(self._groups[key], event, self._host.now()))

    def _set_group(self, key: str, group: Group) -> None:
        self._groups[key] = group
        for message, is_problem in group.log:
            self._host.log(message, is_problem=is_problem)

    def run_due_work(self) -> float:
        """Returns the seconds until there is more."""
        now, started = self._host.now(), list[tuple[str, Job]]()
        room = MAX_JOBS - sum(now.monotonic < each + SLOW_JOB_SECONDS for each in self._started_at.values())
        for key in sorted(self._groups, key=lambda key: transitions.next_job_at(self._groups[key])):
            if len(started) < room and transitions.next_job_at(self._groups[key]) <= now.monotonic:
                self._set_group(key, transitions.start_job(self._groups[key], now))
                started += [(key, job)] if (job := self._groups[key].running) is not None else []
        self._save(now)
        for key, job in started:
            if isinstance(job, Replace) and self._save_problem:
                self._step(key, Replaced({}, dict.fromkeys(job.offers, self._save_problem)))
            else:
                self._started_at[key] = now.monotonic
                self._host.start_job(key, job, self._groups[key].rules.unit)
        wait = min(map(transitions.next_job_at, self.groups), default=float("inf")) - now.monotonic
        return max(wait, SLOW_JOB_SECONDS / 5 if len(started) >= room else 0.0)

    def _save(self, now: Now) -> None:
        self.state = State(
            self._plan.revision,
            {name: record for group in self.groups for name, record in group.records.items()},
            {group.rules.unit: group.pending for group in self.groups if group.pending is not None},
            self.state.boot,
            any(transitions.is_busy(group, now) for group in self.groups),
            [group.rules.unit for group in self.groups if now.monotonic < group.crash_loop_until],
            self._retries,
            {group.rules.unit: sorted(group.parts) for group in self.groups if group.parts},
            {group.rules.unit: sorted(group.dependents) for group in self.groups if group.dependents},
        )
        if self.state != self._saved:
            try:
                self._host.save(self.state)
            except OSError as error:
                problem = f"{self._plan.state_file} cannot be written: {error.strerror}"
                if problem != self._save_problem:
                    self._host.log(problem, is_problem=True)
                self._saved, self._save_problem = None, problem
                return
            self._saved, self._save_problem = self.state, ""
        needed = list_copies(self.state)
        for path in self._copies - needed:
            self._host.remove_copy(path)
        self._copies = needed
