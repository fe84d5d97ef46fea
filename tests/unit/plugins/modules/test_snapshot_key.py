# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module snapshot_key, with the real ssoctl."""

from __future__ import annotations

import json
import pathlib
import sys
import typing as t

import pytest
from ansible_collections.holdfast.sso.tests.unit.support.rig import Outcome, run_module

RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"
BACKUP, NEWER_BACKUP = "a" * 64, "b" * 64
STANDBY = "[server]\nmay_become_master = true\n[snapshots]\n"


class Server:
    def __init__(self, directory: pathlib.Path, config: str = STANDBY) -> None:
        directory.mkdir(exist_ok=True)
        self.key, self._config = directory / "snapshot-key.json", directory / "ssod.toml"
        self._config.write_text(config)

    def run(self, **options: t.Any) -> Outcome:
        ssoctl = pathlib.Path(sys.executable).with_name("ssoctl")
        return run_module("snapshot_key", path=str(self.key), config=str(self._config), ssoctl=str(ssoctl), **options)


@pytest.mark.slow
def test_a_key_is_made_once_for_each_backup(tmp_path: pathlib.Path) -> None:
    master = Server(tmp_path)
    assert master.run(backup=BACKUP, recipients=[RECIPIENT], check=True).changed
    assert not master.key.exists()
    assert [master.run(backup=each, recipients=[RECIPIENT]).changed for each in (BACKUP, BACKUP, NEWER_BACKUP)] == [True, False, True]
    assert json.loads(master.key.read_text())["recipients"] == [RECIPIENT]
    assert master.run()["backup"] == NEWER_BACKUP


@pytest.mark.slow
def test_neither_the_passphrase_nor_the_key_is_left_or_shown(tmp_path: pathlib.Path) -> None:
    master, passphrase = Server(tmp_path), tmp_path / "passphrase"
    passphrase.touch(0o600)
    passphrase.write_text("correct horse battery staple\n")
    outcome = master.run(backup=BACKUP, passphrase_file=str(passphrase))
    assert outcome.changed
    assert not passphrase.exists()
    assert json.loads(master.key.read_text())["recipients"][0] not in outcome.output


@pytest.mark.slow
def test_the_key_pair_changes_only_with_the_passphrase(tmp_path: pathlib.Path) -> None:
    master, passphrase, recipients = Server(tmp_path), tmp_path / "passphrase", []
    for backup, text in ((BACKUP, "the first passphrase"), (NEWER_BACKUP, "the first passphrase"), (BACKUP, "one that ends with a blank ")):
        passphrase.touch(0o600)
        passphrase.write_text(text)
        assert master.run(backup=backup, passphrase_file=str(passphrase)).changed
        recipients.append(json.loads(master.key.read_text())["recipients"])
    assert recipients[0] == recipients[1] != recipients[2]


@pytest.mark.slow
def test_a_failure_keeps_the_old_key(tmp_path: pathlib.Path) -> None:
    master = Server(tmp_path)
    master.key.write_text(json.dumps({"backup": BACKUP}))
    assert "no key for snapshots was made: " in (message := master.run(backup=NEWER_BACKUP, recipients=["age1wrong"])["msg"])
    assert "not an age public key" in message
    assert master.run()["backup"] == BACKUP


def test_a_standby_gets_the_masters_key_once(tmp_path: pathlib.Path) -> None:
    standby, content = Server(tmp_path), json.dumps({"recipients": [RECIPIENT], "backup": BACKUP})
    assert standby.run(content=content, check=True).changed
    assert not standby.key.exists()
    first = standby.run(content=content)
    assert (first.changed, standby.key.read_text(), standby.key.stat().st_mode & 0o777) == (True, content, 0o640)
    assert RECIPIENT not in first.output
    assert not standby.run(content=content).changed


def test_a_key_that_everybody_can_read_is_protected_again(tmp_path: pathlib.Path) -> None:
    master = Server(tmp_path)
    master.key.write_text(json.dumps({"backup": BACKUP}))
    master.key.chmod(0o644)
    assert master.run().changed
    assert (master.key.stat().st_mode & 0o777, master.run()["backup"]) == (0o640, BACKUP)


def test_a_damaged_key_belongs_to_no_backup(tmp_path: pathlib.Path) -> None:
    master = Server(tmp_path)
    master.key.write_bytes(b"\xff{")
    assert master.run()["backup"] is None


@pytest.mark.parametrize("config", ["[server]\nmay_become_master = true\n", "[server]\nmay_become_master = false\n[snapshots]\n"])
def test_a_server_that_makes_no_snapshots_gets_no_key(tmp_path: pathlib.Path, config: str) -> None:
    """This includes a server of a release whose ssoctl cannot make one."""
    server = Server(tmp_path, config)
    assert not server.run(backup=BACKUP, recipients=[RECIPIENT]).changed
    assert not server.run(content=json.dumps({"backup": BACKUP})).changed
    assert not server.key.exists()
