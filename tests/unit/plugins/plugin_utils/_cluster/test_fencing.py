# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fence agents: the packages that each needs, and devices that Pacemaker can use for its members."""

from __future__ import annotations

import pathlib
import typing as t
import xml.etree.ElementTree as ET

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster import fencing

AGENTS = [line.split() for line in (pathlib.Path(__file__).parent / "fence-agents.txt").read_text().splitlines() if not line.startswith("#")]
SINCE_13 = {"fence_eaton_ssh", "fence_epsr2", "fence_nutanix_ahv", "fence_ovm"}
# The packages that provide the programs which the agents use.
PACKAGE_BY_PROGRAM = {
    "amttool": "amtterm",
    "gnutls-cli": "gnutls-bin",
    "mpathpersist": "multipath-tools",
    "openstack": "python3-openstackclient",
    "ping": "iputils-ping",
    "sg_persist": "sg3-utils",
    "snmpget": "snmp",
    "ssh": "openssh-client",
}
REDFISH = {"ip": "192.0.2.9", "username": "fence", "password": "p", "systems_uri": "/redfish/v1/Systems/1"}
SWITCH = {"ip": "192.0.2.9", "username": "apc", "password": "p"}


@pytest.mark.parametrize(("agent", "package", "uses"), [(name, package, uses) for name, package, *uses in AGENTS])
def test_fence_agent_packages_include_the_programs_it_uses(agent: str, package: str, uses: list[str]) -> None:
    """The test covers Debian 12 and 13. If recommended packages are not installed, no other package brings these programs."""
    needed = {PACKAGE_BY_PROGRAM.get(name, name) for name in uses}
    assert set(fencing.fence_packages([agent], 13)) == {package} | needed
    if agent not in SINCE_13:
        assert set(fencing.fence_packages([agent], 12)) == {"fence-virt" if package == "fence-virt" else "fence-agents"} | needed


def test_several_agents_share_their_packages() -> None:
    assert fencing.fence_packages(["fence_idrac", "fence_ipmilan", "fence_redfish"], 13) == ["fence-agents-ipmilan", "fence-agents-redfish", "ipmitool"]


def test_packages_with_all_agents_replace_those_of_single_agents() -> None:
    assert fencing.fence_packages(["fence_ipmilan", "fence_xvm"], bundles=["base", "extra"]) == ["base", "extra", "fence-virt", "ipmitool"]
    assert fencing.fence_packages([], 13) == []


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({}, {"port": "c1"}),
        ({"port": 3}, {"port": "3"}),
        ({"plug": 3}, {"plug": "3"}),
        ({"port": "dynamic"}, {"port": "c1"}),
        ({"pcmk_host_map": "c1:1;c2:2,3"}, {"port": "1"}),
        ({"pcmk_host_map": "c2=2 C1=7"}, {"port": "7"}),
        ({"pcmk_host_map": {"c1": 1, "c2": 2}}, {"port": "1"}),
        ({"pcmk_host_map": r"c1:https\://bmc/1"}, {"port": "https://bmc/1"}),
        ({"pcmk_host_map": {"c1": "https://bmc/1"}}, {"port": "https://bmc/1"}),
        ({"pcmk_host_map": "c2:2"}, {"port": "c1"}),
        ({"pcmk_host_map": "c1:/Systems/1", "pcmk_host_argument": "systems_uri"}, {"systems_uri": "/Systems/1"}),
        ({"pcmk_host_argument": "none"}, {}),
        ({"pcmk_delay_base": "5s", "pcmk_reboot_action": "off", "action": "off"}, {"port": "c1"}),
    ],
)
def test_fence_agent_gets_the_same_arguments_as_from_pacemaker(parameters: dict[str, t.Any], expected: dict[str, str]) -> None:
    assert fencing.fence_agent_arguments(parameters, "c1") == {"nodename": "c1", **expected}


