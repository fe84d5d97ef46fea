# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Finds the files that belong to a configuration of rclone. The configuration has credentials, so no message quotes a value of it."""

import os
import re
import typing as t

DIRECTORY = "rclone.d"
DIRECTORY_ON_SERVERS = "/etc/ssod/rclone.d"
CA = "ca.pem"  # no setting of a remote names it. ssod gives it to rclone
PATH_SETTING_PATTERN = re.compile(r"^[ \t]*(\w+_file|client_certificate_path)[ \t]*[=:][ \t]*[\"`]?([/~$].*?)[\"`]?\s*$", re.MULTILINE)
# rclone sets this variable to the directory of its configuration, which is not the same on a server and in a recovery.
OWN_FILE_PATTERN = re.compile(r"\$(?:RCLONE_CONFIG_DIR|\{RCLONE_CONFIG_DIR\})/rclone\.d/(\w[\w.+@-]*)")
# configparser is stricter than rclone, and its errors quote the line.
REMOTE_PATTERN = re.compile(r"^[ \t]*\[(.+)\]\s*$", re.MULTILINE)
SETTING_PATTERN = re.compile(r"^[ \t]*(\w+)[ \t]*[=:][ \t]*[\"`]?(.*?)[\"`]?[ \t\r]*$", re.MULTILINE)
# A remote such as crypt or alias can describe its server in a connection string.
INLINE_SFTP_PATTERN = re.compile(r"(?<!\w):sftp[,:]")


def list_unverified_remotes(config: str) -> list[str]:
    """The remotes with which rclone would accept any SFTP server. Unused ones count too, because one remote can refer to another."""
    _preamble, *parts = REMOTE_PATTERN.split(config.removeprefix("\ufeff"))
    unverified = []
    for name, section in zip(parts[::2], parts[1::2], strict=True):
        settings = dict(SETTING_PATTERN.findall(section))
        is_unverified = settings.get("type") == "sftp" and settings.get("known_hosts_file", "") in ("", "none")
        if is_unverified or any(INLINE_SFTP_PATTERN.search(each) and "known_hosts_file=" not in each for each in settings.values()):
            unverified.append(name)
    return unverified


class RcloneFiles(t.NamedTuple):
    """A host needs all `names`. The control node has the `paths`."""

    names: list[str]
    paths: list[str]
    errors: list[str]
    warnings: list[str]


def inspect_rclone_config(config: str, content: bytes, *, may_lack_files: bool = False) -> RcloneFiles:
    """`config` is the path. Its files are those that it names in the directory `rclone.d` beside it, and `ca.pem` there."""
    text = content.decode(errors="replace")
    directory = os.path.join(os.path.dirname(config), DIRECTORY)
    warnings = []
    errors = [
        f"the remote {name} in {config} would accept any SFTP server. Put the output of `ssh-keyscan HOST` into {directory}/known_hosts, check"
        f" those keys, and give the remote known_hosts_file = ${{RCLONE_CONFIG_DIR}}/{DIRECTORY}/known_hosts"
        for name in list_unverified_remotes(text)
    ]
    names = {CA} if os.path.isfile(os.path.join(directory, CA)) else set()
    for setting, value in PATH_SETTING_PATTERN.findall(text):
        if own := OWN_FILE_PATTERN.fullmatch(value):
            names.add(own[1])
            if not may_lack_files and not os.path.isfile(path := os.path.join(directory, own[1])):
                errors.append(f"{config} names {path}, which is missing. Bring it from your safe copy, or from {DIRECTORY_ON_SERVERS} on the master")
        else:
            if os.path.dirname(value) == DIRECTORY_ON_SERVERS:  # the role must not remove it
                names.add(os.path.basename(value))
            warnings.append(
                f"{setting} in {config} names a file that no role copies, so a recovery on empty hosts would lack it: put the file into"
                f" {directory}, and write {setting} = ${{RCLONE_CONFIG_DIR}}/{DIRECTORY}/NAME"
            )
    paths = [os.path.join(directory, name) for name in sorted(names)]
    return RcloneFiles(sorted(names), [path for path in paths if os.path.isfile(path)], errors, warnings)
