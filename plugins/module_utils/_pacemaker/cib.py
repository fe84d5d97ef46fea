# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Decides what to change in the configuration of a Pacemaker cluster (its CIB), and shows changes without secrets. It runs no program."""

from __future__ import annotations

import copy
import dataclasses
import re
import typing as t
import xml.etree.ElementTree as ET

CLUSTER_PROPERTY_SET_ID = "cib-bootstrap-options"
SECRET_PARAMETER_PATTERN = re.compile("pass|secret|token|key|community", re.IGNORECASE)
REDACTED_CIB_VALUE = "********"
# Elements whose id refers to another element, and attributes that refer to one.
CIB_REFERENCE_TAGS = ("resource_ref", "obj_ref", "role")
CIB_REFERENCE_ATTRIBUTES = ("rsc", "with-rsc", "first", "then", "id-ref", "reference", "rsc-pattern")
# Older names of roles, which a cluster may still use, and the attributes that contain them.
LEGACY_PACEMAKER_ROLES = {"Master": "Promoted", "Slave": "Unpromoted"}
CIB_ROLE_ATTRIBUTES = ("role", "rsc-role", "with-rsc-role")
# Pacemaker 3.0.2 has renamed these properties. It prefers the new name, which earlier versions ignore.
RENAMED_CLUSTER_PROPERTIES = {
    "stonith-enabled": "fencing-enabled",
    "stonith-action": "fencing-action",
    "stonith-timeout": "fencing-timeout",
    "stonith-max-attempts": "fencing-max-attempts",
    "stonith-watchdog-timeout": "fencing-watchdog-timeout",
    "fence-reaction": "fencing-reaction",
}
CIB_PAUSES = {("target-role", "stopped"), ("target-role", "unpromoted"), ("target-role", "slave"), ("is-managed", "false"), ("maintenance", "true")}
# These sections always exist. All others are created with their first element, and removed with their last.
REQUIRED_CIB_SECTIONS = ("crm_config", "nodes", "resources", "constraints")


class CibError(Exception):
    """The change is refused. Contains every reason, and what to do."""

    def __init__(self, errors: t.Sequence[str], next_step: str) -> None:
        super().__init__("; ".join(errors))
        self.errors = list(errors)
        self.next_step = next_step


@dataclasses.dataclass(frozen=True)
class CibChange:
    """One element that is added, replaced or removed."""

    section: str
    before: ET.Element | None
    after: ET.Element | None

    @property
    def element(self) -> ET.Element:
        """The new element, or the one that is removed."""
        return next(each for each in (self.after, self.before) if each is not None)

    @property
    def id(self) -> str:
        return self.element.get("id", "")

    @property
    def action(self) -> str:
        if self.before is None:
            return "add"
        return "remove" if self.after is None else "replace"


def parse_desired_cib(xml: str, option: str = "xml") -> ET.Element:
    """Parse the configuration in an option. Raises CibError with every error."""
    try:
        desired = ET.fromstring(xml)
    except ET.ParseError as error:
        raise CibError([f"{option} is not well-formed: {error}"], "correct the template that it comes from") from None
    errors = []
    if desired.tag != "configuration":
        errors.append(f"{option} is a {desired.tag} element: give a configuration element")
    for section in desired:
        if section.tag in ("crm_config", "nodes"):
            errors.append(f"section {section.tag} is managed by the cluster itself: use the option properties")
        errors += [f"a {element.tag} in section {section.tag} has no id" for element in section if not element.get("id")]
    if errors:
        raise CibError(errors, "correct the template that it comes from")
    return desired


def canonical_cib_element(element: ET.Element) -> tuple[t.Any, ...]:
    """A form for comparing elements. The order of attributes and white space do not matter; the order of children does.

    An empty set of meta attributes does not count. `crm_resource --meta --delete-parameter` leaves one behind.
    """
    attributes = {name: LEGACY_PACEMAKER_ROLES.get(value, value) if name in CIB_ROLE_ATTRIBUTES else value for name, value in element.attrib.items()}
    children = (child for child in element if child.tag != "meta_attributes" or len(child) or child.get("id-ref"))
    return element.tag, tuple(sorted(attributes.items())), tuple(map(canonical_cib_element, children))


