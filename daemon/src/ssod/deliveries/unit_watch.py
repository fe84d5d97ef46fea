"""Decides when the unit of a group is reloaded or restarted, whether it works afterwards, and what happens if it does not.

Only transitions.py calls this. The functions do no I/O, and change the copy of the group that they get.
"""

from collections.abc import Collection, Mapping

from msgspec.structs import replace

from ssod.deliveries.group import NO_FAILURES, Act, Acted, Check, Checked, Group, Names, Now
from ssod.deliveries.plan import Verb
from ssod.deliveries.state import OldFile, PendingAction
from ssod.deliveries.units import STABLE_SECONDS, UnitView

# A restart waits until no file has changed for the first time, but not longer than the second (seconds).
QUIET_SECONDS, MAX_BURST_SECONDS = 3.0, 30.0
# How often the files and the unit are read: during a watch, while something else is open, and otherwise (seconds).
WATCH_POLL_SECONDS, OPEN_POLL_SECONDS, IDLE_POLL_SECONDS = 0.5, 2.0, 15.0
# Restarts by systemd that are further apart than this are no loop (seconds).
MAX_CRASH_INTERVAL = 300.0


def next_poll_at(group: Group) -> float:
    pending = group.pending
    if pending is None:
        is_open = group.rules.unit and (group.rejected or group.held or group.crash_loop_until > group.observed_at)
        return group.observed_at + (OPEN_POLL_SECONDS if is_open else IDLE_POLL_SECONDS)
    poll_at = group.observed_at + (WATCH_POLL_SECONDS if pending.is_watching else OPEN_POLL_SECONDS)
    return min(poll_at, group.due) if group.due > group.observed_at else poll_at


def is_busy(group: Group, now: Now) -> bool:
    if (pending := group.pending) is None or pending.problem:
        return False
    return pending.can_revert or pending.is_revert if pending.is_watching else group.due <= now.monotonic + QUIET_SECONDS


def _set_pending(group: Group, pending: PendingAction, now: Now, due: float) -> None:
    group.pending, group.due = replace(pending, due_at=now.wall + due - now.monotonic), due
    if due <= now.monotonic:
        group.observed_at = float("-inf")


def resume(group: Group, now: Now) -> None:
    if (pending := group.pending) is None:
        return
    wait = 0.0 if pending.is_revert else max(pending.spread * now.chance, QUIET_SECONDS)
    _set_pending(group, pending, now, now.monotonic + (group.rules.watch_seconds if pending.is_watching else wait))
    group.latest = group.due


def hurry(group: Group, now: Now) -> None:
    group.is_urgent, group.unit_retry = True, NO_FAILURES
    if (pending := group.pending) is not None and not pending.is_watching:
        _set_pending(group, replace(pending, problem=pending.problem if pending.check_problem else ""), now, now.monotonic)


def note_unit(group: Group, seen: UnitView, now: Now) -> None:
    """A loop of crashes ends when the unit has run for longer than it did between them."""
    if seen.has_no_process and seen.condition == "running" and group.pending is not None and group.pending.had_process:
        seen = seen._replace(condition="ended")
    before, group.seen = group.unit, seen
    unit = group.unit
    if group.pending is not None and (unit.is_down or (unit.restarts > before.restarts and before.condition != "unknown")):
        group.pending = replace(group.pending, has_failed=True)
    if "unknown" in (before.condition, unit.condition):
        return
    if unit.restarts < before.restarts or unit.condition == "stopped" or unit.recycles:
        group.restarted_at, group.crash_loop_until = None, 0.0
    elif unit.restarts > before.restarts:
        if group.restarted_at is not None:
            interval = (now.monotonic - group.restarted_at) / (unit.restarts - before.restarts)
            if interval <= MAX_CRASH_INTERVAL:
                group.crash_loop_until = now.monotonic + max(STABLE_SECONDS, 1.5 * interval)
        group.restarted_at = now.monotonic


def choose_members(group: Group, now: Now) -> None:
    """Call this at each change."""

    def choose(before: Names, views: Mapping[str, UnitView]) -> Names:
        working = frozenset(name for name, each in views.items() if each.is_up and not each.is_crashing(now.monotonic))
        return working if group.pending is None else before | working

    group.parts, group.dependents = choose(group.parts, group.seen.parts), choose(group.dependents, group.seen.dependents)


