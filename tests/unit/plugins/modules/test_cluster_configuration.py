# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module cluster_configuration adds or removes the given elements, and changes nothing else in the cluster."""

from __future__ import annotations

import contextlib
import io
import os
import pathlib
import sys
import typing as t
import xml.etree.ElementTree as ET

import pytest
from ansible.module_utils.testing import patch_module_args
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker import cib
from ansible_collections.holdfast.sso.plugins.modules import cluster_configuration as module
from ansible_collections.holdfast.sso.tests.unit.support.rig import Outcome, without_hidden_values

pytestmark = pytest.mark.medium

CANARY = "canary-fence-password"
# Answers of `cibadmin --query` on Debian 12 and on Debian 13, with an external database cluster.
SCHEMA_ATTRIBUTES = {
    "2.1.5": 'crm_feature_set="3.16.1" validate-with="pacemaker-3.9"',
    "3.0.0": 'crm_feature_set="3.20.0" validate-with="pacemaker-4.0"',
}
CIB = """
<cib {head} epoch="{epoch}" num_updates="4" admin_epoch="0" update-origin="b1" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="{version}"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="b1"/>
      <node id="2" uname="b2"/>
    </nodes>
    <resources>
      <clone id="pgsqld-clone">
        <primitive id="pgsqld" class="ocf" provider="heartbeat" type="pgsqlms"/>
        <meta_attributes id="pgsqld-clone-meta">
          <nvpair id="pgsqld-clone-promotable" name="promotable" value="true"/>
        </meta_attributes>
      </clone>
      <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"/>
    </resources>
    <constraints>
      <rsc_colocation id="vip-with-pgsqld" rsc="vip" with-rsc="pgsqld-clone" with-rsc-role="Promoted" score="INFINITY"/>
    </constraints>
  </configuration>
  <status/>
</cib>
"""
DESIRED = """
<configuration>
  <resources>
    <primitive type="fence_redfish" class="stonith" id="sso-fence-b1">
      <!-- How b1 is powered off. -->
      <instance_attributes id="sso-fence-b1-parameters">
        <nvpair id="sso-fence-b1-password" name="password" value="{password}"/>
        <nvpair id="sso-fence-b1-username" name="username" value="admin"/>
      </instance_attributes>
    </primitive>
  </resources>
  <constraints>
    <rsc_location id="sso-fence-b1-not-itself" rsc="sso-fence-b1" node="b1" score="-INFINITY"/>
  </constraints>
  <rsc_defaults>
    <meta_attributes id="sso-defaults">
      <nvpair id="sso-defaults-stickiness" name="resource-stickiness" value="100"/>
    </meta_attributes>
  </rsc_defaults>
</configuration>
"""


@pytest.fixture(params=sorted(SCHEMA_ATTRIBUTES))
def live_cib(request: pytest.FixtureRequest) -> ET.Element:
    return ET.fromstring(CIB.format(head=SCHEMA_ATTRIBUTES[request.param], version=request.param, epoch=7))


def desired_configuration(password: str = CANARY) -> ET.Element:
    return cib.parse_desired_cib(DESIRED.format(password=password))


def configuration_element(live_cib: ET.Element) -> ET.Element:
    configuration = live_cib.find("configuration")
    assert configuration is not None
    return configuration


def configured_cib(live_cib: ET.Element) -> ET.Element:
    """The CIB after the change."""
    return cib.cib_with_changes(live_cib, cib.plan_cib_updates(configuration_element(live_cib), desired_configuration(), {"stonith-enabled": True}))


def error_message(plan: t.Callable[..., t.Any], *arguments: t.Any) -> str:
    with pytest.raises(cib.CibError) as caught:
        plan(*arguments)
    return "; ".join(caught.value.errors)


