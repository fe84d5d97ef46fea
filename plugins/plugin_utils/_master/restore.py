# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides which backup gives a server the master secret again, and whether that can work."""

import hashlib
import os
import pathlib
import re
import typing as t

from ansible_collections.holdfast.sso.plugins.module_utils._backups.files import read_description
from ansible_collections.holdfast.sso.plugins.plugin_utils._checks.new_environment import RESTORE
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import list_backups
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.openers import describe_openers

Fields = t.Mapping[str, t.Any]


def choose_backup(*, key_id: str, directories: t.Sequence[str], file: str, protection: str, choose_openers: t.Callable[[str], Fields]) -> dict[str, t.Any]:
    """The `file` to restore, whether it `exists`, and its `openers`. By default, it is the newest one with the secret `key_id`."""
    newest = (list_backups(directories, key_id) or [{}])[-1]
    path = file or newest.get("path", "")
    openers = choose_openers(protection or newest.get("protection", "passphrase"))
    return {"file": path, "exists": os.path.isfile(path), "openers": openers}


def restore_errors(*, host: str, servers: t.Sequence[str], infos: t.Mapping[str, Fields], backup: Fields, directory: str) -> list[str]:
    """Every reason against restore_secret.yml. `infos` has the answer of each server, and `backup` is from `choose_backup`."""
    info = infos.get(host, {})
    if host not in servers:
        return [f"sso_restore_host is {host or 'not set'}: name a server of group sso_servers with -e sso_restore_host=HOST"]
    if "server" not in info:
        return [f"ssod does not answer on {host}: start it there (systemctl status ssod)"]
    if info["server"].get("may_become_master") is False:
        return [
            f"{host} is a plain server, which stores no master secret. To restore the secret there and make it the master, run"
            f" promote_master.yml -e sso_new_master={host}"
            if info["server"].get("managed_by") != "cluster"
            else f"{host} is a plain server, which stores no master secret: name a member of the cluster"
        ]
    if not info["environment"]:
        detail = info["database"].get("detail") or "no detail"
        return [f"{host} cannot reach the SSO database, which decides whether a backup fits ({detail}): bring it back first. If it is lost, {RESTORE}"]
    missing = f"there is no backup of {info['environment'].get('current_key_id')} on the servers or in {directory}: name a file with -e sso_restore_file=FILE"
    return [each for each in ("" if backup["exists"] else _missing_named_file(backup) or missing, backup["openers"]["error"]) if each]


def candidate_errors(*, host: str, key_id: str, backup: Fields, directory: str) -> list[str]:
    """Why a promotion could not restore the master secret on its candidate."""
    errors = []
    if not backup["exists"]:
        errors.append(
            _missing_named_file(backup)
            or f"{host} stores no copy of the master secret {key_id}, and there is no backup of it there or in {directory}: run control_node.yml, which gets"
            " it from another server, or name it with -e sso_restore_file=FILE (docs/runbooks/sealed-copy-missing.md)"
        )
    if not backup["exists"] and not os.path.isdir(directory):
        errors.append(f"{directory} does not exist: check sso_environment and sso_control_dir, and that the inventory has its group_vars")
    elif backup["openers"]["error"]:
        errors.append(f"{host} needs a restore, and {backup['openers']['error']}")
    return errors


def _missing_named_file(backup: Fields) -> str:
    return f"sso_restore_file is {backup['file']}, which is not a file on this control node" if backup["file"] else ""


def backup_errors(*, result: Fields, backup: Fields) -> list[str]:
    """Why the host has refused the backup. `result` is that of the module, which has seen only temporary copies of the files."""
    if "restored" in result or "key_ids" in result:
        return []
    files = [f"the backup was {backup['file']} (to use another one, add -e sso_restore_file=FILE)"]
    if result.get("problem") in ("wrong-passphrase", "shares-refused", "credential-unusable", "invalid-value"):
        files += describe_openers(openers=backup["openers"], reminder=read_description(backup["file"]).get("reminder"))
        return [result["msg"].partition(" Next: ")[0], *files]
    return [result["msg"], *files]


def describe_missing(*, key_ids: t.Sequence[str], backup: Fields, result: Fields, check_mode: bool) -> str:
    """Whether the backup has brought back the secrets that a server lacked. `result` is that of the restore, if there was one."""
    missing = ", ".join(each for each in key_ids if each not in result.get("restored", {}).get("key_ids", ()))
    if not missing:
        return f"{'would be done, ' if check_mode else ''}from {os.path.basename(backup['file'])}"
    if not backup["exists"]:
        reason = _missing_named_file(backup) or "no backup is known to have it: name one with -e sso_restore_file=FILE"
    else:
        reason = backup["openers"]["error"] or "; ".join(backup_errors(result=result, backup=backup)) or f"it is not in {backup['file']}"
    return f"NOT {missing}: {reason}"


def snapshot_key_source(*, backup: Fields, recipients: t.Sequence[str], recorded: Fields | None = None) -> dict[str, t.Any]:
    """The `recipients` of a new key for snapshots, and the `sha256` of the restored backup. Empty if the key's protection is not known, or
    may be a retired one. `recorded` is the backup that the database names.

    The recipients never come from the description of the backup, because nothing authenticates it.
    """
    wanted = sorted(set(recipients))
    sha256 = hashlib.sha256(pathlib.Path(backup["file"]).read_bytes()).hexdigest()
    # The inventory may be old, and the user may have named an older backup.
    is_present = (recorded or {}).get("sha256") == sha256 and wanted == read_description(backup["file"]).get("recipients", [])
    return {"recipients": wanted, "sha256": sha256} if is_present and (wanted or backup["openers"]["kind"] == "passphrase") else {}


def explain_proof(*, proof: Fields, openers: Fields, backup: str) -> Fields:
    """If a proof of the role recovery was refused for its key, name the files. `backup` has the reminder, and may be empty."""
    if not re.search("passphrase|identity|recipient|share", proof.get("refused", "").partition("\n")[0]):
        return proof
    reason, _newline, rest = proof["refused"].partition("\n")
    described = describe_openers(openers=openers, reminder=backup and read_description(backup).get("reminder"))
    return {**proof, "refused": "\n".join(filter(None, ["; ".join([reason, *described]), rest]))}
