# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Opens a backup of the control node on a server. The files are only in the host's memory, and never in the arguments of a module.

Copies the backup and what opens it into the host's memory, and runs master_secret_restore.

Options:
  backup             The result of `choose_backup` in `plugins/plugin_utils/_master/restore.py`.
  only_check         Whether to only compare the backup with the database and with the server's memory.
  is_optional        Whether the task succeeds without a backup that opens and fits.
  make_snapshot_key  Whether to make a key for snapshots with the same protection.
"""

from __future__ import annotations

import contextlib
import secrets
import shlex

from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.directory import DIRECTORY, STATE
from ansible_collections.holdfast.sso.plugins.plugin_utils._admin.state import open_state
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.folder_action import FolderAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.admin_key import read_key
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.backups import fits_shares, list_escrows
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.files import ControlNodeFileError
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.openers import read_openers
from ansible_collections.holdfast.sso.plugins.plugin_utils._folder.passphrase_check import extract_check
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import backup_errors, snapshot_key_source
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_dict, as_list


class ActionModule(FolderAction):
    SPEC = {
        "backup": {"type": "dict", "required": True},
        "only_check": {"type": "bool", "default": False},
        "is_optional": {"type": "bool", "default": False},
        "make_snapshot_key": {"type": "bool", "default": False},
    }

    def act(self, options: Result) -> Result:
        backup = options["backup"]
        if options["is_optional"] and (not backup["exists"] or backup["openers"]["error"]):
            return {}
        result = self._open(options)
        if not (errors := backup_errors(result=result, backup=backup)):
            return result
        if options["is_optional"]:
            return result | {"failed": False}
        return refusal(errors, "the promotion was refused, and nothing was changed" if options["only_check"] else f"the backup was not restored on {self.host}")

    def _open(self, options: Result) -> Result:
        backup, kind = options["backup"], options["backup"]["openers"]["kind"]
        name = secrets.token_hex(8)  # promotions take no lock, so two of them may copy their files to one host
        path = f"/run/holdfast-restore-{name}.age"
        contents = read_openers(self.files, backup["openers"], extract_check(self.files.read(backup["file"])))
        openers = {f"/run/holdfast-credential-{name}-{number}": content for number, content in enumerate(contents)}
        arguments = {"share_files": list(openers)} if kind == "share" else {f"{kind}_file": next(iter(openers))}
        try:
            self.copy_secret(backup["file"], path, self.operator_of(self.host))  # in check mode, ssod tests the backup too
            for target, content in openers.items():
                self.send_secret(content, target, self.operator_of(self.host))
            result = self.call("_backup_check" if options["only_check"] else "master_secret_restore", path=path, **arguments)
            if options["make_snapshot_key"] and "restored" in result:
                result["changed"] |= self._make_snapshot_key(backup, next(iter(openers)))
            return result
        finally:
            self.run_script(shlex.join(["rm", "-f", path, *openers]))

    def _find_recipients(self) -> list[str]:
        """The recipient of shares is only in the state, and in their description on the control node that has made them."""
        if not (shares := as_dict(self.variable("sso_backup_shares"))):
            return as_list(self.variable("sso_backup_recipients"))
        escrows = list_escrows(self.places.backup_dir)
        with contextlib.suppress(ControlNodeFileError):  # a promotion needs no admin key
            if (key := read_key(self.files, self.places.key_file)) and (state := open_state(self.run_script(f"cat {DIRECTORY}/{STATE} || true"), key)):
                escrows.append(state.escrow)
        return [each["recipient"] for each in escrows if fits_shares(each, shares)][-1:]

    def _make_snapshot_key(self, backup: Result, opener: str) -> bool:
        """Returns whether it has changed the key. Without one, only snapshots fail. The report of the promotion says so."""
        source = snapshot_key_source(
            backup=backup, recipients=self._find_recipients(), recorded=self.call("master_secret_info").get("secret", {}).get("backup")
        )
        if not source:
            return False
        protection = {"recipients": source["recipients"]} if source["recipients"] else {"passphrase_file": opener}
        if (made := self.call("snapshot_key", caller=None, backup=source["sha256"], **protection)).get("failed"):
            self._warnings.append(f"{self.host} has got no key for snapshots: {made['msg']}")
        return bool(made.get("changed"))
