"""Compares the translated applications with the existing ones, and finds what is new, equal or different. It changes nothing."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ssod.cli.common.client import Client, path_of
from ssod.cli.common.errors import ProblemAnswer
from ssod.cli.common.progress import Advance
from ssod.cli.common.responses import Application, ApplicationWritten
from ssod.core.access import canonical
from ssod.core.mappings import is_exclusive
from ssod.entsso.principals import PersonMapping
from ssod.entsso.translate import Wanted
from ssod.schemas.access import Roles
from ssod.schemas.applications import ConfigWritten
from ssod.schemas.mappings import Mapping as Stored
from ssod.schemas.mappings import Mappings

PAGE = 1000
# How many names one line lists at most.
_NAMED = 12

Document = dict[str, Any]


@dataclass
class ConfigPlan:
    """`values` will be written to the configuration. If `kept` is true, the other existing values stay. They must be read first,
    because a write replaces the whole configuration.
    """

    application: str
    name: str
    version: int
    values: dict[str, str] = field(repr=False)
    kept: bool


@dataclass
class Plan:
    """`created` are applications in the form of an import. `changed` are complete applications with their version."""

    created: list[Document] = field(default_factory=list)
    changed: dict[str, Document] = field(default_factory=dict)
    configs: list[ConfigPlan] = field(default_factory=list)
    mappings: list[PersonMapping] = field(default_factory=list)
    moved: dict[str, list[PersonMapping]] = field(default_factory=dict)
    roles: dict[str, list[str]] = field(default_factory=dict)
    # For each application, the mappings whose credentials are still missing.
    without_credentials: dict[str, list[PersonMapping]] = field(default_factory=dict)
    fields: dict[str, list[str]] = field(default_factory=dict)
    lines: list[str] = field(default_factory=list)
    equal: int = 0

    def steps(self) -> int:
        moved = sum(map(len, self.moved.values()))
        return sum(map(len, (self.created, self.changed, self.configs, self.mappings, self.roles))) + moved


class Comparison:
    def __init__(self, client: Client, here: Mapping[str, Application], advance: Advance, *, replace: bool) -> None:
        self._client = client
        self._here = here
        self._advance = advance
        self._replace = replace
        self._compared = 0
        self.plan = Plan()
        self.problems: list[str] = []

    def _tell(self) -> None:
        self._compared += 1
        self._advance(self._compared, self._compared)

    def add_application(self, wanted: Wanted) -> None:
        """Compare an application with the existing one, and plan the import. Raises ProblemAnswer if ssod refuses a dry run."""
        self._tell()
        before = self._here.get(wanted.name)
        self.plan.fields[wanted.name] = [each.name for each in wanted.fields]
        told = self._new(wanted) if before is None else self._existing(wanted, before)
        if wanted.configs and before and before.type != wanted.type and not self._replace:
            told.append(f"its values are left out, because an application of the type {before.type} keeps none")
        else:
            for name, values in wanted.configs.items():
                told += self._config(before, wanted, name, dict(values))
        if told:
            told += [f"without a value: {_some(wanted.empty)}"] if wanted.empty else []
            self.plan.lines += [f"{wanted.name}: {told[0]}", *(f"  {line}" for line in (*told[1:], *wanted.notes))]
        else:
            self.plan.equal += 1

    def _new(self, wanted: Wanted) -> list[str]:
        document = _document(wanted, None)
        self.plan.created.append({"name": wanted.name, **document})
        told = [f"new, {wanted.type}, {'enabled' if document['enabled'] else 'disabled'}"]
        told += [f"{who}: {_some(document[who]) or 'nobody'}" for who in ("users", "administrators")]
        fields = [f"{each['name']} (masked)" if each["masked"] else each["name"] for each in document["fields"]]
        return [*told, f"fields: {_some(fields) or 'none'}"]

    def _existing(self, wanted: Wanted, before: Application) -> list[str]:
        added = [each for each in wanted.fields if each.name not in {there.name for there in before.fields}]
        differences = list(_differences(wanted, before))
        if added or (differences and self._replace):
            document = (
                _document(wanted, before) if self._replace else _document(Wanted(wanted.name, before.type, tuple(added)), before)
            )
            self.plan.changed[wanted.name] = document | {"if_version": before.version}
            if document["type"] != before.type:
                self._try_type(wanted, before, document)
        told = [f"new fields: {_some(each.name for each in added)}"] if added else []
        return told + self._told_differences(differences)

    def _try_type(self, wanted: Wanted, before: Application, document: Document) -> None:
        """Report a problem if the application has another type here. Changing the type would delete its data."""
        try:
            path = path_of("applications", wanted.name) + "?dry_run=true"
            self._client.compute(path, document, ApplicationWritten, method="PUT")
        except ProblemAnswer as refusal:
            if refusal.name != "data-loss":
                raise
            self.problems.append(
                f"{wanted.name} has the type {before.type} here, and {wanted.type} in its file, and another type would delete its "
                f"data: add --without {wanted.name}, or delete it first with `ssoctl application delete {wanted.name}`"
            )

    def _told_differences(self, names: list[str]) -> list[str]:
        if not names:
            return []
        return [f"{'replaced' if self._replace else 'different, and stays as it is without --replace'}: {_some(names)}"]

    def _config(self, before: Application | None, wanted: Wanted, name: str, values: dict[str, str]) -> list[str]:
        application = wanted.name
        if before is None:
            self.plan.configs.append(ConfigPlan(application, name, 0, values, kept=False))
            return [f"configuration {name}: new, with {_some(values)}"]
        declared = {each.name for each in before.fields}
        asked = {each: value for each, value in values.items() if each in declared}
        path = path_of("applications", application, "config", name) + "?dry_run=true"
        written = self._client.compute(path, {"properties": asked}, ConfigWritten, method="PUT").document
        added = [*written.changes.added, *(each for each in values if each not in declared)]
        changed = written.changes.changed
        differences = self._told_differences(changed)
        if emptied := [each for each in written.changes.removed if each in wanted.empty]:
            differences.append(f"without a value in the file, and keeps its value here: {_some(emptied)}")
        if written.version and not added and not (changed and self._replace):
            return [f"configuration {name}: {line}" for line in differences]
        if changed and not self._replace:
            values = {each: value for each, value in values.items() if each not in changed}
        kept = bool(written.changes.removed or (changed and not self._replace))
        self.plan.configs.append(ConfigPlan(application, name, written.version, values, kept))
        told = [f"configuration {name}: {f'new values for {_some(added)}' if written.version else f'new, with {_some(values)}'}"]
        return (told if added or not written.version else []) + [f"configuration {name}: {line}" for line in differences]

    def add_roles(self, wanted: Mapping[str, tuple[str, ...]]) -> None:
        """Members are only added, so that nobody loses a role through an import."""
        stored = self._client.read(path_of("roles"), Roles).document.roles if wanted else []
        for each in stored:
            there = set(map(canonical, each.members))
            new = [member for member in wanted.get(each.role, ()) if canonical(member) not in there]
            if new:
                self.plan.roles[each.role] = [*each.members, *new]
                self.plan.lines.append(f"{each.role}: new members {_some(new)}")

    def add_mappings(self, wanted: Iterable[PersonMapping]) -> None:
        by_application: dict[str, list[PersonMapping]] = {}
        for each in wanted:
            by_application.setdefault(each.application, []).append(each)
        for name, mappings in by_application.items():
            self._tell()
            there = {}
            if name in self._here:
                there = {canonical(each.principal): each for each in self._stored(name)}
                self.plan.fields.setdefault(name, [each.name for each in self._here[name].fields])
            new = [each for each in mappings if canonical(each.principal) not in there]
            if there and is_exclusive(self._here[name].type):
                self._check_owners(name, new, {each.external_id: each.principal for each in there.values()})
            known = [(each, there[canonical(each.principal)]) for each in mappings if canonical(each.principal) in there]
            other = [each for each, stored in known if (each.external_id, each.position) != (stored.external_id, stored.position)]
            self.plan.mappings += new
            if other and self._replace:
                self.plan.moved[name] = other
            self.plan.without_credentials[name] = [*new, *(each for each, stored in known if not stored.fields)]
            told = [f"{len(new)} new mapping{'' if len(new) == 1 else 's'}"] if new else []
            told += self._told_differences([each.principal for each in other])
            self.plan.lines += [f"{name}: {line}" for line in told]

    def _check_owners(self, name: str, new: Iterable[PersonMapping], owners: Mapping[str, str]) -> None:
        """Report accounts that belong to another principal here. That happens if accounts.yml was corrected after an import."""
        self.problems += [
            f"{name}: {each.external_id}, for {each.principal}, belongs to {owner} here: correct accounts.yml, or delete that "
            f"mapping with `ssoctl mapping delete {name} {owner}`"
            for each in new
            if (owner := owners.get(each.external_id))
        ]

    def _stored(self, application: str) -> Iterator[Stored]:
        after: str | None = ""
        while after is not None:
            query = {"after": after, "limit": PAGE}
            page = self._client.read(path_of("applications", application, "mappings", query=query), Mappings).document
            yield from page.mappings
            after = page.next


def _document(wanted: Wanted, before: Application | None) -> Document:
    """The complete application in the form of the API. What the file does not specify keeps its present or default value."""
    base = before or Application(name="", enabled=False, administrators=[], users=[], fields=[], version=0)
    there = {each.name: each for each in base.fields}
    fields = {each.name: {"name": each.name, "masked": each.masked, "label": each.label} for each in base.fields}
    for each in wanted.fields:
        stored = there.get(each.name)
        masked = each.masked if each.masked is not None else stored is None or stored.masked
        label = stored.label if stored and each.label == each.name else each.label
        fields[each.name] = {"name": each.name, "masked": masked, "label": label}
    return {
        "type": wanted.type,
        "enabled": base.enabled if wanted.enabled is None else wanted.enabled,
        "description": base.description if wanted.description is None else wanted.description,
        "contact": base.contact if wanted.contact is None else wanted.contact,
        "users": list(base.users if wanted.users is None else wanted.users),
        "administrators": list(base.administrators if wanted.administrators is None else wanted.administrators),
        "fields": list(fields.values()),
        "flags": {**base.flags, **wanted.flags},
    }


def _differences(wanted: Wanted, before: Application) -> Iterator[str]:
    document = _document(wanted, before)
    for name in ("type", "enabled", "description", "contact"):
        if document[name] != getattr(before, name):
            yield name
    for name in ("users", "administrators"):
        if set(map(canonical, document[name])) != set(map(canonical, getattr(before, name))):
            yield name
    yield from (name for name, value in wanted.flags.items() if before.flags.get(name) != value)
    there = {each.name: {"name": each.name, "masked": each.masked, "label": each.label} for each in before.fields}
    yield from (f"field {each['name']}" for each in document["fields"] if each["name"] in there and there[each["name"]] != each)


def _some(names: Iterable[str]) -> str:
    names = list(names)
    more = len(names) - _NAMED
    return ", ".join(names[:_NAMED]) + (f" and {more} more" if more > 0 else "")
