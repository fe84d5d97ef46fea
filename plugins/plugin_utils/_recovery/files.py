# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Reads the dumps and backups of the control node, and keeps what a run has unpacked out of the environment's folder."""

import hashlib
import os
import pathlib
import shutil
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import ABOUT_SUFFIX
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import read_descriptions

PROGRAMS = pathlib.Path(__file__).resolve().parents[3] / "roles/recovery/files"


def list_secret_backups(*directories: str) -> list[dict[str, t.Any]]:
    """The backups of the master secret, the newest last."""
    fields = ("made_at", "sha256", "protection")
    return [
        {"path": path.removesuffix(ABOUT_SUFFIX), "key_ids": about.get("key_ids", [])} | {name: about[name] for name in fields}
        for path, about in read_descriptions(directories, f"*.age{ABOUT_SUFFIX}", set(fields))
    ]


def read_dump_kind(path: str) -> str:
    """`sqlite`, `postgresql 17`, or "" if the file is missing or is no dump."""
    if not os.path.isfile(path):
        return ""
    program: dict[str, t.Any] = {"__name__": "sso-dump-kind"}
    exec((PROGRAMS / "sso-dump-kind").read_bytes(), program)  # noqa: S102  hosts run it too. Ansible's import hook breaks runpy
    with open(path, "rb") as dump:
        return str(program["kind_of"](dump.read(program["START"])))


def hash_file(path: str) -> str:
    """Its SHA-256, or "" if the file is missing."""
    if not os.path.isfile(path):
        return ""
    with open(path, "rb") as stream:
        return hashlib.file_digest(stream, "sha256").hexdigest()


def name_unpacked_dir(run_directory: str, backup_dir: str) -> str:
    """A directory for one environment in Ansible's temporary directory, which Ansible removes when the run ends or fails."""
    return os.path.join(run_directory, f"holdfast-{hashlib.sha256(backup_dir.encode()).hexdigest()[:12]}")


def remove_unpacked(directory: str) -> None:
    """Also remove what killed runs have left. Only a run that has the environment's lock may call this."""
    path = pathlib.Path(directory)
    for each in path.parents[1].glob(f"*/{path.name}"):
        shutil.rmtree(each, ignore_errors=True)
