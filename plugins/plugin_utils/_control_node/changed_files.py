# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds the files that a run has changed in the control node's folder, so that the playbook can name them at its end."""

from __future__ import annotations

import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backup_files import ABOUT_SUFFIX

# For each directory, the time at which each of its entries was last changed.
Listing = t.Mapping[str, t.Mapping[str, str]]


def list_directories(directories: t.Iterable[str]) -> dict[str, dict[str, str]]:
    """A subdirectory is one entry. Hidden files are locks and temporary files."""
    listing: dict[str, dict[str, str]] = {}
    for directory in directories:
        try:
            listing[directory] = {each.name: str(each.stat(follow_symlinks=False).st_mtime_ns) for each in os.scandir(directory) if each.name[0] != "."}
        except OSError:
            listing[directory] = {}
    return listing


def describe_changes(*, before: Listing, notes: t.Sequence[str]) -> list[str]:
    """The lines with which a playbook ends. `notes` say which steps it has skipped, because the folder is old."""
    changed = []
    for directory, entries in list_directories(before).items():
        old = before[directory]
        names = [name for name in sorted({*entries, *old}) if entries.get(name) != old.get(name)]
        for name in names:
            if name.removesuffix(ABOUT_SUFFIX) == name or name.removesuffix(ABOUT_SUFFIX) not in names:
                changed.append(f"  {os.path.join(directory, name)}{'' if name in entries else ' (removed)'}")
    heading = "This run has changed these files. Commit them or copy them to your colleagues, and update your safe copy (docs/operations/backups.md):"
    return [*notes, *([heading, *changed] if changed else [])]
