# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Remembers for one run of Ansible how new the configurations were that its lookups have got."""

import contextlib
import hashlib
import json
import os
import pathlib

from ansible_collections.holdfast.sso.plugins.plugin_utils._lookups.rank import Position, advance, is_older


class PositionLog:
    """What the lookups of one run of Ansible have got, with one file for each configuration. It has no value, and no hash of one."""

    def __init__(self, directory: str) -> None:
        self._directory = pathlib.Path(directory, "holdfast-positions")

    def _path(self, key: str) -> pathlib.Path:
        return self._directory / hashlib.sha256(key.encode()).hexdigest()

    def read(self, key: str) -> Position | None:
        try:
            return Position.of(json.loads(self._path(key).read_bytes()))
        except OSError, ValueError:
            return None

    def advance(self, key: str, position: Position) -> None:
        seen = self.read(key)  # another worker may have got a newer value meanwhile
        newest = advance(seen, position)
        if newest == seen or is_older(position, seen, is_cached=False):
            return
        with contextlib.suppress(OSError):
            self._directory.mkdir(exist_ok=True)
            # `write_atomically` would make the lookup wait for the disk, for a file that ends with the run.
            staged = self._directory / f"new-{os.getpid()}"
            staged.write_text(json.dumps(newest._asdict()))
            staged.replace(self._path(key))