def can_revert(group: Group, now: Now) -> bool:
    """Whether the unit has worked with the files that a change replaces, or with their fallbacks."""
    if not group.rules.unit or not group.rules.may_revert:
        return False
    if group.pending is not None and group.pending.can_revert:
        return True
    has_problem = group.pending is not None and bool(group.pending.problem) and not group.pending.check_problem
    return group.unit.is_up and not (has_problem or group.unit.is_crashing(now.monotonic) or now.monotonic < group.crash_loop_until)


def _choose_verb(group: Group, names: Collection[str]) -> Verb:
    is_owed = group.pending is not None and not group.pending.is_watching and group.pending.verb == "restart"
    return "restart" if is_owed or any(group.rules.actions[name].verb == "restart" for name in names) else "reload"


def schedule_action(group: Group, names: Collection[str], now: Now, *, can_revert: bool, check_problem: str = "") -> None:
    before, verb = group.pending, _choose_verb(group, names)
    spreads = [each.spread for each in map(group.rules.actions.__getitem__, names) if each.verb == verb]
    if before is not None and not before.is_watching and not before.problem and before.verb == verb:
        spread, due = before.spread, group.due  # that action also loads this change
    else:
        spread = max(spreads, default=0.0)
        due = now.monotonic + spread * now.chance
        group.latest = due + MAX_BURST_SECONDS
    if verb == "restart":
        due = max(due, min(now.monotonic + QUIET_SECONDS, group.latest))
    # A unit that does not run loses nothing by its restart.
    if group.is_urgent or group.unit.is_down or group.unit.condition in ("ended", "stopped"):
        due = now.monotonic
    check_problem = check_problem if verb == "restart" else ""  # a reload with bad files stops nothing
    pending = PendingAction(verb, spread, replaced_at=now.monotonic, can_revert=can_revert, check_problem=check_problem)
    if before is None:
        pending = replace(pending, had_process=group.seen.condition == "running" and not group.seen.has_no_process)
    else:
        pending = replace(pending, is_second_try=before.is_second_try, has_failed=before.has_failed, had_process=before.had_process)
    _set_pending(group, pending, now, due)
    group.failure = ""


def follow_restore(group: Group, files: Mapping[str, OldFile], now: Now) -> None:
    pending = group.pending
    if pending is not None and pending.is_revert and not pending.is_watching:
        _set_pending(group, replace(pending, replaced_at=now.monotonic), now, now.monotonic)
    elif group.unit.started_at > min(each.saved_at for each in files.values()) and not group.failure:
        # The unit may have started with the files that are gone again.
        group.is_urgent = True
        schedule_action(group, files.keys(), now, can_revert=pending is not None and pending.can_revert)


def observe(group: Group, seen: UnitView, now: Now) -> None:
    restarts = group.unit.restarts
    note_unit(group, seen, now)
    unit, group.observed_at = group.unit, now.monotonic
    has_restarted = unit.restarts > restarts
    if group.failure:
        return
    if unit.condition == "running" and not has_restarted and not (group.pending and group.pending.has_failed):
        group.dependents &= {name for name, each in seen.dependents.items() if each.condition != "stopped"}  # by a person
    if group.pending is None:
        is_down = (unit.is_down or unit.condition == "ended") and not unit.recycles
        if is_down or (has_restarted and now.monotonic < group.crash_loop_until):
            _try_newest_again(group, now)
        elif not group.dirty and can_revert(group, now):
            _try_other_suspects(group)
    elif group.pending.is_watching:
        _watch(group, group.pending, now)
    else:
        _act_if_due(group, group.pending, now)


def _try_newest_again(group: Group, now: Now) -> None:
    """The target may have got the new password by now."""
    names = group.rejected | group.held
    if names and names <= group.offers.keys() and now.monotonic >= group.unit_retry.at:
        group.say(f"{group.rules.unit} fails with the old files, so it gets the newest ones again", is_problem=True)
        if group.rejected:  # the crash may have another cause, so the old files must be able to come back again
            pending = PendingAction("restart", 0.0, can_revert=True, is_second_try=True)
            _set_pending(group, pending, now, now.monotonic)
        group.is_urgent, group.latest = True, now.monotonic + MAX_BURST_SECONDS
        group.unit_retry = group.unit_retry.after_failure(now.monotonic)
        group.try_again(names)


