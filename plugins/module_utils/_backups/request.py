# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this module util is **PRIVATE** to the collection. It can change at any time.

"""Sends a backup file to ssod, together with what opens it."""

from __future__ import annotations

import base64
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._api.client import SsodError
from ansible_collections.holdfast.sso.plugins.module_utils._api.module import Fields, SsoModule
from ansible_collections.holdfast.sso.plugins.module_utils._backups.credentials import PASSPHRASE_ARGUMENT_SPEC, try_backup_credentials
from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import read_description
from ansible_collections.holdfast.sso.plugins.module_utils._host.files import read_file_if_exists

BACKUP_SPEC: dict[str, t.Any] = {
    **PASSPHRASE_ARGUMENT_SPEC,
    "path": {"type": "path", "required": True},
    # As for passphrase_file: the path is not secret.
    "identity_file": {"type": "path", "no_log": False},
    "share_files": {"type": "list", "elements": "path", "no_log": False},
}
# In bytes. ssod accepts a backup of 1,000,000 bytes, which may have been saved as UTF-16 text.
MAX_BACKUP_BYTES = 4_000_000
_OPENERS = ["passphrase_file", "passphrase", "identity_file", "share_files"]
BACKUP_RULES: dict[str, t.Any] = {"mutually_exclusive": [_OPENERS], "required_one_of": [_OPENERS]}


def read_backup_as_base64(path: str) -> str:
    """The backup file in base64. A missing file is an error."""
    if os.path.isfile(path) and os.path.getsize(path) > MAX_BACKUP_BYTES:
        raise SsodError("file-unusable", f"{path} is larger than any backup", "name the backup itself")
    content = read_file_if_exists(path)
    if content is None:
        raise SsodError(
            "file-unusable",
            f"there is no backup file {path} on this host",
            "copy it here; its location was recorded (GET /v1/status: backup_place)",
        )
    return base64.b64encode(content).decode("ascii")


def send_backup(module: SsoModule, *route: str, **fields: t.Any) -> Fields:
    """Post to this route below /v1/secret. The module has the options of BACKUP_SPEC."""
    params, path = module.params, os.path.abspath(module.params["path"])
    body = {"backup": read_backup_as_base64(path), **fields}
    try:
        return try_backup_credentials(module, lambda key: module.api.post("secret", *route, body={**body, **key}))
    except SsodError as error:
        if error.problem == "wrong-passphrase":
            used = params["passphrase_file"] or params["identity_file"] or ", ".join(params["share_files"] or ["the option passphrase"])
            reminder = read_description(path).get("reminder")
            error.next_step = f"replace {used} by what opens {path}" + (f". Its reminder is: {reminder}" if reminder else "")
        raise
