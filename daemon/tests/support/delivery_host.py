"""Runs the delivery service on a simulated machine, with its servers, its state file, and kills."""

from __future__ import annotations

import math
import random
from collections.abc import Generator

import msgspec
from delivery_world import FILES, Machine, Settings, has_pair

from ssod.client import Config
from ssod.deliveries import jobs
from ssod.deliveries.offers import Offer
from ssod.deliveries.plan import Delivery, Plan, UnitAction
from ssod.deliveries.service import DeliveryService, JobResult, ServiceEvent, list_copies
from ssod.deliveries.state import State
from ssod.deliveries.status import DeliveryStatus, HostView, ServerView, build_status
from ssod.deliveries.template import ConfigName
from ssod.deliveries.units import Condition, Run, UnitView

UNIT = "app.service"


class World(Machine):
    def __init__(self, settings: Settings, seed: int = 0) -> None:
        super().__init__(settings)
        self.chance = random.Random(seed).random  # noqa: S311  a run that can be repeated
        action = UnitAction(settings.verb, UNIT, settings.spread, revert=settings.revert)
        check = (settings.check,) if settings.check else ()
        deliveries = (
            Delivery(name, (f"@sso(app/{FILES[name]}/{name})",), f"/{name}", action=action, check=check) for name in FILES
        )
        self.plan = Plan("revision", "/state", "/run", tuple(deliveries))
        self.stored, self.versions = dict(self.files), dict.fromkeys(FILES.values(), 1)
        self.boot, self.has_server, self.is_disk_full = 0, True, False
        self.saved, self.lines, self.copies = msgspec.json.encode(State()), list[str](), dict[str, str]()
        self.actions: list[tuple[float, str]] = []  # The time of each reload or restart, and the password that the unit got.
        self.validations, self._due = 0, 0.0
        self._dependent_end: Condition = "stopped"
        self.service: DeliveryService | None = None
        self.start_service()
        self.advance(1)

    def advance(self, seconds: float) -> None:
        end = self.time + seconds
        for _ in range(200_000):
            due = self._due if self.service is not None else math.inf
            if self.run_next_timer(min(due, end)):
                continue
            if due > end or self.service is None:
                self.time = end
                return
            self.time = max(self.time, due)
            self._due = self.time + self.service.run_due_work() + 1e-6
        raise AssertionError("the service is in a busy loop")

    # The servers, the people and the faults.

    def store(self, **values: str) -> None:
        self.stored |= values
        for config in (changed := {FILES[name] for name in values}):
            self.versions[config] += 1
        self.publish(*changed)

    def publish(self, *configs: str) -> None:
        if self.has_server:
            found = (Config("app", each, self.versions[each], dict(self.stored), (), "", "", None) for each in configs)
            self.send({ConfigName("app", each.name): each for each in found})

    def send(self, event: ServiceEvent) -> None:
        if self.service is not None:
            self.service.handle(event)
            self._due = self.time

    def start_service(self) -> None:
        state = msgspec.json.decode(self.saved, type=State)
        state.enter_boot(str(self.boot))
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

    def read_status(self) -> list[DeliveryStatus]:
        view = HostView(msgspec.json.decode(self.saved, type=State), True, self.stamps, {UNIT: self._view()}, self.time, self.time)
        return build_status(self.plan, view, ServerView({}, {}, ""), None).deliveries

    def status(self) -> dict[str, str]:
        return {each.name: each.state for each in self.read_status()}

    # What the service sees of its host.

    def now(self) -> float:
        return self.time

    def log(self, message: str, *, is_problem: bool = False) -> None:
        self.lines.append(f"{self.time:.2f} {message}")

    def save(self, encoded: bytes) -> None:
        if self.is_disk_full:
            raise OSError(28, "No space left on device")
        self.saved = encoded

    def read_content(self, name: str, copy: str) -> bytes | None:
        return self.copies[copy].encode() if copy else None

    def remove_copy(self, path: str) -> None:
        self.copies.pop(path, None)

    def start_job(self, group: int, job: jobs.Job, unit: str) -> None:
        """Time passes at each `yield` of the job, and a kill ends it there."""
        service, steps = self.service, self._run(job)

        def go_on() -> None:
            if self.service is service:
                try:
                    self.later(next(steps), go_on)
                except StopIteration as end:
                    self.send(JobResult(group, job, end.value))

        self.later(0.001, go_on) if not isinstance(job, jobs.Act) else go_on()

    def _run(self, job: jobs.Job) -> Generator[float, None, object]:
        match job:
            case jobs.Prepare():
                files = {name: self._compare(name, offer) for name, offer in job.offers.items()}
                yield 30.0 if any(each.problem == "hangs" for each in files.values()) else 0.02
                return files
            case jobs.Check():
                yield 0.05
                return {} if self.passes_check() else {job.commands[0]: "the check fails"}
            case jobs.Replace():
                for name, offer in job.offers.items():
                    self.write(name, offer.content.decode())
                    yield 0.02
                return jobs.Written(dict(self.stamps), {})
            case jobs.Restore():
                for name, copy in job.copies.items():
                    self.write(name, self.copies[copy] if copy else None)
                    yield 0.02
                return jobs.Written(dict(self.stamps), {})
            case jobs.Observe():
                return jobs.Observed(dict(self.stamps), self._view())
            case jobs.Act():
                problem = self._act(job)
                yield 0.05
                return problem

    def _compare(self, name: str, offer: Offer) -> jobs.Comparison:
        stamp, content = self.stamps[name], offer.content.decode()
        if self.files.get(name) == content:
            return jobs.Comparison(stamp)
        self.validations += 1
        if name != "user" and content.startswith(("invalid", "hangs")):
            return jobs.Comparison(stamp, problem=content[:7].rstrip("0123456789"))
        self.copies[new := f"new {next(self._order)}"] = content
        if name not in self.files:
            return jobs.Comparison(stamp, "missing", new_copy=new)
        self.copies[old := f"old {next(self._order)}"] = self.files[name]
        return jobs.Comparison(stamp, "content", old_copy=old, new_copy=new)

    def _view(self) -> UnitView:
        settings, has_own_end = self.settings, self.restarts or self.condition in ("restarting", "ended")
        unit = UnitView(
            UNIT, self.condition, self.restarts, self.started_at, self.started_at + settings.start_seconds, self.changed_at
        )
        unit = unit._replace(last_run=Run(*self.last_run) if has_own_end else Run(), is_disabled=self.is_disabled)
        if self.is_starting:
            unit = unit._replace(condition="starting", ready_at=0.0)
        if settings.is_job and self.condition == "running":
            unit = unit._replace(condition="idle")
        if settings.remains_active and self.condition == "failed":
            unit = unit._replace(condition="running", has_no_process=True)
        dependents = (UnitView("bound", "running" if self.has_dependent else self._dependent_end),)
        if not settings.is_part:
            return unit._replace(dependents=dependents)
        target = UnitView(UNIT, "stopped" if self.condition == "stopped" else "running", 0, self.target_started_at)
        return target._replace(parts=(unit._replace(name="part"),), dependents=dependents)

    def _start_dependent(self) -> None:
        self.has_dependent, self._dependent_end = not self.dependent_failures, "failed" if self.dependent_failures else "stopped"
        self.dependent_failures = max(0, self.dependent_failures - 1)

    def _act(self, job: jobs.Act) -> str:
        if "bound" in job.starts:
            self._start_dependent()
            return ""
        assert self.condition != "stopped", "the service has started a unit that a person has stopped"
        assert self.files["user"] == self.files["password"], "the unit gets half of a change"
        self.target_started_at = self.time if job.verb == "restart" else self.target_started_at
        if self.settings.is_part and self.condition != "running" and not job.starts:
            return ""  # systemd passes an action on only to the parts that run
        self.actions.append((self.time, self.files["password"]))
        if job.verb == "restart" or job.starts:
            self.start_unit()
            if self.has_dependent:
                self._start_dependent()
        elif self.is_starting:
            return ""  # systemd drops the reload
        elif self.condition != "running" or not has_pair(self.files):
            return "the reload has failed"
        else:
            self.load_files()
        return ""
