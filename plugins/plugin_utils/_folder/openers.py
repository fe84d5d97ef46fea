# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what opens a backup of the master secret, or a snapshot. It reads no file, and only checks that they exist."""

import os
import typing as t

_VARIABLES = {"passphrase": "sso_backup_passphrase_file", "share": "sso_backup_share_files", "identity": "sso_backup_identity_file"}


def choose_openers(*, protection: str, passphrase_file: str, share_files: t.Sequence[str], identity_file: str) -> dict[str, t.Any]:
    """The `kind` (passphrase, share or identity), the `files` on the control node, and an `error` if one of them is missing, or ""."""
    if protection == "passphrase":
        kind, given = "passphrase", [passphrase_file]
    else:
        kind, given = ("share", list(share_files)) if share_files else ("identity", [identity_file])
    files = [os.path.abspath(os.path.expanduser(str(each))) if each else "" for each in given]
    missing = [each for each in files if not os.path.isfile(each)]
    advice = ", ".join(filter(None, missing)) or "set sso_backup_identity_file or sso_backup_share_files"
    return {"kind": kind, "files": files, "error": f"what opens the backup is not on this control node: {advice}" if missing else ""}


def describe_openers(*, openers: t.Mapping[str, t.Any], reminder: object = None) -> list[str]:
    """What a person needs to know if the `openers` of `choose_openers` were wrong."""
    used = f"the {openers['kind']} came from {', '.join(openers['files'])} (to use another one, set {_VARIABLES[openers['kind']]})"
    return [used, *([f"the reminder of the backup is: {reminder}"] if reminder else [])]
