"""Judges the condition of a unit from what systemd shows of it."""

import signal
from collections.abc import Mapping
from typing import Literal, NamedTuple, Protocol

# `restarting`: it has crashed, and systemd will start it again. `ended`: it has ended by itself, without an error.
# `stopped`: a person has stopped it. `idle`: a socket, a timer or a planned restart will start it, or it is a job.
Condition = Literal["running", "starting", "stopping", "restarting", "failed", "ended", "stopped", "idle", "unknown"]

PROPERTIES = (
    *("ActiveState", "SubState", "Result", "Type", "RemainAfterExit", "TriggeredBy", "Job", "RuntimeMaxUSec", "UnitFileState"),
    *("NRestarts", "ExecMainCode", "ExecMainStatus", "InactiveExitTimestampMonotonic", "StateChangeTimestampMonotonic"),
    *("ActiveEnterTimestampMonotonic", "ActiveExitTimestampMonotonic", "ExecMainExitTimestampMonotonic"),
    *("RestartMode", "UpheldBy", "CollectMode"),
)
# After repeated crashes, a unit must run this long before it counts as working. Crashes that are further apart than the second
# time are no loop (seconds).
STABLE_SECONDS, MAX_CRASH_INTERVAL = 15.0, 300.0
# ExecMainCode and ExecMainStatus after a SIGTERM. Java and shells end with 128 plus the signal.
_TERMINATED = {("1", str(128 + signal.SIGTERM)), ("2", str(int(signal.SIGTERM)))}


class Run(NamedTuple):
    """One run of a program. `result` is that of systemd, such as `success` or `timeout`."""

    seconds: float = 0.0
    result: str = ""
    started_at: float = 0.0


class UnitView(NamedTuple):
    """The state of one systemd unit. Times are by the monotonic clock."""

    name: str = ""
    condition: Condition = "unknown"
    restarts: int = 0  # By systemd, after a crash.
    started_at: float = 0.0
    ready_at: float = 0.0
    changed_at: float = 0.0
    last_run: Run = Run()  # Only if the program has ended by itself, and that was not its normal course.
    crashed_at: tuple[float, ...] = ()  # Only if a socket or Upholds= starts it again, because `restarts` lacks those starts.
    is_disabled: bool = False  # Or masked.
    has_no_process: bool = False  # It is active only because of RemainAfterExit=, or its forked daemon is not there.
    problem: str = ""  # Why the condition is unknown.
    parts: tuple["UnitView", ...] = ()  # They are restarted or reloaded with the unit, such as the services of a target.
    dependents: tuple["UnitView", ...] = ()  # They stop if the unit fails.

    @property
    def is_down(self) -> bool:
        return self.condition in ("restarting", "failed")

    @property
    def is_up(self) -> bool:
        return self.condition in ("running", "starting")

    @property
    def run_started_at(self) -> float:
        """When its present run began. After a crash, `started_at` is earlier: with RestartMode=direct, it does not even move."""
        if not self.restarts:
            return self.started_at
        return max(self.started_at, self.ready_at if self.condition == "running" else self.changed_at)

    def with_tied_units(self) -> tuple["UnitView", ...]:
        return (self, *self.parts, *self.dependents)

    def is_crashing(self, now: float, settle: float) -> bool:
        """Whether it has crashed twice. Between two crashes, it can look healthy, so it must run longer than it did before."""
        if self.last_run.seconds > max(MAX_CRASH_INTERVAL, settle):
            return False
        if self.condition == "restarting":
            return self.restarts > 0
        return self.is_up and self.restarts > 1 and now < self.run_started_at + max(STABLE_SECONDS, 1.5 * self.last_run.seconds)


class Journal(Protocol):
    def read_last_job(self) -> str:
        """Return the type of the unit's last job, such as `start`, or "". It is `dependency` if one has made the job fail."""

    def read_last_run(self) -> Run:
        """Return the last run that has ended. It is empty if a stop or a restart has ended it."""

    def read_crash_times(self) -> tuple[float, ...]:
        """Return when the last runs have failed by themselves."""


