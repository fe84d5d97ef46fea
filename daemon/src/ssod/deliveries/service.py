"""Decides when a file is written, and when its unit is reloaded or restarted. Only one thread calls it.

It records a pending action before it replaces the file. So the action also happens if the service is killed between the two.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import NamedTuple, Protocol

from msgspec.structs import replace

from ssod.client import Config
from ssod.client.rank import Position
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.files import read_stamp
from ssod.deliveries.follower import Outage, Readings
from ssod.deliveries.plan import Delivery, Plan, Verb
from ssod.deliveries.state import DeliveryRecord, PendingAction, State, read_state, write_state
from ssod.deliveries.template import ConfigName
from ssod.deliveries.writer import FileWriter

# How often the service repeats what has failed on this host, and looks for files that somebody else has changed (seconds).
RETRY_SECONDS = 30.0


class ActionResult(NamedTuple):
    """`problem` is empty if the action has worked."""

    unit: str
    problem: str


Event = Readings | Outage | ActionResult


class Host(Protocol):
    """Time, chance, the log and the units."""

    def monotonic(self) -> float: ...

    def time(self) -> float: ...

    def random(self) -> float: ...

    def log(self, message: str, *, is_problem: bool = False) -> None: ...

    def read_unit_state(self, unit: str) -> str: ...

    def start_action(self, verb: Verb, unit: str) -> None:
        """Returns at once. An ActionResult follows."""


class DeliveryService:
    def __init__(self, plan: Plan, host: Host) -> None:
        """Raises DeliveryError, OSError."""
        self._plan = plan
        self._host = host
        self._templates = {each.name: each.parse_template() for each in plan.deliveries}
        self._writers = {each.name: FileWriter(each, plan.runtime_directory) for each in plan.deliveries}
        self._readings: Readings = {}
        self._outage = ""
        self._next_retry = host.monotonic() + RETRY_SECONDS
        # When each pending action begins. A unit whose action runs is in here only if it needs another one.
        self._due: dict[str, float] = {}
        self._running: set[str] = set()
        before = read_state(plan.state_file)
        records = {name: before.deliveries.get(name, DeliveryRecord()) for name in self._templates}
        self._records = {name: replace(each, problem="", is_checked=False) for name, each in records.items()}
        self._pending: dict[str, PendingAction] = {}
        for unit in before.pending.keys() & {each.action.unit for each in plan.deliveries if each.action}:
            self._pending[unit] = before.pending[unit]
            self._schedule(unit, before.pending[unit].spread * host.random())
        self._save()

    @property
    def configs(self) -> set[ConfigName]:
        return {config for template in self._templates.values() for config in template.configs}

    def delivered_position(self, config: ConfigName) -> Position | None:
        """The newest that a file may have. No server may take it back, even after a restart of this service."""
        name, records = str(config), self._records.values()
        version = max((each.get(name, 0) for record in records for each in (record.versions, record.incoming)), default=0)
        return (
            Position(version, max((each.ranks[name] for each in records if name in each.ranks), default=None)) if version else None
        )

    def seconds_until_due(self) -> float:
        times = (due for unit, due in self._due.items() if unit not in self._running)
        return max(0.0, min([self._next_retry, *times]) - self._host.monotonic())

    def handle(self, event: Event) -> None:
        """Raises SandboxOutdated."""
        if isinstance(event, ActionResult):
            self._finish_action(event)
        elif isinstance(event, Outage):
            if not self._outage:
                self._host.log(f"no server can answer, so all files stay as they are: {event.reason}", is_problem=True)
            self._outage = event.reason
        else:
            if self._outage:
                self._host.log("a server answers again")
            self._outage = ""
            self._readings |= event
            self._deliver_all(lambda delivery: not event.keys().isdisjoint(self._templates[delivery.name].configs))

    def run_due_work(self) -> None:
        """Raises SandboxOutdated."""
        if self._host.monotonic() >= self._next_retry:
            self._next_retry = self._host.monotonic() + RETRY_SECONDS
            self._deliver_all(self._needs_repair)
        for unit in [unit for unit, due in self._due.items() if due <= self._host.monotonic() and unit not in self._running]:
            del self._due[unit]
            pending = self._pending[unit]
            if pending.problem and pending.verb == "restart" and self._read_unit_state(unit) == "active":
                self._finish_action(ActionResult(unit, ""))  # somebody else has started it since the failed attempt
            else:
                self._running.add(unit)
                self._host.start_action(pending.verb, unit)

    def _needs_repair(self, delivery: Delivery) -> bool:
        record = self._records[delivery.name]
        return bool(record.problem) or record.stamp != read_stamp(delivery.dest)

    def _deliver_all(self, is_wanted: Callable[[Delivery], bool]) -> None:
        deliveries = [each for each in self._plan.deliveries if is_wanted(each)]
        for delivery in deliveries:
            record = self._records[delivery.name]
            try:
                self._deliver(delivery, record)
            except DeliveryError as error:
                if str(error) != record.problem:
                    self._host.log(f"{delivery.name} stays as it is: {error}", is_problem=True)
                record.problem, record.is_checked = str(error), True
        if deliveries:
            self._save()

    def _deliver(self, delivery: Delivery, record: DeliveryRecord) -> None:
        template = self._templates[delivery.name]
        readings = {name: self._readings.get(name) for name in template.configs}
        if refusal := next((each for each in readings.values() if isinstance(each, str)), None):
            raise DeliveryError(refusal)
        configs = {name: each for name, each in readings.items() if isinstance(each, Config)}
        if len(configs) < len(readings):
            record.problem, record.is_checked = "", False
            return
        content = template.render({name: config.properties for name, config in configs.items()})
        versions = {str(name): config.version for name, config in configs.items()}
        ranks = {str(name): config.rank for name, config in configs.items() if config.rank is not None}
        is_changed = self._writers[delivery.name].write(content, partial(self._record_replacement, delivery, versions, ranks))
        record.versions, record.incoming, record.ranks = versions, {}, ranks
        record.stamp, record.problem, record.is_checked = read_stamp(delivery.dest), "", True
        if is_changed:
            self._host.log(f"{delivery.name} has " + ", ".join(f"{name} version {each}" for name, each in record.versions.items()))

    def _record_replacement(self, delivery: Delivery, versions: dict[str, int], ranks: dict[str, tuple[int, int]]) -> None:
        """Record the versions and the pending action. Raises OSError. Then the file is not replaced."""
        action, record = delivery.action, self._records[delivery.name]
        record.incoming, record.ranks = versions, ranks
        if action is None:
            self._save()
            return
        unit, pending = action.unit, PendingAction(action.verb, action.spread)
        waiting = self._pending.get(unit) if unit in self._due else None
        if waiting is not None and (waiting.verb == "restart" or action.verb == "reload"):
            pending = waiting  # it also loads this change
        write_state(self._plan.state_file, State(self._plan.revision, self._records, self._pending | {unit: pending}))
        self._pending[unit] = pending
        # A unit that does not run loses nothing by its restart.
        if not pending.spread or self._read_unit_state(unit) in ("failed", "inactive"):
            self._schedule(unit, 0.0)
        elif pending is not waiting or pending.problem:
            self._schedule(unit, pending.spread * self._host.random())
        pending.problem = ""

    def _read_unit_state(self, unit: str) -> str:
        with suppress(DeliveryError):  # the action will report it
            return self._host.read_unit_state(unit)
        return ""

    def _schedule(self, unit: str, delay: float) -> None:
        pending = self._pending[unit]
        self._due[unit], pending.due_at = self._host.monotonic() + delay, self._host.time() + delay

    def _finish_action(self, result: ActionResult) -> None:
        self._running.discard(result.unit)
        pending = self._pending[result.unit]
        if result.unit in self._due:
            return  # a file has changed again since the action began
        if result.problem:
            if result.problem != pending.problem:
                self._host.log(f"the {pending.verb} of {result.unit} has failed: {result.problem}", is_problem=True)
            pending.problem = result.problem
            self._schedule(result.unit, RETRY_SECONDS)
        else:
            self._host.log(f"the {pending.verb} of {result.unit} is done")
            del self._pending[result.unit]
        self._save()

    def _save(self) -> None:
        try:
            write_state(self._plan.state_file, State(self._plan.revision, self._records, self._pending))
        except OSError as error:
            self._host.log(f"{self._plan.state_file} cannot be written: {error.strerror}", is_problem=True)
