# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module master_state_info."""

from __future__ import annotations

import json
import pathlib

from ansible_collections.holdfast.sso.tests.unit.support.rig import Rig


def test_the_master_describes_its_key_for_snapshots_without_showing_it(rig: Rig, tmp_path: pathlib.Path) -> None:
    config, key = tmp_path / "ssod.toml", tmp_path / "key.json"
    config.write_text("may_become_master = true\n[snapshots]\n")
    key.write_text(json.dumps({"backup": "b1", "recipients": ["age1canary"]}))
    key.chmod(0o644)
    rig.run("master_server", state="active")
    key_id = rig.run("master_secret")["secret"]["current_key_id"]
    state = rig.run("master_state_info", config=str(config), snapshot_key=str(key))
    assert (state.changed, state["secret"]["current_key_id"]) == (False, key_id)
    assert state["snapshot_key"] == {"wanted": True, "backup": "b1", "has_wrong_permissions": True}
    assert "age1canary" not in state.output


def test_another_server_reports_only_the_environment(rig: Rig) -> None:
    rig.run("master_server", state="inactive")
    state = rig.run("master_state_info")
    assert (state["environment"]["master"], state["secret"], state["snapshot_key"]) == (None, None, None)
