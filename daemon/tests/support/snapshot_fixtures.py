"""Real servers that make snapshots, and the commands that open them."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import forked
from servers import IDENTITY, Server
from waiting import LIMIT, wait_for

from ssod.core.snapshots import MAX_BUSY_SHARE

# The time limit for the master's next snapshot. After each snapshot, the master pauses for several times as long as it took.
NEXT_SNAPSHOT = LIMIT / MAX_BUSY_SHARE


def ssoctl(*words: str | Path, server: Server | None = None) -> subprocess.CompletedProcess[str]:
    variables = {"NO_COLOR": "1", "COLUMNS": "400"} | ({"SSOD_SOCKET": server.socket} if server else {})
    return forked.run([sys.executable, "-m", "ssod.cli", *map(str, words)], env=os.environ | variables)


def private_file(path: Path, text: object) -> Path:
    path.write_text(f"{text}\n")
    path.chmod(0o600)
    return path


def with_snapshots(*lines: str) -> Callable[[Server], None]:
    """For `prepare` of the fixture `fleet`. IDENTITY opens the snapshots. `lines` are more settings, and places."""

    def prepare(server: Server) -> None:
        key = {"format": "holdfast snapshot key 1", "recipients": [str(IDENTITY.to_public())]}
        key_file = private_file(server.root / "snapshot-key.json", json.dumps(key))
        settings = ["[snapshots]", 'environment = "acme/prod"', f'key_file = "{key_file}"', *lines]
        server.config.write_text(server.config.read_text() + "\n".join(settings) + "\n")

    return prepare


def place(path: str | Path, *lines: str) -> str:
    return "\n".join(["[[snapshots.places]]", f'path = "{path}"', *lines])


def places_of(server: Server) -> dict[str, Any]:
    return {each["name"]: each for each in server.ok("GET", "/v1/snapshots/status")["places"]}


def wait_until_saved(server: Server, *names: str) -> dict[str, Any]:
    def is_saved() -> bool:
        places = places_of(server)
        return all(name in places and places[name]["unsaved_seconds"] is None for name in names)

    wait_for(is_saved, f"all changes are saved in {names}", NEXT_SNAPSHOT)
    return places_of(server)


def create(server: Server) -> tuple[str, dict[str, Any]]:
    """Make a snapshot now. Returns its name, and the places."""
    answer = server.ok("POST", "/v1/snapshots", {})
    return answer["snapshot"], {each["name"]: each for each in answer["places"]}


def set_password(server: Server, password: str) -> None:
    server.ok("PUT", "/v1/applications/app/config/database", {"properties": {"password": password}})


def unpack(file: Path, output: Path) -> Any:
    identity = private_file(output.with_suffix(".key"), IDENTITY)
    done = ssoctl("snapshot", "unpack", file, "--output", output, "--identity-file", identity, "--json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)
