# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Nothing advises a promotion while other servers are attached to the master."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.plan import MasterRun, master_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.advice import list_attached
from ansible_collections.holdfast.sso.plugins.plugin_utils._reports.status import Status, format_status

ROLES = pathlib.Path(__file__).resolve().parents[5] / "roles"
HOSTS = ["m1", "m2", "s1"]


def answers(state: str) -> dict[str, dict[str, t.Any]]:
    return {"m1": {"unreachable": True}, "m2": {"server": {"state": state, "master": "m1"}}, "s1": {"server": {"state": "detached", "master": "m1"}}}


def test_master_does_not_count_as_attached_to_itself() -> None:
    assert list_attached(infos=answers("attached") | {"m1": {"server": {"state": "attached", "master": "m1"}}}) == ["m2"]


@pytest.mark.parametrize("state", ["attached", "detached"])
@pytest.mark.parametrize(
    "run",
    [{"purpose": "rotate", "silent": {"m1": "Timed out after 55 second(s)."}}, {"play_hosts": ["m2"]}, {"servers": ["m2", "s1"]}],
    ids=["silent", "not confirmed", "not in the inventory"],
)
def test_refusal_advises_a_promotion_only_if_nobody_is_attached(run: dict[str, t.Any], state: str) -> None:
    usual = {"purpose": "site", "asked": "m2", "servers": HOSTS, "play_hosts": HOSTS, "remaining_hosts": HOSTS, "first_master": "m1"}
    found = {"environment": {"master": "m1", "current_key_id": "k1", "master_confirmed_seconds": 20}, "secret": None}
    (error,) = master_errors(MasterRun(**usual | run, attached=list_attached(infos=answers(state))), found)
    assert ("promote_master" in error) == (state == "detached")


@pytest.mark.parametrize("state", ["attached", "detached"])
def test_status_has_the_command_for_a_promotion_only_if_nobody_is_attached(state: str) -> None:
    server = {"answers": True, "epoch": 3, "key_id": "k1", "version": "1", "sentence": "words"}
    servers = [server | {"name": "m1", "state": "attached", "mastership": "active"}, server | {"name": "m2", "state": state, "mastership": "passive"}]
    status = {
        "server": {"master": "m1", "epoch": 3},
        "environment": {"master": "m2", "epoch": 2, "current_key_id": "k1", "backup_verified_at": None},  # it was restored
        "everywhere": {"servers": servers, "candidates": [{"name": "m2", "fit": True}]},
    }
    text = format_status(
        Status(results=[status | {"item": "m2"}], environment="e", groups={"sso_servers": ["m1", "m2"], "sso_master": ["m1"]}, hostvars={"m1": {}, "m2": {}})
    )
    assert ("promote_master" in text, "m2 is fit to become the master" in text) == (state == "detached", state == "attached")
    assert "master m1, epoch 3" in text
