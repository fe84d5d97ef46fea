"""Judges the condition of a unit from what systemd shows of it."""

import signal
from collections.abc import Callable, Mapping
from typing import Literal, NamedTuple

# `restarting`: it has crashed, and systemd will start it again. `ended`: it has ended by itself, without an error.
# `stopped`: a person has stopped it, or it runs only on demand.
Condition = Literal["running", "starting", "stopping", "restarting", "failed", "ended", "stopped", "unknown"]

PROPERTIES = (
    *("ActiveState", "SubState", "Result", "Type", "TriggeredBy", "Job"),
    *("NRestarts", "ExecMainCode", "ExecMainStatus", "InactiveExitTimestampMonotonic"),
)
# After repeated crashes, a unit must run this long before it counts as working (seconds).
STABLE_SECONDS = 15.0
# ExecMainCode and ExecMainStatus after a SIGTERM. Java and shells end with 128 plus the signal.
_TERMINATED = {("1", str(128 + signal.SIGTERM)), ("2", str(int(signal.SIGTERM)))}


class UnitView(NamedTuple):
    """`restarts` counts those by systemd. `started_at` is by the monotonic clock. `problem` says why the condition is unknown."""

    condition: Condition = "unknown"
    restarts: int = 0
    started_at: float = 0.0
    problem: str = ""

    @property
    def is_down(self) -> bool:
        return self.condition in ("restarting", "failed")

    @property
    def is_up(self) -> bool:
        return self.condition in ("running", "starting")

    def is_crashing(self, now: float) -> bool:
        """Between two crashes, a unit can look healthy."""
        return self.is_down or (self.is_up and self.restarts > 1 and now < self.started_at + STABLE_SECONDS)


def judge_unit(properties: Mapping[str, str], read_last_job: Callable[[], str]) -> UnitView:
    """`read_last_job` gets the type of the unit's last job from the journal, or an empty text."""
    restarts, started_at = (int(properties.get(name) or 0) for name in ("NRestarts", "InactiveExitTimestampMonotonic"))
    return UnitView(_judge_condition(properties, read_last_job), restarts, started_at / 1e6)


def _judge_condition(properties: Mapping[str, str], read_last_job: Callable[[], str]) -> Condition:
    state = properties.get("ActiveState")
    if properties.get("SubState", "").startswith("auto-restart"):
        return "ended" if properties.get("Result") == "success" else "restarting"
    if state == "deactivating":
        return "stopping"
    if state == "activating" or (state in ("inactive", "failed") and properties.get("Job")):
        return "starting"
    if state == "failed":
        # systemd also sends SIGTERM, after a timeout. Then the result differs.
        is_terminated = (properties.get("ExecMainCode"), properties.get("ExecMainStatus")) in _TERMINATED
        is_terminated &= properties.get("Result") in ("exit-code", "signal")
        return "stopped" if is_terminated or read_last_job() == "stop" else "failed"
    if state == "inactive":
        runs_on_demand = properties.get("Type") == "oneshot" or properties.get("TriggeredBy")
        return "ended" if not runs_on_demand and read_last_job() in ("start", "restart", "reload") else "stopped"
    return "running"
