"""Builds a library for LD_PRELOAD, which replaces functions of the C library. Mark the test with `needs("cc")`."""

from __future__ import annotations

import subprocess
from pathlib import Path


def build_library(directory: Path, source: str) -> Path:
    (directory / "preload.c").write_text(source)
    command = ["cc", "-shared", "-fPIC", "-o", "preload.so", "preload.c"]
    subprocess.run(command, cwd=directory, check=True)
    return directory / "preload.so"
