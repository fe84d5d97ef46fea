#!/usr/bin/python

# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the directories for snapshots writable for ssod. It never takes a directory that somebody else uses."""

from __future__ import annotations

DOCUMENTATION = r"""
---
module: snapshot_directories
short_description: "Internal: make the directories for snapshots writable for ssod"
version_added: 0.2.0
author:
  - Holdfast maintainers (!UNKNOWN)
description:
  - Creates a missing directory if its parent exists. Gives a directory to O(user) if it is empty and belongs to root.
  - Leaves every other directory as it is, and warns if O(user) cannot write to it. It also leaves a directory alone if C(/etc/fstab) or
    an enabled mount unit has a file system for it that is not mounted, because snapshots would then fill the host's own disk.
  - Fails if two paths lead to one directory, because the shorter retention would remove the snapshots of the other place.
options:
  paths:
    description: The directories.
    type: list
    elements: path
    required: true
  user:
    description: The Unix user of C(ssod).
    type: str
    default: ssod
  fstab:
    description: The file that lists the host's file systems. The mount units are in C(systemd/system) beside it.
    type: path
    default: /etc/fstab
attributes:
  check_mode:
    description: With C(check_mode), the task reports whether it would change something, and changes nothing.
    support: full
  diff_mode:
    description: In diff mode, the task shows which directories it gives to O(user).
    support: full
"""

EXAMPLES = r"""
- name: Let ssod write to the directories for snapshots
  holdfast.sso.snapshot_directories:
    paths: [/mnt/backup/holdfast]
"""

RETURN = r"""#"""

import os
import pathlib
import pwd
import re
import shutil
import stat
import typing as t

from ansible.module_utils.basic import AnsibleModule

SPEC: dict[str, t.Any] = {
    "paths": {"type": "list", "elements": "path", "required": True},
    "user": {"type": "str", "default": "ssod"},
    "fstab": {"type": "path", "default": "/etc/fstab"},
}
SERVER_DIRECTORY = "/var/lib/ssod/snapshots"
PACKAGED_UNIT_DIRECTORIES = (pathlib.Path("/usr/local/lib/systemd/system"), pathlib.Path("/usr/lib/systemd/system"))


def read_mount_points(fstab: str) -> list[str]:
    if not os.path.exists(fstab):
        return []
    with open(fstab, encoding="utf-8", errors="replace") as stream:
        rows = [line.split() for line in stream if not line.lstrip().startswith("#")]
    points = [re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), row[1]) for row in rows if len(row) > 1]
    return [point for point in points if point.startswith("/")]


def is_enabled(link: pathlib.Path, units: pathlib.Path) -> bool:
    """systemd finds the unit by its name, even if the link dangles. A link to /dev/null masks it."""
    files = (link, *(each / link.name for each in (units, *PACKAGED_UNIT_DIRECTORIES)))
    return any(map(os.path.exists, files)) and os.path.realpath(units / link.name) != os.devnull


def read_enabled_mount_units(units: pathlib.Path) -> list[str]:
    links = [link for kind in ("wants", "requires", "upholds") for link in units.glob(f"*.{kind}/*.*mount")]
    return [mount_point_of(link) for link in links if is_enabled(link, units)]


def mount_point_of(unit: pathlib.Path) -> str:
    """A unit's name is its escaped mount point."""
    name = os.fsencode(unit.stem).replace(b"-", b"/")
    return os.path.join("/", os.fsdecode(re.sub(rb"\\x([0-9a-f]{2})", lambda match: bytes([int(match[1], 16)]), name)))


def find_unmounted(module: AnsibleModule, path: str) -> str | None:
    """The mount point above or at `path` on which a file system should be mounted, but is not."""
    units = pathlib.Path(module.params["fstab"]).parent / "systemd/system"
    masked = {mount_point_of(unit) for unit in units.glob("*.mount") if os.path.realpath(unit) == os.devnull}
    listed = [point for point in map(os.path.normpath, read_mount_points(module.params["fstab"])) if point not in masked]
    for point in map(os.path.normpath, listed + read_enabled_mount_units(units)):
        is_above = any(os.path.commonpath([each, point]) == point for each in (path, os.path.realpath(path)))
        # os.path.ismount does not see a bind mount.
        if is_above and module.run_command(["mountpoint", "--quiet", point])[0] != 0:
            return point
    return None


def is_writable(module: AnsibleModule, path: str) -> bool:
    return bool(module.run_command(["/usr/sbin/runuser", "-u", module.params["user"], "--", "test", "-d", path, "-a", "-w", path, "-a", "-x", path])[0] == 0)


def can_be_replaced(path: str) -> bool:
    """Whether anybody but root can change where this path leads. Root would then give away a directory of their choice."""
    for child in (pathlib.Path(path), *list(pathlib.Path(path).parents)[:-1]):
        parent = child.parent.stat()
        is_protected = parent.st_mode & stat.S_ISVTX and os.path.lexists(child) and child.lstat().st_uid == 0
        if parent.st_uid != 0 or (parent.st_mode & 0o022 and not is_protected):
            return True
    return False


def find_obstacle(path: str, user: str) -> str | None:
    """Why this module must not give the directory to the user."""
    parent = os.path.dirname(path)
    if not os.path.isdir(parent):
        return f"{parent} does not exist: mount or make it"
    if os.path.realpath(path) != path or can_be_replaced(path):
        return f"its path has a link, or another user could put one there: make it yourself, and let the user {user} write to it"
    if not os.path.lexists(path):
        return None
    if os.stat(path).st_uid != 0 or set(os.listdir(path)) - {"lost+found"}:
        return f"it has other content or another owner: let the user {user} write to it, or name a new directory in it"
    return None


def prepare_directory(module: AnsibleModule, path: str) -> tuple[bool, str | None]:
    """Returns whether the directory was or would be changed, and why ssod cannot use it."""
    user = module.params["user"]
    unmounted = find_unmounted(module, path)
    if unmounted:
        return False, f"{unmounted} is not mounted: mount it"
    if is_writable(module, path):
        return False, None
    changed = False
    try:
        obstacle = find_obstacle(path, user)
        if obstacle or module.check_mode:
            return not obstacle, obstacle
        if not os.path.exists(path):
            os.mkdir(path, 0o700)
            changed = True
        shutil.chown(path, user, pwd.getpwnam(user).pw_gid)
    except OSError as error:
        return changed, f"{error.strerror}: make it a directory to which the user {user} can write"
    return True, None if is_writable(module, path) else f"the user {user} may not enter a directory above it: allow that"


def main() -> None:
    module = AnsibleModule(argument_spec=SPEC, supports_check_mode=True)
    by_directory = {SERVER_DIRECTORY: "the server's own place"}
    for path in module.params["paths"]:
        if (first := by_directory.setdefault(os.path.realpath(path), path)) != path:
            module.fail_json(f"{path} is the same directory as {first}, so one would remove the snapshots of the other: take it out of sso_snapshot_places")
    taken = []
    for path in module.params["paths"]:
        changed, problem = prepare_directory(module, path)
        taken += [path] if changed else []
        if problem:
            module.warn(f"ssod on {os.uname().nodename} cannot write snapshots to {path}: {problem}, then run this again")
    module.exit_json(changed=bool(taken), diff={"before": {}, "after": dict.fromkeys(taken, module.params["user"])})


if __name__ == "__main__":
    main()
