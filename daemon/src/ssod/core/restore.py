"""Decides what a rollback or an undelete does with each configuration or mapping."""

import shlex
from collections.abc import Collection, Mapping, Sequence
from types import MappingProxyType
from typing import NamedTuple, TypeGuard

import msgspec

from ssod.core.access import normalize_principal
from ssod.core.crypto.old_version import VersionContent
from ssod.core.field_dates import date_changes
from ssod.core.history import WHY_VERSION_IS_GONE, Action, ChangeRecord, StepAction, Version, changed_names
from ssod.errors import VersionConflict

GAP_IN_HISTORY = "the history has a gap, so nobody knows its version at that time"
LOST_IN_RESTORE = "the restore of the database has lost some of its changes, so nobody knows its version at that time"
STAYS_DISABLED = "it stays disabled; to change that, run `ssoctl mapping enable`"
PENDING_STAYS = "it is a pending value, which its target may have: activate or discard it"
TARGET_HAS_NEWER = "its target has a newer password: set the old one there, and then name the version with `config rollback --to`"
TARGET_STAYS = "this does not change the target back. If the target has the newer password, set the old one there, or undo this"


class Target(NamedTuple):
    """The `version` that an entry must get back, or 0 if it must not exist. With `written_before`, the version is the right one
    only if it is older than this time. `expected` is the current version on which the choice depends. `was_restored`
    means that the last change has brought back this version, which may have expired by that. With `spares_pending`, no pending
    value changes. With `is_named`, the caller has asked for this version by its number.
    """

    name: str
    version: int
    problem: str | None = None
    written_before: int | None = None
    is_disabled_by_user: bool = False
    expected: int | None = None
    was_restored: bool = False
    spares_pending: bool = False
    is_named: bool = False


class ChangesSince(NamedTuple):
    """The changes of an entry after a time. `action_before` and `version_before` are from its last change up to that time. If a
    restore has lost some, `records` has all changes of the entry.
    """

    first: ChangeRecord
    last: ChangeRecord
    action_before: Action | None
    version_before: int | None
    has_change_by_own_user: bool
    records: Sequence[ChangeRecord] = ()


class Candidate(NamedTuple):
    """What is stored for a target. `current` is 0 if the entry is deleted. A content is None if it is unreadable or not there.
    `has_changed_target`: a later version was activated after the system that checks its password had got it. `void_fields` are
    from `find_void_fields`. `is_disabled`: an administrator has disabled the newest version of this mapping.
    """

    current: int
    current_content: VersionContent | None
    newest: int
    is_kept: bool
    content: VersionContent | None
    has_changed_target: bool = False
    void_fields: Collection[str] = ()
    is_disabled: bool = False


class Destination(NamedTuple):
    """The application into which versions come back. `accepts_earlier` allows those of an earlier application with its name.
    `removed_at` says when an earlier field with the name of one of its `fields` was removed.
    """

    type: str
    created_at: int
    fields: Collection[str]
    accepts_earlier: bool
    keeps_deleted: bool
    removed_at: Mapping[str, int] = MappingProxyType({})


class Step(NamedTuple):
    """`content` is what to write. `left_out` are the old values whose fields were removed."""

    name: str
    action: StepAction
    current: int
    target: int
    content: VersionContent | None = None
    fields: Sequence[str] = ()
    left_out: Sequence[str] = ()
    problem: str | None = None
    warning: str | None = None

    @property
    def is_change(self) -> bool:
        return self.action not in {"none", "skip"}


def find_repaired_version(records: Sequence[ChangeRecord], time: int) -> int | None:
    """The version that an entry had at this time, or 0 if it did not exist. `records` are all its changes, in the database's order.

    A repair writes back only the last lost version that each server had. So the result is None if the number of the next change
    shows that one is missing.
    """
    changes = sorted(records, key=lambda each: (each.made_at, each.at))
    before = next((each for each in reversed(changes) if each.made_at <= time), None)
    after = next((each for each in changes if each.made_at > time), None)
    oldest = records[0].replaced or 0  # its own record has expired
    number = after and (after.origin or after).version
    if after is not None and after.follows_loss and number != (before.first_version if before else oldest) + 1:
        return None
    return oldest if before is None else 0 if before.action == "delete" else before.version


