# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When rights are adopted, and when a server starts to check them."""

from __future__ import annotations

import json
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._preflight.rights import (
    can_sign,
    dump_needs_adoption,
    new_server_checks_rights,
    possible_signers,
    rights_plan,
)

SERVERS = ["s1", "m1", "m2"]
DOWN = {"unreachable": True}


def info(*, ever: bool = False, key_id: str | None = "k1", mastership: str = "passive", **more: t.Any) -> dict[str, t.Any]:
    """What server_info returns for a server of this version that does not check rights."""
    server = {"key_id": key_id, "mastership": mastership, "certificate": {"revoked": False}}
    return {"server": server, "environment": {"master": "m1"}, "rights": {"checked": False, "ever_checked": ever}} | more


def host(setting: str = "off", **more: t.Any) -> dict[str, t.Any]:
    return {"_sso_rights_check": setting, "__sso_rights": info(**more)}


def plan(adopt: bool = False, predict: bool = False, **changed: dict[str, t.Any]) -> dict[str, t.Any]:
    return rights_plan(SERVERS, {"s1": host(), "m1": host(mastership="active"), "m2": host()} | changed, adopt, predict)


def test_the_master_adopts_if_no_server_has_ever_checked() -> None:
    assert plan() == {"obstacle": "", "would_change": False, "signer": "m1", "adopts": True, "switches_on": True}


@pytest.mark.parametrize("witness", [host(ever=True), host(ever=True, key_id=None, environment=None), {"_sso_rights_check": "on"}])
def test_one_server_that_has_checked_prevents_another_adoption(witness: dict[str, t.Any]) -> None:
    assert (plan(s1=witness)["adopts"], plan(s1=witness)["obstacle"]) == (False, "")
    assert plan(adopt=True, s1=witness)["adopts"]


@pytest.mark.parametrize("adopt", [False, True])
@pytest.mark.parametrize("absent", [{}, {"_sso_rights_check": "off", "__sso_rights": DOWN}, host(rights=None)], ids=["limit", "down", "old"])
def test_nothing_is_adopted_without_every_server(absent: dict[str, t.Any], adopt: bool) -> None:
    assert "this run has not seen s1 with this version" in plan(adopt, s1=absent)["obstacle"]


def test_a_server_catches_up_without_the_others_if_one_checks() -> None:
    result = plan(m1={"_sso_rights_check": "on"}, m2={})
    assert (result["obstacle"], result["signer"], result["adopts"], result["switches_on"]) == ("", "s1", False, True)


def test_nothing_is_switched_on_without_the_database() -> None:
    assert "reaches the SSO database" in plan(**dict.fromkeys(SERVERS, host(environment=None)))["obstacle"]


def test_check_mode_predicts_the_adoption_only_if_all_servers_would_be_upgraded() -> None:
    assert plan(predict=True, s1=host(rights=None))["would_change"]
    assert not plan(predict=True, s1=host(rights=None), m2={})["would_change"]


@pytest.mark.parametrize(
    ("answers", "other", "checks"),
    [
        ([], "new", True),
        ([], "on", True),
        ([], "off", False),
        ([{"reachable": False}], None, True),
        ([info()], None, False),
        ([info(rights=None)], None, False),
        ([info(), info(ever=True, environment=None)], "off", True),
    ],
)
def test_a_new_server_checks_unless_its_environment_never_has(answers: list[dict[str, t.Any]], other: str | None, checks: bool) -> None:
    hostvars = {"s1": {"_sso_rights_check": "on", "_sso_is_unconfigured": True}, "m1": {"_sso_rights_check": other} if other else {}}
    assert new_server_checks_rights(answers, ["s1", "m1"], hostvars) is checks


def test_servers_with_the_keyring_are_asked_first_and_lost_ones_never() -> None:
    hostvars = {
        "lost": {"__sso_info": DOWN},
        "new": {"_sso_rights_check": "on", "_sso_is_unconfigured": True},
        "outside": {},
        "inside": {"_sso_rights_check": "on"},
        "holder": {"__sso_info": info()},
    }
    assert possible_signers(list(hostvars), hostvars) == ["holder", "inside", "outside"]


@pytest.mark.parametrize(
    "answer", [DOWN, info(key_id=None), info(rights=None), info(environment=None), info(server={"key_id": "k1", "certificate": {"revoked": True}})]
)
def test_a_server_that_cannot_sign_is_not_chosen(answer: dict[str, t.Any]) -> None:
    assert can_sign(info())
    assert not can_sign(answer)


@pytest.mark.parametrize(
    ("manifest", "sha256", "has_signatures", "adopts"),
    [
        ({"rights_checked": True}, "dump", False, False),
        ({"rights_checked": True}, "altered", False, False),
        ({"rights_checked": False}, "dump", True, True),
        ({"rights_checked": False}, "another", True, False),
        ({}, "dump", False, True),
        ({}, "dump", True, False),
        (None, "dump", False, True),
        (None, "dump", True, False),
    ],
)
def test_the_manifest_decides_about_a_dump_before_its_signatures(
    tmp_path: pathlib.Path, manifest: dict[str, bool] | None, sha256: str, has_signatures: bool, adopts: bool
) -> None:
    if manifest is not None:
        (tmp_path / "manifest.json").write_text(json.dumps(manifest | {"database": {"sha256": "dump"}}))
    assert dump_needs_adoption(str(tmp_path / "database.dump"), sha256, has_signatures) is adopts
