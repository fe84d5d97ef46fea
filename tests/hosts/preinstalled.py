"""Builds the layer `ssod` of an image: it contains this checkout's ssod, installed by the same script that the role `server` uses. On a host
with this layer, the role has nothing to install. This saves 8 s of CPU time for each host.
"""

from __future__ import annotations

import json
import platform
import sys
from functools import cache
from pathlib import Path

from .system import lock, run

LAYER = "ssod"
PYTHONS = {"trixie": "3.13", "bookworm": "3.11"}
PROJECT = Path(__file__).resolve().parents[2]
INSTALL = (PROJECT / "roles" / "server" / "files" / "install-ssod").read_text()
ARCHIVE = "/mnt/wheelhouse.tar"
UNPACK = f'mkdir -p "$TARGET/.wheels" && cp {ARCHIVE} "$TARGET/.wheels"'


def recipe(release: str) -> list[str]:
    """Everything that the layer depends on."""
    return [release, _wheelhouse(release)["sha256"], INSTALL]


def nspawn(release: str) -> tuple[list[str], list[str]]:
    """The options of systemd-nspawn, and the command, that install ssod in an image of this release."""
    house = _wheelhouse(release)
    variables = {
        "TARGET": f"/opt/ssod/{house['directory']}",
        "CHECKSUM": house["sha256"],
        "PYTHON": PYTHONS[release],
        "INTERPRETER": "python3",
        "INSTALL_FROM": "wheelhouse",
    }
    options = [f"--bind-ro={house['archive']}:{ARCHIVE}", *(f"--setenv={name}={value}" for name, value in variables.items())]
    return options, ["/bin/sh", "-c", f"set -e\n{UNPACK}\n{INSTALL}"]


@cache
def _wheelhouse(release: str) -> dict[str, str]:
    """The same wheelhouse that the role builds, in the same cache."""
    script = [sys.executable, str(PROJECT / "roles/server/files/wheelhouse"), "--cache", "~/.cache/holdfast/wheelhouse"]
    with lock("wheelhouse", "it builds the wheelhouse"):
        done = run([*script, "--python", PYTHONS[release], "--architecture", platform.machine()])
    found: dict[str, str] = json.loads(done.stdout)
    return found
