# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this plugin util is **PRIVATE** to the collection. It can change at any time.

"""Decides what opens a backup of the master secret, or a snapshot. Its results have only paths, so they may be in variables."""

import glob
import typing as t

from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import is_key_file, name_next_key, read_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import list_passphrases, passes_check
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.places import Places
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path

Openers = t.Mapping[str, t.Any]

_VARIABLES = {"passphrase": "sso_backup_passphrase_file", "share": "sso_backup_share_files", "identity": "sso_backup_identity_file"}


def list_passphrase_files(places: Places) -> list[str]:
    """Return the paths at which release 0.5.0 kept its passphrases, the newest first."""
    return [places.passphrase_file, *sorted(glob.glob(f"{glob.escape(places.passphrase_file)}.until-*Z"), reverse=True)]


def choose_passphrases(files: ControlNodeFiles, places: Places, *, only_named: bool = False) -> dict[str, t.Any]:
    """Return the `files` that have passphrases, and those of them that are admin `keys`. With `only_named`, a file that the user names is alone."""
    if only_named and places.names_passphrase_file:
        return _describe("passphrase", files, [places.passphrase_file], "")
    keys = list(filter(files.exists, (places.key_file, name_next_key(places.key_file))))
    found = [*keys, *filter(files.exists, list_passphrase_files(places))]
    missing = places.passphrase_file if places.names_passphrase_file else places.key_file
    return _describe("passphrase", files, found or [missing], "") | {"keys": keys}


def choose_private_keys(files: ControlNodeFiles, share_files: t.Sequence[str], identity_file: str) -> dict[str, t.Any]:
    kind, given = ("share", share_files) if share_files else ("identity", [identity_file])
    return _describe(kind, files, list(map(full_path, given)), "set sso_backup_identity_file or sso_backup_share_files")


def _describe(kind: str, files: ControlNodeFiles, paths: list[str], advice: str) -> dict[str, t.Any]:
    missing = [each for each in paths if not files.exists(each)]
    error = f"what opens the backup is not on this control node: {', '.join(filter(None, missing)) or advice}" if missing else ""
    return {"kind": kind, "files": paths, "keys": [], "error": error}


def read_openers(files: ControlNodeFiles, openers: Openers, check: str) -> list[bytes]:
    """Return the content of each file that the host needs. Of several passphrases, it gets only the one that passes the `check`."""
    found = {path: files.read(path) for path in openers["files"]}
    keys = [path for path, content in found.items() if path in openers["keys"] or is_key_file(content)]
    if openers["kind"] != "passphrase":
        if keys:
            raise ControlNodeFileError(f"{keys[0]} is an admin key, and no {openers['kind']}: name it in sso_admin_key_file")
        return list(found.values())
    contents = [f"{each}\n".encode() for key in filter(None, (read_key(files, path) for path in keys)) for each in key.passphrases]
    contents = list(dict.fromkeys([*contents, *(content for path, content in found.items() if path not in keys)]))
    if len(contents) > 1:
        contents = [next((each for each in contents if any(passes_check(one, check) for one in list_passphrases(each))), contents[0])]
    return contents or [b""]


def count_openers(openers: Openers) -> int:
    return 1 if openers["kind"] == "passphrase" else len(openers["files"])


def describe_openers(*, openers: Openers, reminder: object = None) -> list[str]:
    """What a person needs to know if the `openers` were wrong."""
    used = f"the {openers['kind']} came from {', '.join(openers['files'])} (to use another one, set {_VARIABLES[openers['kind']]})"
    return [used, *([f"the reminder of the backup is: {reminder}"] if reminder else [])]
