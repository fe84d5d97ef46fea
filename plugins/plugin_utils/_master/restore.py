# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which backup gives a server the master secret again, and whether that can work."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._master.backups import list_backups
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.openers import choose_openers

Fields = t.Mapping[str, t.Any]


@dataclasses.dataclass(frozen=True)
class Request:
    """The backup must have the secret `key_id`. `file` and `protection` are empty unless the user names them."""

    key_id: str
    directory: str
    passphrase_file: str
    file: str = ""
    protection: str = ""
    share_files: t.Sequence[str] = ()
    identity_file: str = ""


def choose_backup(request: Request) -> dict[str, t.Any]:
    """The `file` to restore, whether it `exists`, and its `openers`. By default, it is the newest one in the directory."""
    newest = (list_backups(request.directory, request.key_id) or [{}])[-1]
    path = request.file or newest.get("path", "")
    openers = choose_openers(
        protection=request.protection or newest.get("protection", "passphrase"),
        passphrase_file=request.passphrase_file,
        share_files=request.share_files,
        identity_file=request.identity_file,
    )
    return {"file": path, "exists": os.path.isfile(path), "openers": openers}


def restore_errors(*, host: str, servers: t.Sequence[str], infos: t.Mapping[str, Fields], backup: Fields, directory: str) -> list[str]:
    """Every reason against restore_secret.yml. `infos` has the answer of each server, and `backup` is from `choose_backup`."""
    info = infos.get(host, {})
    if host not in servers:
        return [f"sso_restore_host is {host or 'not set'}: name a server of group sso_servers with -e sso_restore_host=HOST"]
    if "server" not in info:
        return [f"ssod does not answer on {host}: start it there (systemctl status ssod)"]
    if not info["environment"]:
        detail = info["database"].get("detail") or "no detail"
        return [f"{host} cannot reach the SSO database, which decides whether a backup fits ({detail}): bring it back first"]
    missing = f"there is no backup of {info['environment'].get('current_key_id')} in {directory}: name a file with -e sso_restore_file=FILE"
    return [each for each in ("" if backup["exists"] else missing, backup["openers"]["error"]) if each]


def candidate_errors(*, host: str, key_id: str, backup: Fields, directory: str) -> list[str]:
    """Why a promotion could not restore the master secret on its candidate."""
    errors = []
    if not backup["exists"]:
        errors.append(
            f"{host} holds no copy of the master secret {key_id}, and there is no backup of it in {directory}: bring one, or name it with"
            " -e sso_restore_file=FILE"
        )
    if backup["openers"]["error"]:
        errors.append(f"{host} needs a restore, and {backup['openers']['error']}")
    return errors