def cib_element_kind(element: ET.Element) -> tuple[str, ...]:
    """The type of an element, without its settings. A fence device may change its agent, because it still fences the same host."""
    names = ("class",) if element.get("class") == "stonith" else ("class", "provider", "type")
    return (element.tag, *(element.get(name, "") for name in names))


def is_same_element_kind(existing: ET.Element, incoming: ET.Element) -> bool:
    """Whether an element may replace another one. An element that only names an id to remove has no type to compare."""
    if incoming.tag != existing.tag or (incoming.get("class") and cib_element_kind(incoming) != cib_element_kind(existing)):
        return False
    inside = {element.get("id"): element for element in existing.iter("primitive") if element is not existing}
    incoming_inside = [element for element in incoming.iter("primitive") if element is not incoming]
    known = [element for element in incoming_inside if element.get("id") in inside]
    return all(cib_element_kind(inside[element.get("id")]) == cib_element_kind(element) for element in known) and (
        bool(known) or not inside or not incoming_inside
    )


def ids_defined_in_element(element: ET.Element) -> list[str]:
    """The ids that are defined by an element and everything in it."""
    return [part.get("id", "") for part in element.iter() if part.get("id") and part.tag not in CIB_REFERENCE_TAGS]


def plan_cib_updates(configuration: ET.Element, desired: ET.Element, properties: t.Mapping[str, t.Any]) -> list[CibChange]:
    """What to add and to replace. Raises CibError with every conflict."""
    changes, errors = [], []
    for desired_section in desired:
        section = configuration.find(desired_section.tag)
        for incoming in desired_section:
            existing = _find_child_by_id(section, incoming.get("id", ""))
            if existing is None:
                changes.append(CibChange(desired_section.tag, None, incoming))
            elif not is_same_element_kind(existing, incoming):
                errors.append(
                    f"there is an existing resource of the same name: {_describe_cib_element(existing)} "
                    f"in section {desired_section.tag} is not {_describe_cib_element(incoming)}"
                )
            elif canonical_cib_element(existing) != canonical_cib_element(replacement := with_pauses_of(existing, incoming)):
                changes.append(CibChange(desired_section.tag, existing, replacement))
    replaced = {id(part) for change in changes if change.before is not None for part in change.before.iter()}
    taken = {part.get("id"): part for part in configuration.iter() if id(part) not in replaced and part.tag not in CIB_REFERENCE_TAGS}
    for change in changes:
        clashes = [name for name in ids_defined_in_element(change.element) if name in taken]
        errors += [
            f"there is an existing resource of the same name: id {name} of {_describe_cib_element(change.element)} belongs to another {taken[name].tag} already"
            for name in clashes
        ]
    if errors:
        raise CibError(errors, "look at it with `cibadmin --query`, then remove or rename what is there")
    return changes + _plan_cluster_properties(configuration, properties)


def with_pauses_of(existing: ET.Element, incoming: ET.Element) -> ET.Element:
    """`incoming`, with each setting by which a person has stopped a resource of `existing`, or taken it out of the cluster's control.

    Only an element that names such a setting itself changes it.
    """
    result = copy.deepcopy(incoming)
    for old in existing.iter():
        new = next((each for each in result.iter(old.tag) if each.get("id") == old.get("id")), None)
        if new is None:
            continue
        for old_set in old.findall("meta_attributes"):
            named = {pair.get("name") for pair in new.iterfind("meta_attributes/nvpair")}
            pauses = [pair for pair in old_set if (pair.get("name"), pair.get("value", "").lower()) in CIB_PAUSES and pair.get("name") not in named]
            if not pauses:
                continue
            new_set = _find_child_by_id(new, old_set.get("id", ""))
            if new_set is None:
                new_set = ET.Element(old_set.tag, old_set.attrib)
                new.insert(list(old).index(old_set), new_set)
            for pair in pauses:
                new_set.insert(list(old_set).index(pair), copy.deepcopy(pair))
    return result


