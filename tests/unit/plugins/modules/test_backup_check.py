# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup must have every secret that a restart would take from a server."""

from __future__ import annotations

import pytest
from ansible_collections.holdfast.sso.plugins.modules._backup_check import find_gaps


@pytest.mark.parametrize(
    ("held", "is_rolled_back", "is_complete"),
    [([], False, True), (["current", "pruned", "next"], False, True), (["current", "next"], True, False), (["current", "lost"], True, False)],
)
def test_backup_may_lack_only_secrets_that_nothing_needs(held: list[str], is_rolled_back: bool, is_complete: bool) -> None:
    secret = {"held_key_ids": held, "pruned_key_ids": ["pruned"], "keys": [{"key_id": each, "state": each} for each in ("current", "next")]}
    assert (find_gaps({"key_ids": ["current"], "reasons": []}, secret, is_rolled_back) == []) is is_complete