def _try_other_suspects(group: Group) -> None:
    """One file of a revert has a new value, and the unit works. The others may have been good all along."""
    rejected = group.rejected
    names = frozenset(name for name in rejected if not rejected.issuperset(group.records[name].suspects))
    if names and names <= group.offers.keys():
        group.say(f"another file may have caused the revert, so these are tried again: {', '.join(sorted(names))}")
        group.try_again(names)


def _is_down(unit: UnitView, pending: PendingAction) -> bool:
    return unit.is_down or (unit.condition == "ended" and (pending.is_revert or pending.is_second_try))


def _act_if_due(group: Group, pending: PendingAction, now: Now) -> None:
    unit, seen, is_down = group.unit, group.seen, _is_down(group.unit, pending)
    is_retry = bool(pending.problem) and not pending.check_problem
    is_due = now.monotonic >= group.due or (is_down and not is_retry)
    has_files = seen.is_up and pending.replaced_at is not None and seen.started_at > pending.replaced_at
    # systemd drops a reload during a start, and its signal kills a program that has no handler yet.
    is_young = unit.condition == "starting" or (unit.is_up and now.monotonic < unit.started_at + QUIET_SECONDS)
    if has_files and unit.is_up:
        _begin_watch(group, pending, now)  # it has read the files by itself
    elif not is_due or unit.condition == "stopping" or (group.dirty and now.monotonic < group.latest):
        return
    elif unit.may_return(now.monotonic):
        group.due = now.monotonic + OPEN_POLL_SECONDS
    elif unit.condition == "unknown":
        group.pending = replace(pending, problem=unit.problem)
    elif not (seen.is_up or is_down):
        group.say(f"{group.rules.unit} does not run, and gets its files at its next start")
        _finish(group)
    elif pending.check_problem and not is_down and group.rules.checks:
        group.next_job = Check(group.rules.checks)
    elif not (is_retry and unit.condition == "restarting") and not (pending.verb == "reload" and is_young):
        starts = (name for name, each in seen.parts.items() if each.is_down or (name in group.parts and _is_down(each, pending)))
        verb = None if has_files else pending.verb if seen.is_up else "restart"
        group.next_job = Act(verb, group.parts | group.dependents, frozenset(starts))


def judge_last_checks(group: Group, result: Checked, now: Now) -> None:
    """A check has failed with the old files too. A restart would stop the unit, which still works."""
    if (pending := group.pending) is None:
        return
    if reason := next(iter(result.failures.values()), ""):
        _retry_later(
            group, pending, f"{reason}, with the old files too. The restart of {group.rules.unit} waits until it passes", now
        )
    else:
        _set_pending(group, replace(pending, check_problem="", problem=""), now, now.monotonic)


def finish_action(group: Group, result: Acted, now: Now) -> None:
    if group.pending is not None and group.pending.is_watching:
        return  # it has only started dependents
    group.seen, group.restarted_at, group.crash_loop_until = result.unit, None, 0.0
    if group.pending is None or (result.problem and result.unit.condition == "stopped"):
        return
    pending = replace(group.pending, check_problem="")
    if result.problem:
        _fail(group, pending, result.problem, now)
    else:
        group.say(f"the {pending.verb} of {group.rules.unit} is done")
        _begin_watch(group, replace(pending, problem=""), now)


def _begin_watch(group: Group, pending: PendingAction, now: Now) -> None:
    group.restarts_before = group.unit.restarts
    _set_pending(
        group,
        replace(pending, is_watching=True, is_second_try=False, check_problem=""),
        now,
        now.monotonic + group.rules.watch_seconds,
    )


