"""An archive of wheels replaces the package index. It is used only if it has this build of ssod and the locked packages for every host."""

from __future__ import annotations

import hashlib
import io
import json
import re
import shlex
import shutil
import subprocess
import sys
import tarfile
import typing as t
import zipfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.medium

PROJECT = Path(__file__).parents[2]
BUILDER = PROJECT / "roles/server/files/wheelhouse"
SSOD = "ssod-1.0.0-py3-none-any.whl"
# A fake pip. It packs the sources, and its packages contain their own names.
PIP = f"""#!/bin/sh
for word; do
  case $before in --outdir | --dest) folder=$word ;; --python-version) python=$word ;; --platform) platform=${{word##*28_}} ;; esac
  before=$word
done
case $word in
  */requirements.txt) name=msgspec-$python-$platform.whl ;;
  */requirements-*.txt) name=pip.whl ;;
  *) cd "$word/src" && exec {sys.executable} -S -m zipfile --create "$folder/{SSOD}" ssod ;;
esac
printf %s "$name" >"$folder/$name"
"""
Members = dict[str, bytes]


def lock(package: str, *contents: str) -> str:
    return " \\\n".join([package, *(f"    --hash=sha256:{hashlib.sha256(each.encode()).hexdigest()}" for each in contents)]) + "\n"


