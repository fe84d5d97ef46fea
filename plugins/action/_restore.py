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

import secrets
import shlex

from ansible.errors import AnsibleActionFail
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import HostAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.nested_action import NestedAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import backup_errors, snapshot_key_source
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.variables import as_dict, as_list

# The host removes the files after this many seconds, even if the run was killed.
LIFETIME_SECONDS = 180


class ActionModule(HostAction, NestedAction):
    SPEC = {
        "backup": {"type": "dict", "required": True},
        "only_check": {"type": "bool", "default": False},
        "is_optional": {"type": "bool", "default": False},
        "make_snapshot_key": {"type": "bool", "default": False},
    }

    def execute(self, options: Result) -> Result:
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
        openers = {f"/run/holdfast-credential-{name}-{number}": source for number, source in enumerate(backup["openers"]["files"])}
        arguments = {"share_files": list(openers)} if kind == "share" else {f"{kind}_file": next(iter(openers))}
        try:
            for target, source in {path: backup["file"], **openers}.items():
                self._copy(source, target)
            result = self.call("_backup_check" if options["only_check"] else "master_secret_restore", path=path, **arguments)
            if options["make_snapshot_key"] and "restored" in result:
                result["changed"] |= self._make_snapshot_key(backup, next(iter(openers)))
            return result
        finally:
            self.run_script(shlex.join(["rm", "-f", path, *openers]))

    def _copy(self, source: str, target: str) -> None:
        """In check mode, ssod tests the backup too."""
        arguments = {"src": source, "dest": target, "owner": self.operator_of(self.host), "lifetime": LIFETIME_SECONDS}
        result = self.run_nested("holdfast.sso._secret_copy", arguments, self.variables, self._connection, check_mode=False)
        if result.get("failed"):
            raise AnsibleActionFail(result["msg"])

    def _make_snapshot_key(self, backup: Result, opener: str) -> bool:
        """Returns whether it has changed the key. Without one, only snapshots fail. The report of the promotion says so."""
        source = snapshot_key_source(
            backup=backup,
            recipients=as_list(self.variable("sso_backup_recipients")),
            shares=as_dict(self.variable("sso_backup_shares")),
            directory=full_path(self.variable("sso_backup_dir")),
            recorded=self.call("master_secret_info").get("secret", {}).get("backup"),
        )
        if not source:
            return False
        protection = {"recipients": source["recipients"]} if source["recipients"] else {"passphrase_file": opener}
        if (made := self.call("snapshot_key", caller=None, backup=source["sha256"], **protection)).get("failed"):
            self._warnings.append(f"{self.host} has got no key for snapshots: {made['msg']}")
        return bool(made.get("changed"))
