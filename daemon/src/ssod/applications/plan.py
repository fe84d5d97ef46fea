"""Describes what a change of an application would do, before it is made: the changes, and the stored data that it would destroy."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

import msgspec

from ssod.core.limits import MAX_APPLICATION_MEMBERS
from ssod.core.secret_fields import is_masked_by_default
from ssod.db.applications import application_to_row, parse_application, without_withdrawn_rights
from ssod.db.records import Application, ApplicationUsage, ApplicationUsageCounts
from ssod.db.signing.tables import APPLICATIONS
from ssod.schemas.applications import ApplicationType, Field, FieldSpec, Flags, Plan

_APPLICATION_DATA_NOUNS = ("configuration", "mapping", "unit credential")


class ApplicationSpec(NamedTuple):
    """The wanted state of an application. A property that is None, or missing in `flags` or `history`, keeps its present value.
    In a new application, it gets its default.
    """

    name: str
    description: str
    contact: str
    administrators: tuple[str, ...]
    users: tuple[str, ...]
    fields: tuple[Field | FieldSpec, ...]
    enabled: bool | None
    type: ApplicationType | None
    flags: dict[str, bool | int]
    history: dict[str, int] = {}  # noqa: RUF012  never modified

    def apply_to(self, before: Application | None) -> Application:
        """The complete application: the wanted state, and `before` for everything else. Its version is the version of `before`, or
        0 for a new application.
        """
        base = before or Application(
            name=self.name, description="", contact="", enabled=False, administrators=(), users=(), fields=(), version=0
        )
        return base._replace(
            description=self.description,
            contact=self.contact,
            enabled=base.enabled if self.enabled is None else self.enabled,
            administrators=_keep_order_if_same_members(base.administrators, self.administrators),
            users=_keep_order_if_same_members(base.users, self.users),
            fields=complete_fields(self.fields, base.fields),
            type=base.type if self.type is None else self.type,
            flags=msgspec.structs.replace(base.flags, **self.flags),
            history=msgspec.structs.replace(base.history, **self.history),
            deleting=(),
            rejected=None,
        )


def complete_fields(declared: Iterable[Field | FieldSpec], stored: Iterable[Field]) -> tuple[Field, ...]:
    """Decide `masked` for the fields that leave it out."""
    masks = {each.name: each.masked for each in stored}
    return tuple(
        Field(each.name, is_masked_by_default(each.name, masks) if each.masked is msgspec.UNSET else each.masked, each.label)
        for each in declared
    )


def _keep_order_if_same_members(before: tuple[str, ...], desired: tuple[str, ...]) -> tuple[str, ...]:
    """Return the stored principals if only their order differs, because a new order does not count as a change."""
    return before if set(before) == set(desired) else tuple(dict.fromkeys(desired))


def describe_long_lists(before: Application | None, desired: Application) -> list[str]:
    """A list that is stored may stay above the limit, but must not grow."""
    lengths = {role: len(getattr(desired, role)) for role in ("administrators", "users")}
    return [
        f"application {desired.name} would have {length:,} {role}, and the limit is {MAX_APPLICATION_MEMBERS:,}"
        for role, length in lengths.items()
        if length > max(MAX_APPLICATION_MEMBERS, len(getattr(before, role, ())))
    ]


def unusable_application_reasons(application: Application) -> list[str]:
    """Every reason why nobody could use this application, for example that it has no users."""
    if application.type is not ApplicationType.CONFIG_STORE and not application.users:
        return [f"an application of the type {application.type} is used by its users, and none is named"]
    if not application.users and not application.administrators:
        return ["nobody may use it: it has no users and no administrators"]
    return []


def may_stay_without_users(before: Application | None, desired: Application) -> bool:
    """The last user can be taken out of an enabled application. To disable it instead would also stop its units."""
    if before is None or not before.enabled or before.type is not desired.type:
        return False
    return len({*before.users, *before.administrators} - {*desired.users, *desired.administrators}) <= 1


def plan_application_change(before: Application | None, desired: Application, usage: ApplicationUsage) -> Plan:
    """Each item of the plan is a sentence. The data that `destroys` lists is then only in the history, if at all."""
    if before is None:
        state = "enabled" if desired.enabled else "disabled"
        return Plan(changes=[f"application {desired.name} of the type {desired.type} is created, {state}"], destroys=[])
    return Plan(changes=describe_application_changes(before, desired), destroys=describe_data_losses(before, desired, usage))


def describe_application_changes(before: Application, desired: Application) -> list[str]:
    changes = ["the deletion that was begun is completed"] if before.deleting else []
    changes += ["the row that was rejected is replaced"] if before.rejected else []
    changes += [f"the {each} changes" for each in ("description", "contact") if getattr(before, each) != getattr(desired, each)]
    if before.type != desired.type:
        changes.append(f"the type changes from {before.type} to {desired.type}")
    if before.enabled != desired.enabled:
        changes.append("it is enabled" if desired.enabled else "it is disabled")
    for role, old, new in (
        ("administrators", before.administrators, desired.administrators),
        ("users", before.users, desired.users),
    ):
        changes += [f"{principal} is added to the {role}" for principal in sorted(set(new) - set(old))]
        changes += [f"{principal} is removed from the {role}" for principal in sorted(set(old) - set(new))]
    if before.history != desired.history:
        changes.append(
            f"the history keeps {desired.history.versions} versions, and deleted entries for {desired.history.days} days"
        )
    return changes + _describe_field_changes(before.fields, desired.fields) + _describe_flag_changes(before.flags, desired.flags)


def _describe_field_changes(before: tuple[Field, ...], desired: tuple[Field, ...]) -> list[str]:
    old, new = {field.name: field for field in before}, {field.name: field for field in desired}
    changes = [f"field {name} is added{', masked' if new[name].masked else ''}" for name in new if name not in old]
    changes += [f"field {name} is removed" for name in old if name not in new]
    common = [name for name in new if name in old]
    for name in common:
        if old[name].masked and not new[name].masked:
            changes.append(f"field {name} is unmasked: its values are shown to everybody who may read the configuration")
        elif new[name].masked and not old[name].masked:
            changes.append(f"field {name} is masked")
        if old[name].label != new[name].label:
            changes.append(f"the label of field {name} changes")
    if common != [name for name in old if name in new]:
        changes.append("the order of the fields changes")
    return changes


def _describe_flag_changes(before: Flags, desired: Flags) -> list[str]:
    def text(value: bool | int) -> str:
        return str(value).lower()

    return [
        f"{name} changes from {text(getattr(before, name))} to {text(getattr(desired, name))}"
        for name in Flags.__struct_fields__
        if getattr(before, name) != getattr(desired, name)
    ]


def describe_data_losses(before: Application, desired: Application, usage: ApplicationUsage) -> list[str]:
    if before.type != desired.type:
        return describe_data_deletions(usage.all)
    return [
        f"field {name} is deleted from {_pluralize(count, noun)}"
        for name, counts in usage.by_field.items()
        for count, noun in zip(counts, _APPLICATION_DATA_NOUNS, strict=True)
        if count
    ]


def only_takes_away(before: Application, desired: Application) -> bool:
    """Whether the change withdraws rights, and does nothing else."""
    old, new = (application_to_row(each, 0) for each in (before, desired))
    withdrawn = APPLICATIONS.rights_of(old) - APPLICATIONS.rights_of(new)
    rest = without_withdrawn_rights(old, withdrawn) if withdrawn else None
    return rest is not None and not describe_application_changes(parse_application(rest), desired)


def describe_unfinished_deletion(application: Application) -> str:
    """For an application whose data is marked for deletion."""
    if application.visible_to_callers is None:
        return f"application {application.name} is partly deleted, and serves nothing"
    return f"the values of {', '.join(application.deleting)} in application {application.name} are partly deleted, and not served"


def describe_data_deletions(counts: ApplicationUsageCounts) -> list[str]:
    return [
        f"{_pluralize(count, noun)} {'is' if count == 1 else 'are'} deleted"
        for count, noun in zip(counts, _APPLICATION_DATA_NOUNS, strict=True)
        if count
    ]


def _pluralize(count: int, noun: str) -> str:
    return f"{count} {noun}{'' if count == 1 else 's'}"