def judge_unit(name: str, properties: Mapping[str, str], journal: Journal) -> UnitView:
    started, ready, changed = (_read_time(properties, each) for each in ("InactiveExit", "ActiveEnter", "StateChange"))
    view = UnitView(name, _judge_condition(properties, journal), int(properties.get("NRestarts") or 0), started, ready, changed)
    view = view._replace(
        is_disabled=properties.get("UnitFileState") in ("disabled", "masked", "masked-runtime"),
        has_no_process=properties.get("SubState") == "exited",
    )
    if view.condition in ("restarting", "ended") or (view.restarts and view.is_up):
        run = journal.read_last_run()
        is_timed = run.result == "timeout" and properties.get("RuntimeMaxUSec") != "infinity"
        if view.condition == "ended" or run.seconds < STABLE_SECONDS or not (is_timed or run.result == "success"):
            return view._replace(last_run=run)
        # This restart was planned.
        view = view._replace(restarts=0, condition=view.condition if view.is_up else "idle")
        return view._replace(ready_at=0.0) if is_timed else view._replace(last_run=run)
    # A client that waits at its socket starts a service again at once, and so does Upholds=. systemd does not count that.
    if (list_sockets(properties) or properties.get("UpheldBy")) and properties.get("Type") != "oneshot":
        run = journal.read_last_run()
        if run.result != "success":
            return view._replace(last_run=run, crashed_at=journal.read_crash_times()) if view.is_up else view
        return view._replace(last_run=run) if run.seconds < STABLE_SECONDS else view  # It may end when it is idle.
    return view


def _read_time(properties: Mapping[str, str], event: str) -> float:
    return int(properties.get(f"{event}TimestampMonotonic") or 0) / 1e6


def split_units(text: str) -> list[str]:
    return [
        word[1:-1].replace("\\\\", "\\") if word.startswith('"') else word for word in text.split()
    ]  # systemctl quotes a backslash


def list_sockets(properties: Mapping[str, str]) -> list[str]:
    return [name for name in split_units(properties.get("TriggeredBy", "")) if name.endswith(".socket")]


def _is_job(properties: Mapping[str, str]) -> bool:
    return properties.get("Type") == "oneshot" and properties.get("RemainAfterExit") != "yes"


def _find_last_job(properties: Mapping[str, str], journal: Journal) -> str:
    """Return the type of the unit's last job. If the journal has none, infer `start` or `stop` from the unit's timestamps.

    LogLevelMax= hides the jobs from the journal. But at a stop, a unit ceases to be active before its process ends.
    """
    events = ("InactiveExit", "ActiveEnter", "ActiveExit", "ExecMainExit")
    started, entered, left, exited = (_read_time(properties, each) for each in events)
    if (job := journal.read_last_job()) or not 0 < started <= min(entered, exited):
        return job
    return "stop" if left < exited and properties.get("Result") in ("success", "exit-code", "signal") else "start"


def _judge_condition(properties: Mapping[str, str], journal: Journal) -> Condition:
    state = properties.get("ActiveState")
    # With the job of a restart, NRestarts has this crash already. But with RestartMode=direct, a start's job outlasts the crashes.
    is_restart_queued = properties.get("Job") and properties.get("RestartMode") != "direct"
    if properties.get("SubState") == "auto-restart" and not is_restart_queued:
        return "restarting"
    if state == "deactivating" or (state == "active" and properties.get("Job")):  # That may be a person's stop.
        return "stopping"
    if state == "activating" or properties.get("Job"):
        # A restart would kill a job halfway.
        return "idle" if _is_job(properties) else "starting"
    if state == "failed":
        # systemd also sends SIGTERM, after a timeout. Then the result differs.
        is_terminated = (properties.get("ExecMainCode"), properties.get("ExecMainStatus")) in _TERMINATED
        is_terminated &= properties.get("Result") in ("exit-code", "signal")
        last_job = _find_last_job(properties, journal)
        return "stopped" if last_job == "stop" or (is_terminated and not last_job) else "failed"
    return _judge_inactive_unit(properties, journal) if state == "inactive" else "running"


def _judge_inactive_unit(properties: Mapping[str, str], journal: Journal) -> Condition:
    last_job = _find_last_job(properties, journal)
    if last_job == "dependency":
        return "failed"
    if _is_job(properties) or properties.get("TriggeredBy"):
        return "idle"
    if properties.get("Type") == "oneshot" or last_job not in ("start", "restart", "reload"):
        return "stopped"
    if journal.read_last_run().result in ("", "success"):
        return "ended"
    # systemd has forgotten the failure: by itself with this mode, or else because a person has run reset-failed.
    return "failed" if properties.get("CollectMode") == "inactive-or-failed" else "stopped"
