# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Keeps an older backup of the master secret from being overwritten."""

from __future__ import annotations

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.records import kept_backup_name, may_overwrite_backup, parse_description
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import StagedFile, read_file_if_exists, sha256_hex

ABOUT_SUFFIX = ".about.json"


def read_description(path: str) -> dict[str, t.Any]:
    """The description beside the backup at `path`. Empty if it is missing or damaged."""
    return parse_description(read_file_if_exists(path + ABOUT_SUFFIX) or b"")


def name_to_keep(path: str, environment: str | None = None, expendable: t.Collection[str] = ()) -> str | None:
    """The path to which the file must move before it is replaced. None if there is nothing to lose: it is missing or empty, or its own
    description names only `expendable` secrets of this environment.
    """
    content = read_file_if_exists(path)
    if not content:
        return None
    sha256, description = sha256_hex(content) or "", read_file_if_exists(path + ABOUT_SUFFIX) or b""
    return None if may_overwrite_backup(sha256, description, environment, expendable) else kept_backup_name(path, sha256)


def keep_backup(path: str, kept: str, new_sha256: str) -> None:
    """Rename the backup, and its description unless that belongs to the new backup."""
    # The description is first: after an interruption, the next run moves the backup beside it.
    has_description = os.path.exists(path + ABOUT_SUFFIX) and read_description(path).get("sha256") != new_sha256
    if has_description and not os.path.lexists(kept + ABOUT_SUFFIX):
        StagedFile(path + ABOUT_SUFFIX, kept + ABOUT_SUFFIX).commit()
    StagedFile(path, kept).commit()
