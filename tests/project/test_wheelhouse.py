"""The wheelhouse builder gives each build its own name, and the same name on every control node."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import tarfile
import tomllib
import typing as t
from pathlib import Path

import pytest
import yaml

pytestmark = pytest.mark.medium

PROJECT = Path(__file__).parents[2]
# A fake Python with pip and flit_core. Its wheel of ssod is the source of `ssod/__init__.py` with a comment, so a test can get different wheels
# from the same sources. The real build does that too if the umask or the version of flit_core differs.
PIP = """#!/bin/sh
for word; do
  case $before in --outdir) name=ssod-0.1.0-py3-none-any.whl folder=$word ;; --dest) name=pip-25.0-py3-none-any.whl folder=$word ;; esac
  before=$word
done
{ cat "$word/src/ssod/__init__.py" 2>/dev/null; echo "# {bytes}"; } >"$folder/$name"
"""


def build(home: Path, *options: str | Path, content: str = "") -> dict[str, t.Any]:
    home.mkdir(exist_ok=True)
    pip = home / "pip"
    pip.write_text(PIP.replace("{bytes}", content))
    pip.chmod(0o755)
    command = [sys.executable, PROJECT / "roles/server/files/wheelhouse", "--cache", home / "cache", "--pip-python", pip, *options]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


def test_two_control_nodes_name_the_same_sources_alike_if_their_tools_differ(tmp_path: Path) -> None:
    alice, bob = build(tmp_path / "alice", content="umask 022"), build(tmp_path / "bob", content="umask 002")
    assert Path(alice["archive"]).read_bytes() != Path(bob["archive"]).read_bytes()
    assert alice | {"archive": ""} == bob | {"archive": ""}


def edit_code(daemon: Path) -> None:
    (daemon / "src/ssod/b/x.py").write_text("changed = True")


def move_file(daemon: Path) -> None:
    (daemon / "src/ssod/b").rename(daemon / "src/ssod/c")


def update_dependency(daemon: Path) -> None:
    (daemon / "requirements.txt").write_text("msgspec==99")


@pytest.mark.parametrize("change", [edit_code, move_file, update_dependency])
def test_two_builds_of_one_release_have_different_versions_and_directories(tmp_path: Path, change: t.Callable[[Path], None]) -> None:
    daemon = tmp_path / "daemon"
    (daemon / "src/ssod/b").mkdir(parents=True)
    for name in ("src/ssod/b/x.py", "requirements.txt", "requirements-pip.txt", "requirements-client.txt"):
        (daemon / name).touch()
    shutil.copy(PROJECT / "daemon/src/ssod/__init__.py", daemon / "src/ssod")
    first = build(tmp_path, "--daemon", daemon)
    change(daemon)
    second = build(tmp_path, "--daemon", daemon)
    assert [name for name in ("version", "directory", "sha256") if first[name] == second[name]] == []
    assert [reported_version(house) for house in (first, second)] == [first["version"], second["version"]]


def reported_version(house: dict[str, t.Any]) -> str:
    with tarfile.open(house["archive"]) as tar:
        wheel = tar.extractfile("ssod-0.1.0-py3-none-any.whl")
        assert wheel is not None
        return str(tomllib.loads(wheel.read().decode().rpartition('"""')[2])["__version__"])


def test_one_build_has_one_version_but_a_directory_for_each_python(tmp_path: Path) -> None:
    bookworm, trixie = build(tmp_path, "--python", "3.11"), build(tmp_path, "--python", "3.13")
    assert bookworm["version"] == trixie["version"]
    assert bookworm["directory"] != trixie["directory"]


def test_another_source_of_the_dependencies_does_not_install_over_the_running_build(tmp_path: Path) -> None:
    complete, from_index = build(tmp_path), build(tmp_path, "--without-dependencies")
    assert (complete["directory"], complete["sha256"]) == (from_index["directory"], from_index["sha256"])


def test_collection_package_and_daemon_have_the_same_release(tmp_path: Path) -> None:
    collection = yaml.safe_load((PROJECT / "galaxy.yml").read_text())["version"]
    package = tomllib.loads((PROJECT / "daemon/pyproject.toml").read_text())["project"]["version"]
    assert collection == package == build(tmp_path)["version"].partition("+")[0]


def test_only_its_own_unused_directories_are_removed(tmp_path: Path) -> None:
    cache = tmp_path / "cache"
    build(tmp_path, "--python", "3.11")
    for name in ("last-release", "ssod-backup", "wheelhouse-2025", "0123456789abcdef01234567", ".building-site"):
        (cache / name).mkdir()
    (cache / "broken-link").symlink_to("nowhere")
    before = {path.name for path in cache.iterdir()}
    for name in before:
        os.utime(cache / name, (0, 0), follow_symlinks=False)
    build(tmp_path, "--python", "3.13")
    removed = before - {path.name for path in cache.iterdir()}
    assert sorted(name.rpartition("-")[0] for name in removed) == ["requirements-3.11-x86_64", "requirements-pip-3.11-x86_64", "wheelhouse"]


def test_a_python_without_pip_is_explained(tmp_path: Path) -> None:
    """Debian's ansible-core and `uv tool install` bring no pip. This test also uses the link in scripts/."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "venv"], check=True)
    command = [tmp_path / "venv/bin/python", PROJECT / "scripts/wheelhouse", "--cache", tmp_path / "cache"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "No module named pip" in done.stderr and "sso_wheelhouse_python" in done.stderr
