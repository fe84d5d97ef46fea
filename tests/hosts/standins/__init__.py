"""Layers that make Debian look like another distribution. Each runs its script in this folder. They cannot confirm a package name or a policy."""

from __future__ import annotations

import shutil
from pathlib import Path

from ..errors import UsageError
from ..system import run

LAYERS = ("ubuntu", "el9", "el10")
# The programs from conda-forge that a layer has, by their directory. cryptography is as old as in EL 9.
CONDA_PACKAGES = {
    "el9": {
        "/usr/lib/standin/python3.9": ("python=3.9", "cryptography=36"),
        "/usr/lib/standin/python3.12": ("python=3.12", "cryptography"),
        "/usr/lib/standin/postgresql": ("postgresql=16",),
    },
}


def script(layer: str) -> str:
    return Path(__file__).with_name(f"{layer}.sh").read_text() if layer in LAYERS else ""


def recipe(layer: str) -> list[str]:
    """Everything that the layer depends on, besides Debian's packages."""
    return [script(layer), repr(CONDA_PACKAGES.get(layer))] if layer in LAYERS else []


def add_programs(layer: str, root: Path) -> None:
    for prefix, packages in CONDA_PACKAGES.get(layer, {}).items():
        if not shutil.which("micromamba"):
            raise UsageError(f"the layer {layer} gets programs from conda-forge: install micromamba (https://mamba.readthedocs.io)")
        options = ["--yes", "--quiet", "--always-copy", "--override-channels", "--channel", "conda-forge"]
        run(["micromamba", "create", *options, "--prefix", f"{root}{prefix}", "--relocate-prefix", prefix, *packages])
