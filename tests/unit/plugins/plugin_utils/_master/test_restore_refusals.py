# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""In an incident, restore_secret.yml names the real reason why it cannot restore."""

from __future__ import annotations

import pathlib
import typing as t

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import Request, choose_backup, restore_errors

NO_DATABASE = {"server": {"name": "m1"}, "environment": None, "database": {"reachable": False, "detail": "connection refused"}}
NO_BACKUP = {"server": {"name": "m1"}, "environment": {"current_key_id": "k1"}, "database": {"reachable": True}}
LOST = "m1 cannot reach the SSO database, which decides whether a backup fits (connection refused)"


@pytest.mark.parametrize(
    ("host", "server_info", "reason"),
    [
        ("m1", NO_DATABASE, LOST),
        ("m1", NO_BACKUP, "there is no backup of k1 in"),
        ("m1", {"failed": True, "msg": "no socket"}, "ssod does not answer on m1"),
        ("m9", NO_BACKUP, "sso_restore_host is m9: name a server"),
        ("", NO_BACKUP, "sso_restore_host is not set: name a server"),
    ],
)
def test_the_reason_against_a_restore_is_named(tmp_path: pathlib.Path, host: str, server_info: dict[str, t.Any], reason: str) -> None:
    (passphrase := tmp_path / "passphrase").touch()
    backup = choose_backup(Request("k1", str(tmp_path), str(passphrase)))
    errors = restore_errors(host=host, servers=["m1"], infos={"m1": server_info}, backup=backup, directory=str(tmp_path))
    assert [reason in each for each in errors] == [True]
