"""Compares a group's files and its unit with their goal, again and again, and carries out the table in transitions.py.

A group has all deliveries that act on one unit, or one delivery without an action. It runs one job at a time.
"""

import math
import shlex
from collections.abc import Collection, Mapping, Sequence

from ssod.deliveries.file_sets import MAX_REFUSALS, NO_FAILURES, FileSets
from ssod.deliveries.jobs import Environment, Observe, Observed, Work
from ssod.deliveries.plan import Delivery
from ssod.deliveries.state import State, UnitRecord
from ssod.deliveries.transitions import TABLE, Effect, Files, Phase
from ssod.deliveries.units import UnitView
from ssod.deliveries.verdict import Judge, Verdict, Watch

# A restart waits until no file has changed for the first time, but not longer than the second (seconds).
QUIET_SECONDS, MAX_BURST_SECONDS = 3.0, 30.0
# After a revert, the target may still get the new value. So the newest set gets a second try, this long and the spread later.
SECOND_TRY_SECONDS = 60.0
# How often the files and the unit are read: while the unit settles, during the rest of a change, and otherwise (seconds).
SETTLE_POLL_SECONDS, OPEN_POLL_SECONDS, IDLE_POLL_SECONDS = 0.5, 2.0, 15.0
_OWES_ACTION = (Phase.STARTING_ONCE, Phase.WAITING, Phase.REVERTING, Phase.PAUSING)