def test_missing_elements_are_added_without_other_changes(live_cib: ET.Element) -> None:
    """Missing sections are created with their first element. The epoch increases by one."""
    changes = cib.plan_cib_updates(configuration_element(live_cib), desired_configuration(), {"stonith-enabled": True})
    assert [(change.action, change.section, change.id) for change in changes] == [
        ("add", "resources", "sso-fence-b1"),
        ("add", "constraints", "sso-fence-b1-not-itself"),
        ("add", "rsc_defaults", "sso-defaults"),
        ("add", "crm_config", "cib-bootstrap-options-stonith-enabled"),
    ]
    before = cib.canonical_cib_element(live_cib)
    new = cib.cib_with_changes(live_cib, changes)
    assert cib.canonical_cib_element(live_cib) == before
    assert (new.get("epoch"), new.get("num_updates")) == ("8", "0")
    assert [element.get("id") for element in new.iterfind("configuration/resources/*")] == ["pgsqld-clone", "vip", "sso-fence-b1"]
    pair = new.find(".//nvpair[@name='stonith-enabled']")
    assert pair is not None and pair.get("value") == "true"


def test_owned_elements_are_removed_when_no_longer_wanted(live_cib: ET.Element) -> None:
    """They are removed in the same change that adds new elements. All other elements stay."""
    owned = ET.fromstring(
        """<configuration>
          <resources><primitive id="sso-fence-b1"/><primitive id="vip"/><primitive id="never-there"/></resources>
          <constraints><rsc_colocation id="vip-with-pgsqld"/></constraints>
        </configuration>"""
    )
    obsolete = cib.obsolete_cib_elements(owned, desired_configuration())
    changes = cib.plan_cib_updates(configuration_element(live_cib), desired_configuration(), {}) + cib.plan_cib_removals(
        configuration_element(live_cib), obsolete
    )
    assert [(change.action, change.id) for change in changes] == [
        ("add", "sso-fence-b1"),
        ("add", "sso-fence-b1-not-itself"),
        ("add", "sso-defaults"),
        ("remove", "vip"),
        ("remove", "vip-with-pgsqld"),
    ]
    new = cib.cib_with_changes(live_cib, changes)
    assert [element.get("id") for element in new.iterfind("configuration/resources/*")] == ["pgsqld-clone", "sso-fence-b1"]


def test_existing_elements_are_not_changed_again(live_cib: ET.Element) -> None:
    """White space, comments and the order of attributes are not differences."""
    again = ET.fromstring(ET.tostring(configured_cib(live_cib)))
    assert cib.plan_cib_updates(configuration_element(again), desired_configuration(), {"stonith-enabled": "true"}) == []


def test_replaced_element_keeps_its_position(live_cib: ET.Element) -> None:
    """The whole element is replaced."""
    existing = configured_cib(live_cib)
    new = cib.cib_with_changes(existing, cib.plan_cib_updates(configuration_element(existing), desired_configuration("another-password"), {}))
    names = [element.get("id") for element in new.iterfind("configuration/resources/*")]
    assert names == ["pgsqld-clone", "vip", "sso-fence-b1"]
    assert [pair.get("value") for pair in new.iter("nvpair") if pair.get("name") == "password"] == ["another-password"]


@pytest.mark.parametrize(("name", "value"), [("target-role", "Stopped"), ("is-managed", "false"), ("maintenance", "true")])
def test_pause_of_a_person_stays_unless_the_task_names_it(live_cib: ET.Element, name: str, value: str) -> None:
    existing = configured_cib(live_cib)
    device = existing.find("configuration/resources/primitive[@id='sso-fence-b1']")
    assert device is not None
    device.append(ET.fromstring(f'<meta_attributes id="theirs"><nvpair id="pause" name="{name}" value="{value}"/></meta_attributes>'))
    assert cib.plan_cib_updates(configuration_element(existing), desired_configuration(), {}) == []

    def values_after(desired: ET.Element) -> list[str | None]:
        (change,) = cib.plan_cib_updates(configuration_element(existing), desired, {})
        return [pair.get("value") for pair in change.after.iter("nvpair") if pair.get("name") == name]

    desired = desired_configuration("another-password")
    assert values_after(desired) == [value]
    next(desired.iter("primitive")).append(ET.fromstring(f'<meta_attributes id="ours"><nvpair id="named" name="{name}" value="other"/></meta_attributes>'))
    assert values_after(desired) == ["other"]


