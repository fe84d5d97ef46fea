# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When ssod needs a restart, when that is safe, and when the server is back."""

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import service

Fields = dict[str, t.Any]
UNIT = {"is_active": True, "is_enabled": True, "needs_daemon_reload": False, "stale": []}
ATTACHED = {"name": "s1", "state": "attached", "key_id": "k1", "epoch": 3, "master": "m1", "can_decrypt": True, "version": "1"}
DETACHED = ATTACHED | {"state": "detached"}
STANDBY = DETACHED | {"may_become_master": True, "sealed_key_id": "k1"}


@pytest.mark.parametrize(
    ("unit", "is_current", "due"),
    [
        ({}, True, []),
        ({"is_enabled": False}, True, ["start"]),
        ({"is_active": False, "stale": ["start"]}, False, ["start"]),
        ({}, False, ["restart"]),
        ({"stale": ["reload"]}, True, ["reload"]),
        # A run was interrupted between the configuration and the restart.
        ({"stale": ["start", "reload"]}, True, ["restart"]),
        ({"needs_daemon_reload": True}, True, ["restart"]),
    ],
)
def test_only_what_differs_is_due(unit: Fields, is_current: bool, due: list[str]) -> None:
    assert service.differences({"unit": UNIT | unit}, {"installation": {"is_current": is_current}}) == due


@pytest.mark.parametrize(
    ("status", "facts", "would_lose"),
    [
        pytest.param({"server": DETACHED}, {}, True, id="the master is lost"),
        pytest.param({"server": ATTACHED}, {}, False, id="the master answers"),
        pytest.param({"server": DETACHED | {"key_id": None}}, {}, False, id="it has no keyring"),
        pytest.param({}, {}, False, id="it does not answer"),
        pytest.param({"server": STANDBY}, {"may_become_master": True}, False, id="it has a sealed copy"),
        pytest.param({"server": STANDBY}, {}, True, id="it becomes a plain server"),
        pytest.param({"server": STANDBY | {"sealed_key_id": "k0"}}, {"may_become_master": True}, True, id="its sealed copy is old"),
        pytest.param({"server": DETACHED}, {"may_become_master": True, "has_sealed_file": True}, True, id="it has only a cache"),
        pytest.param({"server": DETACHED | {"master": "s1"}}, {"may_become_master": True, "has_sealed_file": True}, False, id="a master that was made plain"),
        pytest.param({"server": DETACHED}, {"database_has_master": True}, False, id="the restored database has a master"),
        pytest.param({"server": DETACHED, "environment": {"epoch": 2}}, {"database_has_master": True}, False, id="the old database answers again"),
        pytest.param({"server": DETACHED, "environment": {"epoch": 3}}, {"database_has_master": True}, True, id="its own database does not help"),
    ],
)
def test_server_restarts_only_if_it_gets_the_keyring_back(status: Fields, facts: Fields, would_lose: bool) -> None:
    facts = {"may_become_master": False, "has_sealed_file": False, "database_has_master": False} | facts
    assert service.Server(status, **facts).would_lose_keyring == would_lose


def test_standbys_are_restarted_first_and_the_master_last() -> None:
    servers = [(STANDBY, True), (ATTACHED, False), (STANDBY | {"mastership": "active"}, True)]
    assert [service.Server({"server": own}, is_listed, is_listed, database_has_master=False).restart_rank for own, is_listed in servers] == [0, 1, 2]


@pytest.mark.parametrize(
    ("after", "current_key_id", "is_back"),
    [
        pytest.param({}, "k1", True, id="as before"),
        pytest.param({"version": "0"}, "k1", False, id="the old version"),
        pytest.param({"state": "detached"}, "k1", False, id="without the master"),
        pytest.param({"can_decrypt": False}, "k1", False, id="ready, but without a keyring"),
        pytest.param({}, "k2", False, id="it has missed a rotation"),
        pytest.param({"key_id": "k2"}, "k2", True, id="it has followed a rotation"),
    ],
)
def test_restart_ends_when_the_server_works_as_before(after: Fields, current_key_id: str, is_back: bool) -> None:
    assert service.is_back({"server": ATTACHED}, {"server": ATTACHED | after, "environment": {"current_key_id": current_key_id}}, "1") == is_back
