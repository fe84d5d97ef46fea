# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup must have every secret that a restart would take from a server."""

from __future__ import annotations

import json

import pytest
from ansible_collections.holdfast.sso.plugins.modules._backup_check import find_gaps


@pytest.mark.parametrize(
    ("held", "retirements", "is_complete"),
    [
        pytest.param([], {"current": None}, True, id="rebooted"),
        pytest.param([], {"current": None, "old": None}, True, id="off during a rotation and a prune"),
        pytest.param(["current", "pruned", "next"], {"current": None}, True, id="a rotation has begun"),
        pytest.param(["current", "next"], {"current": "2026", "next": None}, False, id="rolled back into a rotation"),
        pytest.param(["current", "lost"], {}, False, id="rolled back"),
        pytest.param([], {"current": "2026", "lost": None}, False, id="rolled back and rebooted"),
    ],
)
def test_backup_may_lack_only_secrets_that_nothing_needs(held: list[str], retirements: dict[str, str | None], is_complete: bool) -> None:
    keys = [{"key_id": each, "state": each} for each in ("current", "next")]
    secret = {"current_key_id": "current", "held_key_ids": held, "pruned_key_ids": ["pruned"], "keys": keys}
    ledger = {"ledgers": [{"secrets": [{"key_id": name, "retired_at": at} for name, at in retirements.items()]}]}
    assert (find_gaps({"key_ids": ["current"], "reasons": []}, secret, json.dumps(ledger).encode()) == []) is is_complete
