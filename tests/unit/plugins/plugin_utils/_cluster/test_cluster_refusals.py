# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Why a cluster is refused."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.refusals import (
    Cluster,
    fencing_errors,
    membership_errors,
    preflight_errors,
    vote_errors,
)

Fields = dict[str, t.Any]
MEMBERS = ["c1", "c2", "c3"]
SETTINGS = {"quorum_devices": [], "name": "sso", "token": 1000, "token_retransmits": 10, "properties": {}, "clock_tolerance": 2, "config": "corosync.conf"}


def host(name: str, found: Fields | None = None, clock: int = 0, **variables: t.Any) -> Fields:
    fencing = {"sso_fence_agent": "fence_redfish", "sso_fence_parameters": {"ip": name}}
    return {"item": name, "member": {"clock": clock} | (found or {})} | fencing | variables


@pytest.mark.parametrize(
    ("settings", "c1", "reason"),
    [
        ({}, {}, None),
        ({"members": ["c1", "c2"], "quorum_devices": ["q1"]}, {}, None),
        ({}, {"found": {"author": "ours", "config": "cluster_name: sso", "has_resources": True}, "sso_fence_parameters": "ip=c1"}, None),
        ({"members": ["c1"]}, {}, "has 1 hosts"),
        ({"members": ["c1", "c2"]}, {}, "can be split in halves"),
        ({"quorum_devices": ["q1"]}, {}, "empty that group"),
        ({"members": ["c1", "c2"], "quorum_devices": ["q1", "q2"]}, {}, "has q1, q2: name one"),
        ({"members": ["c1", "c2"], "quorum_devices": ["c1"]}, {}, "c1 is in the groups"),
        ({"reached": ["c1", "c2"]}, {}, "member c3 was not reached"),
        ({"name": "a b"}, {}, "use letters"),
        ({"token": 305}, {}, "use 306 to 30000"),
        ({"members": ["c1", "c2"], "quorum_devices": ["q1"], "token": 999}, {}, "at least 1000 with a quorum device"),
        ({"properties": {"stonith-enabled": False}}, {}, "sets stonith-enabled to False"),
        ({"properties": {"stonith-enabled": True, "fencing-enabled": "off"}}, {}, "sets fencing-enabled to off"),
        ({}, {"found": {"author": "other"}}, "that this role did not write"),
        ({}, {"found": {"author": "ours", "config": "cluster_name: old"}}, "set sso_cluster_name to old"),
        ({}, {"found": {"author": "package", "has_resources": True}}, "resources of another cluster"),
        ({}, {"sso_fence_agent": None}, "c1 has no fence agent"),
        ({}, {"sso_fence_parameters": None}, "c1 has no fence parameters"),
        ({}, {"sso_fence_parameters": {"ip": "c2"}}, "c1 and c2 have the same fence parameters"),
        ({}, {"clock": -3}, "differ by 3 s (seconds from the control node's: c1 -3, c2 +0, c3 +0)"),
    ],
)
def test_each_mistake_has_one_reason(settings: Fields, c1: Fields, reason: str | None) -> None:
    hostvars = {name: host(name) for name in MEMBERS} | {"c1": host("c1", **c1)}
    found = {"members": MEMBERS, "reached": MEMBERS, "hostvars": hostvars, "results": list(hostvars.values())}
    errors = preflight_errors(Cluster(**found | SETTINGS | settings))
    assert [reason and reason in each for each in errors] == ([True] if reason else [])


def test_started_cluster_needs_all_members_and_a_quorum() -> None:
    online = '<node name="c1" id="1" online="true"/><node name="c2" id="2" online="false"/>'
    assert [each.partition(":")[0] for each in membership_errors(name="c1", members=["c1", "c2"], status=online)] == [
        "c1 does not see c2 online in the cluster",
        "c1 sees no quorum",
    ]
    assert membership_errors(name="c1", members=["c1"], status=f'{online} with_quorum="true"') == []


@pytest.mark.parametrize(
    ("output", "reason"),
    [
        ('<resource id="sso-fence-c2" role="Started"/>\n sso-fence-c2', None),
        ('<resource id="sso-fence-c2" role="Started"/>', "c1 has no fence device for c2"),
        ('<resource id="sso-fence-c2" role="Stopped"/>', "(it runs nowhere)"),
        ('<node name="c1" id="1" standby="true"/>\n<resource id="sso-fence-c2" role="Stopped"/>\n sso-fence-c2', None),
        ('<node name="c2" id="2" standby="true"/>\n<resource id="sso-fence-c2" role="Stopped"/>\n sso-fence-c2', "(it runs nowhere)"),
        ('<failure op_key="sso-fence-c2_start_0" node="c1" exitstatus="error" exitreason=""/>', "(on c1: error)"),
    ],
)
def test_member_must_have_a_running_device_for_each_other_one(output: str, reason: str | None) -> None:
    assert [reason and reason in each for each in fencing_errors(name="c1", members=["c1", "c2"], output=output)] == ([True] if reason else [])


@pytest.mark.parametrize(("status", "is_refused"), [("State:\t\tConnected", False), ("State:\t\tConnect failed", True), ("", True)])
def test_member_must_be_connected_to_the_quorum_device(status: str, is_refused: bool) -> None:
    errors = vote_errors(name="c1", device="q1", address="192.0.2.9", status=status)
    assert [each.partition(":")[0] for each in errors] == (["c1 is not connected to the quorum device q1 (192.0.2.9, TCP port 5403)"] if is_refused else [])