def find_void_fields(records: Sequence[ChangeRecord], version: int, updated_at: int, removed_at: Mapping[str, int]) -> set[str]:
    """After a restore, a version can stay current with the value of a removed field. That value did not count, so it must not come
    back from the history either. `records` are those that have written and replaced the version.
    """
    written_at = max((each.made_at for each in records if each.version == version and each.action != "delete"), default=updated_at)
    ends = [each for each in records if each.replaced == version]
    return {
        field for field, at in removed_at.items() if any(written_at <= at < end.at and field not in end.removed for end in ends)
    }


def target_at_time(changes: ChangesSince, time: int) -> Target:
    """The version that the entry had at this time."""
    first, last = changes.first, changes.last
    version = first.replaced or 0
    if changes.has_change_by_own_user:
        return Target(first.name, version, "its own user has changed it since")
    if changes.records:
        found = find_repaired_version(changes.records, time)
        problem, was_restored = LOST_IN_RESTORE if found is None else None, last.restored == found
        return Target(first.name, found or 0, problem, was_restored=was_restored, spares_pending=True)
    if version:
        is_certain = changes.version_before == version and changes.action_before != "delete"
        written_before, was_restored = None if is_certain else time, last.restored == version
        return Target(first.name, version, written_before=written_before, was_restored=was_restored, spares_pending=True)
    is_certain = changes.action_before == "delete" or (changes.action_before is None and first.version == 1)
    return Target(first.name, 0, None if is_certain else GAP_IN_HISTORY)


def withhold_deleted_mapping(target: Target, last: ChangeRecord, definition_changes: Sequence[ChangeRecord]) -> Target:
    """A mapping is a right, so it stays deleted, unless it was deleted with its application. `last` is the entry's last change."""
    if last.kind != "mapping" or last.action != "delete" or target.problem or not target.version:
        return target
    before = max((each for each in definition_changes if each.at <= last.at), key=lambda each: each.at, default=None)
    if before is not None and before.action == "delete":
        return target
    command = shlex.join(["ssoctl", "mapping", "rollback", last.application, last.name, "--to", str(target.version)])
    return target._replace(problem=f"it is deleted now; to change that, run `{command}`")


def was_disabled_by_user_since(versions: Sequence[Version], number: int, principal: str) -> bool:
    """Whether the user has deleted their mapping since this version, or has disabled it and not enabled it again."""
    later, user = [each for each in versions if each.number >= number], normalize_principal(principal)

    def is_own(change: ChangeRecord | None) -> TypeGuard[ChangeRecord]:
        return change is not None and normalize_principal(change.caller) == user

    own = [each.written for each in later if each.number > number and is_own(each.written)]
    return sum("disabled_by_user" in each.fields for each in own) % 2 == 1 or any(is_own(each.deleted) for each in later)


def target_of_undelete(changes: ChangesSince) -> Target | None:
    """None unless the entry was deleted with its application, and nobody has written it since."""
    return (
        Target(changes.first.name, changes.first.version)
        if changes.first == changes.last and changes.first.action == "delete"
        else None
    )


def _why_not_restorable(target: Target, content: VersionContent, destination: Destination) -> str | None:
    # The type decides who gets the credentials of a mapping.
    if content.type != destination.type:
        return f"version {target.version} belongs to an application of the type {content.type}"
    if content.created_at != destination.created_at and not destination.accepts_earlier:
        return f"version {target.version} belongs to a later or earlier application with this name: ask an affiliate administrator"
    return GAP_IN_HISTORY if target.written_before is not None and content.updated_at > target.written_before else None


def _why_pending_stays(target: Target, old: VersionContent, current: VersionContent | None) -> str | None:
    if not target.spares_pending or (current is not None and current.values == old.values):
        return None
    if current is not None and current.pending is not None:
        return PENDING_STAYS
    return "it was a pending value, which is activated or discarded by now" if old.pending is not None else None


def plan_step(target: Target, stored: Candidate, destination: Destination) -> Step:
    step, old, current = Step(target.name, "none", stored.current, target.version), stored.content, stored.current_content
    if target.expected not in {None, stored.current}:
        raise VersionConflict(f"{target.name} was changed meanwhile", next_step="look at its history, and run it again")
    if target.problem is not None:
        return step._replace(action="skip", problem=target.problem)
    if target.version == 0:
        return _plan_deletion(step, stored, destination)
    if not stored.is_kept and (target.version == stored.current or target.was_restored):
        return step
    if old is None:
        why = WHY_VERSION_IS_GONE["unreadable"] if stored.is_kept else "was destroyed, has expired, or was not kept"
        return step._replace(action="skip", problem=f"version {target.version} {why}")
    if problem := _why_not_restorable(target, old, destination) or _why_pending_stays(target, old, current):
        return step._replace(action="skip", problem=problem)
    return _plan_write(step, target, stored, old, destination)


