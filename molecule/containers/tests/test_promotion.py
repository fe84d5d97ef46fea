"""The standby has replaced the killed master, and nothing is lost."""

from __future__ import annotations

import json
import os
import re
import subprocess
from pathlib import Path

from testinfra.host import Host

STANDBY = "holdfast-standby"
testinfra_hosts = [f"podman://{STANDBY}"]


def read_password(host: Host, name: str) -> str:
    return json.loads(host.check_output("ssoctl config get billing %s --reveal --json", name))["properties"]["password"]


def test_standby_is_the_master(host: Host) -> None:
    server = json.loads(host.check_output("ssoctl status --json"))["server"]
    assert (server["master"], server["mastership"]) == (STANDBY, "active")


def test_old_password_is_readable(host: Host) -> None:
    assert read_password(host, "before") == "stored under the old master"


def test_new_password_can_be_stored(host: Host) -> None:
    host.check_output("printf 'stored under the new master' | ssoctl config put billing after --ask password")
    assert read_password(host, "after") == "stored under the new master"


def test_backup_of_the_control_node_opens_the_data(host: Host, tmp_path: Path) -> None:
    folder = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "control")
    (backup,) = folder.glob("backup/*.age")
    (quoted,) = re.findall(r"^passphrase (.+)$", (folder / "admin.key").read_text(encoding="utf-8"), re.MULTILINE)
    (passphrase := tmp_path / "passphrase").touch(mode=0o600)
    passphrase.write_text(json.loads(quoted), encoding="utf-8")
    for file in (backup, passphrase):
        subprocess.run(["podman", "cp", file, f"{STANDBY}:/root/"], check=True)
    verified = host.run("ssoctl backup verify %s --passphrase-file /root/passphrase", f"/root/{backup.name}")
    assert verified.succeeded, verified.stdout + verified.stderr
