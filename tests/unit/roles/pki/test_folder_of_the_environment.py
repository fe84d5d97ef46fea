# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A playbook accepts only the folder and the passphrase of the hosts' environment. The tests run its first play, with this machine as the server."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import pathlib
import subprocess
import sys

import pytest
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.environment_id import recovery_folder_errors
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

pytestmark = pytest.mark.medium
PASSPHRASE = "maple-harbour-lantern-2041"


def make_check(passphrase: str) -> str:
    """The scrypt stanza of age, with a low work factor."""
    salt = os.urandom(16)
    key = Scrypt(b"age-encryption.org/v1/scrypt" + salt, length=32, n=2, r=8, p=1).derive(passphrase.encode())
    encoded = [base64.b64encode(each).decode().rstrip("=") for each in (salt, ChaCha20Poly1305(key).encrypt(bytes(12), bytes(16), None))]
    return f"-> scrypt {encoded[0]} 1\n{encoded[1]}\n"


class Folder:
    """The control node's folder, and the files of the server m1."""

    def __init__(self, place: pathlib.Path) -> None:
        self.place = place
        self.passphrase = place / "control/backup/passphrase"
        self.passphrase.parent.mkdir(parents=True)
        self.passphrase.write_text(f"{PASSPHRASE}\n")
        self._on_server = ""

    def add_backup(self, environment_id: str, *, is_on_server: bool, passphrase: str = PASSPHRASE) -> pathlib.Path:
        check = make_check(passphrase)
        content = f"age-encryption.org/v1\n{check}--- mac".encode()
        sha256, time = hashlib.sha256(content).hexdigest(), "2027-01-04T10:00:00Z"
        path = self.passphrase.with_name(f"standby-0a0a0a0a-{sha256[:8]}.age")
        path.write_bytes(content)
        about = {"environment_id": environment_id, "made_at": time, "sha256": sha256, "protection": "passphrase"}
        pathlib.Path(f"{path}.about.json").write_text(json.dumps(about))
        if is_on_server:
            periods = [{"since": time, "recipients": [], "check": check, "backups": [sha256]}]
            history = {"format": "holdfast backup history 1", "environment_id": environment_id, "periods": periods}
            self._on_server = f"== 600 root root /etc/ssod/backup-history.json\n{json.dumps(history)}"
        return path

    def run(self, playbook: str) -> tuple[int, str]:
        variables = {"_sso_playbook": playbook, "sso_environment": "standby", "sso_certificate_source": "files", "sso_control_dir": f"{self.place}/control"}
        variables |= {"_sso_control_dir": f"{self.place}/control", "_sso_pki_dir": f"{self.place}/control/pki"}
        return self.run_task({"holdfast.sso._control_node": {}, "vars": variables})

    def run_task(self, task: dict[str, object]) -> tuple[int, str]:
        (self.place / "hosts.json").write_text(json.dumps({"sso_servers": {"hosts": {"m1": {"__sso_trust": {"rc": 0, "output": self._on_server}}}}}))
        (self.place / "play.json").write_text(json.dumps([{"hosts": "m1", "connection": "local", "gather_facts": False, "tasks": [task]}]))
        command = [sys.executable, "-m", "ansible", "playbook", "-v", "--check", "-i", "hosts.json", "play.json"]
        done = subprocess.run(command, cwd=self.place, env=os.environ | {"HOLDFAST_RUNNER": "false"}, capture_output=True, text=True, check=False)
        printed = " ".join((done.stdout + done.stderr).split())
        assert PASSPHRASE not in printed
        return done.returncode, printed


@pytest.fixture
def folder(tmp_path: pathlib.Path) -> Folder:
    return Folder(tmp_path)


def test_shared_folder_is_refused_until_the_other_backups_are_gone(folder: Folder) -> None:
    folder.add_backup("staging", is_on_server=True)
    other = folder.add_backup("production", is_on_server=False)
    code, printed = folder.run("site")
    assert code == 2 and f"has backups of production: {other.name}" in printed
    pathlib.Path(f"{other}.about.json").unlink()
    assert folder.run("site")[0] == 0


@pytest.mark.parametrize("playbook", ["status", "restore_database"])
def test_shared_folder_stops_no_incident(folder: Folder, playbook: str) -> None:
    folder.add_backup("staging", is_on_server=True)
    folder.add_backup("production", is_on_server=False)
    code, printed = folder.run(playbook)
    assert code == 0 and "SHARED FOLDER" in printed


@pytest.mark.parametrize(("environment_id", "is_refused"), [("production", True), ("staging", False)])
def test_recovery_needs_an_empty_folder_or_its_own(folder: Folder, environment_id: str, is_refused: bool) -> None:
    folder.add_backup("staging", is_on_server=False)
    errors = recovery_folder_errors(backup_dir=str(folder.passphrase.parent), environment_id=environment_id)
    assert ["belongs to staging" in each for each in errors] == [True] * is_refused


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (f"{PASSPHRASE} \n", "has a blank at the end"),
        (f"<<<<<<< HEAD\n{PASSPHRASE}\n=======\nanother passphrase\n>>>>>>> main\n", "has the conflict markers of git"),
        ("a passphrase of my own\n", "Only change_passphrase.yml changes it"),
    ],
    ids=["blank", "conflict", "another"],
)
def test_passphrase_that_the_environment_does_not_know_is_refused(folder: Folder, content: str, cause: str) -> None:
    folder.add_backup("production", is_on_server=True)
    folder.passphrase.write_text(content)
    code, printed = folder.run("site")
    assert code == 2 and cause in printed


def test_first_passphrase_must_not_end_with_a_blank(folder: Folder) -> None:
    assert folder.run("site")[0] == 0
    folder.passphrase.write_text(f"{PASSPHRASE} \n")
    code, printed = folder.run("site")
    assert code == 2 and "has a blank at the end" in printed


def test_new_passphrase_must_not_end_with_a_blank(folder: Folder) -> None:
    (folder.place / "new").write_text("a passphrase of my own \n")
    code, printed = folder.run_task({"holdfast.sso._replace_passphrase": {"path": str(folder.passphrase), "source": "new", "encrypted_like": "pki/ca.key"}})
    assert code == 2 and "has a blank at the end" in printed


def test_environment_whose_passphrase_has_a_blank_keeps_working(folder: Folder) -> None:
    folder.add_backup("production", is_on_server=True, passphrase=f"{PASSPHRASE} ")
    folder.passphrase.write_text(f"{PASSPHRASE} \n")
    assert folder.run("site")[0] == 0


def test_only_change_passphrase_finishes_an_interrupted_change(folder: Folder) -> None:
    folder.add_backup("production", is_on_server=True)
    folder.passphrase.rename(folder.passphrase.with_name("passphrase.until-2027-01-05T100000Z"))
    folder.passphrase.write_text("the new random passphrase\n")
    code, printed = folder.run("backup_secret")
    assert code == 2 and "run change_passphrase.yml again" in printed
    assert folder.run("change_passphrase")[0] == 0