class Place:
    """Small sources of ssod, and an archive of them for the usual platforms."""

    def __init__(self, path: Path) -> None:
        self.path, self.archive = path, path / "wheels.tar"

    def fill(self) -> None:
        path = self.path
        (path / "daemon/src/ssod").mkdir(parents=True)
        (path / "daemon/src/ssod/__init__.py").write_text('__version__ = "1.0.0"\n')
        (path / "daemon/src/ssod/main.py").write_text("pass\n")
        wheels = [f"msgspec-3.{minor}-{architecture}.whl" for minor in range(11, 15) for architecture in ("x86_64", "aarch64")]
        (path / "daemon/requirements.txt").write_text(lock("colorama==1 ; sys_platform == 'win32'", "other") + lock("msgspec==1", *wheels))
        (path / "daemon/requirements-pip.txt").write_text(lock("pip==1", "pip.whl"))
        (path / "daemon/requirements-client.txt").touch()
        (path / "pip").write_text(PIP)
        (path / "pip").chmod(0o755)
        self.make("--archive", "wheels.tar")

    def _run(self, *options: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([sys.executable, "-S", BUILDER, "--daemon", "daemon", *options], cwd=self.path, capture_output=True, text=True, check=False)

    def make(self, *options: str) -> str:
        done = self._run("--cache", str(self.path / "elsewhere"), "--pip-python", str(self.path / "pip"), *options)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def use(self, *platforms: str) -> subprocess.CompletedProcess[str]:
        return self._run("--cache", "cache", "--pip-python", "/missing", "--from-archive", "wheels.tar", *(f"--platform={each}" for each in platforms))

    def edit(self, change: t.Callable[[Members], Members]) -> None:
        members = change(read_members(self.archive))
        with tarfile.open(self.archive, "w") as tar:
            for name, content in members.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(content)
                tar.addfile(entry, io.BytesIO(content))


def read_members(path: Path) -> Members:
    with tarfile.open(path) as tar:
        return {each.name: tar.extractfile(each).read() for each in tar}


@pytest.fixture(scope="module")
def original(tmp_path_factory: pytest.TempPathFactory) -> Place:
    made = Place(tmp_path_factory.mktemp("original"))
    made.fill()
    return made


@pytest.fixture
def place(original: Place, tmp_path: Path) -> Place:
    """A copy that the test may change."""
    shutil.copytree(original.path, tmp_path, dirs_exist_ok=True)
    return Place(tmp_path)


def test_archive_gives_each_python_the_same_wheelhouse_as_an_index(place: Place) -> None:
    houses = json.loads(place.use("3.11 x86_64", "3.12 x86_64").stdout)
    for python in ("3.11", "3.12"):
        built, unpacked = json.loads(place.make("--python", python)), houses[f"{python} x86_64"]
        assert unpacked | {"archive": ""} == built | {"archive": "", "changed": False}
        assert (place.path / unpacked["archive"]).read_bytes() == (place.path / built["archive"]).read_bytes()


def with_code(members: Members, **files: str | None) -> Members:
    """Add, replace or remove modules in ssod's wheel."""
    with zipfile.ZipFile(io.BytesIO(members[SSOD])) as old, zipfile.ZipFile(content := io.BytesIO(), "w") as new:
        for name, text in ({name: old.read(name) for name in old.namelist()} | {f"ssod/{name}.py": text for name, text in files.items()}).items():
            if text is not None:
                new.writestr(name, text)
    return members | {SSOD: content.getvalue()}


def with_index(members: Members, old: str, new: str) -> Members:
    return members | {"archive.json": members["archive.json"].replace(old.encode(), new.encode())}


FAULTS: dict[str, tuple[t.Callable[[Place], object], str]] = {
    "missing": (lambda place: place.archive.unlink(), "it cannot be read: No such file"),
    "empty": (lambda place: place.archive.write_bytes(b""), "incomplete or damaged"),
    "cut off": (lambda place: place.archive.write_bytes(place.archive.read_bytes()[:2100]), "incomplete or damaged"),
    "foreign": (lambda place: place.edit(lambda _: {"README": b"hello"}), "no archive of the wheels"),
    "foreign index": (lambda place: place.edit(lambda old: old | {"archive.json": b"[]"}), "no archive of the wheels"),
    "later format": (lambda place: place.edit(lambda old: with_index(old, '"format": 1', '"format": 2')), "another version of the collection"),
    "path as a name": (lambda place: place.edit(lambda old: with_index(old | {"../pip.whl": b"pip.whl"}, '"pip.whl"', '"../pip.whl"')), "damaged"),
    "older build": (lambda place: (place.path / "daemon/src/ssod/new.py").touch(), "it has ssod 1.0.0+"),
    "other Python": (lambda place: place.make("--archive", "wheels.tar", "--python", "3.11"), "a host has Python 3.13 x86_64"),
    "other architecture": (lambda place: place.make("--archive", "wheels.tar", "--architecture", "aarch64"), "a host has Python 3.13 x86_64"),
    "no dependencies": (lambda place: place.make("--archive", "wheels.tar", "--without-dependencies"), "it lacks msgspec."),
    "altered package": (lambda place: place.edit(lambda old: old | {"pip.whl": b"other bytes"}), "pip.whl has no hash of the lock files"),
    "damaged ssod": (lambda place: place.edit(lambda old: old | {SSOD: old[SSOD][:-30]}), "does not have the code"),
    "altered module": (lambda place: place.edit(lambda old: with_code(old, main="exit()")), "does not have the code"),
    "added module": (lambda place: place.edit(lambda old: with_code(old, more="pass")), "does not have the code"),
    "removed module": (lambda place: place.edit(lambda old: with_code(old, main=None)), "does not have the code"),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_wrong_archive_is_refused_with_the_command_that_makes_the_right_one(place: Place, fault: str) -> None:
    cause, reason = FAULTS[fault]
    cause(place)
    refusal = place.use("3.13 x86_64")
    assert (refusal.returncode, refusal.stdout, (place.path / "cache").exists()) == (1, "", False)
    assert reason in refusal.stderr
    place.make(*shlex.split(refusal.stderr.partition("python3.15 roles/server/files/wheelhouse ")[2]))
    assert place.use("3.13 x86_64").returncode == 0


def test_command_for_a_new_platform_keeps_the_others(place: Place) -> None:
    """add_server.yml knows only the platform of the new host."""
    assert "--python 3.11 --python 3.12 --python 3.13 --python 3.14 --python 3.15 --python 3.16 --architecture x86_64" in place.use("3.16 x86_64").stderr


@pytest.mark.slow
def test_real_pip_builds_ssod_only_with_the_locked_backend(tmp_path: Path) -> None:
    daemon = tmp_path / "daemon"
    subprocess.run(["cp", "-r", PROJECT / "daemon", daemon], check=True)
    command = [sys.executable, BUILDER, "--daemon", daemon, "--cache", tmp_path / "cache", "--without-dependencies"]
    locked = (daemon / "requirements-build.txt").read_text()
    (daemon / "requirements-build.txt").write_text(re.sub("sha256:[0-9a-f]{8}", "sha256:00000000", locked))
    assert "DO NOT MATCH THE HASHES" in subprocess.run(command, capture_output=True, text=True, check=False).stderr
    (daemon / "requirements-build.txt").write_text(locked)
    subprocess.run(command, check=True)
    with zipfile.ZipFile(next(tmp_path.glob("cache/ssod-*/*.whl"))) as wheel:
        (about,) = (wheel.read(name).decode() for name in wheel.namelist() if name.endswith("/WHEEL"))
    assert f"Generator: flit {re.findall('flit-core==([0-9.]+)', locked)[0]}" in about


def test_client_gets_only_its_packages_and_is_marked_as_one(place: Place) -> None:
    server, client = (json.loads(place.make("--from-archive", "wheels.tar", "--platform=3.13 x86_64", *more))["3.13 x86_64"] for more in ([], ["--client"]))
    members = read_members(Path(client["archive"]))
    assert read_members(Path(server["archive"])).keys() - members.keys() == {"msgspec-3.13-x86_64.whl"}
    assert members["requirements.txt"] == (place.path / "daemon/requirements-client.txt").read_bytes()
    assert (client["directory"], client["sha256"]) == (server["directory"], f"{server['sha256']}-client")
