# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""In an incident, restore_secret.yml names the real reason why it cannot restore."""

from __future__ import annotations

import hashlib
import json
import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import (
    choose_backup,
    describe_missing,
    explain_proof,
    restore_errors,
    snapshot_key_source,
)

NO_DATABASE = {"server": {"name": "m1"}, "environment": None, "database": {"reachable": False, "detail": "connection refused"}}
NO_BACKUP = {"server": {"name": "m1"}, "environment": {"current_key_id": "k1"}, "database": {"reachable": True}}
LOST = "m1 cannot reach the SSO database, which decides whether a backup fits (connection refused)"


@pytest.mark.parametrize(
    ("host", "server_info", "reason"),
    [
        ("m1", NO_DATABASE, LOST),
        ("m1", NO_BACKUP, "there is no backup of k1 on the servers or in"),
        ("m1", {"failed": True, "msg": "no socket"}, "ssod does not answer on m1"),
        ("m1", NO_BACKUP | {"server": {"may_become_master": False}}, "promote_master.yml -e sso_new_master=m1"),
        ("m9", NO_BACKUP, "sso_restore_host is m9: name a server"),
        ("", NO_BACKUP, "sso_restore_host is not set: name a server"),
    ],
)
def test_the_reason_against_a_restore_is_named(tmp_path: pathlib.Path, host: str, server_info: dict[str, t.Any], reason: str) -> None:
    backup = choose_backup(key_id="k1", directories=[str(tmp_path)], file="", protection="", choose_openers=lambda _protection: {"error": ""})
    errors = restore_errors(host=host, servers=["m1"], infos={"m1": server_info}, backup=backup, directory=str(tmp_path))
    assert [reason in each for each in errors] == [True]


def test_proof_with_a_wrong_passphrase_names_the_file_and_the_reminder(tmp_path: pathlib.Path) -> None:
    (tmp_path / "a.age.about.json").write_text('{"key_ids": [], "reminder": "in the safe"}')
    used = {"openers": {"kind": "passphrase", "files": ["/home/ann/wrong"]}, "backup": str(tmp_path / "a.age")}
    refused = explain_proof(proof={"refused": "ssoctl: the backup does not open with this passphrase or identity"}, **used)["refused"]
    assert "/home/ann/wrong" in refused
    assert "in the safe" in refused
    assert explain_proof(proof={"refused": "the dump is damaged"}, **used) == {"refused": "the dump is damaged"}


@pytest.mark.parametrize(
    ("backup", "result", "expected"),
    [
        ({}, {"restored": {"key_ids": ["k1", "k2", "k3"]}}, "from b.age"),
        ({}, {"restored": {"key_ids": ["k1", "k2"]}}, "NOT k3: it is not in /b.age"),
        ({}, {"msg": "it is cut off"}, "NOT k2, k3: it is cut off; the backup was /b.age"),
        ({"openers": {"error": "no identity"}}, {}, "NOT k2, k3: no identity"),
        ({"exists": False}, {}, "NOT k2, k3: sso_restore_file is /b.age, which is not a file"),
        ({"exists": False, "file": ""}, {}, "NOT k2, k3: no backup is known to have it"),
    ],
)
def test_report_says_which_missing_secrets_are_not_back(backup: dict[str, t.Any], result: dict[str, t.Any], expected: str) -> None:
    backup = {"file": "/b.age", "exists": True, "openers": {"error": ""}} | backup
    assert describe_missing(key_ids=["k2", "k3"], backup=backup, result=result, check_mode=False).startswith(expected)


@pytest.mark.parametrize(
    ("kind", "described", "inventory", "expected"),
    [
        ("passphrase", [], {}, []),
        ("identity", ["age1own"], {"recipients": ["age1own"]}, ["age1own"]),
        ("share", ["age1shares"], {"recipients": ["age1shares"]}, ["age1shares"]),
        pytest.param("identity", ["age1stranger"], {}, None, id="only the description names a recipient"),
        pytest.param("identity", [], {}, None, id="no passphrase has opened it"),
        pytest.param("identity", ["age1own"], {"recipients": ["age1own", "age1retired"]}, None, id="the inventory is old"),
        pytest.param("share", ["age1shares"], {}, None, id="the shares are not known"),
        pytest.param("passphrase", [], {"recorded": {"sha256": "a newer one"}}, None, id="an older backup"),
        pytest.param("passphrase", [], {"recorded": None}, None, id="no backup is recorded"),
    ],
)
def test_key_for_snapshots_comes_only_from_the_present_backup_and_is_for_whom_the_inventory_names(
    tmp_path: pathlib.Path, kind: str, described: list[str], inventory: dict[str, t.Any], expected: list[str] | None
) -> None:
    (tmp_path / "a.age").touch()
    (tmp_path / "a.age.about.json").write_text(json.dumps({"key_ids": [], "recipients": described}))
    options = {"recipients": [], "recorded": {"sha256": hashlib.sha256(b"").hexdigest()}} | inventory
    backup = {"file": str(tmp_path / "a.age"), "openers": {"kind": kind}}
    assert snapshot_key_source(backup=backup, **options).get("recipients") == expected
