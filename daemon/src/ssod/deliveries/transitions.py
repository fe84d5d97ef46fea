"""Decides when the files of a group change (docs/internals/adr/0022). unit_watch.py decides about its unit.

The public functions do no I/O, and leave their arguments as they are. The private ones change the copy that they get.
"""

import dataclasses
from collections.abc import Mapping

from ssod.deliveries import unit_watch
from ssod.deliveries.group import (
    NO_FAILURES,
    Acted,
    Change,
    Check,
    Checked,
    Comparison,
    Event,
    Group,
    Names,
    Now,
    Observe,
    Observed,
    Offer,
    Offered,
    Prepare,
    Prepared,
    Replace,
    Replaced,
    Restore,
    Restored,
    RetryRequested,
)
from ssod.deliveries.state import OldFile


def _copy(group: Group) -> Group:
    return dataclasses.replace(group, records=dict(group.records), offers=dict(group.offers), stamps=dict(group.stamps), log=())


def resume(before: Group, now: Now) -> Group:
    """The first step after a start of the service."""
    group = _copy(before)
    for name, record in before.records.items():
        group.update(name, problem="", is_checked=False)
        group.stamps[name] = record.stamp
    unit_watch.resume(group, now)
    return group


def next_job_at(group: Group) -> float:
    """From this time on, `start_job` has work."""
    if group.running is not None:
        return float("inf")
    if group.next_job is not None:
        return float("-inf")
    if _find_undo(group):
        return group.restore_retry.at
    if group.dirty or group.alone:
        return float("-inf")
    return min(unit_watch.next_poll_at(group), group.file_retry.at if _may_retry(group) else float("inf"))


def is_busy(group: Group, now: Now) -> bool:
    has_job = not isinstance(group.running or group.next_job, Observe | None)
    return has_job or bool(group.dirty or group.alone) or unit_watch.is_busy(group, now)


def start_job(before: Group, now: Now) -> Group:
    """The caller must run the job in `running`, if there is one, and pass its result to `step`."""
    group = _copy(before)
    if group.next_job is not None:
        group.running, group.next_job = group.next_job, None
    elif undo := _find_undo(group):
        group.running = Restore(undo)
    elif now.monotonic >= unit_watch.next_poll_at(group):
        group.running = Observe(tuple(group.records))
    elif offers := _take_offers(group, now):
        group.running = Prepare(offers, needs_copies=bool(group.rules.unit or group.rules.checks))
    else:
        _end_step(group, now)
    return group


def step(before: Group, event: Event, now: Now) -> Group:
    group, job = _copy(before), before.running
    if not isinstance(event, Offered | RetryRequested):
        group.running = None
    match event:
        case Offered():
            _take_new_values(group, event.offers)
        case RetryRequested():
            _retry_now(group, now)
        case Prepared() if isinstance(job, Prepare):
            unit_watch.note_unit(group, event.unit, now)
            _begin_change(group, job, event.files, now)
        case Checked() if group.change is not None:
            _judge_checks(group, group.change, event, now)
        case Checked():
            unit_watch.judge_last_checks(group, event, now)
        case Replaced() if group.change is not None:
            _finish_replacement(group, group.change, event, now)
        case Restored() if isinstance(job, Restore):
            _finish_restore(group, job.files, event, now)
        case Observed():
            _find_touched_files(group, event.stamps)
            unit_watch.observe(group, event.unit, now)
        case Acted():
            unit_watch.finish_action(group, event, now)
    _end_step(group, now)
    return group


def _end_step(group: Group, now: Now) -> None:
    if not _find_failing(group):
        group.file_retry = NO_FAILURES
    elif not group.file_retry.failures:
        group.file_retry = group.file_retry.after_failure(now.monotonic)
    if not (group.running or group.next_job or group.dirty or group.alone or _find_undo(group)):
        unit_watch.finish_attempts(group, now)


def _find_undo(group: Group) -> dict[str, OldFile]:
    return {name: each.undo for name, each in group.records.items() if each.undo is not None}


def _find_failing(group: Group) -> Names:
    return frozenset(name for name, each in group.records.items() if each.problem)


