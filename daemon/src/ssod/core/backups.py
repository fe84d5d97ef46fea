"""Decides which file a recorded backup names, and which files a new backup may overwrite.

plugins/module_utils/_backups/records.py links here. So this file must work with Python 3.9, and import only the standard library.
"""

from __future__ import annotations

import json
from collections.abc import Collection
from typing import Any, Literal

# What a server knows about the file of the recorded backup. "unreadable": it may not look, or the disk does not answer.
BackupFileState = Literal["intact", "different", "missing", "unreadable"]

# The recorded place of each backup that a playbook has made contains this text. Such a backup gets a new key for snapshots.
PLACE_OF_PLAYBOOKS = " on the control node"
OLD_SNAPSHOT_KEY_WARNING = (
    "its key for snapshots is from an earlier backup, so a retired passphrase or recipient may open its snapshots: run site.yml"
)

# systemd gives ssod its own, empty ones.
_PRIVATE_DIRECTORIES = ("/tmp/", "/var/tmp/")  # noqa: S108  only compared


def is_backup_file_lost(state: str | None) -> bool:
    return state in {"different", "missing"}


def describe_lost_backup_file(state: str | None) -> str:
    return f"the file of the verified backup is {state}: run backup_secret.yml"


def own_backup_path(place: str, own_names: Collection[str]) -> str | None:
    """The file on this host that `place` names. A place is any text, but Holdfast begins it with HOST:PATH."""
    host, _unused, path = place.partition("; ")[0].partition(":")
    return path if host in own_names and path.startswith("/") and "\0" not in path else None


def state_of_absent_file(path: str, *, has_directory: bool) -> BackupFileState | None:
    """None if the path may be a part of a sentence."""
    if not path.endswith(".age"):
        return None
    directory = path.rpartition("/")[0] + "/"
    is_hidden = directory in _PRIVATE_DIRECTORIES or (not has_directory and directory.startswith(_PRIVATE_DIRECTORIES))
    return "unreadable" if is_hidden else "missing"


def parse_description(content: bytes) -> dict[str, Any]:
    """Parse the FILE.about.json of a backup. The result is empty if the file is damaged."""
    try:
        about = json.loads(content)
    except (ValueError, RecursionError):
        return {}
    if not isinstance(about, dict) or not isinstance(about.get("key_ids"), list):
        return {}
    return about if all(isinstance(each, str) for each in about["key_ids"]) else {}


def may_overwrite_backup(sha256: str, description: bytes, environment: str | None, expendable: Collection[str]) -> bool:
    """Whether the file with this checksum and this FILE.about.json certainly has only `expendable` secrets: those of the new
    backup, and the pruned ones.
    """
    about = parse_description(description)
    if (about.get("sha256"), about.get("environment_id")) != (sha256, environment):
        return False
    return bool(about["key_ids"]) and set(about["key_ids"]) <= set(expendable)


def kept_backup_name(name: str, sha256: str) -> str:
    return f"{name.removesuffix('.age')}.kept-{sha256[:16]}.age"
