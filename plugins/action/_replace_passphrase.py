# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replaces the passphrase of backups on the control node. It keeps the old file first, so that an interruption loses no passphrase.

Keeps the present file as `PATH.until-TIME`, and then writes the new passphrase. No passphrase is in a variable, argument, result or diff.

Options:
  path            The file with the passphrase.
  source          A file with the new passphrase. Without it, the passphrase is random.
  encrypted_like  Unless ansible-vault has encrypted `path`, this file decides about the vault password, as in passphrase.
  history         The history of the backups, from master_plan.
  may_be_retired  Whether `source` may have a passphrase that was retired.
"""

from __future__ import annotations

import datetime
import os
import typing as t

from ansible_collections.holdfast.sso.plugins.action._passphrase import generate_passphrase
from ansible_collections.holdfast.sso.plugins.module_utils._api.masking import hide_in_output
from ansible_collections.holdfast.sso.plugins.module_utils._api.text import decode_file, single_line
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.local_action import ControlNodeAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backup_history import parse_history
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError, ControlNodeFiles
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.job import require_lasting
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.kept_passphrases import name_for_old_passphrase
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import find_flaw, passes_check
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.runner import LastingFile

MIN_LENGTH = 12  # ssod makes no backup with a shorter one


def read_own_passphrase(files: ControlNodeFiles, path: str) -> str:
    content = files.read(path)
    if flaw := find_flaw(content):
        raise ControlNodeFileError(f"{path} {flaw}. Correct the file, and run this again")
    passphrase = single_line(decode_file(content))
    hide_in_output([passphrase])
    if len(passphrase) < MIN_LENGTH:
        raise ControlNodeFileError(f"the passphrase in {path} is too short: use at least {MIN_LENGTH} characters")
    return passphrase


def is_retired(passphrase: str, history: str) -> bool:
    source = parse_history(history.encode())
    newest_first = reversed(source.periods if source else [])
    return bool(next((age for age, period in enumerate(newest_first) if passes_check(passphrase, period.check)), 0))


class ActionModule(ControlNodeAction):
    PATH_OPTIONS = ("path", "source", "encrypted_like")
    SPEC = {
        "path": {"type": "path", "required": True},
        "source": {"type": "path"},
        "encrypted_like": {"type": "path", "required": True},
        "history": {"type": "str", "default": ""},
        "may_be_retired": {"type": "bool", "default": False},
    }

    def execute(self, options: dict[str, t.Any], files: ControlNodeFiles) -> dict[str, t.Any]:
        path, source = options["path"], options["source"]
        old = files.read(path) if os.path.exists(path) else None
        passphrase = read_own_passphrase(files, source) if source else generate_passphrase()
        if source and not options["may_be_retired"] and is_retired(passphrase, options["history"]):
            raise ControlNodeFileError(f"{source} has a retired passphrase: choose a new one, or add -e sso_backup_reuse_retired=passphrase")
        if old is not None and (old == f"{passphrase}\n".encode() or (source and old == files.read(source))):
            return {}
        like = path if old is not None and files.is_encrypted(path) else options["encrypted_like"]
        require_lasting(LastingFile("the passphrase of the backups", path, is_secret=True), files.has_password)
        files.require_encryptable(path, like)
        if self._task.check_mode:
            return {"changed": True}
        if old is not None:
            files.write_secret(name_for_old_passphrase(path, datetime.datetime.now(datetime.UTC)), old, like)
        files.write_secret(os.path.realpath(path), f"{passphrase}\n".encode(), like)
        # People must read this even if the run ends before its report.
        return {"changed": True, "msg": f"THE PASSPHRASE IN {path} WAS REPLACED. If this run stops, run it again", "_ansible_verbose_always": True}
