"""Compares the translated applications with the existing ones, and finds what is new, equal or different. It changes nothing."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

import msgspec

from ssod.cli.common.client import SsodClient, api_path
from ssod.cli.common.errors import ProblemError
from ssod.cli.common.output import abbreviate_list
from ssod.cli.common.progress import ProgressCallback
from ssod.core.access import normalize_principal
from ssod.core.mappings import requires_unique_external_ids
from ssod.entsso.principals import DesiredMapping
from ssod.entsso.translate import DesiredApplication
from ssod.schemas.access import Roles
from ssod.schemas.applications import Application, ApplicationWritten, ConfigWritten
from ssod.schemas.mappings import Mapping as Stored
from ssod.schemas.mappings import Mappings

MAPPINGS_PAGE_SIZE = 1000

Document = dict[str, Any]


@dataclass
class PlannedConfigWrite:
    """`values` will be written to the configuration. If `keeps_other_values` is true, the other existing values stay. They must be
    read first, because a write replaces the whole configuration.
    """

    application: str
    name: str
    version: int
    values: dict[str, str] = field(repr=False)
    keeps_other_values: bool


@dataclass
class Plan:
    """`created` are applications in the form of an import. `changed` are complete applications with their version."""

    created: list[Document] = field(default_factory=list)
    changed: dict[str, Document] = field(default_factory=dict)
    configs: list[PlannedConfigWrite] = field(default_factory=list)
    mappings: list[DesiredMapping] = field(default_factory=list)
    changed_mappings: dict[str, list[DesiredMapping]] = field(default_factory=dict)
    roles: dict[str, list[str]] = field(default_factory=dict)
    # For each application, the mappings whose credentials are still missing.
    without_credentials: dict[str, list[DesiredMapping]] = field(default_factory=dict)
    fields: dict[str, list[str]] = field(default_factory=dict)
    lines: list[str] = field(default_factory=list)
    equal: int = 0

    def step_count(self) -> int:
        moved = sum(map(len, self.changed_mappings.values()))
        return sum(map(len, (self.created, self.changed, self.configs, self.mappings, self.roles))) + moved


class ImportPlanner:
    def __init__(
        self, client: SsodClient, existing: Mapping[str, Application], advance: ProgressCallback, *, replace: bool
    ) -> None:
        self._client = client
        self._applications = existing
        self._advance = advance
        self._replace = replace
        self._compared = 0
        self.plan = Plan()
        self.problems: list[str] = []

    def _report_progress(self) -> None:
        self._compared += 1
        self._advance(self._compared, self._compared)

    def add_application(self, desired: DesiredApplication) -> None:
        """Compare an application with the existing one, and plan the import. Raises ProblemError if ssod refuses a dry run."""
        self._report_progress()
        before = self._applications.get(desired.name)
        self.plan.fields[desired.name] = [each.name for each in desired.fields]
        report = self._plan_new_application(desired) if before is None else self._plan_existing_application(desired, before)
        if desired.configs and before and before.type != desired.type and not self._replace:
            report.append(f"its values are left out, because an application of the type {before.type} has no configurations")
        else:
            for name, values in desired.configs.items():
                report += self._plan_config(before, desired, name, dict(values))
        if report:
            report += [f"without a value: {abbreviate_list(desired.empty_fields)}"] if desired.empty_fields else []
            self.plan.lines += [f"{desired.name}: {report[0]}", *(f"  {line}" for line in (*report[1:], *desired.notes))]
        else:
            self.plan.equal += 1

    def _plan_new_application(self, desired: DesiredApplication) -> list[str]:
        document = _merged_application_body(desired, None)
        self.plan.created.append({"name": desired.name, **document})
        report = [f"new, {desired.type}, {'enabled' if document['enabled'] else 'disabled'}"]
        report += [f"{role}: {abbreviate_list(document[role]) or 'nobody'}" for role in ("users", "administrators")]
        fields = [f"{each['name']} (masked)" if each["masked"] else each["name"] for each in document["fields"]]
        return [*report, f"fields: {abbreviate_list(fields) or 'none'}"]

    def _plan_existing_application(self, desired: DesiredApplication, before: Application) -> list[str]:
        added = [each for each in desired.fields if each.name not in {current.name for current in before.fields}]
        differences = list(_find_application_differences(desired, before))
        if added or (differences and self._replace):
            document = (
                _merged_application_body(desired, before)
                if self._replace
                else _merged_application_body(DesiredApplication(desired.name, before.type, tuple(added)), before)
            )
            self.plan.changed[desired.name] = document | {"if_version": before.version}
            if document["type"] != before.type:
                self._check_type_change(desired, before, document)
        report = [f"new fields: {abbreviate_list(each.name for each in added)}"] if added else []
        return report + self._describe_differences(differences)

    def _check_type_change(self, desired: DesiredApplication, before: Application, document: Document) -> None:
        """Report a problem if the application has another type here. Changing the type would delete its data."""
        try:
            path = api_path("applications", desired.name)
            self._client.preview_change("PUT", path, document, ApplicationWritten)
        except ProblemError as refusal:
            if refusal.name != "data-loss":
                raise
            self.problems.append(
                f"{desired.name} has the type {before.type} here, and {desired.type} in its file; changing it would delete its data: "
                f"add --without {desired.name}, or delete it first with `ssoctl application delete {desired.name}`"
            )

    def _describe_differences(self, names: list[str]) -> list[str]:
        if not names:
            return []
        return [f"{'replaced' if self._replace else 'different, and stays as it is without --replace'}: {abbreviate_list(names)}"]

    def _plan_config(self, before: Application | None, desired: DesiredApplication, name: str, values: dict[str, str]) -> list[str]:
        application = desired.name
        if before is None:
            self.plan.configs.append(PlannedConfigWrite(application, name, 0, values, keeps_other_values=False))
            return [f"configuration {name}: new, with {abbreviate_list(values)}"]
        declared = {each.name for each in before.fields}
        declared_values = {each: value for each, value in values.items() if each in declared}
        path = api_path("applications", application, "config", name)
        preview = self._client.preview_change("PUT", path, {"properties": declared_values}, ConfigWritten).document
        added = [*preview.changes.added, *(each for each in values if each not in declared)]
        changed = preview.changes.changed
        differences = self._describe_differences(changed)
        if emptied := [each for each in preview.changes.removed if each in desired.empty_fields]:
            differences.append(f"without a value in the file, and keeps its value here: {abbreviate_list(emptied)}")
        if preview.version and not added and not (changed and self._replace):
            return [f"configuration {name}: {line}" for line in differences]
        if changed and not self._replace:
            values = {each: value for each, value in values.items() if each not in changed}
        keeps_other_values = bool(preview.changes.removed or (changed and not self._replace))
        self.plan.configs.append(PlannedConfigWrite(application, name, preview.version, values, keeps_other_values))
        if not preview.version:
            differences.insert(0, f"new, with {abbreviate_list(values)}")
        elif added:
            differences.insert(0, f"new values for {abbreviate_list(added)}")
        return [f"configuration {name}: {line}" for line in differences]

    def add_roles(self, desired: Mapping[str, tuple[str, ...]]) -> None:
        """Members are only added, so that nobody loses a role through an import."""
        stored = self._client.get(api_path("roles"), Roles).document.roles if desired else []
        for each in stored:
            current = set(map(normalize_principal, each.members))
            new = [member for member in desired.get(each.role, ()) if normalize_principal(member) not in current]
            if new:
                self.plan.roles[each.role] = [*each.members, *new]
                self.plan.lines.append(f"{each.role}: new members {abbreviate_list(new)}")

    def add_mappings(self, desired: Iterable[DesiredMapping]) -> None:
        by_application: dict[str, list[DesiredMapping]] = {}
        for each in desired:
            by_application.setdefault(each.application, []).append(each)
        for name, mappings in by_application.items():
            self._report_progress()
            current = {}
            if name in self._applications:
                current = {normalize_principal(each.principal): each for each in self._list_mappings(name)}
                self.plan.fields.setdefault(name, [each.name for each in self._applications[name].fields])
            new = [each for each in mappings if normalize_principal(each.principal) not in current]
            if current and requires_unique_external_ids(self._applications[name].type):
                self._report_account_conflicts(name, new, {each.external_id: each.principal for each in current.values()})
            pairs = [
                (each, current[normalize_principal(each.principal)])
                for each in mappings
                if normalize_principal(each.principal) in current
            ]
            other = [each for each, stored in pairs if (each.external_id, each.position) != (stored.external_id, stored.position)]
            self.plan.mappings += new
            if other and self._replace:
                self.plan.changed_mappings[name] = other
            self.plan.without_credentials[name] = [*new, *(each for each, stored in pairs if not stored.fields)]
            report = [f"{len(new)} new mapping{'' if len(new) == 1 else 's'}"] if new else []
            report += self._describe_differences([each.principal for each in other])
            self.plan.lines += [f"{name}: {line}" for line in report]

    def _report_account_conflicts(self, name: str, new: Iterable[DesiredMapping], owners: Mapping[str, str]) -> None:
        """Report accounts that belong to another principal here. That happens if accounts.yml was corrected after an import."""
        self.problems += [
            f"{name}: {each.external_id}, for {each.principal}, belongs to {owner} here: correct accounts.yml, or delete that "
            f"mapping with `ssoctl mapping delete {name} {owner}`"
            for each in new
            if (owner := owners.get(each.external_id))
        ]

    def _list_mappings(self, application: str) -> Iterator[Stored]:
        after: str | None = ""
        while after is not None:
            query = {"after": after, "limit": MAPPINGS_PAGE_SIZE}
            page = self._client.get(api_path("applications", application, "mappings", query=query), Mappings).document
            yield from page.mappings
            after = page.next


def _merged_application_body(desired: DesiredApplication, before: Application | None) -> Document:
    """The complete application in the form of the API. What the file does not specify keeps its present or default value."""
    base = before or Application(name="", enabled=False, administrators=[], users=[], fields=[], version=0)
    current = {each.name: each for each in base.fields}
    fields = {each.name: {"name": each.name, "masked": each.masked, "label": each.label} for each in base.fields}
    for each in desired.fields:
        stored = current.get(each.name)
        masked = each.masked if each.masked is not None else stored is None or stored.masked
        label = stored.label if stored and each.label == each.name else each.label
        fields[each.name] = {"name": each.name, "masked": masked, "label": label}
    return {
        "type": desired.type,
        "enabled": base.enabled if desired.enabled is None else desired.enabled,
        "description": base.description if desired.description is None else desired.description,
        "contact": base.contact if desired.contact is None else desired.contact,
        "users": list(base.users if desired.users is None else desired.users),
        "administrators": list(base.administrators if desired.administrators is None else desired.administrators),
        "fields": list(fields.values()),
        "flags": {**(msgspec.structs.asdict(before.flags) if before else {}), **desired.flags},
    }


def _find_application_differences(desired: DesiredApplication, before: Application) -> Iterator[str]:
    document = _merged_application_body(desired, before)
    for name in ("type", "enabled", "description", "contact"):
        if document[name] != getattr(before, name):
            yield name
    for name in ("users", "administrators"):
        if set(map(normalize_principal, document[name])) != set(map(normalize_principal, getattr(before, name))):
            yield name
    yield from (name for name, value in desired.flags.items() if getattr(before.flags, name) != value)
    current = {each.name: {"name": each.name, "masked": each.masked, "label": each.label} for each in before.fields}
    yield from (f"field {each['name']}" for each in document["fields"] if each["name"] in current and current[each["name"]] != each)
