"""Decides what the rollback of an application does with its grants to units."""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from ssod.core.history import ChangeRecord
from ssod.db.records import UnitCredential


class GrantFacts(NamedTuple):
    """`saved` are the grants that were deleted with a definition since the time, and have no other change. `first_changes` has the
    first record of each grant after the time, by its name. `signed_later` names present grants that were written after it,
    maybe without a record.
    """

    present: Sequence[UnitCredential]
    saved: Sequence[UnitCredential]
    first_changes: Mapping[str, ChangeRecord]
    signed_later: Collection[str]


class GrantPlan(NamedTuple):
    remove: list[UnitCredential]
    restore: list[UnitCredential]
    problems: list[str]


def plan_grants(facts: GrantFacts) -> GrantPlan:
    """Only a saved grant comes back, because anybody who can write to the database can forge a record."""
    plan, present = GrantPlan([], [], []), {each.name: each for each in facts.present}
    saved: dict[str, list[UnitCredential]] = {}
    for each in facts.saved:
        saved.setdefault(each.name, []).append(each)
    for name in sorted({*saved, *facts.first_changes, *facts.signed_later}):
        now, first, (unit, _unused, credential) = present.get(name), facts.first_changes.get(name), name.partition("/")
        if first is not None and first.action == "create":
            plan.remove.extend([now] if now else [])
        elif first is not None and first.action != "undelete":
            source = "".join(first.fields)
            if now is not None and now.source == source:
                continue
            if old := next((each for each in saved.get(name, ()) if each.source == source), None):
                plan.restore.append(old)
            else:
                command = f"ssoctl unit-credential set {first.application} {unit} {credential} {source.replace('/', ' ')}"
                plan.problems.append(
                    f"unit {unit} got {source} as {credential} at that time, and gets {now.source if now else 'nothing'} now;"
                    f" to undo that, run `{command}`"
                )
        elif name in saved:
            plan.restore.extend([] if now else saved[name][:1])
        elif now is not None and name in facts.signed_later:
            command = f"ssoctl unit-credential delete {now.application} {unit} {credential}"
            plan.problems.append(f"unit {unit} gets {now.source} as {credential}, maybe only since later; if so, run `{command}`")
    return plan