def test_fence_agent_is_asked_for_its_status() -> None:
    """The parameter pcmk_status_action can name another action."""
    assert fencing.fence_status_input({"port": 1}, "c1") == "nodename=c1\nport=1\naction=status\n"
    assert fencing.fence_status_input({"port": 1, "pcmk_status_action": "monitor"}, "c1").endswith("action=monitor\n")


def test_user_parameters_override_the_device_defaults() -> None:
    """Our defaults are used only for parameters that the user has not set."""
    parameters = {"ip": "192.0.2.9", "pcmk_off_timeout": "5s", "pcmk_host_list": ["c1", "c2"], "ssl": True}
    expected = {"ip": "192.0.2.9", "pcmk_off_timeout": "5s", "pcmk_host_list": "c1,c2", "ssl": "True", "pcmk_reboot_timeout": "90s"}
    assert fencing.fence_device(parameters, "c1") == expected
    assert fencing.fence_device({"plug": 3}, "c1")["pcmk_host_argument"] == "plug"


@pytest.mark.parametrize(
    ("agent", "parameters"),
    [
        ("fence_apc", SWITCH),  # a separate outlet for each member, found by its name
        ("fence_apc", {**SWITCH, "pcmk_host_map": "c1:1;c2:2"}),
        ("fence_apc", {**SWITCH, "pcmk_host_list": "c1 c2", "pcmk_delay_base": "c1:5s;c2:0s"}),
        ("fence_apc", {**SWITCH, "pcmk_host_check": "dynamic-list", "pcmk_host_list": "others"}),
        ("fence_ilo_moonshot", SWITCH),
        ("fence_redfish", {**SWITCH, "pcmk_host_argument": "systems_uri", "pcmk_host_map": "c1:/Systems/1;c2:/Systems/2"}),
        ("fence_ipmilan", {"username": "u", "password": "p", "port_as_ip": 1, "pcmk_host_map": "c1:192.0.2.1;c2:192.0.2.2"}),
    ],
)
def test_one_fence_device_can_serve_several_members(agent: str, parameters: dict[str, t.Any]) -> None:
    assert fencing.fence_errors({"c1": (agent, parameters), "c2": (agent, parameters)}) == []


@pytest.mark.parametrize(
    ("agent", "one", "other"),
    [
        ("fence_redfish", REDFISH, REDFISH),
        ("fence_redfish", {**REDFISH, "pcmk_delay_base": "5s"}, REDFISH),  # with another delay it is still the same machine
        ("fence_ipmilan", {**SWITCH, "pcmk_host_map": "c1:1;c2:2"}, {**SWITCH, "pcmk_host_map": "c1:1;c2:2"}),  # this agent has no ports
        ("fence_apc", {**SWITCH, "port": 3}, {**SWITCH, "port": "3"}),
    ],
)
def test_two_members_with_the_same_fence_target_are_refused(agent: str, one: dict[str, t.Any], other: dict[str, t.Any]) -> None:
    [error] = fencing.fence_errors({"c2": (agent, other), "c1": (agent, one)})
    assert error.startswith("c1 and c2 have the same fence parameters: each would power off the same machine")
    assert "pcmk_host_map" in error


def test_fence_device_that_omits_its_member_is_refused() -> None:
    """Pacemaker would never use it for this member."""
    [error] = fencing.fence_errors({"c1": ("fence_apc", {**SWITCH, "pcmk_host_list": "c2, c3"})})
    assert error.startswith("the fence device of c1 is for c2, c3: name c1 in its pcmk_host_list")


def test_each_device_runs_on_the_next_member_and_keeps_its_password() -> None:
    password = """<&"'{name}"""
    xml = ET.fromstring(fencing.fencing_xml({name: ("fence_redfish", {"password": password}) for name in ("a", "b", "c")}))
    assert [each.get("value") for each in xml.iterfind(".//nvpair[@name='password']")] == [password] * 3
    places = {(each.get("rsc"), each.get("score")): each.get("node") for each in xml.iter("rsc_location")}
    assert [(places[f"sso-fence-{name}", "-INFINITY"], places[f"sso-fence-{name}", "100"]) for name in "abc"] == [("a", "b"), ("b", "c"), ("c", "a")]
