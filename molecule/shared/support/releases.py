"""Creates other releases of the collection: earlier ones from git, and later ones from this checkout."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
from functools import cache
from pathlib import Path

from .hosts import PROJECT

PREVIOUS = "c5a46b8d"
# The parts of this checkout that playbooks need.
PARTS = ("galaxy.yml", "meta", "extensions", "playbooks", "plugins", "roles", "daemon")

MIGRATION = '''"""A column that only the next release has."""

import sqlalchemy as sa
from alembic import op

revision = "{revision}"
down_revision = "{before}"


def upgrade() -> None:
    op.add_column("environment", sa.Column("of_{revision}", sa.String(20)))
'''


class Release:
    """A collection on disk. `number` is its version without the id of the build, `revision` the schema that it creates."""

    def __init__(self, collection: Path) -> None:
        self.collection = collection
        self._source = collection / "daemon" / "src" / "ssod"
        self.number = _read_constant(self._source / "__init__.py", "__version__")
        self.revision = _read_constant(self._source / "db" / "schema.py", "REVISION")

    @property
    def collections(self) -> Path:
        """The folder in which Ansible looks for collections."""
        return self.collection.parents[2]

    @property
    def version(self) -> str:
        """What its ssod reports."""
        return _wheelhouse(self.collection, "3.13")["version"]

    def directory(self, python: str) -> str:
        """The name of its directory in /opt/ssod, on a host with this version of Python."""
        return _wheelhouse(self.collection, python)["directory"]

    def _copy(self, directory: Path) -> Path:
        collection = directory / "ansible_collections" / "holdfast" / "sso"
        for part in PARTS:
            source, target = self.collection / part, collection / part
            target.parent.mkdir(parents=True, exist_ok=True)
            if source.is_dir():
                shutil.copytree(source, target, ignore=shutil.ignore_patterns("__pycache__", "*.egg-info", ".*_cache", "tests", "benchmarks"))
            else:
                shutil.copyfile(source, target)
        return collection

    def another_build(self, directory: Path) -> Release:
        """Another build with the same number, created in an empty directory."""
        collection = self._copy(directory)
        (collection / "daemon" / "src" / "ssod" / "another_build.py").touch()
        return Release(collection)

    def next(self, directory: Path, *, tolerates_this: bool = True) -> Release:
        """The release after this one, with one more migration, created in an empty directory."""
        collection = self._copy(directory)
        major, minor = self.number.split(".")[:2]
        version, revision = f"{major}.{int(minor) + 1}.0", f"{int(self.revision) + 1:04}"
        for file in ("galaxy.yml", "daemon/pyproject.toml", "daemon/src/ssod/__init__.py"):
            _replace(collection / file, self.number, version)
        source = collection / "daemon" / "src" / "ssod" / "db"
        _replace(source / "schema.py", f'REVISION = "{self.revision}"', f'REVISION = "{revision}"')
        migration = MIGRATION.format(revision=revision, before=self.revision)
        (source / "migrations" / "versions" / f"{revision}_next.py").write_text(migration, encoding="utf-8")
        if not tolerates_this:
            oldest = _read_constant(source / "migrations" / "__init__.py", "OLDEST_TOLERATED")
            _replace(source / "migrations" / "__init__.py", f'OLDEST_TOLERATED = "{oldest}"', f'OLDEST_TOLERATED = "{revision}"')
        return Release(collection)


def current() -> Release:
    return Release(PROJECT / "collections" / "ansible_collections" / "holdfast" / "sso")


def from_git(commit: str, directory: Path) -> Release:
    """An earlier release, created in an empty directory."""
    collection = directory / "ansible_collections" / "holdfast" / "sso"
    collection.mkdir(parents=True)
    subprocess.run(["tar", "-x"], cwd=collection, input=subprocess.check_output(["git", "archive", commit], cwd=PROJECT), check=True)
    return Release(collection)


@cache
def _wheelhouse(collection: Path, python: str) -> dict[str, str]:
    script = collection / "roles/server/files/wheelhouse"
    build: dict[str, str] = json.loads(subprocess.check_output([sys.executable, script, "--python", python]))
    return build


def _read_constant(file: Path, name: str) -> str:
    match = re.search(rf'^{name} = "(.*)"$', file.read_text(encoding="utf-8"), re.MULTILINE)
    if match is None:
        raise LookupError(f"{name} is not in {file}")
    return match[1]


def _replace(file: Path, old: str, new: str) -> None:
    text = file.read_text(encoding="utf-8")
    if old not in text:
        raise LookupError(f"{old} is not in {file}")
    file.write_text(text.replace(old, new, 1), encoding="utf-8")