class Group:
    def __init__(self, deliveries: Sequence[Delivery], state: State, environment: Environment) -> None:
        """Resume from the group's records in `state`, which the group changes from now on. Raises DeliveryError."""
        self._now, self._chance, self._log = environment.now, environment.chance, environment.log
        self._actions = {each.name: each.action for each in deliveries if each.action}
        records = {each.name: state.deliveries[each.name] for each in deliveries}
        self.files = FileSets(deliveries, records, environment, self._on_replaced, self._on_undone)
        self.unit = UnitView(next((each.unit for each in self._actions.values()), ""))
        self.record = UnitRecord(Phase.REVERTED, watch=Watch()) if self.unit.name and self.files.held else UnitRecord()
        if self.unit.name:
            self.record = state.units.setdefault(self.unit.name, self.record)
            self.record.settle = max(each.settle for each in self._actions.values())
        if self.record.phase is Phase.IDLE or not self.files.may_revert:  # The settings of a delivery have changed.
            self.files.forget_old()
        self.is_retry_requested = self._is_installing = False
        self._poll_at, self._burst_ends_at, self._pause = -math.inf, self.record.act_at, NO_FAILURES
        self._plan_second_try(self._actions)

    @property
    def _judge(self) -> Judge:
        return Judge(self.unit, self.record.watch, self.record.settle, self._now())

    @property
    def _is_settling(self) -> bool:
        return self.record.phase in (Phase.WATCHING, Phase.REVERTED) and self.record.verdict in (Verdict.STARTING, Verdict.BROKEN)

    @property
    def is_busy(self) -> bool:
        record = self.record
        if self._is_installing or self.is_retry_requested or (self.files.dirty and not self.files.incomplete):
            return True
        if record.problem or self.unit.problem or record.verdict is Verdict.STOPPED or self.files.incomplete:
            return False
        if record.phase in _OWES_ACTION:
            return record.verdict is Verdict.BROKEN or record.act_at <= self._now() + QUIET_SECONDS
        return self._is_settling and bool(self.files.old_set or self.files.held)

    def plan_next_pass(self) -> float:
        """Return when `reconcile` has work."""
        if self.files.incomplete and not self.is_retry_requested:
            return self.files.undo_retry.at
        if self.files.dirty or self.is_retry_requested:
            return -math.inf
        # A command that hangs again must not delay a revert.
        return self._poll_at if self._is_settling else min(self._poll_at, self.files.plan_retry())

    def reconcile(self) -> Work[None]:
        """One pass: install new values, read the unit, and take one step of the table."""
        is_retry = not self._is_settling and self._now() >= self.files.plan_retry()
        if self.files.incomplete or self.files.dirty or is_retry or self.is_retry_requested:
            self._is_installing = True
            yield from self._update_files(is_retry=is_retry)
            self._is_installing = False
        if self.files.incomplete:
            return
        stamps = yield from self._observe()
        if not self._is_settling:  # A program may write to its file at its start.
            self.files.notice_edits(stamps)
        phase = self.record.phase
        if self.unit.name:
            self._follow_files(Files.HELD_BACK if self.files.held else Files.NONE_HELD_BACK)
            yield from self._follow_verdict()
        self._poll_at = self._plan_poll() if self.record.phase is phase else -math.inf

    def _update_files(self, *, is_retry: bool) -> Work[None]:
        is_requested, self.is_retry_requested = self.is_retry_requested, False
        if is_requested:
            self.files.start_over()
        yield from self.files.undo()
        if self.files.incomplete:
            return
        if self.unit.name and self.record.phase in (Phase.IDLE, Phase.DOWN):  # Find out whether it works before the change.
            yield from self._observe()
            yield from self._follow_verdict()
        replaced_at = self.record.replaced_at
        yield from self.files.update(is_retry=is_retry)
        if is_requested:
            yield from self.files.use_newest(self.files.held, must_pass=False)
            if self.record.phase is Phase.DOWN and self.record.watch and self.record.verdict is Verdict.BROKEN:
                self._on_replaced(self._actions)
            self.record.act_at = self._now()
        if is_requested or self.record.replaced_at != replaced_at:
            self._pause, self.record.problem = NO_FAILURES, ""

    def _observe(self) -> Work[Mapping[str, str]]:
        observed: Observed = yield Observe(tuple(self.files.records), self.record.watch.units if self.record.watch else frozenset())
        self.unit = observed.unit
        return observed.stamps

    def _plan_poll(self) -> float:
        record, now, due = self.record, self._now(), self._find_due_time()
        if record.watch and record.verdict is Verdict.STARTING:
            return now + SETTLE_POLL_SECONDS
        if record.phase in (Phase.IDLE, Phase.DOWN) or record.verdict is Verdict.STOPPED:
            return now + IDLE_POLL_SECONDS
        return min(now + OPEN_POLL_SECONDS, due if due > now else math.inf)

    def _find_due_time(self) -> float:
        if self.record.phase is Phase.PAUSING:  # With `revert: false`, a program may end by design. Do not run it again.
            return math.inf if self._judge.has_ended and not self.files.may_revert else self._pause.at
        if self.record.phase is Phase.REVERTED:
            return math.inf if all(each.had_second_try for each in self.files.list_held_by("unit")) else self._second_try_at
        return -math.inf if self._judge.has_loaded(self.record.replaced_at) else self.record.act_at

    def _follow_files(self, event: Files) -> None:
        for step in TABLE.get((self.record.phase, event), ()):
            self._apply_at_once(step.effect)
            self.record.phase = step.phase

    def _follow_verdict(self) -> Work[None]:
        if self.record.phase is Phase.DOWN and self._judge.is_repaired_by_person:
            self.record.watch = None
        record, finding = self.record, self._judge.give_verdict()
        if record.watch and finding.verdict is Verdict.BROKEN and record.verdict is not Verdict.BROKEN:
            self._log(f"{finding.reason}. Next: journalctl -u {shlex.quote(self.unit.name)}", is_problem=True)
        record.verdict = finding.verdict
        if record.phase is not Phase.IDLE and record.watch and (start := self._judge.update_watch(record.watch)):
            self._log(f"{self.unit.name} runs, so these units are started too: {', '.join(sorted(start.starts))}")
            yield start
            return
        if record.watch and finding.verdict is Verdict.WORKING:
            record.watch, record.problem = self._judge.remember_unit(), ""
        for step in TABLE.get((record.phase, finding.verdict), ()):
            is_due = not step.when_due or self._now() >= self._find_due_time()
            if is_due and (yield from self._apply(step.effect, finding.reason)):
                record.phase = step.phase
                record.problem = finding.reason if step.phase is Phase.PAUSING else record.problem
                return

    def _apply_at_once(self, effect: Effect) -> None:
        if effect is Effect.REMEMBER_UNIT:
            self.record.watch = self._judge.remember_unit()
        if effect in (Effect.FORGET_OLD, Effect.FINISH):
            self.files.forget_old()
        if effect is Effect.FINISH and not self._judge.list_units_down():
            self.record.watch = None

    def _apply(self, effect: Effect, reason: str) -> Work[bool]:
        """Carry out an effect of the table, and return whether it has succeeded."""
        if effect is Effect.ACT:
            return (yield from self._act())
        if effect is Effect.USE_NEWEST:
            return (yield from self._use_newest())
        if effect is Effect.USE_OLD:
            return (yield from self._use_old(reason))
        self._apply_at_once(effect)
        return True

    def _act(self) -> Work[bool]:
        record, judge = self.record, self._judge
        if (action := judge.plan_action(record.verb, record.replaced_at, is_first=not self._pause.failures)) is None:
            return False
        error, began = "", self._now()
        # A restart with files that `check` refuses would stop a unit that still serves. A reload would not.
        needs_check = action.verb == "restart" and judge.is_serving and self.files.check_failures != {}
        if needs_check and (failures := (yield from self.files.check())):
            error = f"{next(iter(failures.values()))}. The restart of {self.unit.name} waits until it passes"
        elif action.verb or action.starts:
            error = (yield action).removesuffix(".")
            self._log(error or f"the {action.verb or 'start of the parts'} of {self.unit.name} is done", is_problem=bool(error))
        if record.watch is None or record.phase is Phase.STARTING_ONCE:
            record.watch = Watch(frozenset([self.unit.name]))
        record.watch.acted_at, record.watch.action_error = self._now() if action.verb == "reload" else began, error
        record.verdict, record.act_at = Verdict.STARTING, began
        return True

    def _use_newest(self) -> Work[bool]:
        record, is_broken = self.record, self.record.verdict is Verdict.BROKEN
        self._plan_second_try(self.files.held)  # In case this one cannot be made, for example on a full disk.
        if not (yield from self.files.use_newest(self.files.held, must_pass=not is_broken)):
            return False
        for each in self.files.records.values():
            if each.newest and not is_broken:
                each.newest.had_second_try = True
        record.act_at = self._now()
        return True

    def _use_old(self, reason: str) -> Work[bool]:
        record, names = self.record, self.files.old_set
        self._pause = self._pause.after_failure(self._now())
        # Each switch costs failed logins. So while `check` only blocks a restart, the first rounds just repeat it.
        is_blocked = record.verb == "restart" and self._judge.is_serving and self.files.check_failures
        if (is_blocked and self._pause.failures <= MAX_REFUSALS) or not (yield from self.files.may_use_old()):
            return False
        self._choose_verb(names)
        self._plan_second_try(names)
        record.phase, record.replaced_at, record.act_at = Phase.REVERTING, None, self._now()  # Now, so that a kill cannot lose it.
        is_back = yield from self.files.use_old(reason)
        record.replaced_at = None if self.files.incomplete else self._now()
        return is_back

    def _plan_second_try(self, names: Collection[str]) -> None:
        self._second_try_at = self._now() + SECOND_TRY_SECONDS + max((self._actions[name].spread for name in names), default=0.0)

    def _choose_verb(self, names: Collection[str]) -> None:
        is_owed = self.record.phase in _OWES_ACTION and self.record.verb == "restart"
        self.record.verb = "restart" if is_owed or any(self._actions[name].verb == "restart" for name in names) else "reload"

    def _on_replaced(self, names: Collection[str], has_new_credential: bool = False) -> None:
        if not self.unit.name:
            return
        record, now, earlier_verb = self.record, self._now(), self.record.verb
        self._choose_verb(names)
        if record.phase is not Phase.WAITING or record.verb != earlier_verb:  # Otherwise, the planned action covers them.
            spread = max((self._actions[name].spread for name in names if self._actions[name].verb == record.verb), default=0.0)
            record.act_at = now + spread * self._chance()
            self._burst_ends_at = record.act_at + MAX_BURST_SECONDS
        if has_new_credential:  # Only the playbook's run can take it away again, so the unit must show its result during that run.
            record.act_at, self._burst_ends_at = now, now + MAX_BURST_SECONDS
        if record.verb == "restart":
            record.act_at = max(record.act_at, min(now + QUIET_SECONDS, self._burst_ends_at))
        record.replaced_at = now
        self._follow_files(Files.REPLACED)

    def _on_undone(self, names: Collection[str], since: float) -> Work[None]:
        yield from self._observe()
        if started := self._judge.list_started_since(since):  # They may have read the files that are gone again.
            self._on_replaced(names)
            self.record.act_at = self._now()
            if self.record.watch:
                self.record.watch.units |= started
