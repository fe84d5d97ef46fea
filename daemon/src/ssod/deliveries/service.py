"""Runs the passes of all groups, saves their state, and starts their jobs. Only one thread calls it."""

import heapq
import math
from collections import deque
from typing import NamedTuple, Protocol

import msgspec

from ssod.client.rank import Position
from ssod.deliveries.follower import Contact, Outage, Readings
from ssod.deliveries.group import Group
from ssod.deliveries.jobs import Environment, Job, Prepare, Replace, Restore, Work, Written
from ssod.deliveries.offers import Offer, OfferMaker
from ssod.deliveries.plan import Delivery, Plan
from ssod.deliveries.state import DeliveryRecord, State
from ssod.deliveries.verdict import Verdict

# At most this many jobs run at once. One that has run for longer than the time may hang, and no longer counts (seconds).
MAX_JOBS, SLOW_JOB_SECONDS = 8, 0.5
# The state file grows with the deliveries, and so does the time between two saves. So the writes of a change grow linearly.
SAVE_SECONDS_PER_DELIVERY = 0.002


class JobResult(NamedTuple):
    group: int
    job: Job
    result: object


class RetryRequested(NamedTuple):
    """A person wants the newest values now."""


ServiceEvent = Readings | Outage | Contact | JobResult | RetryRequested


class Host(Environment, Protocol):
    def save(self, encoded: bytes) -> None:
        """Write the state file. Raises OSError."""

    def read_content(self, name: str, copy: str) -> bytes | None: ...

    def remove_copy(self, path: str) -> None: ...

    def start_job(self, group: int, job: Job, unit: str) -> None:
        """Return at once. A JobResult follows."""


def list_copies(state: State) -> set[str]:
    return {
        file.copy for each in state.deliveries.values() for file in (each.undo, each.fallback, each.newest) if file and file.copy
    }


