# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The wanted configuration, adapted to the cluster's schema and to the nodes that may run the resources."""

from __future__ import annotations

import typing as t
import xml.etree.ElementTree as ET

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker import cib, compat

DESIRED = """
<configuration>
  <resources>
    <clone id="master">
      <meta_attributes id="master-meta"/>
      <primitive id="m" class="ocf" provider="p" type="t">
        <operations><op id="m-monitor" name="monitor" interval="2s" role="Promoted"/></operations>
      </primitive>
    </clone>
  </resources>
  <constraints>
    <rsc_colocation id="near" rsc="master" rsc-role="Promoted" with-rsc="db" with-rsc-role="Promoted" score="500" influence="false"/>
    <rsc_location id="known" rsc="master" node="a" score="0" resource-discovery="never"/>
  </constraints>
</configuration>
"""


def make_cib(schema: str = "pacemaker-3.9", symmetric: str | None = None) -> ET.Element:
    value = f'<nvpair id="s" name="symmetric-cluster" value="{symmetric}"/>' if symmetric else ""
    nodes = "".join(f'<node id="{number}" uname="{name}"/>' for number, name in enumerate("abc"))
    return ET.fromstring(
        f'<cib validate-with="{schema}"><configuration><crm_config><cluster_property_set id="cib-bootstrap-options">{value}'
        f"</cluster_property_set></crm_config><nodes>{nodes}</nodes><resources/><constraints/></configuration></cib>"
    )


def adapt(existing: ET.Element, nodes: t.Sequence[str] = (), **properties: t.Any) -> ET.Element:
    return compat.adapt_cib_to_cluster(ET.fromstring(DESIRED), existing, nodes, properties)


def adapted_xml(desired: ET.Element) -> str:
    return ET.tostring(desired, encoding="unicode")


def placements(desired: ET.Element) -> dict[str, str]:
    return {each.get("node", ""): each.get("score", "") for each in desired.iter("rsc_location") if "-on-" in each.get("id", "")}


@pytest.mark.parametrize("schema", ["pacemaker-3.7", "pacemaker-3.10", "pacemaker-4.0", "pacemaker-next", "none"])
def test_recent_schema_gets_the_configuration_unchanged(schema: str) -> None:
    assert cib.canonical_cib_element(adapt(make_cib(schema))) == cib.canonical_cib_element(ET.fromstring(DESIRED))


@pytest.mark.parametrize(
    ("schema", "has", "has_not"),
    [
        ("pacemaker-3.6", ['role="Master"', 'influence="false"', "resource-discovery"], ["Promoted", "critical"]),
        ("pacemaker-3.5", ['with-rsc-role="Master"', 'name="critical" value="false"'], ["Promoted", "influence"]),
        ("pacemaker-2.10", ['name="critical" value="false"', "resource-discovery"], ["Promoted", "influence"]),
        ("pacemaker-2.0", ['name="critical" value="false"'], ["Promoted", "influence", "resource-discovery"]),
    ],
)
def test_configuration_is_translated_for_older_schemas(schema: str, has: list[str], has_not: list[str]) -> None:
    text = adapted_xml(adapt(make_cib(schema)))
    assert [word for word in has if word not in text] == []
    assert [word for word in has_not if word in text] == []


def test_old_and_new_role_names_are_equivalent() -> None:
    """So an upgrade of the cluster's schema does not change our configuration."""
    older, newer = adapt(make_cib("pacemaker-3.6")), adapt(make_cib("pacemaker-3.7"))
    assert adapted_xml(older) != adapted_xml(newer) and cib.canonical_cib_element(older) == cib.canonical_cib_element(newer)


def test_unsupported_influence_on_a_foreign_resource_is_refused() -> None:
    """The resource belongs to somebody else, so its settings cannot be changed instead."""
    desired = '<configuration><constraints><rsc_colocation id="c" rsc="other" with-rsc="db" influence="false"/></constraints></configuration>'
    with pytest.raises(cib.CibError) as caught:
        compat.adapt_cib_to_cluster(ET.fromstring(desired), make_cib("pacemaker-3.0"), [], {})
    assert "pacemaker-3.0" in str(caught.value) and "cibadmin --upgrade" in caught.value.next_step


@pytest.mark.parametrize(
    ("symmetric", "properties", "expected"),
    [
        (None, {}, {"c": "-INFINITY"}),
        ("true", {}, {"c": "-INFINITY"}),
        ("false", {}, {"a": "0", "b": "0"}),
        ("off", {}, {"a": "0", "b": "0"}),
        ("true", {"symmetric-cluster": False}, {"a": "0", "b": "0"}),
        ("false", {"symmetric-cluster": "true"}, {"c": "-INFINITY"}),
    ],
)
def test_resources_run_only_on_the_given_nodes(symmetric: str | None, properties: dict[str, t.Any], expected: dict[str, str]) -> None:
    """The constraints depend on whether the cluster allows resources on all nodes by default."""
    assert placements(adapt(make_cib(symmetric=symmetric), ["a", "b"], **properties)) == expected


def test_no_node_constraints_are_added_if_none_are_necessary() -> None:
    assert placements(adapt(make_cib(), ["a", "b", "c"])) == {}
    assert placements(adapt(make_cib(symmetric="false"))) == {}


def test_our_node_constraints_are_recognized_by_their_ids() -> None:
    """Other constraints are ignored."""
    existing = make_cib(symmetric="false")
    made = adapt(existing, ["a", "b"]).findall("constraints/rsc_location")
    existing.find("configuration/constraints").extend(made)  # type: ignore[union-attr]
    configuration = existing.find("configuration")
    assert configuration is not None
    assert [each.get("id") for each in compat.find_placement_constraints(configuration, {"master"})] == ["master-on-a", "master-on-b"]
    assert compat.find_placement_constraints(configuration, {"another"}) == []
