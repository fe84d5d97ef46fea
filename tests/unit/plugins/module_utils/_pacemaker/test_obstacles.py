# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What prevents a failover. The scenario cluster_members shows the same with a real Pacemaker."""

from __future__ import annotations

import xml.etree.ElementTree as ET

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._pacemaker.failover import Readings, list_obstacles
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.master import judge_failover, move_errors
from sso_database.pacemaker import Score

STOPPED_ADDRESS = '<resource id="sso-master-address" role="Stopped"/>'
# The node `other` belongs to people who manage the cluster, and is no member.
TIMED_PREFERENCE = '<constraints><rsc_location id="cli-prefer-sso-master-clone"><rule><date_expression end="{}"/></rule></rsc_location>'
HEALTHY = """<status>
<summary><current_dc with_quorum="true"/><cluster_options symmetric-cluster="true"/></summary>
<nodes>
  <node name="a" online="true" type="member"/><node name="b" online="true" type="member"/><node name="c" online="true" type="member"/>
  <node name="other" online="false" type="member"/>
</nodes>
<resources>
  <resource id="sso-fence-a" role="Started"/><resource id="theirs" managed="false"/>
  <clone id="sso-master-clone">
    <resource id="sso-master" role="Promoted" active="true" failed="false"><node name="a"/></resource>
    <resource id="sso-master" role="Unpromoted" active="true" failed="false"><node name="b"/></resource>
    <resource id="sso-master" role="Unpromoted" active="true" failed="false"><node name="c"/></resource>
  </clone>
</resources>
<node_attributes>
  <node name="b"><attribute name="master-sso-master" value="10"/></node><node name="c"><attribute name="master-sso-master" value="100"/></node>
</node_attributes>
<bans></bans>
</status>|<configuration><constraints><rsc_location id="sso-master-clone-on-other" score="-INFINITY"/></constraints></configuration>|
Quorate: Yes
Total votes: 3
Quorum: 2
Flags: Quorate Qdevice
         1          1    A,V,NMW a (local)
         2          1    A,V,NMW b
"""


@pytest.mark.parametrize(
    ("old", "new", "kinds", "refused"),
    [
        ("", "", "", ""),
        ("Quorate: Yes", "Quorate: No", "quorum", "bc"),
        ("Total votes: 3", "Total votes: 2", "fragile", ""),
        ("A,V,NMW b", "A,NV,NMW b", "fragile", ""),
        ("A,V,NMW b", "NR b", "fragile", ""),
        ('role="Started"', 'role="Stopped"', "fragile", ""),
        ("<cluster_options", '<cluster_options stonith-enabled="false"', "fragile", ""),
        ("<cluster_options", '<cluster_options fencing-enabled="false"', "fragile", ""),
        ("</resources>", f"{STOPPED_ADDRESS}</resources>", "", ""),
        ("</resources>", f'{STOPPED_ADDRESS}</resources><failures><failure op_key="sso-master-address_start_0"/></failures>', "fragile", ""),
        ('id="sso-master-clone">', 'id="other">', "fragile", "bc"),
        ("<cluster_options", '<cluster_options maintenance-mode="true"', "paused", "bc"),
        ("<clone", '<clone managed="false"', "paused", "bc"),
        ("<clone", '<clone target_role="Stopped"', "paused", "bc"),
        ("<clone", '<clone blocked="true" failed="true"', "stuck", "bc"),
        ('online="false"', 'online="false" unclean="true"', "stuck", "bc"),
        ('"b" online="true"', '"b" online="false"', "unfit", "b"),
        ('"b" online', '"b" standby="true" online', "ban", "b"),
        ('value="10"', 'value="-1"', "unfit", "b"),
        ('"Unpromoted" active="true"', '"Stopped" active="false"', "unfit unfit fragile", "bc"),
        ("<bans>", '<bans><ban id="cli-ban" resource="sso-master" node="b" weight="-1000000"/>', "ban", "bc"),
        ("<constraints>", '<constraints><rsc_location id="cli-prefer-sso-master-clone" node="a"/>', "ban", "bc"),
        ("<constraints>", TIMED_PREFERENCE.format("2999-01-01 00:00:00Z"), "moving", ""),
        ("<constraints>", TIMED_PREFERENCE.format("2020-01-01 00:00:00 +01:00"), "", ""),
    ],
)
def test_each_state_warns_and_refuses_what_it_prevents(old: str, new: str, kinds: str, refused: str) -> None:
    status, configuration, quorum = HEALTHY.replace(old, new).split("|")
    obstacles = list_obstacles(Readings(ET.fromstring(status), ET.fromstring(configuration), quorum))
    assert [each["kind"] for each in obstacles] == kinds.split()
    assert [node for node in "bc" if move_errors(obstacles=obstacles, node=node)] == list(refused)
    assert bool(judge_failover(obstacles=obstacles, has_changed_members=True)["errors"]) == bool(kinds)
    assert bool(judge_failover(obstacles=obstacles, has_changed_members=False)["errors"]) == kinds.startswith(("quorum", "stuck", "unfit"))


def find(status: str) -> list[tuple[str, str]]:
    _healthy, configuration, quorum = HEALTHY.split("|")
    return [(each["kind"], each["text"]) for each in list_obstacles(Readings(ET.fromstring(status), ET.fromstring(configuration), quorum))]


def test_interrupted_restart_is_no_pause_of_a_person() -> None:
    status = HEALTHY.partition("|")[0].replace('"b" online', '"b" maintenance="true" online').replace("<clone", '<clone managed="false"')
    assert [kind for kind, _text in find(status)] == ["paused"]
    marked = status.replace('<node name="b"><attribute', '<node name="b"><attribute name="sso-database-restart" value="true"/><attribute')
    assert find(marked) == [("stuck", "b is in maintenance for a restart: if that run was interrupted, run site.yml")]


def test_full_disk_is_named_on_the_primary_too() -> None:
    status = HEALTHY.partition("|")[0].replace("sso-master", "sso-database")
    status = status.replace(
        "<node_attributes>", f'<node_attributes><node name="a"><attribute name="master-sso-database" value="{Score.FULL_DISK.value}"/></node>'
    )
    assert ("unfit", "the disk of the database on a is full: free some space there") in find(status)


def test_silent_pacemaker_never_counts_as_healthy() -> None:
    assert [each["kind"] for each in list_obstacles(Readings(None, None, ""))] == ["stuck"]
