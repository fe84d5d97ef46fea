# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A wait makes at least one attempt, and ends."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.module_utils._api.polling import poll


def test_wait_without_time_makes_one_attempt() -> None:
    assert len(list(poll(0, 60))) == 1


def test_wait_ends_after_its_time() -> None:
    assert 1 <= len(list(poll(0.02, 0.01))) <= 3