def _plan_write(step: Step, target: Target, stored: Candidate, old: VersionContent, destination: Destination) -> Step:
    current = stored.current_content
    wanted = set(destination.fields).difference(() if target.is_named else stored.void_fields)
    content = _content_to_write(old, current, wanted, is_disabled_by_user=target.is_disabled_by_user)
    fields = changed_names(current.values if current else {}, content.values)
    warning = TARGET_STAYS if stored.has_changed_target and fields else None
    if warning and not target.is_named:
        return step._replace(action="skip", problem=TARGET_HAS_NEWER)
    if stored.is_disabled and not content.attributes["disabled_by_administrator"]:
        content = msgspec.structs.replace(content, attributes={**content.attributes, "disabled_by_administrator": True})
        warning = STAYS_DISABLED
    fields += (
        changed_names(current.attributes, content.attributes) + date_changes(current.dates, content.dates, fields)
        if current
        else []
    )
    step = step._replace(
        content=content, fields=fields, warning=warning, left_out=sorted(old.values.keys() - content.values.keys())
    )
    is_same_version = not stored.current and target.version == stored.newest and content == old
    return step if current is not None and not fields else step._replace(action="undelete" if is_same_version else "rollback")


def _plan_deletion(step: Step, stored: Candidate, destination: Destination) -> Step:
    if stored.current_content is not None and stored.current_content.pending is not None:
        return step._replace(action="skip", problem=PENDING_STAYS)
    if step.current and stored.has_changed_target:
        return step._replace(action="skip", problem="it was created later, but its target has its password: delete it yourself")
    if step.current and stored.is_disabled:  # its callers would get the next mapping, or could make a new one
        return step._replace(action="skip", problem="it was created later, but it is disabled: delete it yourself")
    if step.current and not destination.keeps_deleted:
        return step._replace(action="skip", problem="it was created later, and the history would not keep it: delete it yourself")
    return step._replace(action="delete") if step.current else step


def _content_to_write(
    old: VersionContent, current: VersionContent | None, fields: Collection[str], *, is_disabled_by_user: bool
) -> VersionContent:
    attributes = dict(old.attributes)
    if "disabled_by_user" in attributes:  # only its user may enable a mapping again
        attributes["disabled_by_user"] = is_disabled_by_user or (current or old).attributes["disabled_by_user"]
    values = {field: value for field, value in old.values.items() if field in fields}
    dates = {field: each for field, each in old.dates.items() if field in values}
    return msgspec.structs.replace(old, attributes=attributes, values=values, dates=dates)


def skip_second_spellings(steps: Sequence[Step], taken: Collection[str]) -> list[Step]:
    """Skip each deleted mapping whose user has one in another spelling. `taken` has the normalized principals that keep theirs."""
    return [
        step._replace(action="skip", problem=f"its user now has the mapping {other}")
        if (other := other_spelling_of(step)) in taken
        else step
        for step in steps
    ]


def other_spelling_of(step: Step) -> str | None:
    """If the step brings back a deleted mapping, the name that a new mapping of its user has, unless that is the same."""
    other = normalize_principal(step.name)
    return other if step.is_change and not step.current and other != step.name else None


def account_of(step: Step) -> str | None:
    """The external account that the step gives to its mapping."""
    return step.content.attributes["external_id"] if step.is_change and step.content is not None else None


def skip_taken_accounts(steps: Sequence[Step], owners: Mapping[str, str]) -> list[Step]:
    """Skip each mapping whose account stays with another principal. `owners` has the present principal of each account."""
    result = list(steps)
    while True:
        moving = {step.name for step in result if step.is_change}
        taken = {
            step.name: account
            for step in result
            if (account := account_of(step)) and account in owners and owners[account] not in moving
        }
        if not taken:
            return result
        # A skipped mapping keeps its present account, which another one may need.
        result = [
            step._replace(action="skip", problem=f"{taken[step.name]} is now the account of {owners[taken[step.name]]}")
            if step.name in taken
            else step
            for step in result
        ]