def plan_cib_removals(configuration: ET.Element, desired: ET.Element) -> list[CibChange]:
    """What to remove. Raises CibError with every reason why one of these elements must stay."""
    changes, errors = [], []
    for desired_section in desired:
        section = configuration.find(desired_section.tag)
        for incoming in desired_section:
            existing = _find_child_by_id(section, incoming.get("id", ""))
            if existing is not None and not is_same_element_kind(existing, incoming):
                errors.append(f"{_describe_cib_element(existing)} is not {_describe_cib_element(incoming)}, so this task must not remove it")
            elif existing is not None:
                changes.append(CibChange(desired_section.tag, existing, None))
    removed_ids = {name for change in changes for name in ids_defined_in_element(change.element)}
    removed = {id(part) for change in changes for part in change.element.iter()}
    for section in configuration:
        for element in section:
            if id(element) in removed or not _referenced_cib_ids(element) & removed_ids:
                continue
            # Remove these constraints together with the resource: those that `crm_resource --move` and `--ban` have created, and those of
            # this collection that say where the resource may run.
            placement_id = f"{element.get('rsc')}-on-{element.get('node')}"
            if section.tag == "constraints" and (element.get("id", "").startswith("cli-") or element.get("id") == placement_id):
                changes.append(CibChange(section.tag, element, None))
            else:
                names = ", ".join(sorted(_referenced_cib_ids(element) & removed_ids))
                errors.append(f"{_describe_cib_element(element)} in section {section.tag} still refers to {names}")
    if errors:
        raise CibError(errors, "remove these first, or keep what they refer to")
    return changes


def obsolete_cib_elements(owned: ET.Element, desired: ET.Element) -> ET.Element:
    """The elements of `owned` that are missing in `desired`."""
    kept = {(section.tag, element.get("id")) for section in desired for element in section}
    result = ET.Element("configuration")
    for section in owned:
        ET.SubElement(result, section.tag).extend(element for element in section if (section.tag, element.get("id")) not in kept)
    return result


def _plan_cluster_properties(configuration: ET.Element, properties: t.Mapping[str, t.Any]) -> list[CibChange]:
    existing = {
        pair.get("name"): pair
        for properties_set in configuration.iterfind("crm_config/cluster_property_set")
        if properties_set.get("id") == CLUSTER_PROPERTY_SET_ID
        for pair in properties_set.iter("nvpair")
    }
    properties = dict(properties)
    for old, new in RENAMED_CLUSTER_PROPERTIES.items():
        if old in properties and (new in properties or new in existing):
            properties[old] = properties[new] = properties.get(new, properties[old])
    changes = []
    for name in sorted(properties):
        value = properties[name]
        text = str(value).lower() if isinstance(value, bool) else str(value)
        pair = existing.get(name)
        if pair is None:
            attributes = {"id": f"{CLUSTER_PROPERTY_SET_ID}-{name}", "name": name, "value": text}
            changes.append(CibChange("crm_config", None, ET.Element("nvpair", attributes)))
        elif pair.get("value") != text:
            changes.append(CibChange("crm_config", pair, ET.Element("nvpair", {**pair.attrib, "value": text})))
    return changes


