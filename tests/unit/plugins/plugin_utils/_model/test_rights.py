# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which server signs rows."""

from __future__ import annotations

import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.signers import can_sign, choose_signer, rank_signer

DOWN = {"unreachable": True}


def info(*, key_id: str | None = "k1", mastership: str = "passive", **more: t.Any) -> dict[str, t.Any]:
    """What server_info returns."""
    server = {"key_id": key_id, "mastership": mastership, "certificate": {"revoked": False}}
    return {"server": server, "environment": {"master": "m1"}} | more


@pytest.mark.parametrize(
    ("s1", "m1", "signer"), [(info(), info(mastership="active"), "m1"), (info(), DOWN, "s1"), (info(key_id=None), info(environment=None), "")]
)
def test_the_master_adopts_rows_or_else_another_server_that_can_sign(s1: dict[str, t.Any], m1: dict[str, t.Any], signer: str) -> None:
    assert choose_signer(servers=["s1", "m1"], hostvars={"s1": {"__sso_rights": s1}, "m1": {"__sso_rights": m1}}) == signer


def test_server_that_can_sign_now_is_preferred_and_a_removed_one_never_signs() -> None:
    stopped, removed = {"host": {"parts": ["keyring"]}}, info(server={"key_id": "k1", "removed": True})
    assert [rank_signer(each) for each in (info(), info(environment=None), stopped, removed, DOWN)] == [3, 2, 1, 0, 0]


@pytest.mark.parametrize("answer", [DOWN, info(key_id=None), info(environment=None), info(server={"key_id": "k1", "certificate": {"revoked": True}})])
def test_a_server_that_cannot_sign_is_not_chosen(answer: dict[str, t.Any]) -> None:
    assert can_sign(info())
    assert not can_sign(answer)
