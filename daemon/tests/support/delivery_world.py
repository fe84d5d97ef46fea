"""A simulated host for the delivery service: its files, its clock, one unit, and the target at which that unit logs in.

It shares no logic with the service. The unit works if its certificate fits its key, and if the target knows its password. Another
unit is bound to it, and stops when it fails.
"""

from __future__ import annotations

import heapq
import itertools
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import msgspec

from ssod.client import Config
from ssod.deliveries import group as g
from ssod.deliveries.plan import Delivery, Plan, UnitAction, Verb
from ssod.deliveries.service import DeliveryService, JobResult, ServiceEvent, list_copies
from ssod.deliveries.state import State
from ssod.deliveries.status import HostView, judge_delivery
from ssod.deliveries.template import ConfigName
from ssod.deliveries.units import Condition, UnitView

UNIT = "app.service"
# Each file, and its configuration. `user` and `password` must change together.
FILES = {"user": "db", "password": "db", "certificate": "certificate", "key": "key", "colour": "colour"}
Files = dict[str, str]


@dataclass(frozen=True)
class Settings:
    """`restart_seconds` is None if systemd does not restart the unit. A bad unit crashes after `crash_seconds`. With `is_part`, the
    deliveries name a target, and the unit is one of its parts. With `remains_active`, systemd does not notice a crash.
    """

    verb: Verb = "restart"
    spread: float = 0.0
    has_check: bool = False
    revert: bool = True
    restart_seconds: float | None = 5.0
    crash_seconds: float = 0.1
    start_seconds: float = 0.0
    is_part: bool = False
    is_job: bool = False
    remains_active: bool = False


def has_pair(files: Files) -> bool:
    return files.get("certificate") == files.get("key") is not None


