"""scripts/wheelhouse names the same sources in the same way on every control node. Another name would restart every server."""

from __future__ import annotations

import json
import subprocess
import sys
import typing as t
from pathlib import Path

PROJECT = Path(__file__).parents[2]
# A fake pip. It writes the given text as a wheel, so a test can get different wheels from the same sources. The real pip does that too if
# the umask or the version of setuptools differs.
PIP = """#!/bin/sh
for word; do
  case $before in --wheel-dir) name=ssod-0.1.0-py3-none-any.whl folder=$word ;; --dest) name=pip-25.0-py3-none-any.whl folder=$word ;; esac
  before=$word
done
echo {bytes} >"$folder/$name"
"""


def build(home: Path, content: str) -> dict[str, t.Any]:
    home.mkdir()
    pip = home / "pip"
    pip.write_text(PIP.replace("{bytes}", content))
    pip.chmod(0o755)
    command = [sys.executable, PROJECT / "scripts/wheelhouse", "--cache", home / "cache", "--pip-python", pip]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


def test_two_control_nodes_name_the_same_sources_alike_if_their_tools_differ(tmp_path: Path) -> None:
    alice, bob = build(tmp_path / "alice", "umask 022"), build(tmp_path / "bob", "umask 002")
    assert Path(alice["archive"]).read_bytes() != Path(bob["archive"]).read_bytes()
    assert alice["sha256"] == bob["sha256"]


def test_a_python_without_pip_is_explained(tmp_path: Path) -> None:
    """Debian's ansible-core and `uv tool install` bring no pip."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "venv"], check=True)
    command = [tmp_path / "venv/bin/python", PROJECT / "scripts/wheelhouse", "--cache", tmp_path / "cache"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "No module named pip" in done.stderr and "sso_wheelhouse_python" in done.stderr
