"""Runs the commands of docs/runbooks/restore-one-application.md in a shell with a terminal, against a real server."""

from __future__ import annotations

import os
import pty
import re
import select
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import pytest
from postgres import free_port
from servers import FIELDS, OWN_GROUP, Fleet, Server
from snapshot_fixtures import create, private_file, set_password, ssoctl, with_snapshots
from waiting import LIMIT

PAGE = Path(__file__).parents[3] / "docs" / "runbooks" / "restore-one-application.md"
PROGRAMS = Path(sys.executable).parent
PASSPHRASE = "a passphrase that nobody prints"
BILLING = "/v1/applications/billing"


def blocks(language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```$", PAGE.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)


def run_at_terminal(script: str, server: Server, answers: list[tuple[str, str]]) -> str:
    """Return the script's output. Each of the `answers` is a text to wait for, and the line to type then."""
    terminal, shell_end = pty.openpty()
    variables = {"PATH": f"{PROGRAMS}:{os.environ['PATH']}", "SSOD_SOCKET": server.socket, "NO_COLOR": "1", "TERM": "dumb"}
    streams = {"stdin": shell_end, "stdout": shell_end, "stderr": shell_end}
    shell = subprocess.Popen(["/bin/bash", "-ec", script], env=os.environ | variables, start_new_session=True, **streams)
    os.close(shell_end)
    output, answered_up_to = "", 0
    try:
        with suppress(OSError):  # Linux reports the end of the output as an error
            while select.select([terminal], [], [], LIMIT)[0]:
                output += os.read(terminal, 4096).decode(errors="replace")
                if answers and answers[0][0] in output[answered_up_to:]:
                    os.write(terminal, f"{answers.pop(0)[1]}\n".encode())
                    answered_up_to = len(output)
        assert shell.wait(LIMIT) == 0, output
    finally:
        with suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)
        shell.wait()
        os.close(terminal)
    return output


def follow_runbook(master: Server, snapshot: Path, folder: Path) -> str:
    # The reader waits for the temporary server before the next step.
    script = "".join(block + "read\n" if block.endswith("&\n") else block for block in blocks("sh"))
    values = {"FOLDER": folder, "FILE": snapshot, "APP": "billing", "7444": free_port(), "/opt/ssod/current/bin": PROGRAMS}
    script = re.sub("|".join(values), lambda found: str(values[found[0]]), script)
    passphrase = ("Passphrase of this backup: ", PASSPHRASE)
    return run_at_terminal(script, master, [passphrase, ("event='started'", ""), passphrase])


def read_password(server: Server, application: str, name: str) -> str:
    return str(server.ok("GET", f"/v1/applications/{application}/config/{name}?reveal=true")["properties"]["password"])


@pytest.mark.slow
@pytest.mark.needs("openssl")
def test_runbook_brings_one_application_back_and_changes_nothing_else(
    fleet: Callable[..., Fleet], empty_url: str, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    master = fleet("m1", url=empty_url, prepare=with_snapshots())["m1"]
    passphrase = private_file(tmp_path / "passphrase", PASSPHRASE)
    assert ssoctl("snapshot", "key", "--output", master.root / "snapshot-key.json", "--passphrase-file", passphrase).returncode == 0
    master.ok("PUT", BILLING, {"enabled": True, "users": [OWN_GROUP], "fields": FIELDS, "history": {"versions": 0}})
    for name in ("db", "api"):
        master.ok("PUT", f"{BILLING}/config/{name}", {"properties": {"password": "right"}})
    set_password(master, "older")
    snapshot = Path(shutil.copy(master.root / "snapshots" / create(master)[0], tmp_path))

    master.ok("PUT", f"{BILLING}/config/db", {"properties": {"password": "wrong"}})
    master.ok("DELETE", f"{BILLING}/config/api")
    master.ok("PUT", f"{BILLING}/config/later", {"properties": {"password": "newer"}})
    set_password(master, "newer")
    assert ssoctl("config", "rollback", "billing", "db", "--to", "1", server=master).returncode != 0
    before = master.status()

    # The path of a unix socket has at most 107 bytes, so the folder is not in the test's own directory.
    folder = tmp_path_factory.mktemp("r") / "f"
    output = follow_runbook(master, snapshot, folder)

    assert [read_password(master, "billing", name) for name in ("db", "api", "later")] == ["right", "right", "newer"]
    assert read_password(master, "app", "database") == "newer"
    after = master.status()
    assert (after["epoch"], after["key_id"], after["can_encrypt"]) == (before["epoch"], before["key_id"], True)
    assert [line for block in blocks("text") for line in block.splitlines() if line not in output] == []
    assert not folder.exists() and PASSPHRASE not in output