def _may_retry(group: Group) -> bool:
    """A command that hangs again must not delay a revert."""
    is_watching = group.pending is not None and group.pending.is_watching and group.pending.can_revert
    return bool(group.file_retry.failures) and not is_watching


def _take_new_values(group: Group, offers: Mapping[str, Offer | str]) -> None:
    for name, offer in offers.items():
        earlier, record = group.offers.get(name), group.records[name]
        group.offers[name] = offer
        if isinstance(offer, Offer) and isinstance(earlier, Offer) and offer.content == earlier.content:
            if offer.id == earlier.id:
                continue
            group.update(name, **{field: offer.id for field in ("offer", "rejected") if getattr(record, field) == earlier.id})
        elif offer == earlier:
            continue
        else:
            group.file_retry = NO_FAILURES if record.problem else group.file_retry
            group.unit_retry = NO_FAILURES
        group.dirty |= {name}
        group.alone = ()


def _retry_now(group: Group, now: Now) -> None:
    for name in group.records:
        group.update(name, is_repaired=False)
    group.try_again(frozenset(group.records))
    group.file_retry = group.restore_retry = NO_FAILURES
    unit_watch.hurry(group, now)


def _find_touched_files(group: Group, stamps: Mapping[str, str]) -> None:
    if group.pending is not None and group.pending.is_watching:
        return
    touched = frozenset(name for name in group.offers if stamps[name] != group.stamps[name])
    group.try_again(group.linked_with(name for name in touched if not stamps[name]))  # nothing has the old content any more
    group.dirty |= touched


def _take_offers(group: Group, now: Now) -> dict[str, Offer | str]:
    if group.alone:
        names, group.alone = group.alone[0], group.alone[1:]
    else:
        names, group.dirty = group.dirty, frozenset()
        if _may_retry(group) and now.monotonic >= group.file_retry.at:
            names |= _find_failing(group)
            group.file_retry = group.file_retry.after_failure(now.monotonic)
        names = group.linked_with(names and names | group.held)  # a new key may be what a held certificate needs
    group.held -= names
    for linked in {group.rules.sets[name] for name in names & group.rejected}:
        offers = {name: group.offers[name] for name in linked if name in group.offers}
        if any(isinstance(each, Offer) and each.id != group.records[name].rejected for name, each in offers.items()):
            for name in linked:
                group.update(name, rejected="", reverted="")
            continue
        names -= linked
        for name, offer in offers.items():
            _set_problem(group, name, offer if isinstance(offer, str) else "")
    return {name: group.offers[name] for name in group.records if name in names and name in group.offers}


def _set_problem(group: Group, name: str, problem: str) -> None:
    if problem and problem != group.records[name].problem:
        group.say(f"{name} stays as it is: {problem}", is_problem=True)
    group.update(name, problem=problem, is_checked=True)


def _accept(group: Group, name: str, offer: Offer, stamp: str) -> None:
    if offer.warning and offer.warning != group.records[name].warning:
        group.say(f"{name}: {offer.warning}", is_problem=True)
    group.update(name, versions=offer.versions, incoming={}, ranks=offer.ranks, offer=offer.id, warning=offer.warning, stamp=stamp)
    _set_problem(group, name, "")


def _has_had_its_restart(group: Group, name: str, offer: Offer) -> bool:
    """A program that edits or deletes its own file would otherwise be restarted without end."""
    record, action = group.records[name], group.rules.actions.get(name)
    return record.is_repaired and record.offer == offer.id and action is not None and action.verb == "restart"