def test_pause_that_has_ended_is_no_change(live_cib: ET.Element) -> None:
    existing = configured_cib(live_cib)
    device = existing.find("configuration/resources/primitive[@id='sso-fence-b1']")
    assert device is not None
    device.append(ET.fromstring('<meta_attributes id="left-by-crm_resource"/>'))
    assert cib.plan_cib_updates(configuration_element(existing), desired_configuration(), {}) == []


def test_reordered_children_are_a_change() -> None:
    """The members of a group start in their order."""
    one = ET.fromstring('<group id="g"><primitive id="a"/><primitive id="b"/></group>')
    other = ET.fromstring('<group id="g"><primitive id="b"/><primitive id="a"/></group>')
    assert cib.canonical_cib_element(one) != cib.canonical_cib_element(other)


@pytest.mark.parametrize(
    ("element", "named"),
    [
        ('<primitive id="vip" class="ocf" provider="heartbeat" type="Dummy"/>', "primitive vip (ocf:heartbeat:IPaddr2)"),
        ('<group id="vip"><primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/></group>', "is not group vip"),
        ('<primitive id="pgsqld" class="ocf" provider="heartbeat" type="pgsqlms"/>', "id pgsqld of primitive pgsqld"),
        ('<clone id="pgsqld-clone"><primitive id="other" class="ocf" provider="x" type="y"/></clone>', "is not clone pgsqld-clone"),
        ('<clone id="mine"><primitive id="pgsqld" class="ocf" provider="x" type="y"/></clone>', "id pgsqld of clone mine"),
    ],
)
def test_resource_is_refused_if_its_id_is_taken(live_cib: ET.Element, element: str, named: str) -> None:
    """The existing resource has another type or agent, or is in another place of the configuration."""
    wanted = cib.parse_desired_cib(f"<configuration><resources>{element}</resources></configuration>")
    text = error_message(cib.plan_cib_updates, configuration_element(live_cib), wanted, {})
    assert "existing resource of the same name" in text
    assert named in text


def test_a_fence_device_may_change_its_agent(live_cib: ET.Element) -> None:
    """It still fences the same host, and must not be missing for a moment. So it is replaced, not removed and added."""
    existing = configured_cib(live_cib)
    other = cib.parse_desired_cib(DESIRED.format(password=CANARY).replace("fence_redfish", "fence_ipmilan"))
    assert [change.action for change in cib.plan_cib_updates(configuration_element(existing), other, {})] == ["replace"]


def test_removal_restores_the_original_configuration(live_cib: ET.Element) -> None:
    """It also removes the sections that we added, and the constraints that Pacemaker stored for our resources. Cluster properties stay."""
    existing = configured_cib(live_cib)
    constraints = existing.find("configuration/constraints")
    assert constraints is not None
    ET.SubElement(constraints, "rsc_location", {"id": "cli-prefer-sso-fence-b1", "rsc": "sso-fence-b1", "node": "b2"})
    new = cib.cib_with_changes(existing, cib.plan_cib_removals(configuration_element(existing), desired_configuration()))
    former = ET.SubElement(live_cib.find("configuration/crm_config/cluster_property_set"), "nvpair")  # type: ignore[arg-type]
    former.attrib.update({"id": "cib-bootstrap-options-stonith-enabled", "name": "stonith-enabled", "value": "true"})
    assert cib.canonical_cib_element(configuration_element(new)) == cib.canonical_cib_element(configuration_element(live_cib))
    assert cib.plan_cib_removals(configuration_element(new), desired_configuration()) == []


