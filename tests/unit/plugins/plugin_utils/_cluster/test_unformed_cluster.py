# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Debian's packages start a cluster with a single node on each host. Check mode must not take these for the environment's cluster."""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._cluster.master import MasterCluster, plan_master


@pytest.mark.parametrize(("nodes", "is_formed"), [({"c1": "node1", "c2": "node1"}, False), ({"c1": "c1", "c2": "c2"}, True), ({"c1": "n1"}, True)])
def test_hosts_with_a_cluster_each_are_not_one_cluster(nodes: dict[str, str], is_formed: bool) -> None:
    """A member that is missing from `nodes` did not answer."""
    hosts = {name: {"__sso_cluster": {"rc": 0, "stdout": f'<node name="{node}" online="true"/>', "stdout_lines": [node]}} for name, node in nodes.items()}
    assert plan_master(MasterCluster("c1", ["c1", "c2"], {"c2": {}} | hosts, check_mode=True))["is_formed"] == is_formed
