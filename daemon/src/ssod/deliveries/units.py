"""Judges the condition of a unit from what systemd shows of it."""

import math
import signal
from collections.abc import Container, Iterable, Mapping
from types import MappingProxyType
from typing import Literal, NamedTuple, Protocol

# `restarting`: it has crashed, and systemd will start it again. `ended`: it has ended by itself, without an error.
# `stopped`: a person has stopped it, or it runs only on demand.
Condition = Literal["running", "starting", "stopping", "restarting", "failed", "ended", "stopped", "unknown"]

PROPERTIES = (
    *("ActiveState", "SubState", "Result", "Type", "RemainAfterExit", "TriggeredBy", "Job", "RuntimeMaxUSec"),
    *("NRestarts", "ExecMainCode", "ExecMainStatus", "InactiveExitTimestampMonotonic"),
    *("ActiveEnterTimestampMonotonic", "ActiveExitTimestampMonotonic", "ExecMainExitTimestampMonotonic"),
)
# After repeated crashes, a unit must run this long before it counts as working (seconds).
STABLE_SECONDS = 15.0
# ExecMainCode and ExecMainStatus after a SIGTERM. Java and shells end with 128 plus the signal.
_TERMINATED = {("1", str(128 + signal.SIGTERM)), ("2", str(int(signal.SIGTERM)))}
_WORST_FIRST: tuple[Condition, ...] = ("failed", "restarting", "ended", "starting")


class UnitView(NamedTuple):
    """`restarts` counts those by systemd. With `recycles`, the last one was planned. `started_at` is by the monotonic clock.
    `problem` says why the condition is unknown.
    `quit_at` is the start of the last run, if a service with a socket has ended it early.
    `is_job`: each start does some work, and ends. `has_no_process`: a forking service is active, but its daemon is not there.
    `binding_changed_at`: the last change of the units in `BindsTo=` of a stopped unit. It is infinite while one of them starts.

    `parts` are restarted or reloaded with the unit, such as the services of a target. `dependents` stop if the unit fails.
    """

    condition: Condition = "unknown"
    restarts: int = 0
    started_at: float = 0.0
    problem: str = ""
    recycles: bool = False
    quit_at: float = 0.0
    is_job: bool = False
    has_no_process: bool = False
    binding_changed_at: float = -math.inf
    parts: Mapping[str, "UnitView"] = MappingProxyType({})
    dependents: Mapping[str, "UnitView"] = MappingProxyType({})

    @property
    def is_down(self) -> bool:
        return self.condition in ("restarting", "failed")

    @property
    def is_up(self) -> bool:
        return self.condition in ("running", "starting")

    def is_crashing(self, now: float) -> bool:
        """Between two crashes, a unit can look healthy."""
        is_young = self.is_up and self.restarts > 1 and now < self.started_at + STABLE_SECONDS
        return not self.recycles and (self.is_down or is_young)

    def may_return(self, now: float) -> bool:
        """It may have stopped with a unit that it is bound to. That unit's revert then starts it again."""
        return now < self.binding_changed_at + STABLE_SECONDS

    def bound_to(self, parts: Iterable["UnitView"]) -> "UnitView":
        """If one of these parts fails, systemd stops the unit. A person's stop would have stopped the part too."""
        has_failed = any(each.is_down or each.condition == "ended" or (each.is_up and each.restarts) for each in parts)
        return self._replace(condition="failed") if has_failed and self.condition == "stopped" else self

    def with_parts(self, names: Container[str]) -> "UnitView":
        """The unit and these parts as one unit, which is as bad as the worst of them."""
        if not (parts := [each for name, each in self.parts.items() if name in names and each.condition != "stopped"]):
            return self
        conditions = {"starting" if each.condition == "stopping" else each.condition for each in parts if self.is_up}
        return self._replace(
            condition=next((each for each in _WORST_FIRST if each in conditions), self.condition),
            restarts=sum(each.restarts for each in (self, *parts)),
            started_at=max(each.started_at for each in (self, *parts)),
            quit_at=max(each.quit_at for each in (self, *parts)),
            recycles=all(each.recycles for each in (self, *parts) if each.restarts or not each.is_up),
        )


