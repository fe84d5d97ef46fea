# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the backup for restore_secret.yml, or refuses the restore. `choose_backup` describes the result."""

from __future__ import annotations

from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.folder_action import FolderAction
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.host_action import DecidingAction, Result
from ansible_collections.holdfast.sso.plugins.plugin_utils._ansible.play import refuse_without_lockstep
from ansible_collections.holdfast.sso.plugins.plugin_utils._master.restore import choose_backup, restore_errors
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.locations import full_path
from ansible_collections.holdfast.sso.plugins.plugin_utils._model.refusal import refusal


class ActionModule(DecidingAction, FolderAction):
    def act(self, options: Result) -> Result:
        if refused := refuse_without_lockstep(self, self.variables):
            return refused
        host, infos = self.variable("sso_restore_host", ""), self.read_infos(self.variables["ansible_play_hosts_all"])
        backup = choose_backup(
            key_id=(infos.get(host, {}).get("environment") or {}).get("current_key_id") or "",
            directories=self.backup_dirs,
            file=full_path(self.variable("sso_restore_file", "")),
            protection=self.variable("sso_restore_protection", ""),
            choose_openers=self.choose_openers,
        )
        errors = restore_errors(host=host, servers=self.variables["groups"]["sso_servers"], infos=infos, backup=backup, directory=self.places.backup_dir)
        return refusal(errors, "the restore was refused, and nothing was changed") if errors else {"backup": backup}
