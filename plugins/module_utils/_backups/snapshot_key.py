# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Describes the file with the key for snapshots: who needs it, to which backup it belongs, and who may read it."""

from __future__ import annotations

import json
import os
import re

CONFIG_PATH = "/etc/ssod/ssod.toml"
KEY_PATH = "/etc/ssod/snapshot-key.json"
KEY_FILE_MODE = 0o640


def needs_key(config: bytes | None) -> bool:
    return all(re.search(line, config or b"", re.MULTILINE) for line in (rb"^\[snapshots\]", rb"^may_become_master *= *true"))


def parse_backup_label(content: bytes | None) -> str | None:
    """The backup to which a key belongs. None if the file is missing or damaged."""
    try:
        return json.loads(content or b"")["backup"]
    except (ValueError, KeyError, TypeError):
        return None


def has_permissions(path: str, group: int) -> bool:
    status = os.stat(path)
    return (status.st_uid, status.st_gid, status.st_mode & 0o7777) == (os.geteuid(), group, KEY_FILE_MODE)
