"""Judges whether a unit works, and which units an action must reach. The table and its executor know nothing of systemd."""

import math
from collections.abc import Iterable
from enum import Enum
from typing import NamedTuple

import msgspec

from ssod.deliveries.jobs import Act
from ssod.deliveries.plan import Verb
from ssod.deliveries.units import STABLE_SECONDS, UnitView

# A unit that waits longer for systemd's restart stays down (seconds).
MAX_RESTART_WAIT = 30.0
# systemd drops a reload during a start, and its signal kills a program that has no handler yet (seconds).
MIN_AGE_FOR_RELOAD = 3.0


class Verdict(Enum):
    WORKING = "working"  # It runs. After an action or a crash, it has run for `settle`.
    STARTING = "starting"  # It may still work: it starts, has not run for `settle` yet, or has crashed once.
    BROKEN = "broken"  # It stays down, has crashed twice or has ended, or its reload or `check` has failed.
    STOPPED = "stopped"  # A person has stopped, disabled or masked it, or it runs only on demand.


class Finding(NamedTuple):
    verdict: Verdict
    reason: str = ""


class Watch(msgspec.Struct):
    """What is known of a unit during a change. Times are by the monotonic clock."""

    units: frozenset[str] = frozenset()  # Those that worked: the unit, its parts and its dependents.
    disabled_units: frozenset[str] = frozenset()  # Those of them that ran although they were disabled or masked.
    had_process: bool = False  # A forking service may be active without one.
    acted_at: float = 0.0
    action_error: str = ""
    has_failed: bool = False  # Since the unit last worked. Then systemd may have stopped its dependents.
    dependents_started_at: float = 0.0


