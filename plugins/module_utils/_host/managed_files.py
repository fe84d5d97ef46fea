# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Compares the files that a module owns with a host, and writes those that differ."""

from __future__ import annotations

import hashlib
import os
import shutil
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists, staged_file


class ManagedFile(t.NamedTuple):
    """`permissions` are the mode, the owner and the group, such as `0644 root root`. The content must be no secret, because a diff shows it."""

    path: str
    content: str
    permissions: str = "0644 root root"

    def differs(self, found: t.Mapping[str, Fields]) -> bool:
        """`found` has the `permissions` and the `sha256` of each file that exists."""
        return found.get(self.path) != {"permissions": self.permissions, "sha256": hashlib.sha256(self.content.encode()).hexdigest()}

    def diff(self, found: t.Mapping[str, Fields]) -> Fields:
        permissions = found.get(self.path, {}).get("permissions", "new")
        return {
            "before_header": f"{self.path} ({permissions})",
            "before": (read_file_if_exists(self.path) or b"").decode(errors="replace"),
            "after_header": f"{self.path} ({self.permissions})",
            "after": self.content,
        }

    def write(self, module: SsoModule) -> None:
        """Replace the file in one step."""
        mode, owner, group = self.permissions.split()
        with staged_file(self.path) as staged:
            shutil.chown(staged.path, owner, group)
            staged.write(self.content.encode(), int(mode, 8))
            staged.commit()
        module.set_default_selinux_context(self.path, False)


def make_directory(module: SsoModule, path: str, permissions: str) -> None:
    """`permissions` are as for a file. They are also set if the directory exists."""
    mode, owner, group = permissions.split()
    os.makedirs(path, int(mode, 8), exist_ok=True)
    shutil.chown(path, owner, group)
    os.chmod(path, int(mode, 8))
    module.set_default_selinux_context(path, False)