def cib_with_changes(cib: ET.Element, changes: t.Iterable[CibChange]) -> ET.Element:
    """A copy of the CIB with the changes, and with the next epoch. Pushing it fails if somebody else has changed the CIB first."""
    new = copy.deepcopy(cib)
    new.set("epoch", str(int(new.get("epoch", "0")) + 1))
    new.set("num_updates", "0")
    configuration = new.findall("configuration")[0]
    for change in changes:
        section = configuration.find(change.section)
        if section is None:
            section = ET.SubElement(configuration, change.section)
        parent = section if change.section != "crm_config" else _ensure_cluster_property_set(section)
        existing = _find_child_by_id(parent, change.id)
        if existing is None:
            parent.append(change.element)
            continue
        index = list(parent).index(existing)
        parent.remove(existing)
        if change.after is not None:
            parent.insert(index, change.after)
        elif not len(section) and section.tag not in REQUIRED_CIB_SECTIONS:
            configuration.remove(section)
    return new


def format_cib_diff(changes: t.Sequence[CibChange]) -> dict[str, str]:
    """The diff: the changed elements before and after, in the same form."""
    before: list[str] = []
    after: list[str] = []
    for section in dict.fromkeys(change.section for change in changes):
        section_changes = [change for change in changes if change.section == section]
        for lines, elements in (
            (before, [format_cib_element(change.before) for change in section_changes if change.before is not None]),
            (after, [format_cib_element(change.after, change.before) for change in section_changes if change.after is not None]),
        ):
            if elements:
                lines += [f"<{section}>", *(f"  {line}" for element in elements for line in element), f"</{section}>"]
    return {"before": "".join(f"{line}\n" for line in before), "after": "".join(f"{line}\n" for line in after)}


def format_cib_element(element: ET.Element, old: ET.Element | None = None) -> list[str]:
    """An element on its own lines, with sorted attributes and masked secrets. The mask shows whether a secret changes."""
    old_values = {pair.get("id"): pair.get("value") for pair in old.iter("nvpair")} if old is not None else {}
    attributes = dict(sorted(element.attrib.items()))
    if is_secret_nvpair(element):
        changed = old is not None and old_values.get(element.get("id")) != element.get("value")
        attributes["value"] = REDACTED_CIB_VALUE + (" (changed)" if changed else "")
    text = " ".join([element.tag, *(f'{name}="{value}"' for name, value in attributes.items())])
    if not len(element):
        return [f"<{text}/>"]
    return [f"<{text}>", *(f"  {line}" for child in element for line in format_cib_element(child, old)), f"</{element.tag}>"]


def is_secret_nvpair(element: ET.Element) -> bool:
    """Whether this is a named value that must not be shown."""
    return element.tag == "nvpair" and SECRET_PARAMETER_PATTERN.search(element.get("name", "")) is not None


def mask_cib_secrets(text: str, *trees: ET.Element) -> str:
    """The message of a program, without the secrets that it may contain."""
    secrets = {element.get("value", "") for tree in trees for element in tree.iter("nvpair") if is_secret_nvpair(element)}
    for value in sorted(secrets, key=len, reverse=True):
        if len(value) >= 4:
            text = text.replace(value, REDACTED_CIB_VALUE)
    return text


def _find_child_by_id(parent: ET.Element | None, name: str) -> ET.Element | None:
    return next((element for element in parent if element.get("id") == name), None) if parent is not None else None


def _describe_cib_element(element: ET.Element) -> str:
    agent = ":".join(element.get(name, "") for name in ("class", "provider", "type") if element.get(name))
    inside = " of " + ", ".join(_describe_cib_element(part) for part in element.findall("primitive")) if element.find("primitive") is not None else ""
    return f"{element.tag} {element.get('id')}" + (f" ({agent})" if agent else "") + inside


def _referenced_cib_ids(element: ET.Element) -> set[str]:
    ids = {part.get(name, "") for part in element.iter() for name in CIB_REFERENCE_ATTRIBUTES}
    return ids | {part.get("id", "") for part in element.iter() if part.tag in CIB_REFERENCE_TAGS}


def _ensure_cluster_property_set(section: ET.Element) -> ET.Element:
    existing = _find_child_by_id(section, CLUSTER_PROPERTY_SET_ID)
    return ET.SubElement(section, "cluster_property_set", {"id": CLUSTER_PROPERTY_SET_ID}) if existing is None else existing