class Run(NamedTuple):
    """`result` is that of systemd, such as `success` or `timeout`. `started_at` is by the monotonic clock."""

    seconds: float = 0.0
    result: str = ""
    started_at: float = 0.0

    @property
    def has_quit_early(self) -> bool:
        return self.result == "success" and self.seconds < STABLE_SECONDS


class Journal(Protocol):
    def read_last_job(self) -> str:
        """Its type, or an empty text."""

    def read_last_run(self) -> Run:
        """The last one that has ended. It is empty if a stop or a restart has ended it."""


def judge_unit(properties: Mapping[str, str], journal: Journal) -> UnitView:
    restarts, started_at = (int(properties.get(name) or 0) for name in ("NRestarts", "InactiveExitTimestampMonotonic"))
    condition = _judge_condition(properties, journal)
    is_restarted = properties.get("SubState", "").startswith("auto-restart") or (restarts and condition in ("running", "starting"))
    run = journal.read_last_run() if is_restarted else Run()
    is_planned = run.result == "success" or (run.result == "timeout" and properties.get("RuntimeMaxUSec") != "infinity")
    view = UnitView(condition, restarts, started_at / 1e6, recycles=is_planned and run.seconds >= STABLE_SECONDS)
    has_no_process = (properties.get("Type"), properties.get("SubState")) == ("forking", "exited")
    view = view._replace(is_job=_is_job(properties), has_no_process=has_no_process)
    # A service with a socket may end when it is idle. A waiting client starts it again at once, and systemd does not count that.
    if list_sockets(properties) and properties.get("Type") != "oneshot" and (run := journal.read_last_run()).has_quit_early:
        has_ended = properties.get("ActiveState") == "inactive" and condition == "stopped"
        return view._replace(condition="ended" if has_ended else condition, quit_at=run.started_at)
    return view


def find_last_change(units: Iterable[Mapping[str, str]]) -> float:
    """By the monotonic clock. It is infinite while one of the units starts."""
    times = (
        math.inf if each.get("ActiveState") == "activating" else int(each.get("StateChangeTimestampMonotonic") or 0) / 1e6
        for each in units
    )
    return max(times, default=-math.inf)


def list_sockets(properties: Mapping[str, str]) -> list[str]:
    return [name for name in properties.get("TriggeredBy", "").split() if name.endswith(".socket")]


def _is_job(properties: Mapping[str, str]) -> bool:
    return properties.get("Type") == "oneshot" and properties.get("RemainAfterExit") != "yes"


def _find_last_job(properties: Mapping[str, str], journal: Journal) -> str:
    """LogLevelMax= hides the jobs from the journal. But at a stop, a unit ceases to be active before its process ends."""
    events = ("InactiveExit", "ActiveEnter", "ActiveExit", "ExecMainExit")
    started, entered, left, exited = (int(properties.get(f"{each}TimestampMonotonic") or 0) for each in events)
    if (job := journal.read_last_job()) or not 0 < started <= min(entered, exited):
        return job
    return "stop" if left < exited and properties.get("Result") in ("success", "exit-code", "signal") else "start"


def _judge_condition(properties: Mapping[str, str], journal: Journal) -> Condition:
    state, is_oneshot = properties.get("ActiveState"), properties.get("Type") == "oneshot"
    if properties.get("SubState", "").startswith("auto-restart"):
        return "ended" if properties.get("Result") == "success" else "restarting"
    if state == "deactivating":
        return "stopping"
    if state == "activating" or properties.get("Job"):
        # A restart would kill a job halfway.
        return "stopped" if _is_job(properties) else "starting"
    if state == "failed":
        # systemd also sends SIGTERM, after a timeout. Then the result differs.
        is_terminated = (properties.get("ExecMainCode"), properties.get("ExecMainStatus")) in _TERMINATED
        is_terminated &= properties.get("Result") in ("exit-code", "signal")
        last_job = _find_last_job(properties, journal)
        return "stopped" if last_job == "stop" or (is_terminated and not last_job) else "failed"
    if state == "inactive":
        runs_on_demand = is_oneshot or properties.get("TriggeredBy")
        return (
            "ended" if not runs_on_demand and _find_last_job(properties, journal) in ("start", "restart", "reload") else "stopped"
        )
    return "running"