def _begin_change(group: Group, job: Prepare, files: Mapping[str, Comparison], now: Now) -> None:
    changed, failed = dict[str, Offer](), set[str]()
    for name, offer in job.offers.items():
        file = files[name]
        group.stamps[name] = file.stamp
        if isinstance(offer, str) or file.problem:
            _set_problem(group, name, offer if isinstance(offer, str) else file.problem)
            failed.add(name)
        elif file.difference == "none":
            _accept(group, name, offer, file.stamp)
        elif file.difference == "content" and _has_had_its_restart(group, name, offer):
            _accept(group, name, offer, group.records[name].stamp)
        else:
            changed[name] = offer
    waiting = group.linked_with(group.linked_with(changed) - job.offers.keys())
    changed = {name: offer for name, offer in changed.items() if name not in waiting and not _is_held_by(group, name, failed)}
    if not changed:
        return
    for name, offer in changed.items():
        undo = OldFile(files[name].copy, group.records[name].versions, now.monotonic) if job.needs_copies else None
        group.update(name, incoming=offer.versions, ranks=offer.ranks, undo=undo)
    group.change = Change(changed, is_quiet=all(_has_had_its_restart(group, *each) for each in changed.items()))
    group.next_job = Check(group.rules.checks) if group.rules.checks else Replace(changed)


def _is_held_by(group: Group, name: str, failed: set[str]) -> bool:
    if causes := group.rules.sets[name] & failed:
        _set_problem(group, name, f"it must change together with {min(causes)}, which has failed")
    return bool(causes)


def _finish_replacement(group: Group, change: Change, result: Replaced, now: Now) -> None:
    if result.problems:
        for name in change.offers:
            if name in result.problems:
                _set_problem(group, name, result.problems[name])
            elif not _is_held_by(group, name, set(result.problems)):
                group.dirty |= {name}
        group.change = None
    elif group.rules.checks:
        group.change, group.next_job = change._replace(stamps=result.stamps), Check(group.rules.checks)
    else:
        _commit(group, change, result.stamps, "", now)


def _judge_checks(group: Group, change: Change, result: Checked, now: Now) -> None:
    if change.stamps is None:
        group.change, group.next_job = change._replace(failed_before=frozenset(result.failures)), Replace(change.offers)
    elif broken := [reason for command, reason in result.failures.items() if command not in change.failed_before]:
        for name in change.offers:
            _set_problem(group, name, f"{broken[0]} with the new file, so the old one is back. The service tries again")
        sets = tuple(dict.fromkeys(group.rules.sets[name] for name in change.offers))
        group.change, group.held = None, group.held.union(change.offers)
        group.alone = sets if len(sets) > 1 else group.alone
    else:
        _commit(group, change, change.stamps, next(iter(result.failures.values()), ""), now)


def _commit(group: Group, change: Change, stamps: Mapping[str, str], check_problem: str, now: Now) -> None:
    unit_watch.choose_members(group, now)
    keeps_fallbacks = not change.is_quiet and unit_watch.can_revert(group, now)
    for name, offer in change.offers.items():
        record = group.records[name]
        was_removed = record.offer == offer.id and record.undo is not None and not record.undo.copy
        fallback = record.fallback or (record.undo if keeps_fallbacks and not was_removed else None)
        group.update(name, undo=None, fallback=fallback, is_repaired=record.offer == offer.id)
        group.stamps[name] = stamps[name]
        _accept(group, name, offer, stamps[name])
        group.say(f"{name} has " + ", ".join(f"{config} version {version}" for config, version in offer.versions.items()))
        if check_problem:
            group.update(name, warning=offer.warning or f"{check_problem}, with the old file too")
    group.change = None
    if group.rules.unit and not change.is_quiet:
        unit_watch.schedule_action(group, change.offers.keys(), now, can_revert=keeps_fallbacks, check_problem=check_problem)


def _finish_restore(group: Group, files: Mapping[str, OldFile], result: Restored, now: Now) -> None:
    if result.problem:
        for name in files:
            _set_problem(group, name, f"the old file cannot be put back: {result.problem}")
        group.restore_retry = group.restore_retry.after_failure(now.monotonic)
        return
    for name, old in files.items():
        group.update(name, undo=None, versions=old.versions, stamp=result.stamps[name])
        group.stamps[name] = result.stamps[name]
    group.try_again(group.linked_with(result.lost))
    if group.restore_retry.failures:
        group.dirty, group.restore_retry = group.dirty.union(files), NO_FAILURES
    unit_watch.note_unit(group, result.unit, now)
    unit_watch.follow_restore(group, files, now)
