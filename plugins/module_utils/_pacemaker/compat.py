# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Adapts a configuration to the cluster: to the version of its schema, and to the nodes that may run it."""

from __future__ import annotations

import copy
import re
import typing as t
import xml.etree.ElementTree as ET

from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.cib import (
    CIB_ROLE_ATTRIBUTES,
    LEGACY_PACEMAKER_ROLES,
    CibError,
)

PACEMAKER_TRUE_VALUES = ("true", "on", "yes", "y", "1")
# The first version of the schema that has each feature. A cluster keeps its first schema until somebody runs `cibadmin --upgrade`.
MIN_CIB_SCHEMA_FOR_PROMOTED = (3, 7)
MIN_CIB_SCHEMA_FOR_INFLUENCE = (3, 6)
MIN_CIB_SCHEMA_FOR_DISCOVERY = (2, 2)


def adapt_cib_to_cluster(desired: ET.Element, cib: ET.Element, nodes: t.Sequence[str], properties: t.Mapping[str, t.Any]) -> ET.Element:
    """The configuration in a form that this cluster accepts. If `nodes` is empty, the cluster decides where resources run."""
    result = copy.deepcopy(desired)
    if nodes:
        _add_placement_constraints(result, cib, nodes, properties)
    schema = cib_schema_version(cib)
    if schema < MIN_CIB_SCHEMA_FOR_DISCOVERY:
        for element in result.iter("rsc_location"):
            element.attrib.pop("resource-discovery", None)
    if schema < MIN_CIB_SCHEMA_FOR_INFLUENCE:
        _replace_influence_with_critical(result, cib.get("validate-with", ""))
    if schema < MIN_CIB_SCHEMA_FOR_PROMOTED:
        older = {new: old for old, new in LEGACY_PACEMAKER_ROLES.items()}
        for element in result.iter():
            element.attrib.update({name: older.get(element.get(name, ""), element.get(name, "")) for name in CIB_ROLE_ATTRIBUTES if name in element.attrib})
    return result


def cib_schema_version(cib: ET.Element) -> tuple[int, int]:
    """The version of the schema. A very high one if the cluster uses no schema, or one without a number (`pacemaker-next`)."""
    match = re.match(r"pacemaker-(\d+)\.(\d+)$", cib.get("validate-with", ""))
    return (int(match[1]), int(match[2])) if match else (99, 0)


def find_placement_constraints(configuration: ET.Element, resources: t.Container[str | None]) -> list[ET.Element]:
    """The constraints that `_add_placement_constraints` has created for these resources, recognized by their ids."""
    locations = configuration.iterfind("constraints/rsc_location")
    return [each for each in locations if each.get("rsc") in resources and each.get("id") == f"{each.get('rsc')}-on-{each.get('node')}"]


def _add_placement_constraints(desired: ET.Element, cib: ET.Element, nodes: t.Sequence[str], properties: t.Mapping[str, t.Any]) -> None:
    """Let the resources run only on `nodes`. If the cluster runs resources everywhere by default, exclude all other nodes. Otherwise, allow
    `nodes`.
    """
    if _is_symmetric_cluster(cib, properties):
        others = {node.get("uname", "") for node in cib.iterfind("configuration/nodes/node")} - set(nodes)
        # Also stop Pacemaker from checking whether the resource runs on these nodes: the check would fail, because they lack the agent.
        targets, attributes = sorted(others), {"score": "-INFINITY", "resource-discovery": "never"}
    else:
        targets, attributes = sorted(nodes), {"score": "0"}
    resources = desired.findall("resources/*")
    if not targets or not resources:
        return
    section = desired.find("constraints")
    if section is None:
        section = ET.SubElement(desired, "constraints")
    for resource in resources:
        for node in targets:
            name = resource.get("id", "")
            ET.SubElement(section, "rsc_location", {"id": f"{name}-on-{node}", "rsc": name, "node": node, **attributes})


def _is_symmetric_cluster(cib: ET.Element, properties: t.Mapping[str, t.Any]) -> bool:
    """Whether resources may run everywhere by default. True unless the property says otherwise."""
    pairs = [pair for pair in cib.iterfind("configuration/crm_config/cluster_property_set/nvpair") if pair.get("name") == "symmetric-cluster"]
    value = properties.get("symmetric-cluster", pairs[0].get("value") if pairs else "true")
    return str(value).lower() in PACEMAKER_TRUE_VALUES


def _replace_influence_with_critical(desired: ET.Element, schema: str) -> None:
    """Use `critical` of the resource instead of `influence` of its colocations. It has the same effect, and every schema supports it."""
    by_resource: dict[str, set[str]] = {}
    for element in desired.iter("rsc_colocation"):
        by_resource.setdefault(element.get("rsc", ""), set()).add(element.attrib.pop("influence", "true").lower())
    for name, values in by_resource.items():
        if values == {"true"}:
            continue
        resource = next((each for each in desired.iterfind("resources/*") if each.get("id") == name), None)
        if resource is None or len(values) > 1:
            raise CibError(
                [f"the colocations of {name} have an influence that the cluster's schema {schema} cannot express"],
                "run `cibadmin --upgrade` on a member when all of them run the same Pacemaker",
            )
        meta = resource.find("meta_attributes")
        if meta is None:
            meta = ET.SubElement(resource, "meta_attributes", {"id": f"{name}-meta"})
        ET.SubElement(meta, "nvpair", {"id": f"{name}-critical", "name": "critical", "value": "false"})
