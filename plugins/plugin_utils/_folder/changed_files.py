# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds the files that a run has changed in the control node's folder, so that the playbook can name them at its end."""

import contextlib
import glob
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import ABOUT_SUFFIX

# For each pattern of paths, the time at which each match was last changed.
Listing = t.Mapping[str, t.Mapping[str, str]]


def list_files(pki_dir: str, backup_dir: str | None, passphrase_file: str | None) -> Listing:
    """A subdirectory is one entry. Hidden files, such as the lock, are left out. The passphrase may be in another directory."""
    beginnings = [f"{pki_dir}/", backup_dir and f"{backup_dir}/", passphrase_file]
    return {pattern: _read_times(pattern) for pattern in (f"{glob.escape(each)}*" for each in beginnings if each)}


def _read_times(pattern: str) -> dict[str, str]:
    times = {}
    for path in glob.glob(pattern):
        with contextlib.suppress(OSError):
            times[path] = str(os.stat(path).st_mtime_ns)
    return times


def describe_changes(*, before: Listing, notes: t.Sequence[str]) -> list[str]:
    """The lines with which a playbook ends. `notes` say which steps it has skipped, because the folder is old."""
    old = {path: time for times in before.values() for path, time in times.items()}
    new = {path: time for pattern in before for path, time in _read_times(pattern).items()}
    changed = {path for path in {*old, *new} if old.get(path) != new.get(path)}
    descriptions = {path + ABOUT_SUFFIX for path in changed}
    lines = [f"  {path}{'' if path in new else ' (removed)'}" for path in sorted(changed - descriptions)]
    heading = "This run has changed these files. Commit them or copy them to your colleagues, and update your safe copy (docs/operations/backups.md):"
    return [*notes, *([heading, *lines] if lines else [])]