class DeliveryService:
    def __init__(self, plan: Plan, state: State, host: Host) -> None:
        """Raises DeliveryError."""
        self._plan, self._host, self._offers = plan, host, OfferMaker(plan.deliveries)
        self._readings: Readings = {}
        self._outages: set[str] = set()
        self._copies = list_copies(state)
        self._saved, self._save_problem, self._needs_save = b"", "", True
        self.state, self.saved_at, self.configs = state, -math.inf, self._offers.configs
        self.contacts = dict.fromkeys((each.application for each in self.configs), 0.0)
        members: dict[str, list[Delivery]] = {}
        for delivery in plan.deliveries:
            members.setdefault(delivery.action.unit if delivery.action else f" {delivery.name}", []).append(delivery)
        state.revision, state.units = plan.revision, {unit: each for unit, each in state.units.items() if unit in members}
        state.deliveries = {each.name: state.deliveries.get(each.name, DeliveryRecord()) for each in plan.deliveries}
        self.groups = [Group(each, state, host) for each in members.values()]
        self._group_of = {name: number for number, group in enumerate(self.groups) for name in group.files.records}
        for name, record in state.deliveries.items():
            record.problem, record.is_checked = "", False
            # With this copy, the unit can get the newest set even if no server answers.
            if record.newest and (content := host.read_content(name, record.newest.copy)) is not None:
                offer = Offer(record.newest.offer, content, record.newest.versions, record.ranks)
                self.groups[self._group_of[name]].files.offers[name] = offer
        self._timers = [(-math.inf, number) for number in range(len(self.groups))]
        self._passes: dict[int, Work[None]] = {}
        self._awaiting_save: list[tuple[int, Job]] = []
        self._awaiting_start: deque[tuple[int, Job]] = deque()
        self._started_at: dict[int, float] = {}

    def list_delivered_positions(self) -> dict[str, Position]:
        """Return the newest that a file may have had. No server may take that back, even after a restart of this service."""
        versions, ranks = dict[str, int](), dict[str, tuple[int, int]]()
        for record in self.state.deliveries.values():
            for name, version in (*record.versions.items(), *record.incoming.items()):
                versions[name] = max(version, versions.get(name, 0))
            ranks |= {name: max(rank, ranks.get(name, rank)) for name, rank in record.ranks.items()}
        return {name: Position(version, ranks.get(name)) for name, version in versions.items()}

    def handle(self, event: ServiceEvent) -> None:
        """Call `run_due_work` afterwards."""
        self._needs_save = True
        if isinstance(event, JobResult):
            del self._started_at[event.group]
            if isinstance(event.job, Prepare) and isinstance(event.result, dict):
                self._copies.update(path for each in event.result.values() for path in (each.old_copy, each.new_copy) if path)
            self._continue_pass(event.group, event.result)
        elif isinstance(event, RetryRequested):
            self.state.retries += 1
            for number, group in enumerate(self.groups):
                group.is_retry_requested = True
                heapq.heappush(self._timers, (-math.inf, number))
        elif isinstance(event, Outage):
            if not self._outages:
                self._host.log(f"no server can answer, so all files stay as they are: {event.reason}", is_problem=True)
            self._outages.add(event.application)
        elif isinstance(event, Contact):
            self.contacts[event.application] = self._host.now()
            if self._outages == {event.application}:
                self._host.log("a server answers again")
            self._outages.discard(event.application)
        else:
            self._readings |= event
            offers = self._offers.make_offers(self._readings, event.keys())
            for name, offer in offers.items():
                self.groups[self._group_of[name]].files.take_offer(name, offer)
            for number in {self._group_of[name] for name in offers}:
                heapq.heappush(self._timers, (-math.inf, number))

    def _continue_pass(self, number: int, result: object) -> None:
        self._needs_save = True
        try:
            job = self._passes[number].send(result)
        except StopIteration:
            del self._passes[number]
            heapq.heappush(self._timers, (self.groups[number].plan_next_pass(), number))
        else:
            (self._awaiting_save if isinstance(job, Replace | Restore) else self._awaiting_start).append((number, job))

    def run_due_work(self) -> float:
        """Return the seconds until there is more."""
        now = self._host.now()
        while self._timers and self._timers[0][0] <= now:
            number = heapq.heappop(self._timers)[1]
            if number not in self._passes and self.groups[number].plan_next_pass() <= now:  # Otherwise, it has a later timer.
                self._passes[number] = self.groups[number].reconcile()
                self._continue_pass(number, None)
        if self._needs_save and now >= self._find_save_time():
            self._save()
        room = MAX_JOBS - sum(now < each + SLOW_JOB_SECONDS for each in self._started_at.values())
        for _unused in range(min(room, len(self._awaiting_start))):
            number, job = self._awaiting_start.popleft()
            self._started_at[number] = now
            self._host.start_job(number, job, self.groups[number].unit.name)
        times = (self._timers[0][0] if self._timers else math.inf, self._find_save_time() if self._needs_save else math.inf)
        return max(0.0, min(min(times) - now, SLOW_JOB_SECONDS / 5 if self._awaiting_start else math.inf))

    def _find_save_time(self) -> float:
        return self.saved_at + SAVE_SECONDS_PER_DELIVERY * len(self._plan.deliveries)

    def _save(self) -> None:
        self.state.is_busy = any(each.is_busy for each in self.groups)
        self.state.can_revert = any(each.files.old_set and each.record.verdict is not Verdict.STOPPED for each in self.groups)
        encoded, self.saved_at, self._needs_save = msgspec.json.encode(self.state), self._host.now(), False
        try:
            if encoded != self._saved:
                self._host.save(encoded)
            self._saved, self._save_problem, needed = encoded, "", list_copies(self.state)
            for path in self._copies - needed:
                self._host.remove_copy(path)
            self._copies = needed
        except OSError as error:
            if (problem := f"{self._plan.state_file} cannot be written: {error.strerror}") != self._save_problem:
                self._host.log(problem, is_problem=True)
            self._saved, self._save_problem = b"", problem
        waiting, self._awaiting_save = self._awaiting_save, []
        for number, job in waiting:
            if self._save_problem and isinstance(job, Replace):  # A revert must go on, even on a full disk.
                self._continue_pass(number, Written({}, dict.fromkeys(job.offers, self._save_problem)))
            else:
                self._awaiting_start.append((number, job))