class Judge(NamedTuple):
    """Answers questions about one reading of a unit. `watch` is None outside of a change."""

    unit: UnitView
    watch: Watch | None
    settle: float
    now: float

    def give_verdict(self) -> Finding:
        """Return whether the unit works, together with its watched parts.

        A dependent may fail for reasons of its own, so it only delays the verdict.
        """
        finding = self._judge_with_parts()
        is_dependent_starting = any(self._judge(each).verdict is Verdict.STARTING for each in self._watched(self.unit.dependents))
        return Finding(Verdict.STARTING) if finding.verdict is Verdict.WORKING and is_dependent_starting else finding

    def _watched(self, units: Iterable[UnitView]) -> list[UnitView]:
        return [each for each in units if self.watch and each.name in self.watch.units]

    def _judge_with_parts(self) -> Finding:
        own = self._judge(self.unit)
        if self.watch is None or own.verdict is Verdict.STOPPED:
            return own
        findings = [own, *map(self._judge, self._watched(self.unit.parts))]
        if self.watch.action_error and self.unit.is_up and self.unit.started_at < self.watch.acted_at:
            findings.append(Finding(Verdict.BROKEN, self.watch.action_error))
        return next((each for worst in (Verdict.BROKEN, Verdict.STARTING) for each in findings if each.verdict is worst), own)

    def _judge(self, unit: UnitView) -> Finding:
        finding = self._judge_state(unit)
        if self._is_locked(unit) and (finding.verdict is Verdict.BROKEN or unit.is_down):
            return Finding(Verdict.STOPPED)
        return finding

    def _is_locked(self, unit: UnitView) -> bool:
        return unit.is_disabled and not (self.watch and unit.name in self.watch.disabled_units)

    def _is_crashing(self, unit: UnitView) -> bool:
        """Of the crashes that systemd does not count, only those since the last action matter."""
        crash_count = sum(time > self.watch.acted_at for time in unit.crashed_at) if self.watch else 0
        return unit._replace(restarts=max(unit.restarts, crash_count)).is_crashing(self.now, self.settle)

    def _judge_state(self, unit: UnitView) -> Finding:
        watch, run, ended = self.watch, unit.last_run, Finding(Verdict.BROKEN, f"{unit.name} has ended")
        is_watched = watch is not None and unit.name in watch.units
        stays_down = unit.condition == "restarting" and (watch is None or self.now > unit.changed_at + MAX_RESTART_WAIT)
        if unit.condition == "failed" or stays_down or self._is_crashing(unit):
            return Finding(Verdict.BROKEN, f"{unit.name} has failed")
        if unit.condition == "ended" or (unit is self.unit and unit.has_no_process and watch and watch.had_process):
            was_daemon = run.result == "success" and (unit.restarts or run.seconds >= min(self.settle, STABLE_SECONDS))
            return ended if is_watched or was_daemon else Finding(Verdict.STOPPED)
        if unit.condition == "stopped" or (unit.condition == "idle" and not is_watched and run.seconds < STABLE_SECONDS):
            return Finding(Verdict.STOPPED)
        acted_at = watch.acted_at if watch else -math.inf
        has_quit_early = run.result == "success" and run.started_at > acted_at and run.seconds < self.settle
        must_settle = watch is not None or unit.restarts or has_quit_early
        if unit.condition == "running" and not (must_settle and self.now < max(acted_at, unit.ready_at) + self.settle):
            return Finding(Verdict.WORKING)
        if has_quit_early:  # A socket or Restart=always starts such a program again, so only the journal shows its end.
            return ended
        return Finding(Verdict.WORKING if unit.condition == "idle" and self.now >= acted_at + self.settle else Verdict.STARTING)

    def describe_failure(self) -> str:
        """Return what is wrong with the unit, with any of its parts, or with a dependent that its last change has stopped."""
        for each in (self.unit, *self.unit.parts, *self._watched(self.unit.dependents)):
            if each.condition == "restarting" or each.is_crashing(self.now, self.settle):
                return f"{each.name} crashes, and systemd has started it again {each.restarts} times"
            if each.condition in ("failed", "ended") and (reason := self._judge_state(each).reason):
                return reason
        return ""

    def list_units_down(self) -> list[str]:
        """Return the units that worked when the change began, and do not work now."""
        bad = {Verdict.BROKEN, Verdict.STARTING} if self.watch and self.watch.has_failed else {Verdict.BROKEN}
        watched = self._watched(self.unit.with_tied_units())
        down = {each.name for each in watched if each.condition not in ("running", "idle") or self._judge(each).verdict in bad}
        return sorted(down | {self.unit.name} if self.watch and self.give_verdict().verdict is Verdict.BROKEN else down)

    def list_started_since(self, time: float) -> frozenset[str]:
        return frozenset(each.name for each in (self.unit, *self.unit.parts) if each.started_at > time)

    def remember_unit(self) -> Watch:
        """Return a new Watch with the units that work now.

        A dependent that a change has left broken stays in the watch, so that the status names it.
        """
        working = [each for each in self.unit.with_tied_units() if each.is_up and not each.is_crashing(self.now, self.settle)]
        working += (each for each in self._watched(self.unit.dependents) if self._judge(each).verdict is Verdict.BROKEN)
        names, disabled = {self.unit.name, *(each.name for each in working)}, {each.name for each in working if each.is_disabled}
        had_process, last = self.unit.condition == "running" and not self.unit.has_no_process, self.watch or Watch()
        return Watch(frozenset(names), frozenset(disabled), had_process, last.acted_at, "", False, last.dependents_started_at)

    def update_watch(self, watch: Watch) -> Act | None:
        """Note a failure, and return the start of the dependents that are down. systemd stops them with a failed unit, and a
        restart may come too early for them. So they get a start when the unit runs again, and one when it has settled.
        """
        own = [self.unit, *self._watched(self.unit.parts)]
        for each in own:
            is_healing = each.restarts and each.started_at > watch.acted_at and self._judge(each).verdict is Verdict.STARTING
            watch.has_failed |= bool(each.is_down or is_healing or self._judge(each).verdict is Verdict.BROKEN)
        if self.unit.condition != "running" or any(each.condition not in ("running", "idle", "stopped") for each in own):
            return None
        down = [each for each in self._watched(self.unit.dependents) if each.condition in ("stopped", "failed", "ended")]
        if not watch.has_failed:  # So a person has stopped them.
            watch.units -= {each.name for each in down if each.condition == "stopped" and each not in own}
        lost = frozenset(each.name for each in self._watched(down) if not self._is_locked(each))
        has_settled = self._judge_with_parts().verdict is Verdict.WORKING
        due = max(watch.acted_at, *(each.started_at for each in own)) + (self.settle if has_settled else 0.0)
        if not lost or not (has_settled or watch.has_failed) or watch.dependents_started_at >= due:
            return None
        watch.dependents_started_at = self.now
        return Act(None, starts=lost)

    @property
    def is_repaired_by_person(self) -> bool:
        return bool(self.watch and self.watch.has_failed) and self.unit.condition == "running" and not self.unit.restarts

    @property
    def has_ended(self) -> bool:
        return self.unit.condition == "ended"

    @property
    def is_serving(self) -> bool:
        return self.unit.is_up and self._judge(self.unit).verdict is not Verdict.BROKEN

    def has_loaded(self, replaced_at: float | None) -> bool:
        """Whether the unit has started after its files were replaced, so that it needs no action."""
        return self.is_serving and replaced_at is not None and self.unit.started_at > replaced_at

    def plan_action(self, verb: Verb, replaced_at: float | None, *, is_first: bool) -> Act | None:
        """Return the job that makes the unit load its new files, or None while the unit cannot take one.

        Only the first action for a value starts parts that had failed before.
        """
        unit, watched = self.unit, self.watch.units if self.watch else frozenset[str]()
        parts = (each for each in unit.parts if (is_first or each.name in watched) and not self._is_locked(each))
        starts = frozenset(each.name for each in parts if each.is_down or self._judge(each).verdict is Verdict.BROKEN)
        if unit.condition in ("unknown", "stopping"):
            return None
        if self.has_loaded(replaced_at) or (unit.condition == "idle" and self._judge(unit).verdict is not Verdict.BROKEN):
            return Act(None, starts=starts)
        if verb == "reload" and self.is_serving:
            reloaded = (unit, *(each for each in self._watched(unit.parts) if each.is_up))
            is_young = any(each.condition == "starting" or self.now < each.run_started_at + MIN_AGE_FOR_RELOAD for each in reloaded)
            return None if is_young else Act("reload", starts=starts)
        if unit.name.endswith(".target"):
            return Act("restart", watched, only=self._list_parts_to_restart(starts))
        return Act("restart", watched, starts)

    def _list_parts_to_restart(self, failed: frozenset[str]) -> tuple[str, ...]:
        """Return the parts of a target that run or have failed, in the order of their last start. A target that is down comes last.

        A failure may have stopped the parts that are bound to the failed one. So those that worked before it count too.
        """
        lost = self._watched(self.unit.parts) if self.watch and self.watch.has_failed else []
        parts = [
            each for each in self.unit.parts if each.is_up or each.name in failed or (each in lost and not self._is_locked(each))
        ]
        names = tuple(each.name for each in sorted(parts, key=lambda each: each.started_at))
        return names if self.unit.is_up else (*names, self.unit.name)
