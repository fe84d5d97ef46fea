# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Installs builds of ssod beside each other, switches between them, and removes old ones."""

from __future__ import annotations

import contextlib
import glob
import os
import re
import shutil
import subprocess
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import sync_path
from ansible_collections.holdfast.sso.plugins.module_utils._ssod import layout
from ansible_collections.holdfast.sso.plugins.module_utils._ssod.host_state import read_file

# The directory of the first release has no id of a build.
BUILD_NAME = re.compile(r"[0-9]+[.][0-9]+[.][0-9]+|[0-9].*[+][0-9a-f]{12}-py[0-9]+[.][0-9]+")


class Installation(t.NamedTuple):
    """The build in `home`, which this run has installed. By default, it is whichever build is the current one.

    `is_current`: it needs no switch. `links` lead to ssoctl.
    """

    home: str = layout.CURRENT
    is_current: bool = True
    version: str = ""
    version_before: str = ""
    links: t.Sequence[str] = ()

    @classmethod
    def from_fields(cls, fields: Fields | None) -> Installation:
        return cls(**{name: value for name, value in (fields or {}).items() if name in cls._fields})

    @property
    def ssoctl(self) -> str:
        return f"{self.home}/bin/ssoctl"

    @property
    def is_complete(self) -> bool:
        """Check mode installs nothing."""
        return os.path.exists(f"{self.home}/.wheelhouse")

    def staged(self, path: str) -> str:
        return path if self.is_current else path + layout.STAGED


def list_outdated_directories(found: Fields) -> dict[str, str]:
    """Each with the permissions that it must get."""
    files = found["files"]
    missing = {path: "0755 root root" for path in layout.PARENT_DIRECTORIES if path not in files}
    return missing | {path: wanted for path, wanted in layout.DIRECTORIES.items() if files.get(path, {}).get("permissions") != wanted}


def _can_run(found: Fields) -> bool:
    """Whether there is a current build, and an upgrade of the distribution has not removed its Python."""
    return bool(found["current"]) and not found.get("lacks_python")


def differences(found: Fields, wanted: Fields) -> list[str]:
    """What the module _ssod_install must do. `wanted` are its options."""
    build, operator = wanted["build"], wanted.get("operator")
    due = []
    if operator:
        # A user that exists already may have another primary group.
        if layout.USER not in found["accounts"].get(layout.USER, ()) or layout.ADMINISTRATORS not in found["accounts"].get(operator, ()):
            due.append("accounts")
        if list_outdated_directories(found):
            due.append("directories")
    if found["builds"].get(build["directory"]) != build["sha256"] or (found["current"] == build["directory"] and not _can_run(found)):
        due.append("build")
    # A server switches when it restarts. But no ssod can start without a current build that runs, and the role pki needs its Python.
    if found["current"] != build["directory"] and not (operator and _can_run(found)):
        due.append("switch")
    if not operator and has_old_builds(found, build["directory"]):
        due.append("old builds")
    return due


def describe_installation(found: Fields, wanted: Fields) -> Installation:
    """`found` is from before the installation."""
    build = wanted["build"]
    return Installation(
        home=f"{wanted.get('root') or layout.ROOT}/{build['directory']}",
        is_current=found["current"] in ("", build["directory"]),
        version=build["version"],
        version_before=re.sub(r"-py[0-9.]+$", "", found["current"]),
        links=list(wanted.get("links") or ()),
    )


def has_old_builds(found: Fields, kept: str) -> bool:
    """The previous build stays too."""
    return sum(name != kept and BUILD_NAME.fullmatch(name) is not None for name in found["builds"]) > 1


def switch(installation: Installation, staged_files: t.Sequence[str] = ()) -> None:
    """Make a build the current one, together with its files, of which ssod.toml is the first. Each step is one rename.

    ssod can read the configuration of its own version and of the previous one, but not of the next one. So the order depends on which
    build is the newer one, in case the host fails between two steps. The versions of two builds of one release do not say that.
    """
    waiting = [path for path in staged_files if os.path.exists(path + layout.STAGED)]
    check = [installation.ssoctl, "check", *staged_files[:1]]
    # pylint: disable-next=ansible-bad-function
    reads_present_config = bool(waiting) and subprocess.run(check, capture_output=True, check=False).returncode == 0  # noqa: S603
    if reads_present_config:
        _link_build(installation)
    for path in waiting:
        os.replace(path + layout.STAGED, path)
        sync_path(os.path.dirname(path))
    if not reads_present_config:
        _link_build(installation)


def _link_build(installation: Installation) -> None:
    root = os.path.dirname(installation.home)
    current = f"{root}/current"
    # These come first, because a later run finds an interrupted switch only by the link `current`.
    for link in installation.links:
        _replace_link(link, f"{current}/bin/ssoctl")
    if os.path.islink(current) and os.readlink(current) != installation.home:
        _replace_link(f"{root}/previous", os.readlink(current))
    _replace_link(current, installation.home)
    sync_path(root)


def _replace_link(path: str, target: str) -> None:
    temporary = f"{os.path.dirname(path)}/.{os.path.basename(path)}"
    with contextlib.suppress(FileNotFoundError):
        os.unlink(temporary)
    os.symlink(target, temporary)
    os.replace(temporary, path)


def remove_old_builds(root: str, *, check_mode: bool, new: str = "") -> list[str]:
    """Keep the current build, the previous one, those that a process still uses, and whatever the role has not installed.

    In check mode, `new` is the build to which a real run would have switched.
    """
    linked = {os.path.realpath(each) for each in (f"{root}/current", new or f"{root}/previous")}
    paths = [f"{root}/{name}" for name in sorted(os.listdir(root)) if BUILD_NAME.fullmatch(name)]
    old = [path for path in paths if os.path.isdir(path) and not os.path.islink(path) and os.path.realpath(path) not in linked]
    for maps in glob.glob("/proc/[0-9]*/maps") if old else ():
        with contextlib.suppress(ProcessLookupError):
            mapped = read_file(maps)
            old = [path for path in old if os.fsencode(f"{os.path.realpath(path)}/") not in mapped]
    for path in () if check_mode else old:
        shutil.rmtree(path)
    return [os.path.basename(path) for path in old]