class World:
    def __init__(self, settings: Settings, seed: int = 0) -> None:
        self.settings, self.random = settings, random.Random(seed)  # noqa: S311  a run that can be repeated
        action = UnitAction(settings.verb, UNIT, settings.spread, revert=settings.revert)
        check = ("pair",) if settings.has_check else ()
        deliveries = (
            Delivery(name, (f"@sso(app/{FILES[name]}/{name})",), f"/{name}", action=action, check=check) for name in FILES
        )
        self.plan = Plan("revision", "/state", "/run", tuple(deliveries))
        self.time, self.boot, self._order = 1000.0, 0, itertools.count(1)
        self._timers: list[tuple[float, int, Callable[[], None]]] = []
        self.stored, self.versions = dict.fromkeys(FILES, "first"), dict.fromkeys(FILES.values(), 1)
        self.files, self.stamps, self.copies = dict(self.stored), dict.fromkeys(FILES, "0"), dict[str, str]()
        self.accepted, self.has_server, self.is_disk_full, self.is_broken = {"first"}, True, False, False
        self.saved, self.lines = msgspec.json.encode(State()), list[str]()
        self.condition: Condition = "stopped"
        self.loaded, self.restarts, self.started_at, self.edits_its_file = dict[str, str](), 0, 0.0, False
        self.actions: list[tuple[float, Verb, bool]] = []  # with whether the unit was working
        self.validations, self.target_started_at, self.has_dependent = 0, 0.0, True
        self.binding_changed_at = float("-inf")
        self.service: DeliveryService | None = None
        self._due = 0.0
        self.start_unit()
        self.start_service()
        self.advance(1)

    def later(self, seconds: float, work: Callable[[], None]) -> None:
        heapq.heappush(self._timers, (self.time + seconds, next(self._order), work))

    def advance(self, seconds: float) -> None:
        end = self.time + seconds
        for _ in range(200_000):
            due = self._due if self.service is not None else float("inf")
            if self._timers and self._timers[0][0] <= min(due, end):
                self.time, _, work = heapq.heappop(self._timers)
                work()
            elif due <= end and self.service is not None:
                self.time = max(self.time, due)
                self._due = self.time + self.service.run_due_work() + 1e-6
            else:
                self.time = end
                return
        raise AssertionError("the service is in a busy loop")

    # The unit.

    def accepts(self, files: Files) -> bool:
        return has_pair(files) and files.get("password") in self.accepted and not self.is_broken

    @property
    def works(self) -> bool:
        return self.condition == "running" and self.accepts(self.loaded)

    def start_unit(self, restarts: int = 0) -> None:
        self.condition, self.loaded, self.restarts, self.started_at = "running", dict(self.files), restarts, self.time
        if self.edits_its_file:
            self.write("colour", "edited")
        self.end_sessions()

    @property
    def is_starting(self) -> bool:
        return self.condition == "running" and self.time < self.started_at + self.settings.start_seconds

    def end_sessions(self) -> None:
        def crash_if_bad(started_at: float = self.started_at) -> None:
            if self.started_at == started_at and not self.works:
                self.crash()

        self.later(self.settings.crash_seconds, crash_if_bad)

    def crash(self) -> None:
        def restart(started_at: float = self.started_at) -> None:
            if (self.condition, self.started_at) == ("restarting", started_at):
                self.start_unit(self.restarts + 1)

        if self.condition == "running":
            self.condition = "failed" if self.settings.restart_seconds is None else "restarting"
            self.has_dependent = False
            self.later(self.settings.restart_seconds or 0, restart)

    def _view(self) -> UnitView:
        unit = UnitView("starting" if self.is_starting else self.condition, self.restarts, self.started_at)
        unit = unit._replace(is_job=self.settings.is_job, binding_changed_at=self.binding_changed_at)
        if self.settings.remains_active and self.condition == "failed":
            unit = unit._replace(condition="running", has_no_process=True)
        dependents = {"bound": UnitView("running")} if self.has_dependent else {}
        if not self.settings.is_part:
            return unit._replace(dependents=dependents)
        target: Condition = "stopped" if self.condition == "stopped" else "running"
        return UnitView(target, 0, self.target_started_at, parts={"part": unit}, dependents=dependents)

    def _act(self, job: g.Act) -> str:
        assert self.condition != "stopped", "the service has started a unit that a person has stopped"
        if "bound" in job.starts:
            self.has_dependent = True
            return ""
        assert self.files["user"] == self.files["password"], "the unit gets half of a change"
        self.actions.append((self.time, job.verb or "restart", self.works))
        self.target_started_at = self.time if job.verb == "restart" else self.target_started_at
        if self.settings.is_part and self.condition != "running" and not job.starts:
            return ""  # systemd passes an action on only to the parts that run
        if job.verb == "restart" or job.starts:
            self.start_unit()
        elif self.is_starting:
            return ""  # systemd drops the reload
        elif self.condition != "running" or not has_pair(self.files):
            return "the reload has failed"
        else:
            self.loaded = dict(self.files)
            self.end_sessions()
        return ""

    # The servers, the people and the faults.

    def store(self, **values: str) -> None:
        self.stored |= values
        for config in (changed := {FILES[name] for name in values}):
            self.versions[config] += 1
        self.publish(*changed)

    def publish(self, *configs: str) -> None:
        if self.has_server:
            version = self.versions.__getitem__
            self.send(
                {
                    ConfigName("app", each): Config("app", each, version(each), dict(self.stored), (), "", "", None)
                    for each in configs
                }
            )

    def send(self, event: ServiceEvent) -> None:
        if self.service is not None:
            self.service.handle(event)
            self._due = self.time

    def write(self, name: str, content: str | None) -> None:
        self.files.pop(name, None)
        self.files |= {} if content is None else {name: content}
        self.stamps[name] = "" if content is None else str(next(self._order))

    def start_service(self) -> None:
        state = msgspec.json.decode(self.saved, type=State).in_boot(str(self.boot))
        self.copies = {path: each for path, each in self.copies.items() if path in list_copies(state)}
        self.service, self._due = DeliveryService(self.plan, state, self), self.time
        self.later(0.05, lambda: self.publish(*self.versions))

    def kill(self, *, is_power_cut: bool = False) -> None:
        if self.service is None:
            return
        self.service = None
        if is_power_cut:
            self.boot += 1
            if self.condition != "stopped":
                self.target_started_at, self.has_dependent = self.time, True
                self.start_unit()
        self.later(2, self.start_service)

    def status(self) -> dict[str, str]:
        view = HostView(msgspec.json.decode(self.saved, type=State), True, self.stamps, {UNIT: self._view()}, self.time, self.time)
        return {each.name: judge_delivery(each, view)[0] for each in self.plan.deliveries}

    # What the service sees of its host.

    def now(self) -> g.Now:
        return g.Now(self.time, self.time, self.random.random())

    def log(self, message: str, *, is_problem: bool = False) -> None:
        self.lines.append(f"{self.time:.2f} {message}")

    def save(self, state: State) -> None:
        if self.is_disk_full:
            raise OSError(28, "No space left on device")
        self.saved = msgspec.json.encode(state)

    def remove_copy(self, path: str) -> None:
        self.copies.pop(path, None)

    def start_job(self, group: str, job: g.Job, unit: str) -> None:
        """Time passes at each `yield` of the job, and a kill ends it there."""
        service, steps = self.service, self._run(job)

        def go_on() -> None:
            if self.service is service:
                step = next(steps)
                self.later(step, go_on) if isinstance(step, float) else self.send(JobResult(group, step))

        self.later(0.001, go_on) if not isinstance(job, g.Act) else go_on()

    def _run(self, job: g.Job) -> Iterator[float | g.Result]:
        if isinstance(job, g.Prepare):
            files = {name: self._compare(name, offer) for name, offer in job.offers.items()}
            yield 30.0 if any(each.problem == "hangs" for each in files.values()) else 0.02
            yield g.Prepared(files, self._view())
        elif isinstance(job, g.Check):
            yield 0.05
            yield g.Checked({} if has_pair(self.files) else {job.commands[0]: "the check fails"})
        elif isinstance(job, g.Replace):
            for name, offer in job.offers.items():
                self.write(name, offer.content.decode())
                yield 0.02
            yield g.Replaced(dict(self.stamps), {})
        elif isinstance(job, g.Restore):
            for name, old in job.files.items():
                self.write(name, self.copies[old.copy] if old.copy else None)
                yield 0.02
            yield g.Restored(dict(self.stamps), "", self._view())
        elif isinstance(job, g.Observe):
            yield g.Observed(dict(self.stamps), self._view())
        else:
            problem = self._act(job)
            yield 0.05
            yield g.Acted(problem, self._view())

    def _compare(self, name: str, offer: g.Offer | str) -> g.Comparison:
        stamp = self.stamps[name]
        if isinstance(offer, str) or self.files.get(name) == offer.content.decode():
            return g.Comparison(stamp)
        self.validations += 1
        if name != "user" and offer.content.startswith((b"invalid", b"hangs")):
            return g.Comparison(stamp, problem=offer.content[:7].decode().rstrip("0123456789"))
        if name not in self.files:
            return g.Comparison(stamp, "missing")
        self.copies[path := f"copy {next(self._order)}"] = self.files[name]
        return g.Comparison(stamp, "content", copy=path)