def test_an_id_is_enough_for_a_removal(live_cib: ET.Element) -> None:
    """The element's type is compared only if it is given."""
    resources = '<resources><primitive id="sso-fence-b1"/></resources>'
    constraints = '<constraints><rsc_location id="sso-fence-b1-not-itself"/></constraints>'
    wanted = cib.parse_desired_cib(f"<configuration>{resources}{constraints}</configuration>")
    changes = cib.plan_cib_removals(configuration_element(configured_cib(live_cib)), wanted)
    assert [change.id for change in changes] == ["sso-fence-b1", "sso-fence-b1-not-itself"]


def test_resource_with_references_is_not_removed(live_cib: ET.Element) -> None:
    """An element that has the same id but another type is not removed either."""
    clone = '<configuration><resources><clone id="pgsqld-clone"/></resources></configuration>'
    text = error_message(cib.plan_cib_removals, configuration_element(live_cib), cib.parse_desired_cib(clone))
    assert text == "rsc_colocation vip-with-pgsqld in section constraints still refers to pgsqld-clone"
    group = '<configuration><resources><group id="vip"/></resources></configuration>'
    assert "must not remove it" in error_message(cib.plan_cib_removals, configuration_element(live_cib), cib.parse_desired_cib(group))


@pytest.mark.parametrize(
    ("xml", "error"),
    [
        ("<configuration>", "not well-formed"),
        ("<resources/>", "is a resources element"),
        ("<configuration><crm_config/></configuration>", "use the option properties"),
        ("<configuration><resources><primitive/></resources></configuration>", "has no id"),
    ],
)
def test_invalid_configuration_xml_is_refused(xml: str, error: str) -> None:
    assert error in error_message(cib.parse_desired_cib, xml)


def test_diff_masks_secrets(live_cib: ET.Element) -> None:
    """It still shows whether a hidden value changes."""
    existing = configured_cib(live_cib)
    diff = cib.format_cib_diff(cib.plan_cib_updates(configuration_element(existing), desired_configuration("another-password"), {"stonith-enabled": "false"}))
    assert CANARY not in str(diff) and "another-password" not in str(diff)
    assert 'name="password" value="********"/>' in diff["before"]
    assert 'name="password" value="******** (changed)"/>' in diff["after"]
    assert 'name="username" value="admin"/>' in diff["after"]
    assert "vip" not in diff["after"] and "sso-defaults" not in diff["after"]
    assert '  <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>' in diff["after"]


def test_secrets_are_masked_in_messages_of_tools() -> None:
    assert cib.mask_cib_secrets(f"bad value {CANARY} here", desired_configuration()) == "bad value ******** here"


# Replacements for Pacemaker's tools, with a CIB in a file. They support only what the module uses. A patch consists of the version that it
# applies to, and the new CIB.
TOOLS = """#!{python}
import os, pathlib, sys, xml.etree.ElementTree as ET
name, *words = [os.path.basename(sys.argv[0]), *sys.argv[1:]]
here = pathlib.Path(__file__).parent
cib = pathlib.Path(os.environ.get("CIB_file", here / "cib.xml"))
with (here / "calls").open("a") as calls:
    print(name, *words, file=calls)
version = lambda text: ET.fromstring(text).get("epoch")
if name == "crm_diff":
    print(version(pathlib.Path(words[1]).read_text()), pathlib.Path(words[3]).read_text(), sep="\\n")
    sys.exit(1)
if words == ["--query"] and name == "cibadmin":
    if not cib.exists():
        print("cibadmin: Could not connect to the CIB API: Transport endpoint is not connected", file=sys.stderr)
        sys.exit(102)
    print(cib.read_text())
    quicker = here / "somebody-is-quicker"
    if quicker.exists():
        quicker.unlink()
        cib.write_text(cib.read_text().replace('epoch="7"', 'epoch="8"'))
if "--patch" in words:
    epoch, new = sys.stdin.read().split("\\n", 1)
    if epoch != version(cib.read_text()):
        print("Call cib_apply_diff failed: Update was older than existing configuration", file=sys.stderr)
        sys.exit(103)
    if "primitif" in new:
        print("Call failed: Update does not conform to the configured schema", file=sys.stderr)
        sys.exit(78)
    cib.write_text(new)
if name == "crm_verify":
    print("/tmp/n.xml:16: element primitif: Relax-NG validity error : Did not expect element primitif there", file=sys.stderr)
    sys.exit(78)
"""