def _watch(group: Group, pending: PendingAction, now: Now) -> None:
    unit, name, is_over = group.unit, group.rules.unit, now.monotonic >= group.due
    failed = next((part for part, each in unit.parts.items() if part in group.parts and each.is_down and group.seen.is_up), name)
    if unit.condition == "unknown":
        return
    group.restarts_before = unit.restarts if group.restarts_before is None else min(group.restarts_before, unit.restarts)
    if pending.is_revert and unit.recycles:
        group.restarts_before = unit.restarts
    crashes = unit.restarts - group.restarts_before + (unit.condition == "restarting")
    # One crash with the old files must not bring back the new ones, which are known to fail.
    has_crashed = crashes > 1 or (is_over and unit.is_down) if pending.is_revert else crashes > 0
    has_ended = unit.condition == "ended" or (pending.replaced_at is not None and unit.quit_at > pending.replaced_at)
    if has_crashed or unit.condition == "failed":
        _fail(group, pending, f"{failed} has failed", now)
    elif has_ended and (pending.can_revert or pending.is_revert):
        _fail(group, pending, f"{name} has ended", now)
    elif lost := _find_lost_dependents(group, pending):
        group.say(f"{name} runs again, so the units that have stopped with it are started: {', '.join(sorted(lost))}")
        group.next_job, group.dependents_started_for = Act(None, starts=lost), unit.started_at
    elif unit.condition in ("starting", "stopping") or unit.may_return(now.monotonic):
        group.due = now.monotonic + group.rules.watch_seconds  # only systemd limits a start
    elif is_over and not (crashes and unit.is_up and now.monotonic < unit.started_at + group.rules.watch_seconds):
        group.unit_retry = group.unit_retry if pending.is_revert else NO_FAILURES
        _finish(group)


def _find_lost_dependents(group: Group, pending: PendingAction) -> Names:
    """systemd stops them when the unit fails, but does not start them again. It may no longer even list them."""
    unit = group.unit
    if not pending.has_failed or unit.condition != "running" or group.dependents_started_for == unit.started_at:
        return frozenset()
    return group.dependents - {name for name, each in unit.dependents.items() if each.is_up}


def _finish(group: Group) -> None:
    group.pending = None
    for name in group.records:
        group.update(name, fallback=None)


def _fail(group: Group, pending: PendingAction, reason: str, now: Now) -> None:
    pending, reason = replace(pending, has_failed=True), reason.removesuffix(".")
    if pending.can_revert and any(each.fallback for each in group.records.values()):
        # Files that it has refused before may fit the new ones, as a certificate fits its key.
        group.pending, group.failure, group.is_urgent = replace(pending, is_watching=False), reason, True
        group.try_again(group.rejected)
        return
    if group.seen.is_job:  # nobody expects its work to be done again and again
        group.say(f"{reason}. Next: journalctl -u {group.rules.unit}", is_problem=True)
        _finish(group)
        return
    if pending.is_revert:
        group.say(f"{group.rules.unit} fails with the old files too, so it gets the newest ones", is_problem=True)
        group.is_urgent = True
        group.try_again(group.rejected)
    _retry_later(group, replace(pending, is_revert=False), f"{reason}. Next: journalctl -u {group.rules.unit}", now)


def _retry_later(group: Group, pending: PendingAction, problem: str, now: Now) -> None:
    if problem != pending.problem:
        group.say(problem, is_problem=True)
    if now.monotonic >= group.unit_retry.at:
        group.unit_retry = group.unit_retry.after_failure(now.monotonic)
    _set_pending(group, replace(pending, problem=problem, is_watching=False), now, group.unit_retry.at)


def finish_attempts(group: Group, now: Now) -> None:
    """Call this when no file is left to be tried."""
    if group.failure:
        _revert(group, now)
    group.is_urgent = False


def _revert(group: Group, now: Now) -> None:
    names = [name for name, each in group.records.items() if each.fallback is not None]
    group.say(f"{group.failure}, so the old files come back: {', '.join(names)}", is_problem=True)
    for name in group.linked_with(names):
        group.update(name, rejected=group.records[name].offer or "unknown", suspects=names)
    for name in names:
        record = group.records[name]
        group.update(name, undo=record.fallback, fallback=None, offer="", reverted=group.failure, incoming=record.versions)
    verb, had_process = _choose_verb(group, names), group.pending is not None and group.pending.had_process
    group.pending = PendingAction(verb, 0.0, now.wall, is_revert=True, has_failed=True, had_process=had_process)
    group.failure, group.latest = "", now.monotonic