@pytest.fixture
def cluster(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> pathlib.Path:
    """A directory with a CIB and the tools that read it."""
    for name in ("attrd_updater", "cibadmin", "crm_diff", "crm_resource", "crm_verify"):
        tool = tmp_path / name
        tool.write_text(TOOLS.replace("{python}", os.path.realpath(sys.executable)))  # the path of a clone may have spaces
        tool.chmod(0o755)
    (tmp_path / "cib.xml").write_text(CIB.format(head=SCHEMA_ATTRIBUTES["3.0.0"], version="3.0.0", epoch=7))
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")
    return tmp_path


@pytest.fixture
def runner() -> t.Callable[..., Outcome]:
    """Runs the module. It needs no socket of ssod."""

    def run(check: bool = False, **options: t.Any) -> Outcome:
        stdout = io.StringIO()
        exit_code = -1
        arguments = {"_ansible_check_mode": check, "_ansible_diff": True, "_ansible_inject_invocation": True, **options}
        with without_hidden_values(), patch_module_args(arguments), contextlib.redirect_stdout(stdout):
            try:
                module.main()
            except SystemExit as ending:
                exit_code = int(ending.code or 0)
        outcome = Outcome(stdout.getvalue(), exit_code)
        assert CANARY not in outcome.output
        return outcome

    return run


def test_only_the_first_run_changes_the_cluster(runner: t.Callable[..., Outcome], cluster: pathlib.Path) -> None:
    """Check mode predicts this change. No output contains a secret."""
    options = {"xml": DESIRED.format(password=CANARY), "properties": {"stonith-enabled": True}}
    before = (cluster / "cib.xml").read_text()
    predicted = runner(check=True, **options)
    assert predicted.changed and (cluster / "cib.xml").read_text() == before
    result = runner(**options)
    assert result.changed
    assert predicted["diff"] == result["diff"] and predicted["changes"] == result["changes"]
    assert not runner(check=True, **options).changed
    assert not runner(**options).changed
    calls = (cluster / "calls").read_text()
    assert calls.count("cibadmin --patch") == 2 and calls.count("crm_resource --wait --timeout=60s") == 1
    assert CANARY not in calls


def test_update_is_retried_after_a_concurrent_change(runner: t.Callable[..., Outcome], cluster: pathlib.Path) -> None:
    """The first update fails. Then the module reads the configuration again, and calculates a new update."""
    (cluster / "somebody-is-quicker").touch()
    assert runner(xml=DESIRED.format(password=CANARY), wait=0).changed
    assert 'epoch="9"' in (cluster / "cib.xml").read_text()
    assert (cluster / "calls").read_text().count("cibadmin --patch") == 2


@pytest.mark.parametrize("check", [True, False])
def test_schema_violation_is_reported(runner: t.Callable[..., Outcome], cluster: pathlib.Path, check: bool) -> None:
    """Check mode reports it too."""
    result = runner(check=check, xml='<configuration><resources><primitif id="x"/></resources></configuration>')
    assert result.failed
    assert result["faults"] == ["Pacemaker's schema refuses it: Did not expect element primitif there"]


def test_stopped_cluster_is_reported(runner: t.Callable[..., Outcome], cluster: pathlib.Path) -> None:
    (cluster / "cib.xml").unlink()
    result = runner(xml="<configuration/>")
    assert result["faults"] == ["the cluster is not running on this host"]
    assert "systemctl status" in result["next"]


def test_cluster_without_quorum_is_refused(runner: t.Callable[..., Outcome], cluster: pathlib.Path) -> None:
    path = cluster / "cib.xml"
    before = path.read_text().replace('have-quorum="1"', 'have-quorum="0"')
    path.write_text(before)
    assert "no quorum" in runner(xml=DESIRED.format(password=CANARY))["msg"]
    assert path.read_text() == before


def test_removal_of_properties_is_refused(runner: t.Callable[..., Outcome], cluster: pathlib.Path) -> None:
    assert "state=absent" in runner(state="absent", properties={"stonith-enabled": True})["msg"]


def test_opt_in_cluster_gets_location_constraints(runner: t.Callable[..., Outcome], cluster: pathlib.Path) -> None:
    """An opt-in cluster (symmetric-cluster=false) runs a resource only where a constraint allows it. These constraints are removed with the
    resources, and when they are no longer necessary.
    """
    path = cluster / "cib.xml"
    opt_in = '<nvpair id="opt-in" name="symmetric-cluster" value="false"/>'
    path.write_text(path.read_text().replace("</cluster_property_set>", f"{opt_in}</cluster_property_set>"))
    resource = '<configuration><resources><primitive id="vip2" class="ocf" provider="heartbeat" type="IPaddr2"/></resources></configuration>'
    options = {"xml": resource, "nodes": ["b1", "b2"], "wait": 0}
    assert [change["id"] for change in runner(**options)["changes"]] == ["vip2", "vip2-on-b1", "vip2-on-b2"]
    assert not runner(**options).changed
    path.write_text(path.read_text().replace('value="false"', 'value="true"'))
    assert [(change["action"], change["id"]) for change in runner(**options)["changes"]] == [("remove", "vip2-on-b1"), ("remove", "vip2-on-b2")]
    assert [change["id"] for change in runner(**{**options, "nodes": ["b1"]})["changes"]] == ["vip2-on-b2"]
    assert [change["id"] for change in runner(xml=resource, state="absent", wait=0)["changes"]] == ["vip2", "vip2-on-b2"]


def test_next_removal_completes_an_interrupted_one(runner: t.Callable[..., Outcome], cluster: pathlib.Path) -> None:
    """The removal was interrupted before the cluster had deleted the resource's history. Histories of configured resources stay."""
    path = cluster / "cib.xml"
    score = '<nvpair id="s-{0}" name="master-{0}" value="100"/>'
    scores = "".join(score.format(name) for name in ("gone", "pgsqld"))
    attributes = f'<transient_attributes id="1"><instance_attributes id="s">{scores}</instance_attributes></transient_attributes>'
    state = f'<node_state uname="b1">{attributes}</node_state>'
    path.write_text(path.read_text().replace("<status />", "<status/>").replace("<status/>", f"<status>{state}</status>"))
    gone = {"xml": '<configuration><resources><primitive id="gone"/></resources></configuration>', "state": "absent"}
    command = "attrd_updater --delete --name master-gone --node b1"
    assert runner(check=True, **gone).changed and command not in (cluster / "calls").read_text()
    assert runner(**gone).changed and command in (cluster / "calls").read_text()
    assert not runner(xml='<configuration><resources><clone id="other"><primitive id="pgsqld"/></clone></resources></configuration>', state="absent").changed


@pytest.mark.parametrize(
    ("existing", "given", "written"),
    [
        ("other", {"stonith-enabled": True}, {"stonith-enabled": "true"}),
        ("fencing-enabled", {"stonith-enabled": True}, {"stonith-enabled": "true", "fencing-enabled": "true"}),
        ("other", {"stonith-action": "reboot", "fencing-action": "off"}, {"stonith-action": "off", "fencing-action": "off"}),
    ],
)
def test_both_names_of_a_renamed_property_get_the_same_value(existing: str, given: dict[str, t.Any], written: dict[str, str]) -> None:
    properties = f'<cluster_property_set id="cib-bootstrap-options"><nvpair id="x" name="{existing}" value="false"/></cluster_property_set>'
    configuration = ET.fromstring(f"<configuration><crm_config>{properties}</crm_config></configuration>")
    changes = cib.plan_cib_updates(configuration, ET.Element("configuration"), given)
    assert {each.after.get("name"): each.after.get("value") for each in changes} == written
